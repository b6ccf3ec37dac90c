/**
 * Serves reads from this replica's read lease. The core knows which peers granted the lease
 * and until when (paxos/read-lease.ts). This class checks it once more right before each answer.
 *
 * The monotonic clock stops while the machine is suspended; the wall clock does not. If the wall
 * clock has advanced more than the monotonic one by more than a lease allows, the lease has
 * expired, although the monotonic clock does not show it. A wall clock that is set forward looks
 * the same, and drops the lease unnecessarily. A wall clock that is set back while the machine is
 * suspended hides it.
 */
import { readBound } from '../../paxos/core-state.ts';
import { holdsLease, maxUnnoticedPauseMs } from '../../paxos/read-lease.ts';
import type { State } from '../../storage/state/state.ts';
import type { Granted } from '../outcomes.ts';
import type { Loop } from '../loop.ts';
import type { ReplicaLimits } from '../limits.ts';
import type { Clock } from '../ports.ts';

export interface ReadLeaseOptions {
  readonly loop: Pick<Loop, 'core' | 'input'>;
  readonly store: Pick<State, 'appliedUpTo' | 'revision'>;
  readonly clock: Clock;
  readonly wallMs: () => number;
  readonly limits: Pick<ReplicaLimits, 'core'>;
}

export class ReadLease {
  readonly #options: ReadLeaseOptions;
  readonly #isOn: boolean;
  /** The minimum of wall clock time minus monotonic time since the machine was last suspended. */
  #minAheadMs = Number.POSITIVE_INFINITY;

  constructor(options: ReadLeaseOptions) {
    this.#options = options;
    this.#isOn = options.limits.core.leaseGrantMs > 0;
  }

  /** Whether a read may be answered from the lease right now. */
  get isHeld(): boolean {
    const { clock, loop } = this.#options;
    if (!this.#isOn || !holdsLease(loop.core, clock.nowMs())) return false;
    return !this.#wasSuspended(this.#aheadMs());
  }

  /** Grants a read at once; `undefined` if the read must ask the peers or wait for the store. */
  grant(minRevision: number): Granted | undefined {
    const { loop, store } = this.#options;
    const { appliedUpTo, revision } = store;
    if (revision < minRevision || !this.isHeld) return undefined;
    if (appliedUpTo < readBound(loop.core)) return undefined;
    return {
      type: 'granted',
      consistency: 'lease',
      readIndex: appliedUpTo,
      revision,
      stalenessMs: 0,
    };
  }

  /**
   * Tells the core if the machine was suspended. Call it only within a turn of the replica loop.
   */
  tick(): void {
    if (!this.#isOn) return;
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
    return aheadMs - this.#minAheadMs > maxUnnoticedPauseMs(this.#options.limits.core);
  }
}
