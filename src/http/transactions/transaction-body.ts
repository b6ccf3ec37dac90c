/**
 * Turns the JSON of `POST /v1/txn` into a transaction. The schema in schemas.ts has
 * been checked already; this file checks sizes, limits and repeated writes. Errors name the guard
 * or action, such as `then[2]`.
 */
import { mapInSteps, type Steps } from '../../api/admission/turns.ts';
import { type Key, keyFromText } from '../../kv/key.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import {
  type Action,
  type DeleteKeys,
  type Guard,
  type List,
  MAX_LISTED_ITEMS,
  MAX_TRANSACTION_RANGES,
  type PutAction,
  type Transaction,
} from '../../kv/transactions/transaction.ts';
import { unreachable } from '../../runtime/assert.ts';
import { tooLarge } from '../problem.ts';
import type { ActionJson, GuardJson, SimpleActionJson, TransactionJson } from './schemas.ts';
import { invalidJson } from '../request/strict-json.ts';
import { DEFAULT_CONTENT_TYPE } from '../request/headers.ts';
import { lifetimeOf } from '../request/lifetime.ts';
import { noteProblem } from '../request/note.ts';
import { listOptionsOf } from '../lists/list-options.ts';
import {
  type Bounds,
  isReversed,
  type RANGE_PARAMETERS,
  rangeOfAction,
  rangeWithin,
} from '../request/range.ts';
import { parseKey64 } from '../request/key-encoding.ts';
import { BranchWrites } from './transaction-writes.ts';

interface TransactionLimits extends ReadLimits {
  readonly transactionParts: number;
  readonly listItems: number;
  readonly listItemsByDefault: number;
}

export function* parseTransaction(
  json: TransactionJson,
  limits: TransactionLimits,
): Steps<Transaction> {
  refuseMore('transactionParts', limits.transactionParts, countPartsIn(json));
  // Before the ranges are compared with the keys, which takes quadratic time.
  refuseMore('transactionRanges', MAX_TRANSACTION_RANGES, countRangesIn(json));
  return yield* readTransaction(json, '', {
    limits,
    writes: new BranchWrites(),
    step: { work: 0 },
  });
}

export function parseNote({ note }: TransactionJson, inQuery?: string): string | undefined {
  if (note === undefined) return inQuery;
  if (inQuery !== undefined) throw invalidJson('`note` is also in the query: give it only once');
  const bytes = Buffer.from(note).toString('latin1');
  const problem = noteProblem(bytes);
  if (problem !== undefined) throw invalidJson(`\`note\` ${problem}`);
  return bytes;
}

function countPartsIn(json: TransactionJson): number {
  const actions = [...json.then, ...(json.else ?? [])];
  let count = (json.if?.length ?? 0) + actions.length;
  for (const action of actions) if (action.op === 'txn') count += countPartsIn(action);
  return count;
}

/** What `countRanges` will find in the transaction. */
function countRangesIn(json: TransactionJson): number {
  const among = (actions: readonly ActionJson[] = []): number =>
    actions.reduce(
      (sum, one) => sum + (one.op === 'txn' ? countRangesIn(one) : Number(ON_RANGE.has(one.op))),
      0,
    );
  const guards = json.if?.filter(({ key, key64 }) => key === undefined && key64 === undefined);
  return (guards?.length ?? 0) + Math.max(among(json.then), among(json.else));
}

const ON_RANGE: ReadonlySet<string> = new Set(['list', 'deletePrefix', 'deleteRange']);

function refuseMore(limit: string, max: number, actual: number): void {
  if (actual > max) throw tooLarge('transaction_too_large', limit, max, actual);
}

interface Branch {
  readonly limits: TransactionLimits;
  readonly writes: BranchWrites;
  /** What all branches have done since the last pause. */
  readonly step: { work: number };
}

const WORK_IN_STEP = 128;
/** A deleted range is compared with every key that is written before it. */
const WORK_OF_RANGE = 16;

