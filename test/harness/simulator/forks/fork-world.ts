/**
 * A world with a fork that lasts. One replica writes a first history with half of its peers, is
 * reset to an older copy, and writes a second history with the other half. Then all meet, over bad
 * links and with crashes. The seed decides which history is longer, has higher ballots or later
 * epochs, whether logs are trimmed, and whether the reset replica is late or suspect.
 */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import { UNEVENTFUL } from '../directed/directed-worlds.ts';
import { Director, without } from '../directed/director.ts';
import { check, violate } from '../ghost/invariant.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import type { Plan } from '../plan/plan.ts';
import type { Random } from '../random.ts';
import { haveAppliedTheSame, idsOf, isLeading, isReady } from '../replica/replica-status.ts';
import { addressOf, type SimulatedReplica } from '../replica/simulated-replica.ts';
import { FIRST, type ForkGhost, SECOND } from './fork-ghost.ts';

type Replicas = readonly SimulatedReplica[];

/** Longer than a majority needs to win. */
const TIE_MS = 3_000;
const RECOVERY_MS = 30_000;
const POLL_MS = 20;

export function forkPlan(random: Random, usual: Plan): Plan {
  const { logMargins } = DEFAULT_REPLICA_LIMITS;
  const shortLog = { trimMs: 50, logMargins: { ...logMargins, slots: 2, chainBytes: 0 } };
  return {
    ...usual,
    ...UNEVENTFUL,
    forks: true,
    replicas: random.pick([3, 3, 5]),
    limits: { ...DEFAULT_REPLICA_LIMITS, ...(random.chance(0.4) ? shortLog : {}) },
    loss: random.pick([0, 0.05, 0.3]),
    networkMs: random.pick([1, 30]),
    slowMs: 500,
    duplicateMs: 2_000,
  };
}

function isMarked({ directory }: SimulatedReplica): boolean {
  return directory.diverged.marked !== undefined;
}

export class ForkWorld {
  readonly #world: HealedWorld;
  readonly #ghost: ForkGhost;
  readonly #director: Director;
  readonly #random: Random;
  /** The keys whose writes were acknowledged after the reset. */
  readonly #acknowledged = [SECOND];

  constructor(world: HealedWorld, ghost: ForkGhost) {
    this.#world = world;
    this.#ghost = ghost;
    this.#director = new Director(world);
    this.#random = this.#director.random;
    ghost.hostOf = (id) => world.replicas[id - 1]?.host;
  }

  run(): void {
    const { network, probes, replicas } = this.#world;
    const [reset = violate('a world has replicas', ''), ...peers] = this.#random.shuffle(replicas);
    const [losers, winners] = [peers.slice(peers.length / 2), peers.slice(0, peers.length / 2)];
    network.calm(idsOf(replicas));
    this.#writeHistory('common', replicas);
    this.#leave(winners);
    const copy = reset.copyDisk() ?? violate('a settled replica has a log', '');
    const isBrief = this.#world.streams.of('brief fork').chance(0.25);
    const first = isBrief
      ? this.#voteBriefly(reset, losers)
      : this.#writeHistory(FIRST, [reset, ...losers]);
    reset.rollBackDisk(copy, true);
    this.#leave(losers);
    const second = this.#writeHistory(SECOND, [reset, ...winners]);
    probes.reached(first > second ? 'forkWithLongerLoser' : 'forkWithLongerWinner');
    this.#meet(reset, losers);
    this.#checkRecovery(losers);
    const isReported = isBrief || losers.every(({ id }) => this.#ghost.losers.has(id));
    check(isReported, 'I31: the loser of a fork sets its data aside, and says so', '');
  }

  /**
   * A first history that ends before its replicas know what is chosen. Their lineages may show no
   * difference, and their votes may be inherited like any open ones. Returns its last known slot.
   */
  #voteBriefly(reset: SimulatedReplica, losers: Replicas): number {
    const side = [reset, ...losers];
    for (const replica of side) replica.crash();
    for (const replica of side) replica.start();
    const leader = this.#director.elect(side);
    const slot = leader.host?.store.appliedUpTo ?? 0;
    for (let left = this.#random.between(1, 4); left > 0; left -= 1) {
      this.#write(leader, 'brief', () => undefined);
      this.#director.wait(this.#random.between(1, 3));
    }
    for (const replica of side) replica.crash();
    this.#ghost.mayLose = idsOf(losers);
    this.#world.probes.reached('forkInOpenVotes');
    return slot;
  }

  /** These replicas crash, or keep running where nobody reaches them. */
  #leave(absent: Replicas): void {
    const { network, replicas } = this.#world;
    const links = idsOf(absent).flatMap((a) => idsOf(replicas).map((b) => [a, b] as const));
    network.cut([...links, ...links.map(([a, b]) => [b, a] as const)]);
    for (const replica of absent) if (this.#random.chance(0.6)) replica.crash();
    this.#director.wait(POLL_MS);
  }

