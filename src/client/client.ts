/// <reference lib="esnext.disposable" preserve="true" />
/**
 * The client of Synod. It has no dependencies, and runs in Node, browsers, Deno and Bun.
 *
 *     Client            what can be done with a store
 *       routes/         the request of each route, and the type of its response
 *       Requests        sends a request to one replica after another, until one answers
 *         Endpoints     which replica is next
 *         fetch         that of the platform
 */
import {
  check,
  checkOptions,
  FUNCTION,
  jsonOf,
  KEY,
  kind,
  NAME,
  NUMBER,
  TEXT,
  VALUE,
  WHOLE,
} from './arguments.ts';
import { LeaseLost, SynodError } from './errors.ts';
import {
  apiDuration,
  deletedItemsIn,
  type HistoryEntry,
  historyEntryOf,
  Item,
  itemOf,
  itemOrUndefined,
  keyedOf,
} from './item.ts';
import { isObject, type JsonObject, numberIn, objectOf } from './json.ts';
import {
  acquireLock,
  GRANT,
  grantLease,
  type GrantOptions,
  type Lease,
  type LeaseOptions,
  LOCK,
  type Lock,
  type LockOptions,
} from './lease.ts';
import { Listing, type Range, type Selection } from './listing.ts';
import type { Key, Keyed } from './names.ts';
import {
  checkedRange,
  CONDITION,
  CONNECT,
  DELETE,
  DELETE_PREFIX,
  DELETE_RANGE,
  OPEN,
  PATH,
  PUT,
  RANGE,
  READ,
  READ_AT,
  REQUEST,
  WRITE,
  type ConditionOptions,
  type ConnectOptions,
  type DeleteOptions,
  type DeleteRangeOptions,
  type PutOptions,
  type ReadOptions,
  type RequestOptions,
  type RevisionOptions,
} from './options.ts';
import { type CallOptions, isWriting, type Query, type Request, Requests } from './requests.ts';
import type { BufferedResponse, StreamedResponse } from './responses.ts';
import { AUTH } from './routes/auth.ts';
import { type Call, type Methods, methodsOf, send } from './routes/call.ts';
import { CLUSTER } from './routes/cluster.ts';
import { KV } from './routes/kv.ts';
import { LEASES, LOCKS } from './routes/leases.ts';
import { MAINTENANCE } from './routes/maintenance.ts';
import { nodeFetch } from './tls.ts';
import {
  type Transaction,
  transactionDone,
  type TransactionDone,
  transactionJson,
  writtenOf,
} from './transaction.ts';
import { WATCH, Watch, type WatchEvent, type WatchOptions } from './watch.ts';
import { type Fence, type WriteOptions, writeRequest } from './write.ts';

export {
  Aborted,
  ConditionFailed,
  HistoryGone,
  LeaseLost,
  LockHeld,
  NotAllowed,
  type Outcome,
  SynodError,
  Unavailable,
  UnknownOutcome,
} from './errors.ts';
export { Item } from './item.ts';
export { type Page, pagesOf } from './listing.ts';
export type * from './routes/auth.ts';
export type { Ballot, Trace } from './routes/call.ts';
export type * from './routes/cluster.ts';
export type * from './routes/kv.ts';
export type * from './routes/leases.ts';
export type * from './routes/maintenance.ts';
export type { PageOptions } from './options.ts';
export type { TracedOptions } from './write.ts';
/** @deprecated Use `BufferedResponse`. */
export type Answer = BufferedResponse;
/** @deprecated Use `StreamedResponse`. */
export type OpenAnswer = StreamedResponse;
export type {
  BufferedResponse,
  CallOptions,
  HistoryEntry,
  Key,
  Keyed,
  Listing,
  Query,
  Range,
  Selection,
};
export type { Action, ActionResult, Guard } from './transaction.ts';
export type { Transaction, TransactionDone };
export type {
  ConditionOptions,
  ConnectOptions,
  DeleteOptions,
  DeleteRangeOptions,
  PutOptions,
  ReadOptions,
  RequestOptions,
  RevisionOptions,
};
export type {
  Fence,
  GrantOptions,
  Lease,
  LeaseOptions,
  Lock,
  LockOptions,
  StreamedResponse,
  Watch,
  WatchEvent,
  WatchOptions,
  WriteOptions,
};

