/** What a replica does periodically: ticks of the core, deadlines, retries, and status messages. */
import { isPhase2Quorum } from '../paxos/membership.ts';
import type { State } from '../storage/state/state.ts';
import { DiskProbe, type DiskWaits } from './capacity/disk-stalls.ts';
import type { ReplicaLimits } from './limits.ts';
import type { LogTrimmer } from './log/log-trimmer.ts';
import type { Loop } from './loop.ts';
import type { Clock, Scheduler } from '../runtime/clock.ts';
import { sweepRequests } from './request-sweep.ts';
import type { HealthParts, LeaderWrites, MembershipParts, RequestParts } from './wiring.ts';

export interface HousekeepingOptions
  extends RequestParts, HealthParts, MembershipParts, LeaderWrites {
  readonly loop: Loop;
  readonly diskWaits: DiskWaits;
  readonly trimmer: LogTrimmer;
  readonly store: State;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly limits: ReplicaLimits;
}

/**
 * How often the timer fires. An idle replica lets several ticks pass between two timers, because
 * waking up costs more than the work that is done. It keeps that pace for occasional requests that
 * end within a tick, since no timeout or retry could concern them.
 */
interface Pace {
  /** Core ticks per firing of the timer. */
  readonly everyTicks: number;
}

const BUSY: Pace = { everyTicks: 1 };
/** After trouble or a stream of requests, this many idle ticks pass before the timer slows down. */
const IDLE_TICKS = 20;
/** The same after a request that has merely taken longer than a tick. */
const IDLE_TICKS_AFTER_REQUEST = 2;
const MAX_TICKS_AT_ONCE = 15;
/** If a timer fires later than this, the process was paused. */
const LATE_TICKS = 2;
/** Enough for a distant follower to wait for its own quorum in vain, and then for the leader's. */
const READ_ROUND_TRIPS = 5;

export class Housekeeping {
  readonly #options: HousekeepingOptions;
  readonly #diskProbe: DiskProbe;
  #sweptAtMs = 0;
  #statusSentAtMs = 0;
  #tickedAtMs = 0;
  #dueAtMs = Number.POSITIVE_INFINITY;
  /** Timer delay accumulated since the last tick. */
  #lateMs = 0;
  #stopTicks: () => void = () => undefined;
  #pace = BUSY;
  #idleTicksLeft = IDLE_TICKS;
  #hadWork = false;
  #workBeganAtMs = Number.NEGATIVE_INFINITY;
  /** Set at the idle pace while there is work: it fires if that work lasts for a tick. */
  #workTimer: { readonly dueAtMs: number; readonly stop: () => void } | undefined;

  constructor(options: HousekeepingOptions) {
    this.#options = options;
    const { limits, loop } = options;
    this.#diskProbe = new DiskProbe({ loop, afterMs: limits.diskTimeoutMs });
  }

  start(): void {
    this.#setPace(BUSY);
  }

  stop(): void {
    this.#stopTicks();
    this.#stopWorkTimer();
    this.#options.store.reclaimer.stop();
  }

