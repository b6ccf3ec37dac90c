/**
 * Writes the state to the disk, in large batches, one at a time. Clients never wait for this.
 *
 * The state on disk must not get ahead of the durable log. Otherwise a replica could restart with
 * applied slots that are missing in its own log, and could not serve them to its peers.
 */
import type { Slot } from '../paxos/command.ts';
import type { Applier } from './applier.ts';
import type { Loop } from './loop.ts';
import type { Clock } from './ports.ts';

/** The part of the state store that the flusher uses. */
export interface FlushedStore {
  readonly appliedUpTo: Slot;
  readonly durablyApplied: Slot;
  readonly pendingBytes: number;
  readonly flushFactor: number;
  readonly flushing: boolean;
  /** Whether the store has background work that needs flushes even when no slot is applied. */
  readonly hasPendingWork: boolean;
  flush(done: (error: Error | undefined) => void): void;
}

export interface StateFlusherOptions {
  readonly loop: Loop;
  readonly store: FlushedStore;
  readonly applier: Applier;
  readonly limits: { readonly flushBytes: number; readonly flushMs: number };
  readonly clock: Clock;
  /** Whether memory or disk space is short. Only a flush frees them. */
  readonly isReclaiming?: () => boolean;
  readonly onFlushed?: () => void;
}

export class StateFlusher {
  readonly #options: StateFlusherOptions;
  #flushedAtMs: number;
  /** The latest applied slot seen by the flusher, and when it was first seen. */
  #seen: Slot = 0;
  #seenAtMs = 0;
  /** Flush promptly until this slot is on disk. Starts at 1, as snapshots need a first flush. */
  #awaitedUpTo: Slot = 1;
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

  /** Keeps the flush interval at its minimum until this slot is on disk. */
  expedite(upTo: Slot): void {
    this.#awaitedUpTo = Math.max(this.#awaitedUpTo, upTo);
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
    store.flush((error) => this.#finish(error));
  }

  #finish(error: Error | undefined): void {
    const { applier, loop } = this.#options;
    if (error !== undefined) loop.fail(error);
    else loop.post(() => applier.run());
    this.#options.onFlushed?.();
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
    if (store.pendingBytes >= limits.flushBytes * store.flushFactor) return true;
    const nowMs = clock.nowMs();
    if (store.appliedUpTo !== this.#seen) [this.#seen, this.#seenAtMs] = [store.appliedUpTo, nowMs];
    // While writes keep arriving, flush less often, unless something waits for the flush.
    const isBusy =
      nowMs - this.#seenAtMs < limits.flushMs &&
      store.appliedUpTo !== store.durablyApplied &&
      store.durablyApplied >= this.#awaitedUpTo &&
      this.#options.isReclaiming?.() !== true;
    return nowMs - this.#flushedAtMs >= limits.flushMs * (isBusy ? store.flushFactor : 1);
  }

  #isSettled(): boolean {
    const { loop, store } = this.#options;
    return loop.commit.settledUpTo(store.appliedUpTo) >= store.appliedUpTo;
  }
}
