/** `client.kv`: low-level key requests that return the API's raw JSON. */
import {
  argument,
  type Check,
  checkBounds,
  isBytes,
  KEY,
  kind,
  NAME,
  NUMBER,
  options,
  TEXT,
  VALUE,
  WHOLE,
} from '../arguments.ts';
import type { Author, Authorship } from '../authorship.ts';
import { toBase64Url } from '../bytes.ts';
import { serverEventsIn } from '../event-stream.ts';
import { wholeMs } from '../item.ts';
import type { Page, Selection } from '../listing.ts';
import { type Key, keyTarget } from '../names.ts';
import {
  CALL,
  CONDITION,
  type ConditionOptions,
  contentTypeOf,
  DELETE,
  DELETE_RANGE,
  type DeleteOptions,
  type DeleteRangeOptions,
  DURATION,
  FLAG,
  LEASE,
  PAGE,
  type PageOptions,
  type PutOptions,
  READ_AT,
  type RevisionOptions,
  SELECTION,
  TRACED,
} from '../options.ts';
import type { CallOptions, Query, Request } from '../requests.ts';
import type { BufferedResponse, StreamedResponse } from '../responses.ts';
import { type Transaction, transactionJson } from '../transaction.ts';
import { type TracedOptions, type WriteParts, writeRequest } from '../write.ts';
import { get, jsonBody, type Method, read, returning, route, type Traced } from './call.ts';

/** A key in JSON: a string or, if it is not UTF-8, its bytes in base64url. */
export type KeyJson = string | { readonly key64: string };

/** An item in the API's JSON format. It has either `key` or `key64`. */
export interface ItemJson {
  readonly key?: string;
  readonly key64?: string;
  readonly value: string;
  readonly encoding: 'utf8' | 'base64';
  readonly contentType: string;
  readonly createRevision: number;
  readonly revision: number;
  readonly version: number;
  /** The remaining time to live, such as `30s` or `1500ms`. */
  readonly ttl?: string;
  readonly lease?: string;
}

/** An item whose `value` is only the start of the stored one. */
export interface PreviewJson extends ItemJson {
  /** The size of the whole value, in bytes. */
  readonly size: number;
  /** When the item was written, in ISO 8601, if the history has that. */
  readonly time?: string;
}

export interface RangePage<Entry> extends Page<Entry> {
  /** With `delimiter`: the common prefix of each group of keys, including the delimiter. */
  readonly prefixes: readonly KeyJson[];
  /** Advice for people, if a prefix with `*` or `+` matches nothing. */
  readonly hint?: string;
  readonly count?: number;
}

export type HistoryJson = ItemJson | { readonly revision: number; readonly deleted: true };

export interface HistoryPage extends Page<HistoryJson> {
  /** When each item was written, in ISO 8601, if that is known. */
  readonly times?: readonly (string | null)[];
  /** Who made each revision, if that is known and the caller may see it. */
  readonly authors?: readonly (Author | null)[];
  readonly notes?: readonly (string | null)[];
}

export interface RevisionOrigin extends Authorship {
  readonly revision: number;
  /** When the revision was written, in ISO 8601, if that is known. */
  readonly time?: string;
}

/** What one revision did to a range: how many keys it changed, and the first few of them. */
export interface RevisionSummary extends RevisionOrigin {
  readonly written: number;
  readonly deleted: number;
  readonly expired: number;
  /** Set if the revision changed more keys than were counted. */
  readonly truncated?: true;
  readonly keys: readonly KeyJson[];
}

export interface ChangesPage extends Page<RevisionSummary> {
  /** The changes up to this revision are no longer kept. */
  readonly oldestRevision: number;
  /** When the oldest change that is kept was written, in ISO 8601, if that is known. */
  readonly oldestTime?: string;
}

export interface ChangesOptions extends CallOptions, Pick<PageOptions, 'limit' | 'cursor'> {
  /** Only the revisions after this one. If `oldestRevision` is higher, some may be missing. */
  readonly since?: number | undefined;
}

/** Selects a point in history by revision, timestamp or age (at most one). Defaults to now. */
export interface MomentOptions extends CallOptions {
  readonly revision?: number | undefined;
  /** Milliseconds since 1970. */
  readonly timeMs?: number | undefined;
  readonly agoMs?: number | undefined;
}

