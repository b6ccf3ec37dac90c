/**
 * The last part of a swarm world with a fork. Some voters write a first history with some of their
 * peers, are reset to older copies, and write a second history with the other peers. Then all meet,
 * over bad links and with crashes. The seed decides which history is longer, has higher ballots, later
 * epochs or more members, and whether the voters are late or suspect.
 */
import type { Operation } from '../../../../src/kv/operation.ts';
import { notice } from '../../../../src/notices/notice.ts';
import type { RequestedChange } from '../../../../src/transport/membership-request.ts';
import { Director, without } from '../directed/director.ts';
import { drawMove } from '../faults/membership-changes.ts';
import { check, violate } from '../ghost/invariant.ts';
import { LivenessBounds } from '../liveness/bounds.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import type { Random } from '../random.ts';
import {
  haveAppliedTheSame,
  idsOf,
  isLeading,
  isReady,
  reasonsOf,
} from '../replica/replica-status.ts';
import { addressOf, type SimulatedReplica } from '../replica/simulated-replica.ts';
import { has, mayRest } from '../swarm/features.ts';
import { awaitRest } from '../swarm/lull.ts';
import type { Operator } from '../swarm/operator.ts';
import { ForkClients, putOf } from './fork-clients.ts';
import { FIRST, ForkGhost, SECOND } from './fork-ghost.ts';

type Replicas = readonly SimulatedReplica[];

/** Longer than a majority needs to win, and than a replica waits before it counts as left behind. */
const TIE_MS = 4_000;
const RECOVERY_MS = 30_000;
const POLL_MS = 20;
/** A restart takes no time, so on instant links an endless series of them would stop the clock. */
const MAX_CRASHES = 200;

function isMarked({ directory }: SimulatedReplica): boolean {
  return directory.diverged.marked !== undefined;
}

export class ForkWorld {
  readonly #world: HealedWorld;
  readonly #operator: Operator;
  readonly #ghost: ForkGhost;
  readonly #clients: ForkClients;
  readonly #director: Director;
  readonly #random: Random;
  /** The keys whose writes were acknowledged after the reset. */
  readonly #acknowledged = [SECOND];
  /** The members that have only the first history, only the second, and one after the other. */
  readonly #losers: Replicas;
  readonly #winners: Replicas;
  readonly #reset: Replicas;
  /** Members that only the first history has added. */
  readonly #orphans: SimulatedReplica[] = [];

  constructor(world: HealedWorld, operator: Operator) {
    this.#world = world;
    this.#operator = operator;
    this.#ghost = new ForkGhost(world.probes, (id) => world.replicas[id - 1]?.host);
    this.#clients = new ForkClients(world);
    this.#director = new Director(world);
    const { random } = this.#director;
    this.#random = random;
    const { members, spare } = operator;
    const voters = random.shuffle(operator.voters);
    const readers = without(members, ...voters);
    const someVoters = (): Replicas =>
      voters.splice(0, random.chance(0.7) ? spare : random.between(0, spare));
    this.#losers = [...someVoters(), ...readers.filter(() => random.chance(0.8))];
    this.#winners = [...someVoters(), ...without(readers, ...this.#losers)];
    this.#reset = voters;
  }