export interface PutDone {
  readonly revision: number;
  /** How many times the key was written since it was created. */
  readonly version: number;
  readonly created: boolean;
  /** What was there before, if `prev` was asked for and there was something. */
  readonly prev: Item | undefined;
}

export interface DeleteDone {
  /** How many keys there were. */
  readonly deleted: number;
  readonly revision: number;
  readonly prev: Item | undefined;
}

export interface DeleteRangeDone {
  /** How many keys there were. */
  readonly deleted: number;
  readonly revision: number;
  /** The deleted items in the order of their keys; empty unless `prev` was asked for. */
  readonly prev: readonly Item[];
}

/** What `elect` resolves to. */
export type Elected = Lock & {
  /** What the key of the election was before, if it existed. */
  readonly prev: Item | undefined;
};

const URLS = kind('a string such as "http://127.0.0.1:7600", or an array of them', Array.isArray);
const TIMEOUT_MS = 10_000;
/** The server remembers the responses to writes of these routes. */
const REMEMBERED = /^\/v1\/(kv|txn|compact|leases|locks)\b/;

/** `endpoints` are the URLs of the replicas. One is enough, but more survive its end. */
export function connect(
  endpoints: string | readonly string[],
  options: ConnectOptions = {},
): Client {
  return new Client(typeof endpoints === 'string' ? [endpoints] : endpoints, options);
}

export class Client implements AsyncDisposable {
  /** These six have a call for each route: one request each, and the JSON of the API as it is. */
  readonly kv: Methods<typeof KV>;
  readonly leases: Methods<typeof LEASES>;
  readonly locks: Methods<typeof LOCKS>;
  readonly cluster: Methods<typeof CLUSTER>;
  readonly auth: Methods<typeof AUTH>;
  readonly maintenance: Methods<typeof MAINTENANCE>;
  readonly #requests: Requests;

