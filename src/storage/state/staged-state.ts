/** The format-specific part (engine or legacy) of receiving a snapshot (snapshot-staging.ts). */
import type { Entry, WriteDone } from '../database/database.ts';
import type { SnapshotTotals } from './snapshot-chunk.ts';
import type { StateMeta } from './state-meta.ts';

export type FinishDone = (error: Error | undefined, isWhole: boolean) => void;

/** Stores an incoming snapshot. Receives all entries in order, except the meta record. */
export interface StagedState {
  /** Validates one snapshot entry, which `add` then trusts. Throws a `DamagedStateError`. */
  check(entry: Entry): void;
  /**
   * Durably stores snapshot entries together with the transfer's progress marker. The last chunk
   * has no marker, so it is fetched again after a crash.
   */
  add(entries: readonly Entry[], progress: string | undefined, done: WriteDone): void;
  /** Buffers entries until the next `add` persists them. Absent if buffering is unsupported. */
  buffer?(entries: readonly Entry[], done: WriteDone): void;
  /**
   * Verifies the received snapshot, and completes it with the meta record to make a usable state.
   * `totals` covers all entries that were added.
   */
  finish(meta: StateMeta, totals: SnapshotTotals, done: FinishDone): void;
}

/**
 * A lock on the staging database. The engine writes in several steps and needs exclusive access, so
 * if a transfer is cancelled mid-write, the next must wait before opening or deleting the database.
 */
export class StagingLock {
  /** Callbacks waiting for the lock, or `undefined` while it is free. */
  #waiting: (() => void)[] | undefined;

  /** Acquires the lock, and returns a function that releases it. */
  take(): () => void {
    const waiting: (() => void)[] = [];
    this.#waiting = waiting;
    return () => {
      this.#waiting = undefined;
      for (const run of waiting) this.whenFree(run);
    };
  }

  whenFree(run: () => void): void {
    if (this.#waiting === undefined) run();
    else this.#waiting.push(run);
  }
}