export interface Moment {
  readonly revision: number;
  /** When the revision was written, in ISO 8601, if that is known. */
  readonly time?: string;
  readonly clusterId: string;
  /** The current cluster time, which is the clock used for key expiry. */
  readonly clusterTimeMs: number;
}

export interface UndoOptions extends CallOptions, KeyRange {
  /** The last revision of the range to undo. By default, only the starting revision is undone. */
  readonly to?: number | undefined;
  /** Restores deleted keys only, leaving other changes in place. */
  readonly deletes?: boolean | undefined;
  /** Also reverts keys that a lease holds now, which can give an etcd lock a second holder. */
  readonly overwriteLeased?: boolean | undefined;
}

/** An entry in an undo plan: how to restore one key to its earlier state. */
export interface UndoEntry extends Pick<ItemJson, 'key' | 'key64'> {
  /** Whether the key can be reverted, must be left alone, or is already restored. */
  readonly event: 'revert' | 'conflict' | 'same';
  /**
   * The cause of a `conflict` other than a later write: a lease holds the key now, or the token may
   * not attach its earlier lease.
   */
  readonly reason?: 'leased' | 'forbidden' | undefined;
  /** With a `conflict`: it was the key of an etcd lock or election, which its owner has left. */
  readonly released?: true | undefined;
  /** The key's present revision; 0 if it does not exist. */
  readonly current: number;
  /** The item that a `revert` restores. If absent, reverting deletes the key. */
  readonly before?: ItemJson | undefined;
}

export type UndoEvent =
  | UndoEntry
  | {
      readonly event: 'bookmark';
      readonly revision: number;
      /** The plan respects leases and the caller's rights. */
      readonly checked?: true;
      /** The revisions that this part of the plan undoes, oldest first. */
      readonly revisions?: readonly RevisionOrigin[];
    };

/** The response to a retried write whose original response was too large to store. */
export interface Truncated {
  /** In a transaction: whether `then` ran. */
  readonly succeeded?: boolean;
  readonly revision: number;
  readonly truncated: true;
}

export interface PutJson extends Traced, Pick<ItemJson, 'key' | 'key64' | 'revision' | 'version'> {
  readonly created: boolean;
  readonly prev?: ItemJson | null;
}

export interface DeleteJson<Prev = ItemJson | null> extends Traced {
  readonly deleted: number;
  readonly revision: number;
  readonly prev?: Prev;
}

export interface TransactionJson extends Traced {
  readonly succeeded: boolean;
  readonly revision: number;
  /** One raw result per action. `Client.transaction` parses them. */
  readonly results: readonly unknown[];
}

/** A `Range` whose bounds may be any bytes. */
export type KeyRange = { readonly [Bound in (typeof BOUNDS)[number]]?: Key | undefined };
export type KeySelection = KeyRange & Omit<Selection, keyof KeyRange>;

export interface RangeOptions extends PageOptions, RevisionOptions {
  /** Groups the keys that contain this delimiter after the prefix. */
  readonly delimiter?: string | undefined;
  /** Adds `count`: the number of keys in the range, ignoring the limit and filters. */
  readonly withCount?: boolean | undefined;
}

export interface TypeOptions {
  /** Stores the content type even over that of a boolean, number, null or list of `synod apply`. */
  readonly exactType?: boolean | undefined;
}

export interface KvPutOptions extends TypeOptions, Omit<PutOptions, 'ttlMs'>, TracedOptions {
  /** The key's time to live, such as `30s`. */
  readonly ttl?: string | undefined;
}