  /**
   * Delivers elapsed ticks to the core before a message is handled. An idle follower thus ticks
   * when its leader's heartbeats arrive, and rarely needs its timer.
   */
  beforeMessage(): void {
    if (this.#pace === BUSY || this.#options.loop.core.role.name !== 'follower') return;
    const ticks = this.#ticksSince();
    // Deliver elapsed ticks before the incoming message resets the election timer, not after.
    if (ticks < 1) return;
    this.#catchUp(ticks);
    if (this.#pace !== BUSY) this.#setPace(this.#idlePace());
  }

  /**
   * Returns to the fast tick rate if there is trouble or much work. Call it at the end of each turn
   * of the replica loop.
   */
  onTurnEnd(): void {
    const hasWork = this.#hasWork();
    if (hasWork && !this.#hadWork) this.#onWorkBegun();
    if (!hasWork && this.#hadWork) this.#onWorkEnded();
    this.#hadWork = hasWork;
    if (this.#pace !== BUSY && !this.#isCalm()) this.#hurry();
  }

  #onWorkBegun(): void {
    const { clock, limits, scheduler } = this.#options;
    const nowMs = clock.nowMs();
    const isStream = nowMs - this.#workBeganAtMs < limits.tickMs;
    this.#workBeganAtMs = nowMs;
    if (isStream) return this.#hurry();
    if (this.#pace === BUSY) return;
    const stop = scheduler.every(limits.tickMs, () => this.#onLongWork(nowMs));
    this.#workTimer = { dueAtMs: nowMs + limits.tickMs, stop };
  }

  /**
   * A leader also gets the ticks from before the work, so that its heartbeat is on time. A follower
   * does not: they could come after a message that has reset its election timer.
   */
  #onLongWork(beganAtMs: number): void {
    const { limits, loop } = this.#options;
    this.#idleTicksLeft = IDLE_TICKS_AFTER_REQUEST;
    this.#setPace(BUSY);
    this.#post(() => {
      const before = Math.round((beganAtMs - this.#tickedAtMs) / limits.tickMs);
      const isOwed = loop.core.role.name === 'leader' && before > 0;
      this.#tick(isOwed ? Math.min(before + 1, limits.core.heartbeatTicks) : 1);
    });
  }

  /** A stall can hide long work from its timer, if the work ends in the first turn after it. */
  #onWorkEnded(): void {
    const { clock, limits } = this.#options;
    const dueAtMs = this.#workTimer?.dueAtMs ?? Number.POSITIVE_INFINITY;
    if (clock.nowMs() - dueAtMs >= limits.tickMs) this.#hurry();
    this.#workTimer?.stop();
    this.#workTimer = undefined;
  }

  #stopWorkTimer(): void {
    if (this.#workTimer === undefined) return;
    this.#workTimer.stop();
    this.#lateMs = Math.max(this.#lateMs, this.#options.clock.nowMs() - this.#workTimer.dueAtMs);
    this.#workTimer = undefined;
  }

  #hurry(): void {
    this.#idleTicksLeft = IDLE_TICKS;
    if (this.#pace !== BUSY) this.#setPace(BUSY);
  }

  #setPace(pace: Pace): void {
    const { limits, scheduler } = this.#options;
    this.#stopTicks();
    if (pace === BUSY) this.#stopWorkTimer();
    this.#pace = pace;
    this.#noteLateness();
    const tick = (): void => (pace === BUSY ? this.#tick(1) : this.#catchUp(pace.everyTicks));
    this.#stopTicks = scheduler.every(pace.everyTicks * limits.tickMs, () => {
      this.#noteLateness();
      this.#post(tick);
    });
  }

  #post(tick: () => void): void {
    const { limits, loop, scheduler } = this.#options;
    // After a stall, read the queued messages first, so that no peer is wrongly timed out.
    if (this.#lateMs > LATE_TICKS * limits.tickMs) scheduler.defer(() => loop.post(tick));
    else loop.post(tick);
  }

  /** Records how late the timer is. Call it whenever the timer starts a new period. */
  #noteLateness(): void {
    const { clock, limits } = this.#options;
    const nowMs = clock.nowMs();
    this.#lateMs = Math.max(this.#lateMs, nowMs - this.#dueAtMs);
    this.#dueAtMs = nowMs + this.#pace.everyTicks * limits.tickMs;
  }

  #ticksSince(): number {
    const { clock, limits } = this.#options;
    return Math.round((clock.nowMs() - this.#tickedAtMs) / limits.tickMs);
  }

  /**
   * A paused process receives no messages, and must not conclude that its leader was silent. So the
   * pause counts as one tick, as it does when each tick has its own timer.
   */
  #catchUp(ticks: number): void {
    const isLate = this.#ticksSince() > this.#pace.everyTicks + LATE_TICKS;
    if (isLate) this.#hurry();
    this.#tick(isLate ? 1 : Math.min(ticks, this.#pace.everyTicks));
  }

  /**
   * An idle leader ticks once per heartbeat, so it sends as many heartbeats as a busy one.
   *
   * An idle follower returns to the fast tick rate after half a leader timeout without a heartbeat,
   * so it still detects a failed leader in time. If all processes were paused, the leader has the
   * other half of the timeout to send a heartbeat.
   */
  #idlePace(): Pace {
    const { heartbeatTicks, leaderTimeoutTicks } = this.#options.limits.core;
    const { election, role } = this.#options.loop.core;
    if (role.name !== 'leader') {
      const left = Math.floor(leaderTimeoutTicks / 2) - election.ticksSinceLeader;
      const ticks = Math.min(MAX_TICKS_AT_ONCE, left);
      return ticks > 1 ? { everyTicks: ticks } : BUSY;
    }
    const ticks = Math.min(MAX_TICKS_AT_ONCE, heartbeatTicks);
    return { everyTicks: ticks };
  }

