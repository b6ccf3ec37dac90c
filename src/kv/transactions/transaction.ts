/**
 * A transaction: guards on the current state, actions for when all guards hold, and actions for
 * when one does not. It is a single command, so it takes effect entirely or not at all, at one
 * revision.
 */
import type { Key } from '../key.ts';
import type { RequestedLifetime } from '../lifetime.ts';
import type { ListOptions } from '../list-selection.ts';

export type Comparison = '=' | '!=' | '<' | '>';

/** A condition on a key. An absent key has revisions, version and lease 0, and equals no value. */
export type Guard = NumberGuard | ValueGuard | ExistsGuard;

interface GuardedKeys {
  readonly key: Key;
  /**
   * If present, the guard must hold for every key from `key` up to this one, which is exclusive.
   * `END_OF_KEYS` includes the last key. A range without keys is judged like an absent key.
   */
  readonly end?: Key;
}

export interface NumberGuard extends GuardedKeys {
  /** `lease` is 0 for a key that belongs to no lease. */
  readonly type: 'revision' | 'version' | 'createRevision' | 'lease';
  readonly comparison: Comparison;
  readonly operand: number;
}

/**
 * Values are compared byte by byte. If one is a prefix of the other, the shorter one comes first.
 */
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
  /** Keeps the key's lifetime, ignoring `lifetime`. The key must exist. */
  readonly keepLifetime?: boolean;
}

export interface DeleteAction {
  readonly type: 'delete';
  readonly key: Key;
  /** Whether the result should include the deleted item. */
  readonly prev?: boolean;
}

/** The empty prefix matches all keys. */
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
  /** Return each item's metadata, with an empty value. */
  readonly withoutValues?: boolean;
}

export interface IncrementAction {
  readonly type: 'increment';
  readonly key: Key;
  readonly by: number;
}

/**
 * A transaction can be nested as an action of another. Its guards are then evaluated together with
 * the outermost transaction's, before anything is written.
 */
export interface Transaction {
  readonly type: 'transaction';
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
 * Maximum of `countRanges`. Each range is read from the disk while all later commands wait. It is
 * enough for 128 guards and 128 actions, which etcd allows.
 */
export const MAX_TRANSACTION_RANGES = 256;

/**
 * A transaction's scan budget, as a multiple of `changedKeys`. Lists that count, sort or filter
 * scan their whole range. So do range guards, which share this budget below cluster level 5.
 */
export const SCANNED_PER_CHANGED = 2;

/**
 * Maximum size of the results, so that an answer fits into one message between replicas. Each item
 * counts `RESULT_ITEM_BYTES` more than its data, and each key without an item `RESULT_KEY_BYTES`
 * more.
 */
export const MAX_RESULT_BYTES = 4 * 1024 * 1024;
export const RESULT_ITEM_BYTES = 160;
export const RESULT_KEY_BYTES = 32;

/** The highest list limit that every cluster level supports. */
export const MAX_LISTED_ITEMS = 10_000;

/** A limit too high for any result to reach, so a list that uses it is complete or refused. */
export const ALL_ITEMS = MAX_RESULT_BYTES / RESULT_KEY_BYTES;

/** The highest number of guards and actions that scan a range, whichever branches are taken. */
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

/** Whether an action of any branch passes the test. Inner transactions are searched, not tested. */
export function hasAction(
  { otherwise = [], whenMet }: Transaction,
  test: (action: Exclude<Action, Transaction>) => boolean,
): boolean {
  const passes = (action: Action): boolean =>
    action.type === 'transaction' ? hasAction(action, test) : test(action);
  return whenMet.some(passes) || otherwise.some(passes);
}
