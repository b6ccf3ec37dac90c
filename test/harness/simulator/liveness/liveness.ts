/**
 * What must happen after the world has healed. At first, only a core heals, a random quorum of the
 * replicas, while all others stay broken in some way. Then all replicas heal, except those with
 * damaged disks.
 *
 * - L1: a command is chosen, and all healed replicas have applied it within T_bound (`bounds.ts`).
 * - L2: every client request gets its final answer.
 * - L3: few elections. Each replica of the core may finish a campaign that it had begun or was
 *   about to begin, so there is at most one more new leader than replicas. After that, the leader
 *   keeps its leadership.
 * - L4: a healthy replica reports that it is ready. Any other one says why it is not, or has ended.
 * - L5: no healed replica stays behind.
 *
 * Finally, the replicas that may have forgotten votes come back. They rejoin, catch up and vote. In
 * some worlds, three replicas are then damaged in three different ways, and must recover from that
 * too.
 *
 * L1, L3 and L5 are not required if the drawn timeouts let no leader keep its leadership.
 */
import { check } from '../ghost/invariant.ts';
import { breakForEver, drawLastingFault } from '../faults/lasting-faults.ts';
import { beginEchoes } from '../network/echoes.ts';
import {
  awaitLateEpoch,
  checkExpired,
  checkFullLeaders,
  checkReadiness,
  checkRejoined,
  checkRemovedMembers,
  checkWatches,
  haveRejoined,
  isChanging,
  releaseSuspects,
} from './final-checks.ts';
import { damageThreeReplicas } from './three-damaged-replicas.ts';
import {
  appliedBy,
  idsOf,
  isLeading,
  haveAppliedTheSame,
  isReady,
  knowsOfFullDisk,
  staysFull,
} from '../replica/replica-status.ts';
import { LivenessBounds, MAX_TIMEOUTS } from './bounds.ts';
import { neededOf } from '../plan/plan.ts';
import type { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { HealedWorld } from './healed-world.ts';

/** More writes than this would overload a slow world. */
const WRITE_EVERY_TICKS = 10;
/**
 * In timeouts. After `GRACE_TIMEOUTS`, everything in progress has ended, and no election may
 * follow.
 */
const GRACE_TIMEOUTS = 3;
const PEACE_TIMEOUTS = 4;
/**
 * In status intervals. By then, a leader whose disk is nearly full knows which replicas have room.
 */
const GRACE_STATUSES = 3;
/**
 * A replica whose disk stays nearly full may be elected once, and then transfers its leadership.
 */
const HAND_OVERS = 2;
/** The share of worlds with a healed core in which all processes freeze together. */
const STALLS = 0.4;
/** The longest freeze, as a share of what a disk operation may take on the slowest clock. */
const STALL_SHARE = 0.7;

export class Liveness {
  readonly #options: HealedWorld;
  readonly #bounds: LivenessBounds;
  readonly #random: Random;

  /** Create this when the faulty phase is over. */
  constructor(options: HealedWorld) {
    this.#options = options;
    this.#bounds = new LivenessBounds(options.plan);
    this.#random = options.streams.of('liveness');
    for (const replica of options.replicas) if (replica.isDamaged) replica.retire();
  }

  /**
   * All members with undamaged disks. This can change: a write from before the world healed may
   * fail, or a stop be chosen, only now.
   */
  get #members(): readonly SimulatedReplica[] {
    const { ghost, replicas } = this.#options;
    return replicas.filter(({ id, isDamaged }) => !isDamaged && ghost.epochs.isMember(id));
  }

  /** T_bound for the present length of the log. */
  get #boundMs(): number {
    return this.#bounds.recoveryMs(this.#options.ghost.chosen.size);
  }

  run(): void {
    const { plan, record } = this.#options;
    const isFounded = this.#members.every((replica) => replica.isFounded);
    const order = this.#order();
    const isChain =
      plan.endsInChain &&
      order.length === plan.replicas &&
      !isChanging(this.#options.ghost, this.#members);
    const frozen = isChain || !isFounded ? [] : order.slice(0, this.#frozenCount(order.length));
    const core = order.filter((replica) => !frozen.includes(replica));
    if (isFounded && this.#bounds.canSettle && (isChain || frozen.length > 0)) {
      record(
        'phase',
        `a core heals: ${idsOf(core).join(' ')}${isChain ? ', linked in a chain' : ''}`,
      );
      this.#checkCore(core, frozen, isChain);
      record('phase', 'all heal');
      this.#checkAll(frozen.length + 1);
    } else {
      record('phase', 'all heal');
      this.#checkAll(undefined);
    }
  }

  /**
   * Replicas with undamaged disks. The first ones may stay broken, and often the leader is among
   * them.
   */
  #order(): SimulatedReplica[] {
    const order = this.#random.shuffle(this.#members.filter(({ isAtRisk }) => !isAtRisk));
    const { gapHolders } = this.#options;
    if (gapHolders.length > 0) {
      return order.toSorted(
        (a, b) => Number(gapHolders.includes(b)) - Number(gapHolders.includes(a)),
      );
    }
    const leader = order.find(({ host }) => host?.status().role === 'leader');
    if (leader === undefined || this.#random.chance(0.5)) return order;
    return [leader, ...order.filter((replica) => replica !== leader)];
  }

  #frozenCount(sound: number): number {
    const { gapHolders, plan } = this.#options;
    const spare = sound - neededOf(plan.replicas, plan.quorums);
    // While the voters change, no replica can be counted as spare.
    if (plan.orderEveryMs > 0 || isChanging(this.#options.ghost, this.#members)) return 0;
    return Math.max(0, Math.min(Math.max(plan.frozen, gapHolders.length), spare));
  }

  #checkCore(
    core: readonly SimulatedReplica[],
    frozen: readonly SimulatedReplica[],
    isChain: boolean,
  ): void {
    const { ghost, network, partitions, plan, probes } = this.#options;
    if (isChain) {
      probes.reached('lastingChain');
      partitions.cut('chain', idsOf(core));
    } else {
      partitions.mend();
    }
    const lively = frozen.filter((replica) => this.#breakForEver(replica));
    this.#healAll(this.#options.replicas.filter((replica) => !frozen.includes(replica)));
    network.calm(idsOf([...core, ...lively]));
    beginEchoes(this.#options, idsOf([...core, ...lively]));
    const { campaigns, leaders } = ghost;
    const epoch = ghost.epochs.latest;
    this.#waitForProgress(
      () => core,
      () => haveAppliedTheSame(core) && core.some(isLeading),
    );
    const settleMs = plan.limits.diskTimeoutMs + GRACE_STATUSES * plan.limits.statusMs;
    this.#runFor(GRACE_TIMEOUTS * this.#bounds.timeoutMs + settleMs);
    const changes = ghost.leaders - leaders;
    // A membership change in progress may finish, and cause an election of its own.
    const begun = ghost.epochs.latest - epoch;
    const most = this.#maxElections(core) + HAND_OVERS * frozen.filter(staysFull).length + begun;
    check(changes <= most, 'L3: few elections after healing', `${changes} leaders`);
    const quiet = ghost.campaigns;
    const settled = ghost.epochs.latest;
    this.#runFor(this.#stall() + PEACE_TIMEOUTS * this.#bounds.timeoutMs);
    const restless = ghost.campaigns - quiet - (ghost.epochs.latest - settled);
    check(
      restless <= 0,
      'L3: a leader keeps its leadership',
      `${restless} campaigns, after ${quiet - campaigns} earlier ones`,
    );
    checkFullLeaders(this.#options, frozen);
    if (!isChain) this.#checkResults(core);
    this.#checkCaughtUp(core);
  }

  /**
   * In some worlds, all processes freeze together, as when their machine sleeps: for longer than a
   * follower waits for its leader, and less than a disk operation may take. That must not depose
   * the leader, since missed ticks are not made up for. Returns the duration in ms.
   */
  #stall(): number {
    const { plan, probes, replicas, streams } = this.#options;
    if (!streams.of('stall').chance(STALLS)) return 0;
    const forMs = Math.min(2 * this.#bounds.timeoutMs, STALL_SHARE * plan.limits.diskTimeoutMs);
    for (const replica of replicas) replica.pause(forMs);
    probes.reached('stalledTogether');
    return forMs;
  }

  /**
   * With a small phase 1, a replica can be elected that reaches no phase 2 quorum while others
   * still start.
   */
  #maxElections(core: readonly SimulatedReplica[]): number {
    const { phase1, phase2 } = this.#options.plan.quorums ?? { phase1: 0, phase2: 0 };
    return core.length + 1 + (phase1 < phase2 ? MAX_TIMEOUTS : 0);
  }

  #breakForEver(replica: SimulatedReplica): boolean {
    const { partitions, probes, replicas, record } = this.#options;
    const fault = drawLastingFault(this.#random);
    record('fault', `until all heal: replica ${replica.id} has the fault ${fault}`);
    return breakForEver(replica, fault, { ids: idsOf(replicas), partitions, probes });
  }

  #healAll(replicas: readonly SimulatedReplica[]): void {
    this.#options.network.calm(idsOf(replicas));
    for (const replica of replicas) replica.heal();
  }

  /**
   * Checks L1, L2, L4 and L5 for all replicas, and that the present leader keeps its leadership.
   */
  #checkAll(maxChanges: number | undefined): void {
    const { clients, ghost, network, partitions, plan } = this.#options;
    const { leaders } = ghost;
    const epoch = ghost.epochs.latest;
    partitions.mend();
    network.echoes.end();
    for (const replica of this.#members) replica.staysDown = false;
    // Also heals those that must not vote, since they still owe answers to clients.
    this.#healAll(this.#options.replicas);
    if (this.#bounds.canSettle) {
      const isWell = (): boolean =>
        haveAppliedTheSame(this.#members) && this.#members.every(isReady);
      this.#waitForProgress(
        () => this.#members,
        () => clients.open === 0 && isWell(),
      );
    } else {
      this.#waitForAnswers();
    }
    check(clients.open === 0, 'L2: every request is answered', `${clients.open} open`);
    if (!this.#bounds.canSettle) return;
    const { damagedStates } = ghost;
    const changes = ghost.leaders - leaders;
    // A replica that was away may finish an old campaign, and if it had promised a higher ballot,
    // an election must follow.
    const begun = ghost.epochs.latest - epoch;
    const isPeaceful = maxChanges === undefined || changes <= maxChanges + begun;
    check(isPeaceful, 'L3: a returning replica does not depose the leader', `${changes} changes`);
    this.#checkResults(this.#members);
    this.#checkCaughtUp(this.#members);
    if (plan.orderEveryMs > 0) checkRemovedMembers(this.#options, this.#boundMs);
    // The cluster also changes its membership by itself, for a replica that rejoins.
    const mayBeChanging = plan.orderEveryMs > 0 || ghost.epochs.latest > epoch;
    if (mayBeChanging) awaitLateEpoch(this.#options, this.#boundMs);
    // The scrub may have found old damage only now, and that replica starts again.
    if (ghost.damagedStates > damagedStates)
      this.#waitForProgress(
        () => this.#members,
        () => this.#members.every(isReady),
      );
    checkReadiness(this.#options);
    checkWatches(this.#options, this.#boundMs);
    checkExpired(this.#options, this.#boundMs);
    this.#checkReturning(releaseSuspects(this.#options));
    // Up to three states are transferred then, one after the other.
    this.#checkReturning(damageThreeReplicas(this.#options, this.#boundMs), 2 * this.#boundMs);
  }

  /** Waits until these replicas have rejoined, caught up and vote. */
  #checkReturning(away: readonly SimulatedReplica[], extraMs = 0): void {
    if (away.length === 0) return;
    this.#healAll(away);
    const all = [...new Set([...this.#members, ...away])];
    this.#waitForProgress(
      () => all,
      () => haveAppliedTheSame(all) && all.every(isReady) && haveRejoined(this.#options, away),
      this.#bounds.readmissionMs(away.length) + extraMs,
    );
    this.#checkCaughtUp(all);
    checkRejoined(this.#options, away);
  }

  /**
   * L1: a command is chosen at one of these replicas, and then `isDone` becomes true, within
   * T_bound and `extraMs`. The members may change meanwhile.
   */
  #waitForProgress(
    at: () => readonly SimulatedReplica[],
    isDone: () => boolean,
    extraMs = 0,
  ): void {
    const { clients, plan, runWhile, time } = this.#options;
    const untilMs = time.nowMs() + this.#boundMs + extraMs;
    let isWritten = false;
    let isWriting = false;
    const write = (replica: SimulatedReplica): void => {
      isWriting = true;
      clients.write(replica, (outcome) => {
        isWritten ||= outcome.type === 'applied';
      });
      // Soon tries another replica, since this one may be cut off from the leader that it believes
      // in.
      time.after(WRITE_EVERY_TICKS * plan.limits.tickMs, () => {
        isWriting = false;
      });
    };
    runWhile(() => {
      if (time.nowMs() >= untilMs) return false;
      const up = at().filter((replica) => replica.isUp);
      if (!isWritten && !isWriting && up.length > 0) write(this.#random.pick(up));
      return !isWritten || !isDone();
    });
    check(isWritten, 'L1: a healed cluster makes progress', 'no write succeeded');
  }

  /** Only checks L2. */
  #waitForAnswers(): void {
    const { clients, runWhile, time } = this.#options;
    const untilMs = time.nowMs() + this.#boundMs;
    runWhile(() => time.nowMs() < untilMs && clients.open > 0);
  }

  #runFor(ms: number): void {
    const { runWhile, time } = this.#options;
    const endMs = time.nowMs() + ms;
    runWhile(() => time.nowMs() < endMs);
  }

  /** I30. These replicas reach a majority. */
  #checkResults(replicas: readonly SimulatedReplica[]): void {
    const { clients, runWhile, time } = this.#options;
    const untilMs = time.nowMs() + this.#boundMs;
    const owing = (): readonly SimulatedReplica[] => clients.patient.owing(replicas);
    runWhile(() => time.nowMs() < untilMs && owing().length > 0);
    const where = `replicas ${idsOf(owing()).join(' ')}`;
    check(owing().length === 0, 'I30: a request gets its result once there is a majority', where);
  }

  /** A late message may have just extended the log, so this waits for up to T_bound. */
  #checkCaughtUp(replicas: readonly SimulatedReplica[]): void {
    const { runWhile, time } = this.#options;
    const untilMs = time.nowMs() + this.#boundMs;
    const furthest = Math.max(...replicas.map(appliedBy));
    runWhile(() => time.nowMs() < untilMs && !haveAppliedTheSame(replicas));
    // While a disk is full, the leader orders a command with each status, so that the history ages.
    // Each link of a chain passes it on with its next status, so a replica may be one slot behind
    // for each link. It must still have got further than any was before.
    const least = Math.min(...replicas.map(appliedBy));
    const lag = Math.max(...replicas.map(appliedBy)) - least;
    const isAging = replicas.some(knowsOfFullDisk) && least > furthest && lag < replicas.length;
    const levels = replicas.map((replica) => `${replica.id}: ${appliedBy(replica)}`).join(', ');
    check(haveAppliedTheSame(replicas) || isAging, 'L5: every replica catches up', levels);
  }
}