/** Parses a transaction. If it is nested, `path` locates it in errors, such as `then[2].`. */
function* readTransaction(json: TransactionJson, path: string, outer: Branch): Steps<Transaction> {
  const { limits, step, writes } = outer;
  const guards = yield* mapInSteps([...(json.if ?? []).entries()], ([at, guard]) =>
    readGuard(guard, new Part(`${path}if[${at}]`, limits)),
  );
  const [first, second] = [new BranchWrites(writes), new BranchWrites(writes)];
  const whenMet = yield* readActions(json.then, `${path}then`, { limits, step, writes: first });
  const otherwise =
    json.else && (yield* readActions(json.else, `${path}else`, { limits, step, writes: second }));
  writes.addBranches(first, second);
  return { type: 'transaction', guards, whenMet, ...(otherwise && { otherwise }) };
}

function readGuard(json: GuardJson, part: Part): Guard {
  const keys = readGuardedKeys(json, part);
  const { exists, lease, op: comparison = '=', value } = json;
  if (exists !== undefined) {
    return { type: 'exists', ...keys, operand: comparison === '=' ? exists : !exists };
  }
  if (value !== undefined) {
    return { type: 'value', ...keys, comparison, operand: part.value(value, json.encoding) };
  }
  if (lease !== undefined) return { type: 'lease', ...keys, comparison, operand: lease ?? 0 };
  const type = NUMBERS_OF_KEY.find((name) => json[name] !== undefined) ?? 'revision';
  return { type, ...keys, comparison, operand: withoutNegativeZero(json[type] ?? 0) };
}

const NUMBERS_OF_KEY = ['revision', 'version', 'createRevision'] as const;

function readGuardedKeys(json: GuardJson, part: Part): Pick<Guard, 'key' | 'end'> {
  if (json.key !== undefined || json.key64 !== undefined) return { key: part.key(json) };
  const { end = END_OF_KEYS, start } = rangeWithin(part.orderedBounds(json));
  return { key: start, end };
}

/** Turns -0, which JSON allows, into 0. */
function withoutNegativeZero(value: number): number {
  return value === 0 ? 0 : value;
}

function* readActions(
  json: readonly ActionJson[],
  list: string,
  branch: Branch,
): Steps<readonly Action[]> {
  const { limits, step, writes } = branch;
  const actions: Action[] = [];
  for (const [at, one] of json.entries()) {
    const place = `${list}[${at}]`;
    if (one.op === 'txn') actions.push(yield* readTransaction(one, `${place}.`, branch));
    else {
      const part = new Part(place, limits);
      const action = readAction(one, part, limits);
      if (!writes.add(action)) part.refuse('writes to the same key as an earlier action');
      actions.push(action);
    }
    step.work += one.op === 'deletePrefix' || one.op === 'deleteRange' ? WORK_OF_RANGE : 1;
    if (step.work < WORK_IN_STEP) continue;
    step.work = 0;
    yield;
  }
  return actions;
}

type SimpleAction = Exclude<Action, Transaction>;

function readAction(json: SimpleActionJson, part: Part, limits: TransactionLimits): SimpleAction {
  switch (json.op) {
    case 'put':
      return readPut(json, part);
    case 'delete':
      return { type: 'delete', key: part.key(json), ...readPrev(json) };
    case 'get':
      return { type: 'get', key: part.key(json) };
    case 'deletePrefix':
      // `deletePrefix` cannot return the deleted items.
      if (json.prev === true) return readDeleteKeys(json, part);
      return { type: 'deletePrefix', prefix: part.bound(json.prefix, json.prefix64) ?? '' };
    case 'deleteRange':
      return readDeleteKeys(json, part);
    case 'incr':
      return { type: 'increment', key: part.key(json), by: withoutNegativeZero(json.incr) };
    case 'list':
      return readList(json, part, limits);
    default:
      return unreachable(json);
  }
}

function readPut(json: Extract<ActionJson, { op: 'put' }>, part: Part): PutAction {
  const { keepLifetime, keepValue } = json;
  const lifetime = lifetimeOf(json.ttl, json.lease);
  return {
    type: 'put',
    key: part.key(json),
    value: part.value(json.value ?? '', json.encoding),
    contentType: part.contentType(json.contentType ?? DEFAULT_CONTENT_TYPE),
    ...(lifetime && { lifetime }),
    ...(keepValue && { keepValue }),
    ...(keepLifetime && { keepLifetime }),
    ...readPrev(json),
  };
}

interface PrevJson {
  readonly prev?: boolean | undefined;
}

