/**
 * A transaction: guards on the current state, actions for when all guards hold, and actions for
 * when one does not. It is a single command, so it takes effect entirely or not at all, at one
 * revision.
 */
import type { Key } from '../key.ts';
import type { RequestedLifetime } from '../lifetime.ts';
import type { ListOptions } from '../list-selection.ts';

export type Comparison = '=' | '!=' | '<' | '>';

/**
 * A transaction's condition on a key. For an absent key, the revisions, version and lease count as
 * 0, and the value never compares equal.
 */
export type Guard = NumberGuard | ValueGuard | ExistsGuard;

interface GuardedKeys {
  readonly key: Key;
  /**
   * The exclusive end of a range guard, which must hold for every key from `key` up to `end`.
   * `END_OF_KEYS` means no upper bound. An empty range is treated like an absent key.
   */
  readonly end?: Key;
}

export interface NumberGuard extends GuardedKeys {
  /** A guard on a key's numeric metadata. `lease` is 0 for a key that has no lease. */
  readonly type: 'revision' | 'version' | 'createRevision' | 'lease';
  readonly comparison: Comparison;
  readonly operand: number;
}

/** A guard on a key's value. Values are compared lexicographically, byte by byte. */
interface ValueGuard extends GuardedKeys {
  readonly type: 'value';
  readonly comparison: Comparison;
  readonly operand: Uint8Array;
}

interface ExistsGuard extends GuardedKeys {
  readonly type: 'exists';
  readonly operand: boolean;
}

/** Actions run in order. Each sees the effects of those before it. */
export type Action =
  | PutAction
  | DeleteAction
  | DeletePrefix
  | DeleteKeys
  | Get
  | List
  | IncrementAction
  | Transaction;

export interface PutAction {
  readonly type: 'put';
  readonly key: Key;
  readonly value: Uint8Array;
  readonly contentType: string;
  /** The key's lease or TTL. Absent if the key lives until it is deleted. */
  readonly lifetime?: RequestedLifetime | undefined;
  /** Whether the result should include the previous item. */
  readonly prev?: boolean;
  /** Keeps the key's value and content type, ignoring the put's own. The key must exist. */
  readonly keepValue?: boolean;
  /** Keeps the key's current TTL or lease, ignoring the put's own. The key must exist. */
  readonly keepLifetime?: boolean;
}

export interface DeleteAction {
  readonly type: 'delete';
  readonly key: Key;
  /** Whether the result should include the deleted item. */
  readonly prev?: boolean;
}

/** Deletes all keys with a prefix. The empty prefix matches all keys. */
export interface DeletePrefix {
  readonly type: 'deletePrefix';
  readonly prefix: Key;
}

export interface DeleteKeys {
  readonly type: 'deleteKeys';
  /** Inclusive start of the range. */
  readonly start: Key;
  /** Exclusive end of the range. Absent if there is no upper bound. */
  readonly end?: Key;
  /** Whether the result should include the deleted items. */
  readonly prev?: boolean;
}

export interface Get {
  readonly type: 'get';
  readonly key: Key;
}

export interface List extends ListOptions {
  readonly type: 'list';
  /** Inclusive start of the range. */
  readonly start: Key;
  /** Exclusive end of the range. Absent if there is no upper bound. */
  readonly end?: Key;
  /** Maximum number of items to return, from 0 to `ALL_ITEMS`. */
  readonly limit: number;
  /** Return only keys, without their items. */
  readonly keysOnly: boolean;
  /** Return each item's metadata, with an empty value and, from level 10, no content type. */
  readonly withoutValues?: boolean;
}

export interface IncrementAction {
  readonly type: 'increment';
  readonly key: Key;
  readonly by: number;
  /** For a key that it creates. No command has it: only leases/elected-key.ts sets it. */
  readonly lifetime?: RequestedLifetime | undefined;
}

/**
 * A transaction can be nested as an action of another. Its guards are then evaluated together with
 * the outermost transaction's, before anything is written.
 */
export interface Transaction {
  readonly type: 'transaction';
  /** As in `Put`, for all its puts. Only the outermost transaction has it. */
  readonly exactType?: true;
  readonly guards: readonly Guard[];
  readonly whenMet: readonly Action[];
  /**
   * Actions for when a guard does not hold. If absent, the outermost transaction is then refused,
   * and an inner one does nothing.
   */
  readonly otherwise?: readonly Action[];
}

/** Maximum number of guards and actions in one transaction, including nested transactions. */
export const MAX_TRANSACTION_PARTS = 10_000;

/** Maximum nesting depth of transactions. */
export const MAX_TRANSACTION_DEPTH = 128;

/**
 * Maximum number of range scans in a transaction (`countRanges`), since each blocks later commands
 * while it reads the disk. It covers etcd's limit of 128 guards and 128 actions.
 */
export const MAX_TRANSACTION_RANGES = 256;

/**
 * A transaction may scan this many times as many keys as it may change. This budget is spent by
 * lists that count, sort or filter a whole range and, without `bulkDeletes`, by range guards.
 */
export const SCANNED_PER_CHANGED = 2;

/**
 * Maximum size of a transaction's results, so that they fit in one message between replicas. Each
 * item adds an overhead of `RESULT_ITEM_BYTES`, and each bare key adds `RESULT_KEY_BYTES`.
 */
export const MAX_RESULT_BYTES = 4 * 1024 * 1024;
export const RESULT_ITEM_BYTES = 160;
export const RESULT_KEY_BYTES = 32;

/** The highest `limit` of a list in a transaction over HTTP. */
export const MAX_LISTED_ITEMS = 10_000;

/** A list limit that means "unlimited": the result size limit is always reached first. */
export const ALL_ITEMS = MAX_RESULT_BYTES / RESULT_KEY_BYTES;

/** The worst-case number of range scans in a transaction, over all choices of branches. */
export function countRanges({ guards, otherwise = [], whenMet }: Transaction): number {
  const guarded = guards.filter(({ end }) => end !== undefined).length;
  return guarded + Math.max(rangesAmong(whenMet), rangesAmong(otherwise));
}

function rangesAmong(actions: readonly Action[]): number {
  let count = 0;
  for (const action of actions) {
    if (action.type === 'transaction') count += countRanges(action);
    else if (isOnRange(action)) count += 1;
  }
  return count;
}

export function isOnRange(action: Action): action is List | DeletePrefix | DeleteKeys {
  const { type } = action;
  return type === 'list' || type === 'deletePrefix' || type === 'deleteKeys';
}

/** The number of guards and actions, including those of nested transactions. */
export function countParts({ guards, otherwise = [], whenMet }: Transaction): number {
  let count = guards.length + whenMet.length + otherwise.length;
  for (const branch of [whenMet, otherwise]) {
    for (const action of branch) if (action.type === 'transaction') count += countParts(action);
  }
  return count;
}

/** Whether any action in either branch matches `test`. Recurses into nested transactions. */
export function hasAction(
  { otherwise = [], whenMet }: Transaction,
  test: (action: Exclude<Action, Transaction>) => boolean,
): boolean {
  const passes = (action: Action): boolean =>
    action.type === 'transaction' ? hasAction(action, test) : test(action);
  return whenMet.some(passes) || otherwise.some(passes);
}
