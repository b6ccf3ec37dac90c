/** Transaction types, and their conversion to and from the API's JSON. */
import {
  check,
  checkBounds,
  checkOptions,
  KEY,
  kind,
  type Kinds,
  NUMBER,
  oneOf,
  TEXT,
  VALUE,
  WHOLE,
} from './arguments.ts';
import { toBase64 } from './bytes.ts';
import { apiDuration, deletedItemsIn, Item, itemOrUndefined, keyedOf } from './item.ts';
import { type JsonObject, listIn, numberIn, objectOf, wrongResponse } from './json.ts';
import { KeySpace } from './key-space.ts';
import type { Range, Selection } from './listing.ts';
import { type Key, type Keyed, keyField } from './names.ts';
import { ORDER } from './options.ts';

interface KeyPart {
  readonly key: Key;
}

/**
 * A condition on one key, or on every key in a range. A missing key has version and revisions 0,
 * has no lease, and never equals any value. An empty range is treated like a missing key.
 */
export type Guard = (KeyPart | Range) & { readonly op?: '=' | '!=' | '<' | '>' } & (
    | { readonly revision: number }
    | { readonly version: number }
    | { readonly createRevision: number }
    /** The id of a lease, or `null` for none. */
    | { readonly lease: string | null }
    | { readonly value: string | Uint8Array }
    | { readonly exists: boolean }
  );

interface PrevPart {
  /** Returns the previous item or items in the result's `prev`. */
  readonly prev?: boolean;
}

type PutAction = KeyPart &
  PrevPart & {
    readonly op: 'put';
    readonly ttlMs?: number;
    /** The id of a lease. */
    readonly lease?: string;
    /** Preserves the key's lease or expiry time. The key must exist. */
    readonly keepLifetime?: true;
  } & (
    | { readonly value: string | Uint8Array; readonly contentType?: string }
    /** Preserves the key's value and content type. The key must exist. */
    | { readonly keepValue: true }
  );

export type Action =
  | PutAction
  | (KeyPart & PrevPart & { readonly op: 'delete' })
  | (KeyPart & { readonly op: 'get' })
  | (KeyPart & { readonly op: 'incr'; readonly incr: number })
  /** Deletes the keys under a prefix. An empty prefix matches all keys, and needs `all: true`. */
  | (PrevPart & { readonly op: 'deletePrefix'; readonly prefix: string; readonly all?: true })
  /** Deletes a range of keys. An empty `prefix` or `start` requires `all: true`. */
  | (Range & PrevPart & { readonly op: 'deleteRange'; readonly all?: true })
  | (Selection & {
      readonly op: 'list';
      readonly limit?: number;
      readonly keys?: boolean;
      /** Adds `count`, the number of keys in the range, to the result. */
      readonly count?: boolean;
    })
  /** A nested transaction. Guards are evaluated before any write; `else` defaults to a no-op. */
  | (Transaction & { readonly op: 'txn' });

/** Atomically runs the `then` actions if all guards hold, and the `else` actions otherwise. */
export interface Transaction<Then extends Actions = Actions, Else extends Actions = Actions> {
  readonly if?: readonly Guard[];
  readonly then: Then;
  /** The actions to run if a guard fails. If omitted, a failed guard throws `ConditionFailed`. */
  readonly else?: Else;
}

export type Actions = readonly Action[];

interface Written {
  readonly revision: number;
  readonly version: number;
  readonly created: boolean;
}

/** The result of one transaction action. `prev` is set if requested, unless the key was missing. */
export type ActionResult =
  | { readonly op: 'get'; readonly item: Item | undefined }
  | ({ readonly op: 'put'; readonly prev?: Item | undefined } & Written)
  | ({ readonly op: 'incr'; readonly value: number } & Written)
  | { readonly op: 'delete'; readonly deleted: number; readonly prev?: Item | undefined }
  | {
      readonly op: 'deletePrefix' | 'deleteRange';
      readonly deleted: number;
      readonly prev?: readonly Item[];
    }
  | ({ readonly op: 'txn' } & Omit<TransactionDone, 'revision'>)
  /** A list result. `items` is empty if `keys` was set; `more` means the limit cut it short. */
  | {
      readonly op: 'list';
      readonly items: readonly Item[];
      readonly keys: readonly Keyed[];
      readonly more: boolean;
      /** The number of keys in the range, ignoring the limit and filters. */
      readonly count?: number;
    };

