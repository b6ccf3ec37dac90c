/**
 * Serves reads from this replica's read lease. The core knows until when it is valid
 * (paxos/leader-lease, paxos/member-leases). This class checks it once more after each read
 * arrives.
 *
 * The monotonic clock stops while the machine is suspended; the wall clock does not. If the wall
 * clock has advanced more than the monotonic one by more than a lease allows, the lease has
 * expired, although the monotonic clock does not show it. A wall clock that is set forward looks
 * the same, and drops the lease unnecessarily. A wall clock that is set back while the machine is
 * suspended hides it.
 */
import type { Slot } from '../../paxos/command.ts';
import { readBound } from '../../paxos/reads/read-bound.ts';
import { memberLeaseReadIndex } from '../../paxos/member-leases/holding.ts';
import { readLeaseMsOf } from '../../paxos/membership.ts';
import { holdsLeaderLease } from '../../paxos/leader-lease/holding.ts';
import { maxUnnoticedPauseMs } from '../../paxos/reads/clock-drift.ts';
import type { State } from '../../storage/state/state.ts';
import type { Loop } from '../loop.ts';
import type { Clock } from '../../runtime/clock.ts';

export interface ReadLeaseOptions {
  readonly loop: Pick<Loop, 'core' | 'input'>;
  readonly store: Pick<State, 'appliedUpTo' | 'revision'>;
  readonly clock: Clock;
  readonly wallMs: () => number;
}

export class ReadLease {
  readonly #options: ReadLeaseOptions;
  /** The minimum of wall clock time minus monotonic time since the machine was last suspended. */
  #minAheadMs: number;

  constructor(options: ReadLeaseOptions) {
    this.#options = options;
    this.#minAheadMs = this.#aheadMs();
  }

  /** Whether a read may be answered from the lease right now. */
  get isHeld(): boolean {
    const { clock, loop } = this.#options;
    const nowMs = clock.nowMs();
    const isValid =
      holdsLeaderLease(loop.core, nowMs) || memberLeaseReadIndex(loop.core, nowMs) !== undefined;
    return isValid && !this.#wasSuspended(this.#aheadMs());
  }

  /** Whether this replica may hold a lease that it should give back before it stops. */
  get isOwed(): boolean {
    const { memberLease, membership, self } = this.#options.loop.core;
    return readLeaseMsOf(membership, self) > 0 && !memberLease.isReturned;
  }

  /** The read index of a read that has arrived; `undefined` if the read must ask the peers. */
  readIndex(minRevision: number): Slot | undefined {
    const { clock, loop, store } = this.#options;
    const { appliedUpTo, revision } = store;
    if (revision < minRevision) return undefined;
    const nowMs = clock.nowMs();
    const leadsAlone = holdsLeaderLease(loop.core, nowMs) && appliedUpTo >= readBound(loop.core);
    const readIndex = leadsAlone ? appliedUpTo : memberLeaseReadIndex(loop.core, nowMs);
    return readIndex === undefined || this.#wasSuspended(this.#aheadMs()) ? undefined : readIndex;
  }

  /**
   * Tells the core if the machine was suspended. Call it only within a turn of the replica loop.
   */
  tick(): void {
    const aheadMs = this.#aheadMs();
    const wasSuspended = this.#wasSuspended(aheadMs);
    this.#minAheadMs = wasSuspended ? aheadMs : Math.min(aheadMs, this.#minAheadMs);
    if (wasSuspended) this.#options.loop.input({ type: 'machinePaused' });
  }

  #aheadMs(): number {
    const { clock, wallMs } = this.#options;
    const nowMs = clock.nowMs();
    return wallMs() - nowMs;
  }

  #wasSuspended(aheadMs: number): boolean {
    const { limits, membership, self } = this.#options.loop.core;
    return [limits.leaseGrantMs, readLeaseMsOf(membership, self)].some(
      (leaseMs) => leaseMs > 0 && aheadMs - this.#minAheadMs > maxUnnoticedPauseMs(limits, leaseMs),
    );
  }
}
