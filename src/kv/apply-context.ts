/** The inputs, results and limits of applying an operation. */
import type { KeptAnswer } from './answer.ts';
import type { CommandId } from './command-id.ts';
import type { Item } from './item.ts';
import type { KeyRange } from './key-range.ts';
import type { Key } from './key.ts';
import type { LeadersBallot } from './leases/lease-operations.ts';
import type { LeaseId, Lifetime } from './lifetime.ts';
import type { PackedKeys } from './range-deletes/packed-keys.ts';

/** The revision and cluster time at which an operation is applied. */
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
  /** Whether responses use the layout of cluster level 5 and up (responses/generations.ts). */
  readonly hasGenerations?: boolean;
}

/** The store as the previous operations left it. */
export interface View {
  item(key: Key): Item | undefined;
  /** The first `limit` keys of the range, in byte order. Call it through `scanned`. */
  scan(range: KeyRange, limit: number): readonly Key[];
  /** Whether the key's value is in memory (used-values.ts). Absent if all values always are. */
  isInMemory?(key: Key): boolean;
  /** A cheap lower bound on the range's key count. Varies by replica: use it only to save work. */
  minKeysIn?(range: KeyRange): number;
  /**
   * A cheap alternative to `yield bytes`: counts the work and returns true, unless a pause is due.
   * A real yield passes through every enclosing generator, which costs more than deleting a key.
   */
  goesOn?(bytes: number): boolean;
}

/** Writes an item, or deletes the key if `item` is `undefined`. */
export interface Write {
  readonly key: Key;
  readonly item: Item | undefined;
  /** True if the key is deleted because its time to live has ended. */
  readonly isExpired?: boolean;
  /** Set for a range delete whose first key is `key`. Expanded before it reaches a store. */
  readonly bulk?: BulkDelete;
}

/** A range delete, packed into a single write (range-deletes/bulk-deletes.ts). */
interface BulkDelete {
  readonly range: KeyRange;
  readonly keys: PackedKeys;
  /** The system records of the keys' lifetimes, without the system prefix. */
  readonly records: PackedKeys;
}

/** The writes of one revision, which may be too many for an array. */
export interface Writes extends Iterable<Write> {
  /** An upper bound on the number of writes. */
  readonly length: number;
}

/** A key whose lifetime was set, changed or removed. */
export interface LifetimeChange {
  readonly key: Key;
  readonly before: Lifetime | undefined;
  readonly after: Lifetime | undefined;
}

/** An operation's writes and result. The writes have distinct keys, and must commit atomically. */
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
   * Maximum additional keys that an operation may range-delete without `prev`. Absent below cluster
   * level 5, where every delete counts toward `changedKeys` and `MAX_SUPERSEDED_BYTES`.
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

/** Keys whose values to prefetch, in order of use. The caller may stop after a large value. */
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

/** The key limit is not configurable: replicas with different limits would diverge. */
export const MAX_CHANGED_KEYS = 100_000;
/** `deletedKeys` as a multiple of `changedKeys`. */
export const DELETED_PER_CHANGED = 10;
export const MAX_DELETED_KEYS = DELETED_PER_CHANGED * MAX_CHANGED_KEYS;

/**
 * Maximum size of all values that one command replaces or deletes. They are read, kept as history,
 * and held in memory until they are written.
 */
export const MAX_SUPERSEDED_BYTES = 64 * 1024 * 1024;