export type KvMethods = {
  /**
   * Reads a key. Like `value` and `delete`, fails with `key_not_found` if it is missing.
   *
   * @example
   * await store.kv.put('greeting', 'hello');
   * const { encoding, value } = await store.kv.get('greeting');
   * console.log(value, encoding); // hello utf8
   */
  readonly get: Method<typeof KV.get>;
  /**
   * Returns the raw response: the value in the body, and its metadata in the headers.
   *
   * @example
   * await store.kv.put('greeting', 'hello');
   * console.log((await store.kv.value('greeting')).text); // hello
   */
  readonly value: Method<typeof KV.value>;
  /**
   * Reads a page of items. Later pages are read at the same revision as the first.
   *
   * @example
   * const { items, next } = await store.kv.range({ prefix: 'users/' }, { limit: 100 });
   */
  readonly range: Method<typeof KV.range>;
  /**
   * Reads a page of keys, without their values.
   *
   * @example
   * await store.kv.put('shop/carts/7', 'tea');
   * const { prefixes } = await store.kv.keys({ prefix: 'shop/' }, { delimiter: '/' });
   * console.log(prefixes); // [ 'shop/carts/' ]
   */
  readonly keys: Method<typeof KV.keys>;
  /**
   * Reads a page of items with only the start of each value, its size and its time.
   *
   * @example
   * const { items } = await store.kv.previews({ prefix: 'images/' });
   */
  readonly previews: Method<typeof KV.previews>;
  /**
   * @example
   * const { count, revision } = await store.kv.count({ prefix: 'users/' });
   */
  readonly count: Method<typeof KV.count>;
  /**
   * Returns a page of the key's history, newest first.
   *
   * @example
   * await store.kv.put('color', 'red');
   * const { items, times } = await store.kv.history('color', { limit: 10 });
   */
  readonly history: Method<typeof KV.history>;
  /**
   * Returns a page of the revisions that changed a range, newest first. It may be empty.
   *
   * @example
   * await store.kv.put('config/theme', 'dark');
   * const { items } = await store.kv.changes({ prefix: 'config/' });
   * console.log(items[0]?.keys); // [ 'config/theme' ]
   */
  readonly changes: Method<typeof KV.changes>;
  /**
   * Returns the time of a revision, or the last revision at or before a time.
   *
   * @example
   * const { revision } = await store.kv.put('greeting', 'hello');
   * const { time } = await store.kv.moment({ revision });
   */
  readonly moment: Method<typeof KV.moment>;
  /**
   * Streams a per-key plan for undoing revisions `from` to `options.to`, without applying it.
   *
   * @example
   * await store.kv.put('color', 'red');
   * const { revision } = await store.kv.delete('color');
   * for await (const step of await store.kv.undoPlan(revision)) {
   *   if (step.event === 'revert') console.log(step.key, step.before?.value); // color red
   * }
   */
  readonly undoPlan: Method<typeof KV.undoPlan>;
  /**
   * @example
   * const { revision } = await store.kv.put('sessions/7', 'anna', { ttl: '30m' });
   */
  readonly put: Method<typeof KV.put>;
  /**
   * @example
   * const { revision } = await store.kv.put('greeting', 'hello');
   * await store.kv.delete('greeting', { ifRevision: revision });
   */
  readonly delete: Method<typeof KV.delete>;
  /**
   * @example
   * await store.kv.deleteRange({ prefix: 'sessions/' });
   */
  readonly deleteRange: Method<typeof KV.deleteRange>;
  /**
   * Increments the key, and resolves to the new value.
   *
   * @example
   * console.log(await store.kv.increment('visits', 5)); // 5
   */
  readonly increment: Method<typeof KV.increment>;
  /**
   * Runs a transaction. A string is taken as the API's JSON; only the option `note` adds to it.
   *
   * @example
   * await store.kv.txn({
   *   if: [{ key: 'owner', exists: false }],
   *   then: [{ op: 'put', key: 'owner', value: 'anna' }],
   * });
   */
  readonly txn: Method<typeof KV.txn>;
  /**
   * Discards the history below this revision. With `raise`, a store that is below it jumps there.
   *
   * @example
   * const { revision } = await store.kv.put('greeting', 'hello');
   * await store.kv.compact(revision);
   */
  readonly compact: Method<typeof KV.compact>;
};

export const KEYS = '/v1/kv';
const BOUNDS = ['prefix', 'start', 'end'] as const;
const THE_KEY = argument('the key', KEY);
const RANGE = { prefix: KEY, start: KEY, end: KEY };
const SELECTED = options({ ...SELECTION, ...RANGE }, 'range option');
const DELETED: Check = (call, range) => {
  options(RANGE, 'range option')(call, range);
  checkBounds(call, range);
};
const LISTED = [SELECTED, options({ delimiter: TEXT, withCount: FLAG, ...PAGE, ...READ_AT })];
const PUT = {
  ttl: DURATION,
  lease: LEASE,
  contentType: TEXT,
  exactType: FLAG,
  ifAbsent: FLAG,
  ...DELETE,
  ...TRACED,
};
const TRANSACTION = kind('a transaction or its JSON', (given) => given !== undefined);

