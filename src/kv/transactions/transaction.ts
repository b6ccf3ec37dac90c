/**
 * A transaction: guards on the current state, actions for when all guards hold, and actions for
 * when one does not. It is a single command, so it takes effect entirely or not at all, at one
 * revision.
 */
import type { Key } from '../key.ts';
import type { RequestedLifetime } from '../lifetime.ts';
import type { ListOptions } from '../list-selection.ts';

export type Comparison = '=' | '!=' | '<' | '>';

/** All numbers of an absent key are 0, and its value equals nothing. */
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
  /** Absent if the key lives until it is deleted. */
  readonly lifetime?: RequestedLifetime | undefined;
  /** Whether the result should include the previous item. */
  readonly prev?: boolean;
  /** Keeps the value and content type of the key, which must exist. Those above are ignored. */
  readonly keepValue?: boolean;
  /** Keeps the lifetime of the key, which must exist. The one above is ignored. */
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
  /** Inclusive. */
  readonly start: Key;
  /** Exclusive. Absent if the range goes up to the last key. */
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
  /** Inclusive. */
  readonly start: Key;
  /** Exclusive. Absent if the range goes up to the last key. */
  readonly end?: Key;
  /** From 0 to `ALL_ITEMS`. */
  readonly limit: number;
  /** Return only keys, without their items. */
  readonly keysOnly: boolean;
  /** Return items whose values are empty. */
  readonly withoutValues?: boolean;
}

export interface IncrementAction {
  readonly type: 'increment';
  readonly key: Key;
  readonly by: number;
}

/**
 * A transaction can also be an action of another one. Its guards are then judged together with
 * those of the outermost one, before anything is written.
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

/** Maximum number of guards and actions in one transaction, with those of inner ones. */
export const MAX_TRANSACTION_PARTS = 10_000;

/** Maximum number of transactions around an action. */
export const MAX_TRANSACTION_DEPTH = 128;

/**
 * Maximum of `countRanges`. Each range is read from the disk while all later commands wait. It is
 * enough for 128 guards and 128 actions, which etcd allows.
 */
export const MAX_TRANSACTION_RANGES = 256;

/**
 * Guards on ranges, and lists that count, sort or filter, look at every key of their range. Together
 * they may look at this many times as many keys as a command may change.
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

/** The highest limit of a list that every level of the cluster knows. */
export const MAX_LISTED_ITEMS = 10_000;

/** So many items never fit into the results, so a list with this limit is complete or refused. */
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

/** The number of guards and actions, with those of inner transactions. */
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
