/**
 * Writes the state to the disk, in large batches, one at a time. Reads and writes never wait for
 * this, and whatever does is not held up by the flush interval. Votes are durable in the log, so an
 * early flush gives clients nothing, and its syncs wear the disk: a few slots wait for more.
 *
 * The state on disk must not get ahead of the durable log. Otherwise a replica could restart with
 * applied slots that are missing in its own log, and could not serve them to its peers.
 */
import type { Slot } from '../../paxos/command.ts';
import type { Applier } from '../../applier/applier.ts';
import type { ReplicaLimits } from '../limits.ts';
import type { Loop } from '../loop.ts';
import type { Clock } from '../../runtime/clock.ts';

/** The longest pause between the flushes of urgent work, which takes one step with each. */
const URGENT_MS = 100;
/** While writes keep arriving, flushes are this much larger and rarer, which amortizes their syncs. */
const BUSY_FACTOR = 10;
/** This many slots pay for a flush. */
const QUIET_SLOTS = 64;

/** The part of the state store that the flusher uses. */
export interface FlushedStore {
  readonly appliedUpTo: Slot;
  readonly durablyApplied: Slot;
  readonly pendingBytes: number;
  readonly flushing: boolean;
  /** Whether the store has background work that needs flushes even when no slot is applied. */
  readonly hasPendingWork: boolean;
  flush(done: (error: Error | undefined) => void): void;
}

export interface StateFlusherOptions {
  readonly loop: Loop;
  readonly store: FlushedStore;
  readonly applier: Applier;
  readonly limits: Pick<ReplicaLimits, 'flushBytes' | 'flushMs' | 'quietFlushMs' | 'logMargins'>;
  readonly clock: Clock;
  /** Whether something waits for work that only flushes do, such as freeing space. */
  readonly isUrgent?: () => boolean;
  /** Whether memory is short, which a flush may free. Slots then do not wait for more. */
  readonly isMemoryShort?: () => boolean;
}

export class StateFlusher {
  readonly #options: StateFlusherOptions;
  #flushedAtMs: number;
  /** The latest applied slot seen by the flusher, and when it was first seen. */
  #seen: Slot = 0;
  #seenAtMs = 0;
  /** When the flusher first saw the oldest slot that no flush has taken. */
  #unflushedSinceMs: number | undefined;
  /** The highest slot that something needs on the disk. */
  #awaitedUpTo: Slot = 0;
  readonly #onIdle: ((error: Error | undefined) => void)[] = [];

  constructor(options: StateFlusherOptions) {
    this.#options = options;
    this.#flushedAtMs = options.clock.nowMs();
  }

  /**
   * Writes the state once more before the replica closes, so that it restarts quickly. Skips this
   * if the log is not durable that far. `done` is always called. A failed write is fatal here too.
   */
  flushBeforeClose(done: () => void): void {
    const { store } = this.#options;
    if (store.flushing || store.appliedUpTo === store.durablyApplied || !this.#isSettled()) done();
    else {
      store.flush((error) => {
        if (error !== undefined) this.#options.loop.fail(error);
        done();
      });
    }
  }

  /** From when the slots that wait for more need a tick, even in a rest. */
  get dueAtMs(): number {
    return (this.#unflushedSinceMs ?? Infinity) + this.#options.limits.quietFlushMs;
  }

  /** Flushes at once, unless this applied slot is on disk already. */
  expedite(upTo: Slot): void {
    this.#awaitedUpTo = Math.max(this.#awaitedUpTo, upTo);
    this.#options.loop.wake();
  }

  /** Starts a write if one is due and the log is durable up to the applied slot. */
  run(): void {
    const { applier, loop, store } = this.#options;
    if (!this.#isDue()) return;
    if (!this.#isSettled()) {
      // Pause applying until the next log write completes, so that the durable log catches up.
      applier.hold(true);
      return;
    }
    applier.hold(false);
    loop.post(() => applier.run());
    this.#flushedAtMs = this.#options.clock.nowMs();
    this.#unflushedSinceMs = undefined;
    store.flush((error) => this.#finish(error));
  }

  #finish(error: Error | undefined): void {
    const { applier, loop } = this.#options;
    if (error !== undefined) loop.fail(error);
    else loop.post(() => applier.run());
    for (const run of this.#onIdle.splice(0)) run(error);
  }

  /** Calls `run` when neither the log nor the state is being written, perhaps at once. */
  whenIdle(run: (error: Error | undefined) => void): void {
    const { loop, store } = this.#options;
    loop.whenIdle((error) => {
      if (error === undefined && store.flushing) this.#onIdle.push(run);
      else run(error);
    });
  }

  #isDue(): boolean {
    const { clock, limits, store } = this.#options;
    const isNeeded = store.hasPendingWork || store.appliedUpTo !== store.durablyApplied;
    if (store.flushing || !isNeeded) return false;
    if (store.pendingBytes >= limits.flushBytes * BUSY_FACTOR) return true;
    if (store.durablyApplied < this.#awaitedUpTo) return true;
    const nowMs = clock.nowMs();
    if (store.appliedUpTo !== this.#seen) [this.#seen, this.#seenAtMs] = [store.appliedUpTo, nowMs];
    // Without a first flush, a replica whose log is damaged would have no state to offer.
    if (store.durablyApplied === 0 || this.#options.isUrgent?.() === true) {
      return nowMs - this.#flushedAtMs >= Math.min(limits.flushMs, URGENT_MS);
    }
    this.#unflushedSinceMs ??= nowMs;
    // The log is trimmed only below a flush, so a short one must not wait longer than it may be.
    const fewSlots = Math.min(QUIET_SLOTS, limits.logMargins.slots);
    const isQuiet = !store.hasPendingWork && store.appliedUpTo - store.durablyApplied < fewSlots;
    const mayWait = isQuiet && this.#options.isMemoryShort?.() !== true;
    if (mayWait && nowMs - this.#unflushedSinceMs < limits.quietFlushMs) return false;
    // While writes keep arriving, flush less often.
    const isBusy =
      nowMs - this.#seenAtMs < limits.flushMs && store.appliedUpTo !== store.durablyApplied;
    return nowMs - this.#flushedAtMs >= limits.flushMs * (isBusy ? BUSY_FACTOR : 1);
  }

  #isSettled(): boolean {
    const { loop, store } = this.#options;
    return loop.commit.settledUpTo(store.appliedUpTo) >= store.appliedUpTo;
  }
}
