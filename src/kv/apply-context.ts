/** What an operation is applied to, what it returns, and how much it may do. */
import type { KeptAnswer } from './answer.ts';
import type { CommandId } from './command-id.ts';
import type { Item } from './item.ts';
import type { KeyRange } from './key-range.ts';
import type { Key } from './key.ts';
import type { LeadersBallot } from './leases/lease-operations.ts';
import type { LeaseId, Lifetime } from './lifetime.ts';
import type { PackedKeys } from './range-deletes/packed-keys.ts';

/** When an operation takes place. */
export interface Moment {
  /** The store's revision before the command. A change creates the next one. */
  readonly revision: number;
  /** Cluster time of the slot. */
  readonly timeMs: number;
}

export interface ApplyContext extends Moment {
  /** The id of the command. */
  readonly id: CommandId;
  /** The ballot of the current leader, known from the last `NOOP` in the log. */
  readonly ballot: LeadersBallot;
  /**
   * Number of answers kept without a revision (deferred-writes.ts). Absent at cluster level 1,
   * where every kept answer creates a revision.
   */
  readonly deferredAnswers?: number;
  /** Whether responses are stored as from cluster level 5 on (responses/generations.ts). */
  readonly hasGenerations?: boolean;
}

/** The store as the previous operations left it. */
export interface View {
  item(key: Key): Item | undefined;
  /** The first `limit` keys of the range, in byte order. Call it through `scanned`. */
  scan(range: KeyRange, limit: number): readonly Key[];
  /** False if the key's value is only on the disk (used-values.ts). Absent if none ever is. */
  isInMemory?(key: Key): boolean;
  /** A cheap lower bound of the keys in the range. It may differ by replica, so it only saves work. */
  minKeysIn?(range: KeyRange): number;
  /**
   * Counts a step as if these bytes had been yielded, and returns true, unless a pause is due. A
   * yield passes through every generator above it, which takes longer than to delete a key.
   */
  goesOn?(bytes: number): boolean;
}

/** Writes an item, or deletes the key if `item` is `undefined`. */
export interface Write {
  readonly key: Key;
  readonly item: Item | undefined;
  /** True if the key is deleted because its time to live has ended. */
  readonly isExpired?: boolean;
  /** Makes this the delete of a whole range, whose first key is `key`. No store sees such a write. */
  readonly bulk?: BulkDelete;
}

/** See range-deletes/bulk-deletes.ts. */
interface BulkDelete {
  readonly range: KeyRange;
  readonly keys: PackedKeys;
  /** The system records of the keys' lifetimes, without the system prefix. */
  readonly records: PackedKeys;
}

/** The writes of one revision, which may be too many for an array. */
export interface Writes extends Iterable<Write> {
  /** An upper bound. */
  readonly length: number;
}

/** A key whose lifetime was set, changed or removed. */
export interface LifetimeChange {
  readonly key: Key;
  readonly before: Lifetime | undefined;
  readonly after: Lifetime | undefined;
}

/** Must be written atomically. No two writes have the same key. */
export interface Applied {
  readonly writes: readonly Write[];
  /** Writes that need no revision of their own (deferred-writes.ts). `writes` is then empty. */
  readonly deferred?: readonly Write[];
  readonly answer: KeptAnswer;
  /** Lifetime changes of the written keys, if any. */
  readonly lifetimes?: readonly LifetimeChange[] | undefined;
  /** How many keys each lease loses to bulk deletes. These keys are not in `lifetimes`. */
  readonly released?: ReadonlyMap<LeaseId, number> | undefined;
}

export interface ApplyLimits {
  /** Maximum number of keys that one operation may change. */
  readonly changedKeys: number;
  /**
   * Maximum number of further keys that it may delete by ranges without `prev`. Absent below
   * cluster level 5, where every delete counts toward `changedKeys` and `MAX_SUPERSEDED_BYTES`.
   */
  readonly deletedKeys?: number;
}

/** A limit on keys, and the count that has exceeded it. */
export interface Excess {
  readonly max: number;
  readonly actual: number;
}

/** A range that will be scanned in the store, and how many of its keys are needed. */
export interface RangeRead {
  readonly range: KeyRange;
  readonly limit: number;
}

/** Keys whose values will be used in this order. The caller may leave out those after a long one. */
export interface ValueRead {
  readonly keys: readonly Key[];
}

/**
 * Like `Pausable`, but it also yields each range right before it scans it, and values that are not
 * in memory before it uses them. The caller can then read from the disk without blocking.
 */
export type Applying<Result> = Generator<number | RangeRead | ValueRead, Result, void>;

/** The first `limit` keys of the range, in byte order. */
export function* scanned(view: View, range: KeyRange, limit: number): Applying<readonly Key[]> {
  if (range.end !== undefined && range.end <= range.start) return [];
  yield { range, limit };
  return view.scan(range, limit);
}

/** Not configurable, because the states of replicas with different limits would differ. */
export const MAX_CHANGED_KEYS = 100_000;
/** `deletedKeys` as a multiple of `changedKeys`. */
export const DELETED_PER_CHANGED = 10;
export const MAX_DELETED_KEYS = DELETED_PER_CHANGED * MAX_CHANGED_KEYS;

/**
 * Maximum size of all values that one command replaces or deletes. They are read, kept as history,
 * and held in memory until they are written.
 */
export const MAX_SUPERSEDED_BYTES = 64 * 1024 * 1024;
