/// <reference lib="esnext.disposable" preserve="true" />
/**
 * The Synod client. It has no dependencies, and runs in Node, browsers, Deno and Bun.
 *
 *     Client            the connection to a cluster
 *       Store           operations on keys, locks and leases
 *       routes/         each route's request builder and response type
 *       Requests        sends requests, with retries and failover
 *         Endpoints     picks the next replica
 *         fetch         the platform's HTTP client
 */
import { check, checkOptions, isRecord, kind, TEXT, WHOLE } from './arguments.ts';
import { fromEnvironment, TLS_FILES, withScheme } from './environment.ts';
import type { HistoryEntry } from './item.ts';
import { KeySpace } from './key-space.ts';
import type { GrantOptions, Lease, LeaseOptions, Lock, LockOptions } from './lease.ts';
import type { Listing, Range, Selection } from './listing.ts';
import type { Key, Keyed } from './names.ts';
import {
  CONNECT,
  OPEN,
  PATH,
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
import { type CallOptions, isWriting, type Query, Requests } from './requests.ts';
import type { BufferedResponse, StreamedResponse } from './responses.ts';
import { AUTH, type AuthMethods } from './routes/auth.ts';
import { type Call, methodsOf, send } from './routes/call.ts';
import { CLUSTER, type ClusterMethods } from './routes/cluster.ts';
import { KV, type KvMethods } from './routes/kv.ts';
import { LEASES, LOCKS, type LeasesMethods, type LocksMethods } from './routes/leases.ts';
import { MAINTENANCE, type MaintenanceMethods } from './routes/maintenance.ts';
import { QUOTAS, type QuotasMethods } from './routes/quotas.ts';
import { Store } from './store.ts';
import { renewingFetch } from './tls.ts';
import type { Transaction, TransactionDone } from './transaction.ts';
import { transportOf } from './transport.ts';
import type { Watch, WatchEvent, WatchOptions } from './watch.ts';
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
export type { Author, Authorship, LockClaim, NoteOptions } from './authorship.ts';
export { Item } from './item.ts';
export { type Page, pagesOf } from './listing.ts';
export type { Notice } from './notice.ts';
export type * from './routes/auth.ts';
export type { Ballot, Trace } from './routes/call.ts';
export type * from './routes/cluster.ts';
export type * from './routes/kv.ts';
export type * from './routes/leases.ts';
export type * from './routes/maintenance.ts';
export type * from './routes/quotas.ts';
export type {
  JsonAction,
  JsonGuard,
  JsonItem,
  JsonStore,
  JsonTransaction,
  JsonWatch,
  WithValues,
} from './json-store.ts';
export type { JsonMirrorOptions, Mirror, MirrorEvent, MirrorOptions } from './mirror.ts';
export type { RegisterOptions, Registration } from './registration.ts';
export type { DeleteDone, DeleteRangeDone, PutDone } from './results.ts';
export { InvalidValue, type StandardSchema } from './schema.ts';
export type { Elected, Store } from './store.ts';
export type { ListOptions, PageOptions, UpdateOptions } from './options.ts';
export type { TracedOptions } from './write.ts';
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
export type { Action, ActionResult, Guard, TypedTransactionDone } from './transaction.ts';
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

const URLS = kind('a string such as "http://127.0.0.1:7600", or an array of them', Array.isArray);
const TIMEOUT_MS = 10_000;
/** Routes on which the server deduplicates writes by idempotency key. */
const REMEMBERED = /^\/v1\/(kv|txn|compact|leases|locks)\b/;

/**
 * Connects using `SYNOD_ENDPOINTS` and the CLI's other environment variables.
 *
 * @example
 * await using store = connect({ timeoutMs: 30_000 });
 * await store.put('greeting', 'hello');
 */
export function connect(options?: ConnectOptions): Client;
/**
 * `endpoints` are the replicas' URLs. One is enough, but more allow failover.
 *
 * @example
 * await using store = connect(['http://127.0.0.1:7600', 'http://127.0.0.1:7610']);
 * await store.put('greeting', 'hello');
 */
export function connect(endpoints: string | readonly string[], options?: ConnectOptions): Client;
export function connect(
  first?: string | readonly string[] | ConnectOptions,
  options?: ConnectOptions,
): Client {
  if (typeof first === 'string') return new Client([first], options ?? {});
  if (isList(first)) return new Client(first, options ?? {});
  // An explicit `undefined` is rejected: it probably comes from an unset variable.
  const isAlone = arguments.length === 0 || (isRecord(first) && options === undefined);
  if (!isAlone) check('connect: the first argument', first, URLS);
  const foreign = ['hosts', 'endpoints', 'servers', 'url'].find((name) => name in (first ?? {}));
  if (foreign !== undefined) {
    throw new TypeError(`connect: pass the ${foreign} as the first argument, not as an option`);
  }
  checkOptions('connect', first ?? {}, CONNECT);
  return new Client(...fromEnvironment(first ?? {}));
}

function isList(value: unknown): value is readonly string[] {
  return Array.isArray(value);
}

function openRequests(endpoints: readonly string[], options: ConnectOptions): Requests {
  check('connect: the first argument', endpoints, URLS);
  checkOptions('connect', options, CONNECT);
  if (Boolean(options.cert) !== Boolean(options.key)) {
    throw new TypeError('connect: cert and key must be given together');
  }
  if (options.fetch !== undefined && (options.ca ?? options.cert)) {
    throw new TypeError('connect: ca, cert and key do not apply to a custom fetch: set them there');
  }
  const { timeoutMs = TIMEOUT_MS, token, tokenGraceMs, tokenTimeoutMs } = options;
  const node =
    options.fetch === undefined ? renewingFetch(options, TLS_FILES.get(options)) : undefined;
  const { fetch = node?.fetch ?? globalThis.fetch } = options;
  const hasTls = (options.ca ?? options.cert) !== undefined;
  const urls = endpoints.map((one) => withScheme(one, { hasTls, hasToken: token !== undefined }));
  return new Requests(urls, {
    transport: transportOf(fetch),
    timeoutMs,
    token,
    tokenGraceMs,
    tokenTimeoutMs,
    hasCertificate: Boolean(options.cert),
    close: node?.close,
  });
}

export class Client extends Store implements AsyncDisposable {
  /** The low-level APIs. Each method sends one request to one route, and returns the raw JSON. */
  readonly kv: KvMethods;
  readonly leases: LeasesMethods;
  readonly locks: LocksMethods;
  readonly cluster: ClusterMethods;
  readonly auth: AuthMethods;
  readonly quotas: QuotasMethods;
  readonly maintenance: MaintenanceMethods;
  readonly #requests: Requests;

  constructor(endpoints: readonly string[], options: ConnectOptions) {
    const requests = openRequests(endpoints, options);
    super(requests, new KeySpace());
    this.#requests = requests;
    this.kv = methodsOf(this.#requests, 'kv', KV);
    this.leases = methodsOf(this.#requests, 'leases', LEASES);
    this.locks = methodsOf(this.#requests, 'locks', LOCKS);
    this.cluster = methodsOf(this.#requests, 'cluster', CLUSTER);
    this.auth = methodsOf(this.#requests, 'auth', AUTH);
    this.quotas = methodsOf(this.#requests, 'quotas', QUOTAS);
    this.maintenance = methodsOf(this.#requests, 'maintenance', MAINTENANCE);
  }

  /**
   * Discards the history below this revision, on every replica. Throws `HistoryGone` if it is
   * already compacted that far.
   *
   * @example
   * const { revision } = await store.put('greeting', 'hello');
   * await store.compact(revision);
   */
  async compact(revision: number, options: WriteOptions = {}): Promise<void> {
    check('compact: the revision', revision, WHOLE);
    checkOptions('compact', options, WRITE);
    await this.send(KV.compact(revision, options));
  }

  /**
   * Sends a request built by `routes/`, for callers such as the web UI that also display it.
   *
   * @example
   * const request = { method: 'GET', path: '/livez', isRetryable: true };
   * console.log(await store.send({ ...request, parse: ({ status }) => status })); // 200
   */
  send<Result>(call: Call<Result>): Promise<Result> {
    return send(this.#requests, call);
  }

  /**
   * Sends an arbitrary API request. `path` is percent-encoded and has no query. Throws on status
   * 400 and above, and fails over to another replica like every other call.
   *
   * @example
   * const response = await store.request('PUT', '/v1/kv/greeting', { body: 'hello' });
   * console.log(response.status); // 201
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

  /**
   * Streams a long response. Timeouts apply only until the headers arrive.
   *
   * @example
   * await writeFile('synod.backup', await store.open('/v1/snapshot'));
   */
  async open(path: string, options: RequestOptions = {}): Promise<StreamedResponse> {
    check('open: the path', path, PATH);
    checkOptions('open', options, OPEN);
    return this.#requests.open({ ...options, method: 'GET', path, isRetryable: true });
  }

  /**
   * Closes the client. Aborts the signals of all locks and leases, waits up to 5 s for their holders
   * to stop, then up to 2.5 s for their release. Cancels watches and pending calls.
   *
   * @example
   * const lock = await store.lock('migration');
   * lock.signal.addEventListener('abort', () => void lock.release());
   * await store.close();
   * console.log(lock.signal.aborted); // true
   */
  close(): Promise<void> {
    return this.#requests.close();
  }

  /** Closes the client at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
