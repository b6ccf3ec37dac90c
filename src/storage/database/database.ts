/**
 * An ordered key-value store of bytes on one disk. There are two implementations: LevelDB, and a
 * database in memory whose simulated disk can lose writes that were not synced.
 *
 * It guarantees this much and no more. A write is atomic. A synced write survives a crash once its
 * `done` was called without an error. A write without a sync may be lost even if a later, synced
 * one is kept, because LevelDB does not sync its old log file when it starts a new one. After an
 * error the database must not be used again. Linux marks the pages of a failed fsync as clean, so a
 * retry proves nothing (Rebello and others, "Can Applications Recover from fsync Failures?", USENIX
 * ATC 2020).
 *
 * Neither side changes a key or value after passing it to the other.
 */
import type { Files } from './files.ts';

/** A put, or a delete if `value` is absent. */
export interface DatabaseWrite {
  readonly key: Uint8Array;
  readonly value?: Uint8Array;
}

export interface WriteOptions {
  readonly sync: boolean;
}

/** Hard cap on the entries that one scan returns, regardless of its `limit`. */
export const MAX_SCAN_ENTRIES = 1_000;

/** `gte` is inclusive and `lt` exclusive, in byte order. */
export interface KeyRange {
  readonly gte: Uint8Array;
  readonly lt: Uint8Array;
}

/** A key range with scan options. `reverse` scans in descending key order. */
export interface ScanRange extends KeyRange {
  /** Maximum number of entries. */
  readonly limit: number;
  /** Ends the scan once the keys and values read total at least this many bytes. */
  readonly maxBytes?: number;
  readonly reverse?: boolean;
  /** Returns empty values, which can make the scan much cheaper. */
  readonly keysOnly?: boolean;
}

export type Entry = readonly [key: Uint8Array, value: Uint8Array];

export type WriteDone = (error: Error | undefined) => void;

export type GetManyDone = (
  error: Error | undefined,
  values: readonly (Uint8Array | undefined)[],
) => void;

/**
 * Scan callback. `more` is true if the scan may have stopped early: at `limit`, at `maxBytes`, or
 * (after at least one entry) to avoid holding a database snapshot for long.
 */
export type ScanDone = (error: Error | undefined, entries: readonly Entry[], more: boolean) => void;

export interface Database {
  /** Whether all SSTable checksums were verified on open, so that no record is corrupt. */
  readonly isIntact?: boolean;
  /** Plain files that are moved, copied and deleted with the database. */
  readonly files: Files;
  /**
   * Applies all of the writes or none. If two of them have the same key, the later one wins. A
   * large batch takes several turns of the event loop, so its source must not change before `done`.
   * After that, the caller may reuse its buffers.
   */
  write(writes: Iterable<DatabaseWrite>, options: WriteOptions, done: WriteDone): void;
  /** Reads a key synchronously, seeing all completed writes. Throws if the database is damaged. */
  get(key: Uint8Array): Uint8Array | undefined;
  /** Reads several keys without blocking the event loop. Values are in the order of `keys`. */
  getMany(keys: readonly Uint8Array[], done: GetManyDone): void;
  /** Reads the range as of this call: writes that start later are not seen. */
  scan(range: ScanRange, done: ScanDone): void;
  /**
   * Deletes all keys of the range without a sync, so a crash may bring back any of them. It is not
   * atomic. Do not write to the range meanwhile.
   */
  clear(range: KeyRange, done: WriteDone): void;
  /** Runs `run` in a later turn of the event loop. Used to split up long work. */
  defer(run: () => void): void;
  /** Frees the disk space of deleted records in the range. Has no visible effect on the content. */
  reclaim(range: KeyRange, done: WriteDone): void;
  /** Closes the database once the operations in progress have finished. */
  close(): Promise<void>;
}