  #hasWork(): boolean {
    const { loop, reads, store, writes } = this.#options;
    const { learner, role } = loop.core;
    if (loop.commit.isBusy || writes.size + reads.size > 0) return true;
    if (Math.max(learner.announced.upTo, learner.chosenUpTo) > store.appliedUpTo) return true;
    return role.name === 'leader' && role.inFlight.size > 0;
  }

  /** Whether heartbeats flow normally, and neither the leader nor the members are changing. */
  #isCalm(): boolean {
    const { change, loop } = this.#options;
    const { election, limits, membership, role, self } = loop.core;
    if (!change.isIdle) return false;
    if (role.name === 'leader') {
      if (role.transfer !== undefined) return false;
      const heard = [...role.ticksSinceHeard].filter(([, ticks]) => ticks <= limits.heartbeatTicks);
      return isPhase2Quorum(membership, new Set([self, ...heard.map(([id]) => id)]));
    }
    const isHeard = 2 * election.ticksSinceLeader < limits.leaderTimeoutTicks - 1;
    return role.name === 'follower' && election.leader !== undefined && isHeard;
  }

  #tick(ticks: number): void {
    const { clock, leadershipTransfer, limits, loop, peers, trimmer } = this.#options;
    const nowMs = clock.nowMs();
    this.#tickedAtMs = nowMs;
    this.#options.readLease.tick();
    this.#tickCore(ticks, nowMs);
    this.#tickReads(nowMs);
    this.#options.rollCalls.tick(nowMs);
    leadershipTransfer.tick(nowMs);
    this.#options.change.tick(nowMs);
    this.#options.promotion.tick(nowMs);
    peers.tick(loop.core, nowMs);
    trimmer.tick(nowMs);
    this.#diskProbe.tick(nowMs);
    this.#options.expiry.tick(nowMs);
    this.#options.responseExpiry.tick(nowMs);
    this.#options.idleTime.tick(nowMs);
    this.#options.accessBootstrap.tick();
    if (nowMs - this.#sweptAtMs >= limits.requestSweepMs) this.#sweep(nowMs);
    if (nowMs - this.#statusSentAtMs >= limits.statusMs - limits.tickMs / 2) {
      this.#sendStatus(nowMs);
    }
    if (this.#pace === BUSY) this.#slowDownIfIdle();
  }

  #slowDownIfIdle(): void {
    if (!this.#isCalm()) return this.#hurry();
    if (this.#hasWork()) {
      this.#idleTicksLeft = Math.max(this.#idleTicksLeft, IDLE_TICKS_AFTER_REQUEST);
      return;
    }
    this.#idleTicksLeft -= 1;
    if (this.#idleTicksLeft > 0 || !this.#maySlowDown()) return;
    this.#hadWork = false;
    this.#setPace(this.#idlePace());
  }

  #tickReads(nowMs: number): void {
    const { distances, limits, loop, readLease, readRoute, reads } = this.#options;
    readRoute.tick(nowMs);
    const roundTripMs = distances.roundTripMs(loop.core) ?? 0;
    reads.retry(nowMs, Math.max(limits.readRetryMs, READ_ROUND_TRIPS * roundTripMs));
    // A heartbeat interval allows for the disks, and for the heartbeat that repeats an announcement.
    const waitMs = 2 * roundTripMs + limits.core.heartbeatTicks * limits.tickMs;
    reads.giveUpLeased(readLease.isHeld ? nowMs - waitMs : nowMs, loop.core.learner.chosenUpTo);
  }

  /**
   * Advances the Paxos core's logical clock. Ticks missed in a process stall are dropped, so that
   * peers are not wrongly timed out. But if every tick is late, that would further stretch an
   * election timeout that has already adapted to n times its minimum. So a late tick counts as up
   * to n ticks. A timeout still takes at least its full duration, and at least as many real ticks
   * as the minimum timeout.
   */
  #tickCore(ticks: number, nowMs: number): void {
    const { diskSpeed, diskWaits, limits, loop, adaptiveTimeout, peers } = this.#options;
    const lateMs = this.#lateMs;
    this.#lateMs = 0;
    const writingMs = loop.commit.busyMs(nowMs);
    adaptiveTimeout.tick(loop.core, nowMs, { lateMs, writingMs });
    diskSpeed.tick(nowMs, Math.max(writingMs, diskWaits.busyMs(nowMs)));
    const diskStalled = diskSpeed.isStalled(loop.core, adaptiveTimeout.extraMs, peers);
    const { extraTicks } = adaptiveTimeout;
    const isLeaderSending = peers.isLeaderSending(loop.core);
    const lateTicks = Math.floor(lateMs / limits.tickMs);
    const madeUp = Math.min(lateTicks, Math.floor(extraTicks / limits.core.leaderTimeoutTicks));
    for (let left = ticks + madeUp; left > 0; left -= 1) {
      const missedTicks = left === 1 ? lateTicks - madeUp : 0;
      const isPromisePending = !loop.commit.isDurable(loop.core.acceptor.promisedWrite);
      loop.input({
        type: 'tick',
        diskStalled,
        writingMs,
        extraTicks,
        missedTicks,
        isPromisePending,
        isLeaderSending,
      });
    }
  }

  /**
   * A leader switches to the idle tick rate only right after a heartbeat. At any other tick, its
   * next heartbeat would be late, and the missing responses would end the idle state.
   */
  #maySlowDown(): boolean {
    const { limits, role } = this.#options.loop.core;
    return role.name !== 'leader' || role.heartbeatIn === limits.heartbeatTicks;
  }

  #sweep(nowMs: number): void {
    const { loop, peers } = this.#options;
    this.#sweptAtMs = nowMs;
    const leaderlessMs = peers.leaderlessMs(loop.core, nowMs);
    sweepRequests(this.#options, loop.core, { leaderlessMs, nowMs });
  }

  #sendStatus(nowMs: number): void {
    const { diskPressure, diskSpeed, loop, peers, store } = this.#options;
    this.#statusSentAtMs = nowMs;
    diskPressure.tick();
    this.#options.preferredLeader.tick(nowMs);
    this.#options.autoRejoin?.tick(nowMs);
    this.#options.memoryPressure.tick();
    this.#options.spaceRecovery.tick(nowMs);
    peers.sendStatus(loop.core, store.revision, diskSpeed.slowMs);
  }
}