export const KV = {
  get: route([THE_KEY, options(READ_AT)], (key: Key, options?: RevisionOptions) =>
    returning<ItemJson>('value', readKey(key, options, { meta: true })),
  ),
  value: route([THE_KEY, options(READ_AT)], (key: Key, options?: RevisionOptions) => ({
    ...readKey(key, options),
    parse: (response: BufferedResponse) => response,
  })),
  range: route(LISTED, (range?: KeySelection, options?: RangeOptions) =>
    returning<RangePage<ItemJson>>('items', readRange(range, options)),
  ),
  keys: route(LISTED, (range?: KeySelection, options?: RangeOptions) =>
    returning<RangePage<KeyJson>>('items', readRange(range, options, { keys: true })),
  ),
  previews: route(LISTED, (range?: KeySelection, options?: RangeOptions) =>
    returning<RangePage<PreviewJson>>('items', readRange(range, options, { preview: true })),
  ),
  count: route([SELECTED, options(READ_AT)], (range?: KeySelection, options?: RevisionOptions) =>
    returning<{ readonly revision: number; readonly count: number; readonly hint?: string }>(
      'count',
      readRange(range, options, { count: true }),
    ),
  ),
  history: route([THE_KEY, options(PAGE)], (key: Key, options: PageOptions = {}) => {
    const { path, query } = keyTarget('/v1/history', key);
    const page = { ...query, limit: options.limit, cursor: options.cursor };
    return returning<HistoryPage>('items', read(path, options, page));
  }),
  changes: route(
    [
      options(RANGE, 'range option'),
      options({ since: NUMBER, limit: NUMBER, cursor: TEXT, ...CALL }),
    ],
    (range: KeyRange = {}, options: ChangesOptions = {}) => {
      const { cursor, limit, since } = options;
      const query = { ...rangeQuery(range), since, limit, cursor };
      return returning<ChangesPage>('items', get('/v1/changes', options, query));
    },
  ),
  moment: route(
    [options({ revision: NUMBER, timeMs: NUMBER, agoMs: NUMBER, ...CALL })],
    (options: MomentOptions = {}) => {
      const { agoMs, revision, timeMs } = options;
      return returning<Moment>(
        'clusterId',
        get('/v1/moment', options, {
          revision,
          timeMs: timeMs && wholeMs(timeMs, Math.floor),
          agoMs: agoMs && wholeMs(agoMs),
        }),
      );
    },
  ),
  undoPlan: route(
    [
      argument('the revision', WHOLE),
      options({ to: NUMBER, deletes: FLAG, overwriteLeased: FLAG, ...RANGE, ...CALL }),
    ],
    (from: number, options: UndoOptions = {}) => ({
      ...get('/v1/undo', options, {
        from,
        to: options.to,
        deletes: options.deletes,
        overwriteLeased: options.overwriteLeased,
        ...rangeQuery(options),
      }),
      follow: undoEventsIn,
    }),
  ),
  put: route(
    [THE_KEY, argument('the value', VALUE), options(PUT)],
    (key: Key, body: string | Uint8Array, options: KvPutOptions = {}) => {
      const { contentType = contentTypeOf(body), lease, prev, ttl } = options;
      const parts = {
        query: { ttl, lease, prev },
        headers: { 'content-type': contentType, ...typePreference(options) },
        body,
      };
      return returning<PutJson | Truncated>('revision', writeKey('PUT', key, options, parts));
    },
  ),
  delete: route(
    [THE_KEY, options({ ...DELETE, ...TRACED })],
    (key: Key, options: DeleteOptions & TracedOptions = {}) => {
      const request = writeKey('DELETE', key, options, { query: { prev: options.prev } });
      return returning<DeleteJson | Truncated>('revision', request);
    },
  ),
  deleteRange: route(
    [DELETED, options({ ...DELETE_RANGE, ...TRACED })],
    (range: KeyRange, options: DeleteRangeOptions & TracedOptions = {}) => {
      const query = { ...rangeQuery(range), all: options.all, prev: options.prev };
      const request = writeRequest('DELETE', KEYS, options, { query });
      return returning<DeleteJson<readonly ItemJson[]> | Truncated>('revision', request);
    },
  ),
  increment: route(
    [THE_KEY, argument('the amount', NUMBER), options(CONDITION)],
    (key: Key, by: number, options: ConditionOptions = {}) => ({
      ...writeKey('POST', key, options, { query: { incr: by } }),
      parse: ({ text }: BufferedResponse) => Number(text),
    }),
  ),
  txn: route(
    [argument('the first argument', TRANSACTION), options({ exactType: FLAG, ...TRACED })],
    (transaction: Transaction | string, { note, ...options }: TracedOptions & TypeOptions = {}) => {
      const json = typeof transaction === 'string' ? transaction : transactionJson(transaction);
      const body = jsonBody(withNote(json, note));
      const headers = { ...body.headers, ...typePreference(options) };
      const request = writeRequest('POST', '/v1/txn', options, { ...body, headers });
      return returning<TransactionJson | Truncated>('revision', request);
    },
  ),
  compact: route(
    [argument('the revision', WHOLE), options({ raise: FLAG, ...TRACED })],
    (
      revision: number,
      { raise, ...options }: TracedOptions & { readonly raise?: boolean | undefined } = {},
    ) =>
      returning<Traced & { readonly compacted: number; readonly revision: number }>(
        'revision',
        writeRequest('POST', '/v1/compact', options, jsonBody({ revision, raise })),
      ),
  ),
};

