/**
 * Whether a follower can serve linearizable reads: the leader must hear it, and it must apply in
 * time what the leader announces. The lag is measured in time, because one missing slot can take a
 * minute over a slow link, and a thousand can take a moment.
 */
import type { Slot } from '../../paxos/command.ts';
import type { CoreState } from '../../paxos/core-state.ts';

/** A follower that lags by more than this is not ready. Well below a request's default deadline. */
const MAX_LAG_MS = 2_000;
/** A follower is not ready if the leader has confirmed none of its heartbeat responses this long. */
const MAX_UNHEARD_MS = 5_000;
/** Slack on `MAX_UNHEARD_MS`: a healthy link's confirmation can be this many heartbeats old. */
const CONFIRMATION_HEARTBEATS = 3;

export type ReadObstacle = 'behind' | 'unheard';

export class ReadReadiness {
  /** The announced slot that is being timed. Under load there is always a later one. */
  #goal: { readonly slot: Slot; readonly sinceMs: number } | undefined;
  /** True at startup and after a target slot is applied late, until one is applied in time. */
  #isBehind = true;
  #followsSinceMs: number | undefined;
  readonly #tickMs: number;

  constructor(tickMs: number) {
    this.#tickMs = tickMs;
  }

  /** What blocks reads, if anything. Call it on each tick too. `extraMs` extends the timeout. */
  check(core: CoreState, nowMs: number, extraMs: number): ReadObstacle | undefined {
    const { election, learner } = core;
    if (election.leader === undefined) {
      this.#goal = undefined;
      this.#isBehind = true;
      this.#followsSinceMs = undefined;
      return undefined;
    }
    this.#followsSinceMs ??= nowMs;
    // A leader can be known from a read's confirmation, before it has announced anything.
    if (learner.announced.ballot.round === 0) return 'behind';
    this.#timeGoal(core, nowMs);
    if (this.#isBehind) return 'behind';
    const heardAtMs = Math.max(this.#followsSinceMs, election.known?.atMs ?? -Infinity);
    const heartbeatMs = core.limits.heartbeatTicks * this.#tickMs;
    const limitMs = MAX_UNHEARD_MS + CONFIRMATION_HEARTBEATS * heartbeatMs + extraMs;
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