  /** Returns the last slot of the history. */
  #writeHistory(key: string, side: Replicas): number {
    const random = this.#random;
    this.#world.record('phase', `replicas ${idsOf(side).join(' ')} write the ${key} history`);
    for (const replica of side) replica.heal();
    for (let left = random.pick([0, 0, 1, 3]); left > 0; left -= 1) {
      const leader = this.#settle(side);
      if (random.chance(0.3)) this.#endEpoch(leader);
      else leader.crash();
      leader.start();
    }
    // The last write makes every log record that the one before it is chosen.
    for (let left = random.pick([2, 3, 10, 25]); left > 0; left -= 1) this.#writeAtLast(side, key);
    return this.#settle(side).host?.store.appliedUpTo ?? 0;
  }

  #endEpoch(leader: SimulatedReplica): void {
    const { id } = leader;
    const clientUrl = `http://replica-${id}:${this.#random.between(10_000, 60_000)}`;
    const order = { type: 'move', id, address: { ...addressOf(id), clientUrl } } as const;
    let isOver = false;
    leader.host?.changeMembership(order, false, ({ type }) => {
      if (type === 'changed') this.#world.probes.reached('forkWithEpochs');
      isOver = true;
    });
    this.#director.until('the change of membership is over', () => isOver);
  }

  #meet(reset: SimulatedReplica, losers: Replicas): void {
    const { network, probes, record, replicas } = this.#world;
    const random = this.#random;
    const trouble = random.pick(['none', 'none', 'late', 'suspect', 'damagedLog']);
    record('phase', `the histories meet; the trouble of replica ${reset.id}: ${trouble}`);
    if (trouble !== 'none') this.#stop(reset, trouble);
    network.cut([]);
    for (const from of replicas) {
      for (const to of without(replicas, from)) network.link(from.id, to.id).isCalm = false;
    }
    for (const replica of losers) replica.start();
    if (trouble === 'late') {
      this.#disturb(without(replicas, reset), TIE_MS);
      probes.reached('forkWithoutMajority');
    }
    this.#ghost.mayLose = idsOf(losers);
    reset.start();
    this.#disturb(replicas, random.pick([0, 2_000, 5_000]));
  }

  #stop(replica: SimulatedReplica, trouble: string): void {
    // Its state must be on its disk, since its log may not be readable afterwards.
    this.#director.wait(1_000);
    const slot = replica.host?.store.appliedUpTo ?? 0;
    replica.crash();
    if (trouble === 'late') return;
    if (trouble === 'damagedLog') replica.disk.loseSlots(slot - 1, slot - 1);
    replica.directory.storeSuspicion('the world says so');
    this.#world.probes.reached('forkWithSuspect');
  }

  /** Clients write everywhere, and replicas crash, above all while they set their data aside. */
  #disturb(replicas: Replicas, forMs: number): void {
    const { probes, runWhile, time } = this.#world;
    const random = this.#random;
    const crashShare = random.pick([0, 0.05]);
    for (const endMs = time.nowMs() + forMs; time.nowMs() < endMs;) {
      const untilMs = time.nowMs() + random.between(1, 200);
      runWhile(() => time.nowMs() < untilMs && !(replicas.some(isMarked) && random.chance(0.05)));
      const replica = replicas.find(isMarked) ?? random.pick(replicas);
      const key = `key ${time.events}`;
      this.#write(replica, key, (isApplied) => isApplied && this.#acknowledged.push(key));
      if (!random.chance(isMarked(replica) ? 0.5 : crashShare)) continue;
      if (isMarked(replica)) probes.reached('forkLoserCrashed');
      replica.crash(random.pick(['kill', 'power'] as const));
      replica.start();
    }
  }

  #checkRecovery(losers: Replicas): void {
    const { network, replicas } = this.#world;
    network.calm(idsOf(replicas));
    this.#settle(replicas);
    // A phase 1 at a loser would bring back any vote that it has kept.
    const next = this.#random.pick(losers);
    next.host?.transferLeadership(next.id, () => undefined);
    this.#director.wait(500);
    this.#writeAtLast(replicas, 'last');
    this.#settle(replicas);
    for (const { host, id } of replicas) {
      const lost = this.#acknowledged.filter((key) => host?.store.item(key) === undefined);
      check(lost.length === 0, "I31: the majority's history continues", `${id}: ${lost.join()}`);
    }
  }

  /** Waits until these replicas serve one state, and returns the one that leads. */
  #settle(side: Replicas): SimulatedReplica {
    for (let ms = 0; ms < RECOVERY_MS; ms += POLL_MS) {
      const leader = side.find(isLeading);
      const isSame =
        haveAppliedTheSame(side) &&
        side.every(({ host }) => host?.store.hash === leader?.host?.store.hash);
      if (leader !== undefined && isSame && side.every(isReady)) return leader;
      this.#director.wait(POLL_MS);
    }
    const reasons = side.map(({ host, id }) => `${id}: ${host?.status().reasons.join(', ')}`);
    return violate('L1: a fork does not stop the cluster', reasons.join('; '));
  }

  /** A write may end without a result if its replica installs a snapshot, so it is tried again. */
  #writeAtLast(side: Replicas, key: string): void {
    const outcomes: boolean[] = [];
    for (let tries = 1; !outcomes.includes(true); tries += 1) {
      check(tries <= 3, 'L1: a settled cluster takes writes', key);
      this.#write(this.#settle(side), key, (isApplied) => outcomes.push(isApplied));
      this.#director.until('a write has ended', () => outcomes.length === tries);
    }
  }

  #write(at: SimulatedReplica, key: string, done: (isApplied: boolean) => unknown): void {
    const put = {
      type: 'put',
      key,
      value: Uint8Array.of(1),
      contentType: 'a/b',
      prev: false,
    } as const;
    at.host?.write(put, { deadlineMs: 3_000 }, ({ type }) => done(type === 'applied'));
  }
}