  constructor(endpoints: readonly string[], options: ConnectOptions) {
    check('connect: the first argument', endpoints, URLS);
    checkOptions('connect', options, CONNECT);
    if (Boolean(options.cert) !== Boolean(options.key)) {
      throw new TypeError('connect: cert and key belong together: give both');
    }
    if (options.fetch !== undefined && (options.ca ?? options.cert)) {
      throw new TypeError('connect: ca, cert and key do not reach your own fetch: set them there');
    }
    const { timeoutMs = TIMEOUT_MS, token, tokenGraceMs = 0 } = options;
    const node = options.fetch === undefined ? nodeFetch(options) : undefined;
    // Not called as a method: a browser's `fetch` refuses to belong to an object.
    const { fetch = node?.fetch ?? globalThis.fetch } = options;
    this.#requests = new Requests(endpoints, {
      fetch: (url, init) => fetch(url, init),
      timeoutMs,
      token,
      tokenGraceMs,
      close: node?.close,
    });
    this.kv = methodsOf(this.#requests, 'kv', KV);
    this.leases = methodsOf(this.#requests, 'leases', LEASES);
    this.locks = methodsOf(this.#requests, 'locks', LOCKS);
    this.cluster = methodsOf(this.#requests, 'cluster', CLUSTER);
    this.auth = methodsOf(this.#requests, 'auth', AUTH);
    this.maintenance = methodsOf(this.#requests, 'maintenance', MAINTENANCE);
  }

  /** `undefined` if there is no such key. */
  async get(key: Key, options: RevisionOptions = {}): Promise<Item | undefined> {
    check('get: the key', key, KEY);
    checkOptions('get', options, READ_AT);
    const response = await this.send(KV.value(key, options)).catch(unlessAbsent);
    return response === undefined ? undefined : itemOf(key, response);
  }

  /** All items of a range, or with a prefix, in the order of their keys unless you give another. */
  list(range: string | Selection = {}, options: RevisionOptions = {}): Listing<Item> {
    const selection = checkedRange('list', range);
    checkOptions('list', options, READ_AT);
    const page = (cursor?: string) => this.send(KV.range(selection, { ...options, cursor }));
    return new Listing(page, (json) => new Item(objectOf(json)));
  }

  /** Like `list`, without the values. */
  keys(range: string | Selection = {}, options: RevisionOptions = {}): Listing<Keyed> {
    const selection = checkedRange('keys', range);
    checkOptions('keys', options, READ_AT);
    return new Listing((cursor) => this.send(KV.keys(selection, { ...options, cursor })), keyedOf);
  }

  async count(range: string | Range = {}, options: RevisionOptions = {}): Promise<number> {
    const selection = checkedRange('count', range);
    checkOptions('count', options, READ_AT);
    return (await this.send(KV.count(selection, options))).count;
  }

  /** What the key was, the newest first, as far back as the history is kept. */
  history(key: Key, options: ReadOptions = {}): Listing<HistoryEntry> {
    check('history: the key', key, KEY);
    checkOptions('history', options, READ);
    return new Listing(async (cursor) => {
      const page = await this.send(KV.history(key, { ...options, cursor })).catch(unlessAbsent);
      return page ?? { revision: 0, items: [], next: null };
    }, historyEntryOf);
  }

  async put(key: Key, value: string | Uint8Array, options: PutOptions = {}): Promise<PutDone> {
    check('put: the key', key, KEY);
    check('put: the value', value, VALUE);
    checkOptions('put', options, PUT);
    return this.#put(key, value, options);
  }

  async putJson(key: Key, value: unknown, options: PutOptions = {}): Promise<PutDone> {
    check('putJson: the key', key, KEY);
    checkOptions('putJson', options, PUT);
    const { contentType = 'application/json' } = options;
    return this.#put(key, jsonOf(value), { ...options, contentType });
  }

  async #put(key: Key, body: string | Uint8Array, options: PutOptions): Promise<PutDone> {
    const ttl = options.ttlMs === undefined ? undefined : apiDuration(options.ttlMs);
    const json = await this.#write(KV.put(key, body, { ...options, ttl }));
    return { ...writtenOf(json), prev: itemOrUndefined(json['prev'] ?? null) };
  }

  /** `deleted` is 0 if there was no such key. */
  async delete(key: Key, options: DeleteOptions = {}): Promise<DeleteDone> {
    check('delete: the key', key, KEY);
    checkOptions('delete', options, DELETE);
    try {
      return deletedOf(await this.#write(KV.delete(key, options)));
    } catch (error) {
      if (!(error instanceof SynodError) || error.code !== 'key_not_found') throw error;
      return { deleted: 0, revision: error.revision ?? 0, prev: undefined };
    }
  }

  /** Deletes all keys with this prefix, in one revision. An empty prefix needs `all`. */
  async deletePrefix(
    prefix: string,
    options: WriteOptions & { readonly all?: boolean } = {},
  ): Promise<DeleteDone> {
    check('deletePrefix: the prefix', prefix, NAME);
    checkOptions('deletePrefix', options, DELETE_PREFIX);
    return deletedOf(await this.#write(KV.deleteRange({ prefix }, options)));
  }

  /** Deletes all keys of the range, in one revision. */
  async deleteRange(range: Range, options: DeleteRangeOptions = {}): Promise<DeleteRangeDone> {
    const given = checkedRange('deleteRange', range, RANGE);
    checkOptions('deleteRange', options, DELETE_RANGE);
    const json = await this.#write(KV.deleteRange(given, options));
    const prev = deletedItemsIn(json);
    return { deleted: numberIn(json, 'deleted'), revision: numberIn(json, 'revision'), prev };
  }

  /** Resolves to the sum. A key that does not exist counts as 0. */
  async increment(key: Key, by = 1, options: ConditionOptions = {}): Promise<number> {
    check('increment: the key', key, KEY);
    check('increment: the amount', by, NUMBER);
    checkOptions('increment', options, CONDITION);
    return this.send(KV.increment(key, by, options));
  }

  /** Changes several keys at once, in one revision, or none of them. */
  async transaction(
    transaction: Transaction,
    options: WriteOptions = {},
  ): Promise<TransactionDone> {
    checkOptions('transaction', options, WRITE);
    const json = await this.#write(KV.txn(transactionJson(transaction), options));
    return transactionDone(transaction, json);
  }

  /**
   * Discards the history below this revision, on every replica. Throws `HistoryGone` if it is
   * already compacted that far.
   */
  async compact(revision: number, options: WriteOptions = {}): Promise<void> {
    check('compact: the revision', revision, WHOLE);
    checkOptions('compact', options, WRITE);
    await this.send(KV.compact(revision, options));
  }

  /** Sends a call of `routes/`. For code that also needs the request as data, like the web UI. */
  send<Result>(call: Call<Result>): Promise<Result> {
    return send(this.#requests, call);
  }

  /**
   * Any request of the API. `path` is percent-encoded and has no query. Throws for every status from
   * 400 on, and moves on to another replica as all other calls do.
   */
  async request(
    method: string,
    path: string,
    options: RequestOptions = {},
  ): Promise<BufferedResponse> {
    check('request: the method', method, TEXT);
    check('request: the path', path, PATH);
    checkOptions('request', options, REQUEST);
    if (!isWriting({ method })) {
      const { idempotencyKey: _, ...parts } = options;
      return this.#requests.ask({ ...parts, method, path, isRetryable: true });
    }
    const { idempotencyKey = REMEMBERED.test(path) ? undefined : false } = options;
    const write = { ...options, idempotencyKey };
    return this.#requests.ask(writeRequest(method, path, write, options));
  }

  /** The response as it arrives, for long ones. The time limits end with its headers. */
  async open(path: string, options: RequestOptions = {}): Promise<StreamedResponse> {
    check('open: the path', path, PATH);
    checkOptions('open', options, OPEN);
    return this.#requests.open({ ...options, method: 'GET', path, isRetryable: true });
  }

  /** Changes as they happen. See `Watch` for what it promises. */
  watch(options: WatchOptions): Watch {
    checkOptions('watch', options, WATCH);
    if (arguments[1] !== undefined) {
      throw new TypeError('watch: all options go into one object; read it with `for await`');
    }
    return new Watch(this.#requests, options);
  }

  /** A lease that is renewed until it is released. */
  async lease(options: GrantOptions = {}): Promise<Lease> {
    checkOptions('lease', options, GRANT);
    return grantLease(this.#requests, options);
  }

  /** Waits for the lock, and holds it until it is released. */
  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    check('lock: the name', name, NAME);
    checkOptions('lock', options, LOCK);
    return acquireLock(this.#requests, name, options);
  }

  /**
   * Does some work under a lock. Its `signal` aborts if the lock is lost; then this throws
   * `LeaseLost`, even if the work continued to its end.
   */
  async withLock<T>(
    name: string,
    work: (fence: Fence, signal: AbortSignal) => T | Promise<T>,
    options: LockOptions = {},
  ): Promise<T> {
    check('withLock: the second argument', work, FUNCTION);
    const lock = await this.lock(name, options);
    try {
      const result = await work(lock.fence, lock.signal);
      await lock[Symbol.asyncDispose]();
      return result;
    } catch (error) {
      await lock.release().catch(() => undefined);
      throw error;
    }
  }

  /**
   * Waits until this client is elected. It holds the lock `name`, and a key of the same name has
   * `value`, until it resigns with `release`, or disappears.
   */
  async elect(
    name: string,
    value: string | Uint8Array,
    options: LockOptions = {},
  ): Promise<Elected> {
    check('elect: the name', name, TEXT);
    check('elect: the value', value, VALUE);
    for (;;) {
      const lock = await this.lock(name, options);
      const { fence, lease } = lock;
      const { signal, timeoutMs } = options;
      try {
        const { prev } = await this.put(name, value, {
          fence,
          lease,
          prev: true,
          signal,
          timeoutMs,
        });
        return Object.assign(lock, { prev });
      } catch (error) {
        const isWritten = error instanceof SynodError && error.code === 'answer_lost';
        if (isWritten) return Object.assign(lock, { prev: undefined });
        await lock.release().catch(() => undefined);
        if (!(error instanceof LeaseLost)) throw error;
      }
    }
  }

  /** Ends watches and calls, and releases locks and leases. */
  close(): Promise<void> {
    return this.#requests.close();
  }

  /** For `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #write(request: Request): Promise<JsonObject> {
    return wholeJsonOf(await this.#requests.ask(request));
  }
}

function unlessAbsent(error: unknown): undefined {
  if (error instanceof SynodError && error.code === 'key_not_found') return undefined;
  throw error;
}

function deletedOf(json: JsonObject): DeleteDone {
  const prev = itemOrUndefined(json['prev'] ?? null);
  return { deleted: numberIn(json, 'deleted'), revision: numberIn(json, 'revision'), prev };
}

/** The server keeps only the start of a long response for those who ask again. */
function wholeJsonOf(response: BufferedResponse): JsonObject {
  const json = response.json();
  if (!isObject(json) || json['truncated'] !== true) return objectOf(json);
  throw new SynodError({
    code: 'answer_lost',
    detail: 'the write was done, but its response was lost on the way and is too long to be kept',
    revision: response.revision,
    outcome: 'applied',
    retryable: false,
    status: response.status,
    problem: json,
  });
}
