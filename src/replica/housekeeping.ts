/** What a replica does periodically: ticks of the core, deadlines, retries, and status messages. */
import type { ReplicaId } from '../paxos/ballot.ts';
import { isPhase2Quorum } from '../paxos/membership.ts';
import type { State } from '../storage/state/state.ts';
import { DiskProbe, type DiskWaits } from './capacity/disk-stalls.ts';
import type { LogTrimmer } from './log/log-trimmer.ts';
import type { Loop } from './loop.ts';
import type { PeerMessage } from '../transport/messages/messages.ts';
import type { Surroundings } from './replica-options.ts';
import { sweepRequests } from './request-sweep.ts';
import { Rest } from './rest.ts';
import { Ticker } from './ticker.ts';
import type { HealthParts, LeaderWrites, MembershipParts, RequestParts } from './wiring.ts';

export interface HousekeepingOptions
  extends
    Omit<Surroundings, 'autoRejoin'>,
    RequestParts,
    HealthParts,
    MembershipParts,
    LeaderWrites {
  readonly loop: Loop;
  readonly diskWaits: DiskWaits;
  readonly trimmer: LogTrimmer;
  readonly flusher: { readonly dueAtMs: number };
  readonly store: State;
}

/** Enough for a distant follower to wait for its own quorum in vain, and then for the leader's. */
const READ_ROUND_TRIPS = 5;

export class Housekeeping {
  readonly rest: Rest;
  readonly #options: HousekeepingOptions;
  readonly #ticker: Ticker;
  readonly #diskProbe: DiskProbe;
  #sweptAtMs = 0;
  #statusSentAtMs = 0;
  /** Whether the last status told of a shortage, whose end peers must learn of at once. */
  #hasToldOfShortage = false;

  constructor(options: HousekeepingOptions) {
    this.#options = options;
    const { clock, expiry, idleTime, limits, loop, onRest } = options;
    const isCalm = (): boolean => this.#isCalm();
    this.#diskProbe = new DiskProbe({ loop, afterMs: limits.diskTimeoutMs });
    this.rest = new Rest({
      ...options,
      isCalm,
      nextExpiryMs: () => Math.min(expiry.nextMs, idleTime.nextTokenMs()),
      onBegin: () => onRest?.(true),
      onEnd: (waitedTicks) => {
        this.#ticker.hurry();
        this.#tickCore(waitedTicks, clock.nowMs(), 0);
        onRest?.(false);
      },
    });
    this.#ticker = new Ticker({
      ...options,
      isCalm,
      rest: this.rest,
      hasWork: () => this.#hasWork(),
      choresFromMs: () => (this.#hasChores() ? -Infinity : options.flusher.dueAtMs),
      onTicks: (ticks, nowMs, lateMs) => this.#tick(ticks, nowMs, lateMs),
    });
  }

  start(): void {
    this.#ticker.start();
  }

  stop(): void {
    this.#ticker.stop();
    this.#options.store.reclaimer.stop();
    if (this.rest.isOn) this.#options.onRest?.(false);
  }

  beforeMessage(): void {
    this.#ticker.beforeMessage();
  }

  /** A resting follower ticks when its leader's heartbeat arrives. */
  afterMessage(from: ReplicaId, message: PeerMessage): void {
    if (this.rest.hear(from, message)) this.#ticker.tick(1);
  }

  onTurnEnd(): void {
    this.rest.review();
    this.#ticker.onTurnEnd();
  }

  #hasChores(): boolean {
    return this.#options.store.hasPendingWork || this.#hasShortage() || this.#hasToldOfShortage;
  }

  #hasShortage(): boolean {
    const { diskSpace, memoryPressure } = this.#options;
    return diskSpace.level !== 'ok' || memoryPressure.level !== 'ok';
  }

  #hasWork(): boolean {
    const { loop, reads, store, writes } = this.#options;
    const { learner, role } = loop.core;
    if (loop.commit.isBusy || writes.size + reads.size > 0 || this.rest.awaitsAnswers) return true;
    if (Math.max(learner.announced.upTo, learner.chosenUpTo) > store.appliedUpTo) return true;
    return role.name === 'leader' && role.inFlight.size > 0;
  }

  /** Whether heartbeats flow normally, and neither the leader nor the members are changing. */
  #isCalm(): boolean {
    const { change, leadershipTransfer, loop, rollCalls } = this.#options;
    const { election, limits, membership, role, self } = loop.core;
    if (!change.isIdle || !leadershipTransfer.isIdle || !rollCalls.isIdle) return false;
    if (role.name === 'leader') {
      if (role.transfer !== undefined) return false;
      const heard = [...role.ticksSinceHeard].filter(([, ticks]) => ticks <= limits.heartbeatTicks);
      return isPhase2Quorum(membership, new Set([self, ...heard.map(([id]) => id)]));
    }
    const isHeard = 2 * election.ticksSinceLeader < limits.leaderTimeoutTicks - 1;
    return role.name === 'follower' && election.leader !== undefined && isHeard;
  }

  #tick(ticks: number, nowMs: number, lateMs: number): void {
    const { leadershipTransfer, limits, loop, peers, trimmer } = this.#options;
    this.#options.readLease.tick();
    this.#tickCore(ticks, nowMs, lateMs);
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
    this.rest.tick(nowMs, this.#ticker.workSinceMs, this.#ticker.isIdle);
    if (this.#isStatusDue(nowMs)) this.#sendStatus(nowMs);
  }

  #isStatusDue(nowMs: number): boolean {
    const { limits } = this.#options;
    if (this.rest.beatAtMs > this.#statusSentAtMs) return true;
    if (this.rest.isOn && this.#ticker.isIdle && !this.#hasChores()) return false;
    return nowMs - this.#statusSentAtMs >= limits.statusMs - limits.tickMs / 2;
  }

  /** An `accept` resets the election timer, so the ticks that a follower owed by then are dropped. */
  #ticksSinceVote(ticks: number, nowMs: number): number {
    const { limits, loop } = this.#options;
    if (loop.core.role.name !== 'follower') return ticks;
    const sinceVote = Math.floor((nowMs - loop.commit.lastStartedAtMs) / limits.tickMs);
    return Math.min(ticks, Math.max(1, sinceVote));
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
  #tickCore(ticks: number, nowMs: number, lateMs: number): void {
    const { diskSpeed, diskWaits, limits, loop, adaptiveTimeout, peers } = this.#options;
    const writingMs = loop.commit.busyMs(nowMs);
    adaptiveTimeout.tick(loop.core, nowMs, { lateMs, writingMs });
    diskSpeed.tick(nowMs, Math.max(writingMs, diskWaits.busyMs(nowMs)), adaptiveTimeout.extraMs);
    const diskStalled = diskSpeed.isStalled(loop.core, peers);
    const { extraTicks } = adaptiveTimeout;
    const isLeaderSending = peers.isLeaderSending(loop.core);
    const lateTicks = Math.floor(lateMs / limits.tickMs);
    const madeUp = Math.min(lateTicks, Math.floor(extraTicks / limits.core.leaderTimeoutTicks));
    for (let left = this.#ticksSinceVote(ticks, nowMs) + madeUp; left > 0; left -= 1) {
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
        isResting: this.rest.isOn,
      });
    }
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
    this.#hasToldOfShortage = this.#hasShortage();
    peers.sendStatus(loop.core, store.revision, diskSpeed.slowMs, this.rest.isOn);
  }
}