export interface TransactionDone {
  /** Whether all guards held. */
  readonly succeeded: boolean;
  readonly revision: number;
  /** One result per action, in the same order. */
  readonly results: readonly ActionResult[];
}

/** A transaction result, typed by its actions. Check `succeeded` to narrow it to one branch. */
export type TypedTransactionDone<Then extends Actions, Else extends Actions> = {
  readonly revision: number;
} & (Branch<true, Then> | ([Else] extends [never] ? never : Branch<false, Else>));

interface Branch<Succeeded, Done extends Actions> {
  readonly succeeded: Succeeded;
  readonly results: { readonly [At in keyof Done]: ResultOf<Done[At]> };
}

/** Maps an action type to its result type. Recursion stops at the unnarrowed `Action` union. */
type ResultOf<Done> = Action extends Done
  ? ActionResult
  : Done extends { readonly op: 'txn'; readonly then: infer Then extends Actions }
    ? { readonly op: 'txn' } & (Branch<true, Then> | Branch<false, ElseOf<Done>>)
    : Done extends Action
      ? ActionResult & { readonly op: Done['op'] }
      : never;

type ElseOf<Done> = Done extends { readonly else?: infer Else extends Actions } ? Else : [];

const LIST = kind('an array', Array.isArray);
const FLAG = kind('true or false', (value) => typeof value === 'boolean');
const LEASE = kind('the id of a lease (lease.id)', (id) => id === null || TEXT.accepts(id));
// Fields in the HTTP API's own format, such as `key64` and `ttl: '30s'`, are passed through.
const KEYED = { key: KEY, key64: TEXT };
const PREFIXED = { prefix: TEXT, prefix64: TEXT };
const RANGED = { ...PREFIXED, start: TEXT, start64: TEXT, end: TEXT, end64: TEXT };
const VALUED = { value: VALUE, encoding: oneOf('utf8', 'base64'), lease: LEASE };
const BRANCH = kind('an array', (list) => list === null || Array.isArray(list));
// oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
const BRANCHES = { if: BRANCH, then: LIST, else: BRANCH };
const GUARD: Kinds = {
  ...KEYED,
  ...RANGED,
  op: oneOf('=', '!=', '<', '>'),
  revision: WHOLE,
  version: WHOLE,
  createRevision: WHOLE,
  exists: FLAG,
  ...VALUED,
};
const ACTIONS: Readonly<Record<Action['op'], Kinds>> = {
  put: {
    ...KEYED,
    ...VALUED,
    contentType: TEXT,
    ttlMs: NUMBER,
    ttl: kind('a string such as "30s" (ttlMs takes a number)', TEXT.accepts),
    keepValue: FLAG,
    keepLifetime: FLAG,
    prev: FLAG,
  },
  delete: { ...KEYED, prev: FLAG },
  get: KEYED,
  incr: { ...KEYED, incr: WHOLE },
  deletePrefix: { ...PREFIXED, all: FLAG, prev: FLAG },
  deleteRange: { ...RANGED, all: FLAG, prev: FLAG },
  list: {
    ...RANGED,
    limit: WHOLE,
    keys: FLAG,
    count: FLAG,
    order: ORDER,
    descending: FLAG,
    minRevision: WHOLE,
    maxRevision: WHOLE,
    minCreateRevision: WHOLE,
    maxCreateRevision: WHOLE,
  },
  txn: BRANCHES,
};
const OP = oneOf(...Object.keys(ACTIONS));

/** The keys of the elections that a client has won, with their leases. */
type Elections = ReadonlyMap<Key, string>;

export function transactionJson(
  transaction: Transaction,
  space = new KeySpace(),
  elections: Elections = new Map(),
): string {
  checkOptions('transaction', transaction, { ...BRANCHES, op: oneOf('txn') }, 'field');
  return JSON.stringify(branchesJson(transaction, 'transaction: ', { space, elections }));
}

interface Scope {
  readonly space: KeySpace;
  readonly elections: Elections;
}

/** Validates a transaction and converts it to JSON. `where` is the prefix for error messages. */
function branchesJson(transaction: Transaction, where: string, scope: Scope): JsonObject {
  check(`${where}then`, transaction.then, LIST);
  const actions = (name: 'then' | 'else') =>
    transaction[name]?.map((action, at) => actionJson(action, `${where}${name}[${at}]`, scope));
  const guards = transaction.if?.map((guard, at) => {
    checkOptions(`${where}if[${at}]`, guard, GUARD, 'field');
    return partJson(scope.space.part(guard));
  });
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  return { if: guards, then: actions('then'), else: actions('else') };
}