function readPrev({ prev }: PrevJson): { readonly prev?: true } {
  return prev === true ? { prev } : {};
}

function readDeleteKeys(json: BoundsJson & PrevJson, part: Part): DeleteKeys {
  return { type: 'deleteKeys', ...rangeOfAction(part.orderedBounds(json)), ...readPrev(json) };
}

function readList(
  json: Extract<ActionJson, { op: 'list' }>,
  part: Part,
  { listItems, listItemsByDefault }: TransactionLimits,
): List {
  const { count = false, keys: keysOnly = false, limit = listItemsByDefault } = json;
  const most = Math.min(listItems, MAX_LISTED_ITEMS);
  if (limit > most) part.refuse(`has a \`limit\` of ${limit}; at most ${most} are allowed`);
  const listOptions = { ...listOptionsOf(json), ...(count && { count }) };
  return { type: 'list', ...rangeOfAction(part.bounds(json)), limit, keysOnly, ...listOptions };
}

type BoundsJson = { readonly [Name in keyof typeof RANGE_PARAMETERS]?: string | undefined };

interface ReadLimits {
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly contentTypeBytes: number;
}

/** Validates the fields of one guard or action, and names it in errors, such as `then[2]`. */
class Part {
  readonly #place: string;
  readonly #limits: ReadLimits;

  constructor(place: string, limits: ReadLimits) {
    this.#place = place;
    this.#limits = limits;
  }

  refuse(rule: string): never {
    throw invalidJson(`\`${this.#place}\` ${rule}`);
  }

  key(json: { readonly key?: string | undefined; readonly key64?: string | undefined }): Key {
    return this.bound(json.key, json.key64) ?? this.refuse('has no `key`');
  }

  bounds(json: BoundsJson): Bounds {
    return {
      prefix: this.bound(json.prefix, json.prefix64),
      start: this.bound(json.start, json.start64),
      end: this.bound(json.end, json.end64),
    };
  }

  /** Like `bounds`, but refuses a reversed range, which would silently match no key. */
  orderedBounds(json: BoundsJson): Bounds {
    const bounds = this.bounds(json);
    return isReversed(bounds) ? this.refuse('has an `end` that comes before its `start`') : bounds;
  }

  /** A prefix or a bound of a range. Unlike a key, it may be empty. `undefined` if it is absent. */
  bound(text: string | undefined, coded: string | undefined): Key | undefined {
    const key = text === undefined ? decoded(coded) : keyFromText(text);
    const { keyBytes: max } = this.#limits;
    if (key !== undefined && key.length > max) {
      this.#tooLarge('key_too_long', 'keyBytes', max, key.length);
    }
    return key;
  }

  value(text: string, encoding: 'utf8' | 'base64' = 'utf8'): Uint8Array {
    const value = Buffer.from(text, encoding);
    if (encoding === 'base64' && !isBase64(text, value)) {
      this.refuse('has `encoding` base64, but its `value` is not base64');
    }
    const { valueBytes: max } = this.#limits;
    if (value.length > max) this.#tooLarge('value_too_large', 'valueBytes', max, value.length);
    return value;
  }

  contentType(text: string): string {
    const { contentTypeBytes: max } = this.#limits;
    if (text.length <= max) return text;
    return this.refuse(
      `has a \`contentType\` of ${text.length} bytes; at most ${max} are allowed ` +
        '(`contentTypeBytes`)',
    );
  }

  #tooLarge(
    code: 'value_too_large' | 'key_too_long',
    limit: string,
    max: number,
    actual: number,
  ): never {
    throw tooLarge(code, limit, max, actual, { place: this.#place });
  }
}

/**
 * Whether `text`, which Node decoded to `bytes`, is strict base64. Node's decoder skips invalid
 * characters, accepts base64url, and truncates other characters to their low byte.
 */
function isBase64(text: string, bytes: Uint8Array): boolean {
  const padding = text.endsWith('==') ? 2 : Number(text.endsWith('='));
  const isWhole = text.length % 4 === 0 && bytes.length === (text.length / 4) * 3 - padding;
  const isOther = text.includes('-') || text.includes('_');
  return isWhole && !isOther && Buffer.byteLength(text) === text.length;
}

function decoded(coded: string | undefined): Key | undefined {
  return coded === '' ? '' : coded && parseKey64(coded);
}
