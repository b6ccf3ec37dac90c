/** Option types for the client's methods, and the matching runtime checks. */
import {
  checkOptions,
  FUNCTION,
  isBytes,
  isNumeric,
  isRecord,
  kind,
  type Kinds,
  NAME,
  NUMBER,
  oneOf,
  TEXT,
  VALUE,
} from './arguments.ts';
import type { Fetch } from './transport.ts';
import type { Range, Selection } from './listing.ts';
import type { CallOptions, Query } from './requests.ts';
import type { TlsOptions } from './tls.ts';
import type { TracedOptions, WriteOptions } from './write.ts';

/** Options for `connect`. The TLS options `ca`, `cert` and `key` need Node, Bun or Deno. */
export interface ConnectOptions extends TlsOptions {
  /** An access token, or a function that is asked before each request, and every 2 s in a watch. */
  readonly token?: string | (() => string | Promise<string>) | undefined;
  /**
   * How long to keep retrying after a previously accepted token is rejected, so that the `token`
   * function has time to pick up the new one. Defaults to 10 s for a JWT, and otherwise to 0.
   */
  readonly tokenGraceMs?: number | undefined;
  /**
   * How long the `token` function may take, on top of a call's timeout: `Infinity` if it asks a
   * person. By default, its time counts against the call's timeout.
   */
  readonly tokenTimeoutMs?: number | undefined;
  /** The timeout for each call, including retries. Defaults to 10 s. */
  readonly timeoutMs?: number | undefined;
  /** A custom `fetch` to use instead of the platform's. */
  readonly fetch?: Fetch | undefined;
}

export interface ReadOptions extends CallOptions {
  /** The read's consistency level. Defaults to the replica's `defaultConsistency`. */
  readonly consistency?: 'linearizable' | 'lease' | 'local' | undefined;
  /** Waits until the replica has applied this revision. */
  readonly minRevision?: number | undefined;
  /** The maximum staleness allowed for a `local` read. */
  readonly maxStalenessMs?: number | undefined;
}

export interface RevisionOptions extends ReadOptions {
  /** Reads the store as it was at this revision. */
  readonly revision?: number | undefined;
}

export interface ListOptions extends RevisionOptions {
  /** The maximum number of entries to list. */
  readonly limit?: number | undefined;
}

export interface PageOptions extends ReadOptions {
  /** The maximum number of entries in the page. */
  readonly limit?: number | undefined;
  /** The previous page's `next`. Keep all other arguments the same. */
  readonly cursor?: string | undefined;
}

export interface ConditionOptions extends WriteOptions {
  /**
   * Applies the write only if the key is still at this revision, and throws `ConditionFailed`
   * otherwise. 0 or `undefined` means the key must not exist, so you can pass `item?.revision` from
   * an earlier read. Omit the field for an unconditional write.
   */
  readonly ifRevision?: number | undefined;
}

export interface PutOptions extends ConditionOptions {
  /** Writes only if the key does not exist, and throws `ConditionFailed` if it does. */
  readonly ifAbsent?: boolean | undefined;
  /** The content type. Defaults to `text/plain`, or `application/octet-stream` for bytes. */
  readonly contentType?: string | undefined;
  /** The key's time to live, after which it is deleted. */
  readonly ttlMs?: number | undefined;
  /** The id of a lease. The key is deleted when that lease ends. */
  readonly lease?: string | undefined;
  /** Returns the key's previous item in the result's `prev`. */
  readonly prev?: boolean | undefined;
}

/** Options for `update`. `timeoutMs` also limits how long it retries after conflicts. */
export type UpdateOptions = Pick<
  PutOptions,
  'contentType' | 'fence' | 'lease' | 'note' | 'signal' | 'timeoutMs' | 'ttlMs'
>;

export function contentTypeOf(value: string | Uint8Array): string {
  return typeof value === 'string' ? 'text/plain; charset=utf-8' : 'application/octet-stream';
}

export interface DeleteOptions extends ConditionOptions {
  /** Returns the deleted item in the result's `prev`. */
  readonly prev?: boolean | undefined;
}

export interface DeleteRangeOptions extends WriteOptions {
  /** Confirms deleting with an empty `prefix` or `start`, which matches every key. */
  readonly all?: boolean | undefined;
  /** Returns the deleted items in `prev`. */
  readonly prev?: boolean | undefined;
}

export interface RequestOptions extends CallOptions {
  readonly query?: Query | undefined;
  readonly headers?: Readonly<Record<string, string | undefined>> | undefined;
  readonly body?: string | Uint8Array | undefined;
  /** The timeout of the first attempt. Defaults to 2 s, or more for a large body. Each retry doubles it. */
  readonly attemptMs?: number | undefined;
  /** Deduplicates retries (see `WriteOptions`). Cluster changes have no key, so they retry less. */
  readonly idempotencyKey?: string | false | undefined;
}