  run(): void {
    const [losers, reset, winners] = [this.#losers, this.#reset, this.#winners];
    if (losers.length === 0) return;
    this.#changeObserver();
    this.#writeHistory('common', this.#operator.members);
    this.#leave(winners);
    const rollBacks = reset.map((replica) => replica.snapshotVolume());
    // Without a contradiction, the losers make suspects of the reset voters. One can be spared.
    const isBrief = reset.length === 1 && this.#operator.spare > 0 && this.#random.chance(0.25);
    const side = [...reset, ...losers];
    const isSingle = !isBrief && this.#random.chance(0.25);
    const write = (): number =>
      isSingle ? this.#writeOnce(side) : this.#writeHistory(FIRST, side);
    const first = isBrief ? this.#voteBriefly(side) : write();
    if (!isBrief && !isSingle) this.#mayAddOrphan(side);
    for (const rollBack of rollBacks) rollBack();
    this.#leave([...losers, ...this.#orphans]);
    const second = this.#writeHistory(SECOND, [...reset, ...winners]);
    this.#world.probes.reached(first > second ? 'forkWithLongerLoser' : 'forkWithLongerWinner');
    this.#meet();
    this.#checkRecovery();
    const isReported = isBrief || losers.every(({ id }) => this.#ghost.losers.has(id));
    check(isReported, 'I31: the loser of a fork sets its data aside, and says so', '');
  }

  /** The usual observer is hooked into each running process, so all of them end first. */
  #changeObserver(): void {
    const { clients, network, replicas } = this.#world;
    for (const replica of replicas) replica.crash('kill');
    clients.end();
    network.observeWith(this.#ghost);
    for (const replica of replicas) replica.observeWith(this.#ghost);
  }

  /**
   * A first history that ends before its replicas know what is chosen. Their lineages may show no
   * difference, and their votes may be inherited like any open ones. Returns its last known slot.
   */
  #voteBriefly(side: Replicas): number {
    for (const replica of side) replica.crash();
    for (const replica of side) replica.start();
    const leader = this.#director.elect(side);
    const slot = leader.host?.replica?.store.appliedUpTo ?? 0;
    for (let left = this.#random.pick([1, 1, 2, 4]); left > 0; left -= 1) {
      this.#clients.write(leader, putOf('brief'));
      this.#director.wait(this.#random.between(1, 3));
    }
    for (const replica of side) replica.crash();
    this.#ghost.mayLose = idsOf(this.#losers);
    this.#world.probes.reached('forkInOpenVotes');
    return slot;
  }

  /** A first history of one write. No later write tells the logs that it is chosen. */
  #writeOnce(side: Replicas): number {
    for (const replica of side) replica.heal();
    this.#writeAtLast(side, putOf(FIRST));
    const slot = this.#settle(side).host?.replica?.store.appliedUpTo ?? 0;
    const isDurable = ({ host }: SimulatedReplica): boolean =>
      (host?.replica?.settledUpTo() ?? 0) >= slot;
    this.#director.until('the votes are durable', () => side.every(isDurable));
    this.#director.wait(100);
    for (const replica of side) replica.crash('kill');
    return slot;
  }

  #mayAddOrphan(side: Replicas): void {
    const { plan, probes } = this.#world;
    const isPossible = has(plan, 'nonVoters') && this.#operator.unused.length > 0;
    if (!isPossible || this.#random.chance(0.5)) return;
    const orphan = this.#operator.takeMachine();
    const { id } = orphan;
    this.#orphans.push(orphan);
    if (!this.#order(side, { type: 'add', id, address: addressOf(id), role: 'nonVoting' })) return;
    this.#writeAtLast([...side, orphan], putOf(FIRST));
    probes.reached('forkWithOrphan');
  }

  /** These replicas crash, or keep running where nobody reaches them. */
  #leave(absent: Replicas): void {
    const { network, replicas } = this.#world;
    const links = idsOf(absent).flatMap((a) => idsOf(replicas).map((b) => [a, b] as const));
    network.cut([...links, ...links.map(([a, b]) => [b, a] as const)]);
    // A leader that needs no other vote would write a third history.
    const mayRun = this.#operator.quorums.phase2 > 1;
    for (const replica of absent) if (this.#random.chance(0.6) || !mayRun) replica.crash();
    this.#director.wait(POLL_MS);
  }

  /** Returns the last slot of the history. */
  #writeHistory(key: string, side: Replicas): number {
    const [{ plan, probes, record }, random] = [this.#world, this.#random];
    record('phase', `replicas ${idsOf(side).join(' ')} write the ${key} history`);
    for (const replica of side) replica.heal();
    for (let left = random.pick([0, 0, 1, 3]); left > 0; left -= 1) {
      const leader = this.#settle(side);
      if (!has(plan, 'memberChanges') || random.chance(0.4)) leader.crash();
      else if (this.#order(side, drawMove(random, leader.id))) probes.reached('orderedMove');
      leader.start();
    }
    const revision = this.#settle(side).host?.revision ?? 0;
    if (key === SECOND) probes.reached('forkUnderWay');
    for (const replica of side) this.#clients.watch(replica);
    for (const one of this.#clients.operationsOf(key, revision)) this.#writeAtLast(side, one);
    // The last write makes every log record that the one before it is chosen.
    for (let left = random.pick([2, 2, 3, 12]); left > 0; left -= 1)
      this.#writeAtLast(side, putOf(key));
    return this.#settle(side).host?.replica?.store.appliedUpTo ?? 0;
  }

  /** Returns whether the members have changed. */
  #order(side: Replicas, order: RequestedChange): boolean {
    let outcome = '';
    this.#settle(side).host?.changeMembership(order, false, ({ type }) => (outcome = type));
    this.#director.until('the change of membership is over', () => outcome !== '');
    if (outcome === 'changed') this.#world.probes.reached('forkWithEpochs');
    return outcome === 'changed';
  }

  #meet(): void {
    const [{ network, plan, probes, record }, random] = [this.#world, this.#random];
    const { members, spare, voters } = this.#operator;
    const suspects = has(plan, 'rejoins') && spare > 0 ? ['suspect', 'damagedLog'] : [];
    const trouble = random.pick(['none', 'late', 'oneByOne', ...suspects]);
    record('phase', `the histories meet; the trouble of the voters: ${trouble}`);
    // Their states must be on their disks, since a log may not be readable afterwards.
    this.#director.wait(1_000);
    const second = [...this.#reset, ...this.#winners];
    if (mayRest(plan) && awaitRest(this.#world, second, random)) probes.reached('forkUnderWay');
    const lateOnes = { late: this.#reset, oneByOne: without(voters, ...this.#losers) }[trouble];
    // A restart that the last storm has scheduled must not complete the majority early.
    for (const replica of lateOnes ?? []) replica.retire();
    if (suspects.includes(trouble)) this.#makeSuspect(random.pick(this.#reset), trouble);
    network.cut([]);
    network.disturb();
    const minority = [...this.#losers, ...this.#orphans];
    for (const replica of minority) replica.start();
    const hasMajority = (): boolean =>
      2 * without(voters, ...minority).filter(({ isUp }) => isUp).length > voters.length;
    for (const replica of random.shuffle(lateOnes ?? [])) {
      if (!hasMajority()) this.#disturb(TIE_MS);
      replica.staysDown = false;
      replica.start();
      probes.reached('forkWithoutMajority');
    }
    this.#ghost.mayLose = idsOf(minority);
    for (const replica of members) replica.start();
    this.#disturb(random.pick([0, 2_000, 5_000]));
  }

  #makeSuspect(replica: SimulatedReplica, trouble: string): void {
    const { appliedUpTo = 0, durablyApplied } = replica.host?.replica?.store ?? {};
    replica.crash();
    if (trouble === 'damagedLog' && durablyApplied === appliedUpTo)
      replica.disk.loseSlots(appliedUpTo - 1, appliedUpTo - 1);
    replica.directory.storeSuspicion(notice('log_damaged', { detail: 'the world says so' }));
    this.#world.probes.reached('forkWithSuspect');
    this.#world.probes.reached('rejoinUnderWay');
  }

  /** Clients write everywhere, and replicas crash, above all while they set their data aside. */
  #disturb(forMs: number): void {
    const { plan, probes, runWhile, time } = this.#world;
    const random = this.#random;
    const replicas = this.#world.replicas.filter(({ isUp }) => isUp);
    const crashShare = random.pick([0, 0.05]);
    let crashes = 0;
    for (const endMs = time.nowMs() + forMs; time.nowMs() < endMs;) {
      const untilMs = time.nowMs() + random.between(1, 400);
      runWhile(() => time.nowMs() < untilMs && !(replicas.some(isMarked) && random.chance(0.05)));
      probes.reached('forkUnderWay');
      const replica = replicas.find(isMarked) ?? random.pick(replicas);
      const key = `write ${time.events}`;
      this.#clients.write(replica, putOf(key), (isOk) => isOk && this.#acknowledged.push(key));
      if (random.chance(0.2)) this.#clients.backUp(replica);
      if (has(plan, 'transfers') && random.chance(0.2)) this.#transferTo(replica);
      if (crashes === MAX_CRASHES || !random.chance(isMarked(replica) ? 0.5 : crashShare)) continue;
      crashes += 1;
      if (isMarked(replica)) probes.reached('forkLoserCrashed');
      replica.crash(random.pick(['kill', 'power'] as const));
      replica.start();
    }
  }

  #transferTo({ host, id }: SimulatedReplica): void {
    host?.transferLeadership(id, ({ type }) => {
      if (type === 'transferred') this.#world.probes.reached('transferOrdered');
    });
  }

  #checkRecovery(): void {
    const { network, replicas } = this.#world;
    const { members } = this.#operator;
    network.calm(idsOf(replicas));
    this.#settle(members);
    // A phase 1 at a loser would bring back any vote that it has kept.
    this.#transferTo(this.#losers[0] ?? violate('a fork has a loser', ''));
    this.#director.wait(500);
    this.#writeAtLast(members, putOf('last'));
    this.#settle(members);
    for (const { host, id } of members) {
      const lost = this.#acknowledged.filter((key) => host?.replica?.store.item(key) === undefined);
      check(lost.length === 0, "I31: the majority's history continues", `${id}: ${lost.join()}`);
      if (host !== undefined) this.#clients.checkForgotten(host);
    }
  }

  /** Waits until these replicas serve one state, and returns the one that leads. */
  #settle(side: Replicas): SimulatedReplica {
    const { plan, time } = this.#world;
    const endMs = time.nowMs() + RECOVERY_MS + new LivenessBounds(plan).recoveryMs(0);
    while (time.nowMs() < endMs) {
      const leader = side.find(isLeading);
      const isSame =
        haveAppliedTheSame(side) &&
        side.every(({ host }) => host?.replica?.store.hash === leader?.host?.replica?.store.hash);
      if (leader !== undefined && isSame && side.every(isReady)) return leader;
      this.#director.wait(POLL_MS);
    }
    return violate('L1: a fork does not stop the cluster', reasonsOf(side));
  }

  /** A write may end without a result if its replica installs a snapshot, so it is tried again. */
  #writeAtLast(side: Replicas, operation: Operation): void {
    const outcomes: boolean[] = [];
    for (let tries = 1; !outcomes.includes(true); tries += 1) {
      check(tries <= 3, 'L1: a settled cluster takes writes', operation.type);
      this.#clients.write(this.#settle(side), operation, (isApplied) => outcomes.push(isApplied));
      this.#director.until('a write has ended', () => outcomes.length === tries);
    }
  }
}