function actionJson(action: Action, where: string, scope: Scope): JsonObject {
  const { elections, space } = scope;
  check(`${where}.op`, action?.op, OP);
  checkOptions(where, action, { op: OP, ...ACTIONS[action.op] }, 'field');
  if (action.op === 'txn') return { op: 'txn', ...branchesJson(action, `${where}.`, scope) };
  if (action.op === 'put' && !('keepValue' in action))
    check(`${where}: value`, action.value, VALUE);
  if (
    'ttl' in action &&
    action.ttl !== undefined &&
    'ttlMs' in action &&
    action.ttlMs !== undefined
  ) {
    throw new TypeError(`${where}: give either ttlMs or ttl`);
  }
  const json = partJson(space.part(action));
  // Off its lease, the key of an election would outlive its leader, and block the next.
  if (action.op === 'put' && (json['lease'] ?? json['ttl'] ?? action.keepLifetime) === undefined)
    return elections.size === 0 ? json : { ...json, lease: elections.get(space.key(action.key)) };
  if (action.op !== 'deletePrefix' && action.op !== 'deleteRange') return json;
  checkBounds(where, action);
  return { ...json, all: space.confirmAll(where, action, action.all) };
}

function partJson({ key, ttlMs, value, ...others }: PartFields): JsonObject {
  return {
    ...others,
    ...(key === undefined ? {} : keyField(key)),
    ...(value === undefined ? {} : valueFields(value)),
    ...(ttlMs === undefined ? {} : { ttl: apiDuration(ttlMs) }),
  };
}

interface PartFields {
  readonly op?: string;
  readonly key?: Key;
  readonly value?: string | Uint8Array;
  readonly ttlMs?: number;
}

function valueFields(value: string | Uint8Array): JsonObject {
  if (typeof value === 'string') return { value };
  return { value: toBase64(new Uint8Array(value)), encoding: 'base64' };
}

export function transactionDone(transaction: Transaction, response: unknown): TransactionDone {
  const json = objectOf(response);
  return { ...branchDone(transaction, json), revision: numberIn(json, 'revision') };
}

function branchDone(transaction: Transaction, json: JsonObject): Omit<TransactionDone, 'revision'> {
  const succeeded = json['succeeded'] === true;
  const actions = (succeeded ? transaction.then : transaction.else) ?? [];
  const results = listIn(json, 'results').map((result, at) => resultOf(actions[at], result));
  return { succeeded, results };
}

function resultOf(action: Action | undefined, result: unknown): ActionResult {
  switch (action?.op) {
    case 'get':
      return { op: 'get', item: itemOrUndefined(result) };
    case 'put':
      return { op: 'put', ...writtenOf(objectOf(result)), ...prevIn(objectOf(result)) };
    case 'incr': {
      const json = objectOf(result);
      return { op: 'incr', value: numberIn(json, 'value'), ...writtenOf(json) };
    }
    case 'delete': {
      const json = objectOf(result);
      return { op: 'delete', deleted: numberIn(json, 'deleted'), ...prevIn(json) };
    }
    case 'deletePrefix':
    case 'deleteRange': {
      const json = objectOf(result);
      const prev = action.prev === true ? { prev: deletedItemsIn(json) } : {};
      return { op: action.op, deleted: numberIn(json, 'deleted'), ...prev };
    }
    case 'txn':
      return { op: 'txn', ...branchDone(action, objectOf(result)) };
    case 'list': {
      const json = objectOf(result);
      const listed = listIn(json, 'items');
      const items = action.keys === true ? [] : listed.map((item) => new Item(objectOf(item)));
      const count = action.count === true ? { count: numberIn(json, 'count') } : {};
      return {
        op: 'list',
        items,
        keys: listed.map(keyedOf),
        more: json['more'] === true,
        ...count,
      };
    }
    default:
      throw wrongResponse('it has more results than the transaction has actions');
  }
}

function prevIn({ prev }: JsonObject): { readonly prev?: Item | undefined } {
  return prev === undefined ? {} : { prev: itemOrUndefined(prev) };
}

export function writtenOf(json: JsonObject): Written {
  return {
    revision: numberIn(json, 'revision'),
    version: numberIn(json, 'version'),
    created: json['created'] === true,
  };
}