/** Joins each item of a history page with its time, author and note. */
export function historyItemsIn(page: HistoryPage): readonly (HistoryJson & RevisionOrigin)[] {
  return page.items.map((item, at) => {
    const [time, author, note] = [page.times?.[at], page.authors?.[at], page.notes?.[at]];
    return Object.assign(item, time && { time }, author && { author }, note && { note });
  });
}

function typePreference({ exactType }: TypeOptions): Readonly<Record<string, string>> {
  return String(exactType) === 'true' ? { prefer: 'exact-type' } : {};
}

/** Adds the field without parsing the JSON, which would round its large numbers. */
function withNote(json: string, note: string | undefined): string {
  return note === undefined ? json : json.replace('{', () => `{"note":${JSON.stringify(note)},`);
}

async function* undoEventsIn(response: StreamedResponse): AsyncIterable<UndoEvent> {
  for await (const { data, event } of serverEventsIn(response)) {
    if (event !== undefined) yield JSON.parse(data);
  }
}

function readKey(key: Key, options: RevisionOptions = {}, more: Query = {}): Request {
  const { path, query } = keyTarget(KEYS, key);
  return read(path, options, { ...query, revision: options.revision, ...more });
}

function readRange(
  range: KeySelection = {},
  options: RangeOptions = {},
  more: Query = {},
): Request {
  const { prefix: _prefix, start: _start, end: _end, ...orderAndFilter } = range;
  const { cursor, delimiter, limit, revision, withCount } = options;
  const page = { revision, delimiter, ...more, withCount, limit, cursor };
  return read(KEYS, options, { ...rangeQuery(range), ...orderAndFilter, ...page });
}

/** Converts a range's bounds to query parameters, ignoring other fields such as watch options. */
export function rangeQuery(range: KeyRange): Query {
  const bounds = BOUNDS.map((name) => {
    const bound = range[name];
    const isBinary = isBytes(bound) && !NAME.accepts(bound);
    return isBinary ? [`${name}64`, toBase64Url(bound)] : [name, bound?.toString()];
  });
  return Object.fromEntries(bounds);
}

function writeKey(method: string, key: Key, options: ConditionOptions, parts: WriteParts): Request {
  const { path, query } = keyTarget(KEYS, key);
  const headers = { ...conditionHeaders(options), ...parts.headers };
  return writeRequest(method, path, options, {
    ...parts,
    query: { ...query, ...parts.query },
    headers,
  });
}

function conditionHeaders(options: PutOptions): Readonly<Record<string, string>> {
  if (String(options.ifAbsent) === 'true') {
    if ('ifRevision' in options) throw new TypeError('give either ifAbsent or ifRevision');
    return { 'if-none-match': '*' };
  }
  if (!('ifRevision' in options)) return {};
  const { ifRevision = 0 } = options;
  return String(ifRevision) === '0' ? { 'if-none-match': '*' } : { 'if-match': `"${ifRevision}"` };
}