export const FLAG = kind('true or false', (value) => /^(true|false)$/.test(String(value)));
/** A duration for the client's own timers, which may be `Infinity`. */
export const TIME = kind('a number', (value) => typeof value === 'number' && !Number.isNaN(value));
export const DURATION = kind('a string such as "30s"', TEXT.accepts);
export const FENCE = kind(
  'the fence of a lock (lock.fence)',
  (fence) => isRecord(fence) && NAME.accepts(fence['name']) && isNumeric(fence['number']),
);
export const LEASE = kind(
  'the id of a lease (lease.id)',
  (id) => TEXT.accepts(id) || isNumeric(id),
);
const PEM = kind('the content of a PEM file', (value) =>
  [value]
    .flat()
    .every((one) =>
      typeof one === 'string'
        ? /^$|-----BEGIN/.test(one)
        : one === null || isBytes(one) || isRecord(one),
    ),
);
const STRINGS = kind(
  'a plain object of strings',
  (fields) =>
    fields === null ||
    (isRecord(fields) && Object.values(fields).every((one) => one !== null && !isRecord(one))),
);

export const CONNECT: Kinds<ConnectOptions> = {
  token: kind('a string or a function', (token) => TEXT.accepts(token) || FUNCTION.accepts(token)),
  tokenGraceMs: TIME,
  tokenTimeoutMs: TIME,
  timeoutMs: TIME,
  ca: PEM,
  cert: PEM,
  key: PEM,
  fetch: FUNCTION,
};

export const CALL: Kinds<CallOptions> = {
  timeoutMs: TIME,
  signal: kind('an AbortSignal', (signal) => 'aborted' in Object(signal)),
};

export const READ: Kinds<ReadOptions> = {
  consistency: oneOf('linearizable', 'lease', 'local'),
  minRevision: NUMBER,
  maxStalenessMs: NUMBER,
  ...CALL,
};
export const PAGE: Kinds<PageOptions> = { limit: NUMBER, cursor: TEXT, ...READ };
export const READ_AT: Kinds<RevisionOptions> = { revision: NUMBER, ...READ };
export const LIMIT = kind('a positive integer', (value) => /^[1-9]\d*$/.test(String(value)));
export const LIST: Kinds<ListOptions> = { limit: LIMIT, ...READ_AT };

export const WRITE: Kinds<WriteOptions> = {
  note: TEXT,
  fence: FENCE,
  idempotencyKey: kind(
    'a string or false',
    (key) => key === false || key === null || NAME.accepts(key),
  ),
  ...CALL,
};
export const TRACED: Kinds<TracedOptions> = { trace: FLAG, ...WRITE };
export const CONDITION: Kinds<ConditionOptions> = { ifRevision: NUMBER, ...WRITE };
export const DELETE: Kinds<DeleteOptions> = { prev: FLAG, ...CONDITION };
const VALUED = { ttlMs: NUMBER, lease: LEASE, contentType: TEXT };
export const PUT: Kinds<PutOptions> = { ...VALUED, ifAbsent: FLAG, ...DELETE };
export const UPDATE: Kinds<UpdateOptions> = { ...VALUED, note: TEXT, fence: FENCE, ...CALL };
export const DELETE_PREFIX: Kinds = { all: FLAG, ...WRITE };
export const DELETE_RANGE: Kinds<DeleteRangeOptions> = { all: FLAG, prev: FLAG, ...WRITE };

export const OPEN: Kinds = { query: STRINGS, headers: STRINGS, attemptMs: TIME, ...CALL };
export const REQUEST: Kinds<RequestOptions & WriteOptions> = {
  query: STRINGS,
  headers: STRINGS,
  body: kind('a string or a Uint8Array', (body) => body === null || VALUE.accepts(body)),
  attemptMs: TIME,
  ...WRITE,
};
/** A path needs its leading slash, or it would become part of the replica's address. */
export const PATH = kind(
  'a string that begins with /',
  (path) => typeof path === 'string' && /^([/?]|$)/.test(path),
);

export const ORDER = oneOf('key', 'version', 'createRevision', 'revision', 'value');
export const RANGE: Kinds<Range> = { prefix: NAME, start: NAME, end: NAME };
export const SELECTION: Kinds<Selection> = {
  ...RANGE,
  order: ORDER,
  descending: FLAG,
  minRevision: NUMBER,
  maxRevision: NUMBER,
  minCreateRevision: NUMBER,
  maxCreateRevision: NUMBER,
};
/** Validates a range argument. A string is treated as a prefix. */
export function checkedRange<Given extends Range>(
  call: string,
  range: string | Given,
  kinds: Kinds = SELECTION,
): Given | Range {
  const given = typeof range === 'string' ? { prefix: range } : range;
  checkOptions(call, given, kinds, 'range option');
  return given;
}
