/** The inputs, results and limits of applying an operation. */
import type { LeaseTimers } from './leases/lease-timers.ts';
import type { Secrets } from './access/token-secrets.ts';
import type { Users } from './access/users.ts';
import type { KeptAnswer } from './answer.ts';
import type { Claim } from './authorship.ts';
import type { CommandId } from './command-id.ts';
import type { Item } from './item.ts';
import type { KeyRange } from './key-range.ts';
import type { Key } from './key.ts';
import type { LeadersBallot } from './leases/lease-operations.ts';
import type { LeaseId, Lifetime } from './lifetime.ts';
import type { QuotaLookup } from './quotas/quota.ts';
import type { PackedKeys } from './range-deletes/packed-keys.ts';
import type { SharedMap } from './shared-map.ts';

/** The revision and cluster time at which an operation is applied. */
export interface Moment {
  /** The store's revision before the command. A change creates the next one. */
  readonly revision: number;
  /** The cluster time (the replicated clock) of the log slot being applied. */
  readonly timeMs: number;
}

/** The rules that differ between the epochs of a log. levels/applying-table.ts describes them. */
export interface ApplyRules {
  readonly deferredResponses: boolean;
  readonly bulkDeletes: boolean;
  readonly responseGenerations: boolean;
  readonly tokenEviction: boolean;
  readonly leaseTimers: boolean;
  readonly lazyQueues: boolean;
  readonly pagedLists: boolean;
  readonly keptTypes: boolean;
  readonly checkedTypes: boolean;
  readonly electedKeys: boolean;
  readonly readBudget: boolean;
  readonly untypedLists: boolean;
}

export interface ApplyContext extends Moment {
  readonly rules: ApplyRules;
  /** The id of the command. */
  readonly id: CommandId;
  /** The ballot of the current leader, known from the last `NOOP` in the log. */
  readonly ballot: LeadersBallot;
  /** Number of responses that wait to be stored with the next revision (deferred-writes.ts). */
  readonly deferredAnswers: number;
  /** All users, which spares reading them. */
  readonly users: Users['users'];
  /** May be absent if the store has no quotas. */
  readonly quotas?: QuotaLookup;
  /** The owner of the leases that the command creates (`Lease.createdBy`). */
  readonly createdBy?: number | undefined;
  /** What the lock that the command asks for keeps about its holder. */
  readonly claim?: Claim | undefined;
  /** All tokens, of which an expired one can make room for a new one. */
  readonly tokens: SharedMap<Secrets>;
}

/** A read-only view of the store, including the effects of all earlier operations. */
export interface View {
  item(key: Key): Item | undefined;
  /** May be absent if there are none. */
  readonly timers?: LeaseTimers;
  /** Returns the range's first `limit` keys in byte order. Use `scanned`, which allows prefetch. */
  scan(range: KeyRange, limit: number): readonly Key[];
  /** Whether the key's value is in memory (used-values.ts). Absent if all values always are. */
  isInMemory?(key: Key): boolean;
  /**
   * A cheap lower bound on the number of keys in the range. It can differ between replicas, so it
   * may only be used as an optimization.
   */
  minKeysIn?(range: KeyRange): number;
  /** Like `minKeysIn`, but an upper bound. */
  maxKeysIn?(range: KeyRange): number;
  /**
   * Counts `bytes` of work, and returns false if it is time to yield. This avoids needless yields,
   * each of which passes through every enclosing generator and costs more than deleting a key.
   */
  goesOn?(bytes: number): boolean;
}

/** Writes an item, or deletes the key if `item` is `undefined`. */
export interface Write {
  readonly key: Key;
  readonly item: Item | undefined;
  /** True if the key is deleted because its time to live has ended. */
  readonly isExpired?: boolean;
  /** If set, this write is a range delete starting at `key`, later expanded to one per key. */
  readonly bulk?: BulkDelete;
}

/** A range delete, packed into a single write (range-deletes/bulk-deletes.ts). */
interface BulkDelete {
  readonly range: KeyRange;
  readonly keys: PackedKeys;
  /** Keys (without the system prefix) of the deleted keys' lease and expiry index records. */
  readonly records: PackedKeys;
}

/** The writes of one revision. An iterable, so that huge range deletes can be expanded lazily. */
export interface Writes extends Iterable<Write> {
  /** An upper bound on the number of writes. */
  readonly length: number;
}

/** A key whose TTL or lease was set, changed or removed. */
export interface LifetimeChange {
  readonly key: Key;
  readonly before: Lifetime | undefined;
  readonly after: Lifetime | undefined;
}

/** An operation's writes and result. The writes have distinct keys, and must commit atomically. */
export interface Applied {
  readonly writes: readonly Write[];
  /** Writes held back until the next revision (deferred-writes.ts). If set, `writes` is empty. */
  readonly deferred?: readonly Write[];
  readonly answer: KeptAnswer;
  /** The leases' timers afterwards, if the operation may have changed them. */
  readonly timers?: LeaseTimers | undefined;
  /** Changes to the TTLs or leases of the written keys, if any. */
  readonly lifetimes?: readonly LifetimeChange[] | undefined;
  /** Number of range-deleted keys per lease. These keys are not listed in `lifetimes`. */
  readonly released?: ReadonlyMap<LeaseId, number> | undefined;
}

export interface ApplyLimits {
  /** Maximum number of keys that one operation may change. */
  readonly changedKeys: number;
}

/** Describes an exceeded key limit: the maximum allowed and the actual count. */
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
 * A generator that applies an operation. Like `Pausable`, but it also yields the ranges and
 * uncached values that it is about to read, so the caller can prefetch them without blocking.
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
/** An operation may range-delete this many times `changedKeys`, if it does not return the keys. */
export const DELETED_PER_CHANGED = 10;
export const MAX_DELETED_KEYS = DELETED_PER_CHANGED * MAX_CHANGED_KEYS;

/**
 * Maximum size of all values that one command replaces or deletes. They are read, kept as history,
 * and held in memory until they are written.
 */
export const MAX_SUPERSEDED_BYTES = 64 * 1024 * 1024;
