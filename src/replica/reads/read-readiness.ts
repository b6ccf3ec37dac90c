/**
 * Decides whether a replica can serve linearizable reads: it must apply chosen slots promptly, and a
 * follower's messages must reach the leader. Lag is measured in time, not slots, because one slot
 * can take a minute over a slow link, or to apply, while a thousand can take a moment.
 */
import type { Slot } from '../../paxos/command.ts';
import type { CoreState } from '../../paxos/core-state.ts';

/** A replica that lags by more than this is not ready. Well below a request's default deadline. */
const MAX_LAG_MS = 2_000;
/** How long a follower stays ready without the leader acknowledging a heartbeat response. */
const MAX_UNHEARD_MS = 5_000;
/** Extra heartbeat intervals to wait for the leader's acknowledgement, which always lags a bit. */
const CONFIRMATION_HEARTBEATS = 3;

export type ReadObstacle = 'behind' | 'unheard';

export class ReadReadiness {
  /** A sampled chosen slot. The time that it takes to be applied is the replica's lag. */
  #goal: { readonly slot: Slot; readonly sinceMs: number } | undefined;
  /** Whether the replica is lagging. True for a new follower, until a slot is applied in time. */
  #isBehind = true;
  #followsSinceMs: number | undefined;
  #leads = false;
  readonly #tickMs: number;

  constructor(tickMs: number) {
    this.#tickMs = tickMs;
  }

  /**
   * Why this replica cannot serve reads, if it cannot. Must also be called on each tick. `extraMs`
   * extends the wait for the leader's acknowledgement.
   */
  check(core: CoreState, nowMs: number, extraMs: number): ReadObstacle | undefined {
    const { election, learner } = core;
    const leads = core.role.name === 'leader';
    const isLeaderless = !leads && election.leader === undefined;
    if (isLeaderless || leads !== this.#leads) {
      this.#goal = undefined;
      this.#isBehind = !leads;
      this.#followsSinceMs = undefined;
      this.#leads = leads;
    }
    if (isLeaderless) return undefined;
    if (leads) {
      this.#timeGoal(core, nowMs);
      return this.#isBehind ? 'behind' : undefined;
    }
    this.#followsSinceMs ??= nowMs;
    // The lag is unknown until the leader has announced which slots are chosen.
    if (learner.announced.ballot.round === 0) return 'behind';
    this.#timeGoal(core, nowMs);
    if (this.#isBehind) return 'behind';
    const heardAtMs = Math.max(this.#followsSinceMs, core.reads.known?.atMs ?? -Infinity);
    const heartbeatMs = core.limits.heartbeatTicks * this.#tickMs;
    // The acknowledgement takes two round trips, and one may be nearly as long as the timeout.
    const unheardMs = Math.max(MAX_UNHEARD_MS, 2 * core.limits.leaderTimeoutTicks * this.#tickMs);
    const limitMs = unheardMs + CONFIRMATION_HEARTBEATS * heartbeatMs + extraMs;
    return !core.isSuspect && nowMs - heardAtMs > limitMs ? 'unheard' : undefined;
  }

  #timeGoal({ learner }: CoreState, nowMs: number): void {
    const slot = Math.max(learner.announced.upTo, learner.chosenUpTo);
    if (learner.appliedUpTo >= slot) {
      this.#goal = undefined;
      this.#isBehind = false;
      return;
    }
    this.#goal ??= { slot, sinceMs: nowMs };
    const isLate = nowMs - this.#goal.sinceMs > MAX_LAG_MS;
    const isReached = learner.appliedUpTo >= this.#goal.slot;
    if (isLate || isReached) this.#isBehind = isLate;
    if (isReached) this.#goal = { slot, sinceMs: nowMs };
  }
}
