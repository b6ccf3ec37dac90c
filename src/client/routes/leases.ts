/** `client.leases` and `client.locks`: low-level requests, with no automatic renewal. */
import { argument, FINITE, NAME, options, TEXT } from '../arguments.ts';
import type { LockClaim, NoteOptions } from '../authorship.ts';
import type { Page } from '../listing.ts';
import { encodeName, nameSegment } from '../names.ts';
import {
  CALL,
  DURATION,
  FENCE,
  FLAG,
  LEASE,
  PAGE,
  type PageOptions,
  READ,
  type ReadOptions,
  TRACED,
} from '../options.ts';
import type { CallOptions, Request } from '../requests.ts';
import { type Fence, fenceHeader, type TracedOptions, writeRequest } from '../write.ts';
import { jsonBody, type Method, read, returning, route, type Traced } from './call.ts';
import type { KeyJson } from './kv.ts';

/** Durations are strings such as `30s` or `1500ms`. */
export interface LeaseRenewed extends Traced {
  readonly id: string;
  readonly ttl: string;
  readonly remaining: string;
}

export interface LeaseJson extends LeaseRenewed {
  /** The lease's keys, limited to those that the token may read. */
  readonly keys: readonly KeyJson[];
  /** Set if the lease has more keys than are listed. */
  readonly more?: true;
  /** Set if the token may write only its own leases, and not this one. */
  readonly foreign?: true;
  /** The name of the lock that the lease holds. */
  readonly lock?: string;
}

interface Ended extends Traced {
  /** How many keys were deleted with the lease. */
  readonly deleted: number;
  readonly revision: number;
}

export interface LockAcquired extends Traced {
  readonly name: string;
  readonly fence: number;
  readonly lease: string;
  readonly ttl: string;
}

interface LockRenewed extends LockAcquired {
  readonly remaining: string;
}

export interface LockJson extends LockRenewed, LockClaim {}

export interface ListedLock extends LockJson {
  /** How many clients wait for the lock, at all replicas. */
  readonly waiters?: number;
  /** The value that the holder passed to `elect`, if it is short text that the token may read. */
  readonly holder?: string;
}

interface AcquireOptions extends TracedOptions, Pick<Request, 'waitMs'> {
  /** Stays in the lock's wait queue after a timeout. Retry with the `LockHeld` error's ticket. */
  readonly stayQueued?: boolean | undefined;
  readonly ticket?: string | undefined;
  /** Names this process to those who look at the lock. */
  readonly process?: string | undefined;
}

type RenewalOptions = CallOptions & NoteOptions;

export type LeasesMethods = {
  /**
   * Grants a lease, which ends after `ttl` unless you call `keepAlive`.
   *
   * @example
   * const { id } = await store.leases.grant('30s');
   * await store.kv.put('workers/7', 'busy', { lease: id });
   */
  readonly grant: Method<typeof LEASES.grant>;
  /**
   * A page of the leases, sorted by id.
   *
   * @example
   * const { items, next } = await store.leases.list({ limit: 100 });
   */
  readonly list: Method<typeof LEASES.list>;
  /**
   * Reads a lease. Like `keepAlive` and `revoke`, throws `LeaseLost` if it does not exist.
   *
   * @example
   * const { id } = await store.leases.grant('30s');
   * await store.kv.put('workers/7', 'busy', { lease: id });
   * console.log((await store.leases.get(id)).keys); // [ 'workers/7' ]
   */
  readonly get: Method<typeof LEASES.get>;
  /**
   * @example
   * const { id } = await store.leases.grant('30s');
   * const { remaining } = await store.leases.keepAlive(id);
   */
  readonly keepAlive: Method<typeof LEASES.keepAlive>;
  /**
   * Revokes the lease, and deletes its keys.
   *
   * @example
   * const { id } = await store.leases.grant('30s');
   * await store.kv.put('workers/7', 'busy', { lease: id });
   * console.log((await store.leases.revoke(id)).deleted); // 1
   */
  readonly revoke: Method<typeof LEASES.revoke>;
};

export type LocksMethods = {
  /**
   * Acquires a lock. Throws `LockHeld` if it is not free within `waitMs`, which defaults to 0.
   *
   * @example
   * const { fence, name } = await store.locks.acquire('migration', '30s', { waitMs: 5_000 });
   * await store.kv.put('schema', '2', { fence: { name, number: fence } });
   */
  readonly acquire: Method<typeof LOCKS.acquire>;
  /**
   * A page of the locks that are held, sorted by name.
   *
   * @example
   * await store.locks.acquire('jobs/17', '30s');
   * const { items } = await store.locks.list({ prefix: 'jobs/' });
   * for (const { name, waiters } of items) console.log(name, waiters); // jobs/17 0
   */
  readonly list: Method<typeof LOCKS.list>;
  /**
   * Reads a lock. Fails with the error code `lock_free` if nobody holds it.
   *
   * @example
   * await store.locks.acquire('migration', '30s');
   * const { fence, remaining } = await store.locks.get('migration');
   */
  readonly get: Method<typeof LOCKS.get>;
  /**
   * @example
   * const { fence, name } = await store.locks.acquire('migration', '30s');
   * await store.locks.keepAlive({ name, number: fence });
   */
  readonly keepAlive: Method<typeof LOCKS.keepAlive>;
  /**
   * @example
   * const { fence, name } = await store.locks.acquire('migration', '30s');
   * await store.locks.release({ name, number: fence });
   */
  readonly release: Method<typeof LOCKS.release>;
};

const ID = argument('the id', LEASE);
const LOCK_NAME = argument('the name', NAME);
const TTL = argument('the ttl', DURATION);
const HELD = argument('the fence', FENCE);
const RENEWAL = options({ note: TEXT, ...CALL });
const { fence: _fence, ...UNFENCED } = TRACED;

export const LEASES = {
  grant: route(
    [TTL, options({ id: LEASE, ...TRACED })],
    (ttl: string, options: TracedOptions & { readonly id?: string | undefined } = {}) => {
      const body = jsonBody({ ttl, id: options.id?.toString() });
      return returning<LeaseJson>('id', writeRequest('POST', '/v1/leases', options, body));
    },
  ),
  list: route([options(PAGE)], (options: PageOptions = {}) => {
    const { cursor, limit } = options;
    return returning<Page<LeaseJson>>('items', read('/v1/leases', options, { limit, cursor }));
  }),
  get: route([ID, options(READ)], (id: string, options?: ReadOptions) =>
    returning<LeaseJson>('id', read(leasePath(id), options)),
  ),
  keepAlive: route([ID, RENEWAL], (id: string, options?: RenewalOptions) =>
    returning<LeaseRenewed>('remaining', keepAlive(leasePath(id), options)),
  ),
  revoke: route([ID, options(TRACED)], (id: string, options: TracedOptions = {}) =>
    returning<Ended & { readonly id: string }>(
      'deleted',
      writeRequest('DELETE', leasePath(id), options),
    ),
  ),
};

export const LOCKS = {
  acquire: route(
    [
      LOCK_NAME,
      TTL,
      options({ waitMs: FINITE, stayQueued: FLAG, ticket: TEXT, process: NAME, ...TRACED }),
    ],
    (name: string, ttl: string, options: AcquireOptions = {}) => {
      const { stayQueued, ticket, waitMs } = options;
      const body = jsonBody({
        ttl,
        wait: waitMs === undefined ? undefined : `${Math.ceil(waitMs)}ms`,
        ticket,
      });
      const prefer = String(stayQueued) === 'true' ? 'stay-queued' : undefined;
      const named = options.process && { 'synod-process': encodeName(options.process) };
      const headers = { ...body.headers, ...(prefer && { prefer }), ...named };
      const request = writeRequest('POST', lockPath(name), options, { ...body, headers, waitMs });
      return returning<LockAcquired>('fence', request);
    },
  ),
  list: route(
    [options({ prefix: NAME, ...PAGE })],
    (options: PageOptions & { readonly prefix?: string | undefined } = {}) => {
      const { cursor, limit, prefix } = options;
      const query = { prefix, limit, cursor };
      return returning<Page<ListedLock>>('items', read('/v1/locks', options, query));
    },
  ),
  get: route([LOCK_NAME, options(READ)], (name: string, options?: ReadOptions) =>
    returning<LockJson>('fence', read(lockPath(name), options)),
  ),
  keepAlive: route([HELD, RENEWAL], (fence: Fence, options?: RenewalOptions) =>
    returning<LockRenewed>('remaining', {
      ...keepAlive(lockPath(fence.name), options),
      headers: fenceHeader(fence),
    }),
  ),
  release: route(
    [HELD, options(UNFENCED)],
    (fence: Fence, options?: Omit<TracedOptions, 'fence'>) =>
      returning<Ended & Pick<LockAcquired, 'fence' | 'name'>>(
        'deleted',
        writeRequest('DELETE', lockPath(fence.name), { ...options, fence }),
      ),
  ),
};

/** Keep-alives carry no idempotency key, so that every attempt really renews the lease. */
function keepAlive(path: string, { note, signal, timeoutMs }: RenewalOptions = {}): Request {
  return {
    method: 'POST',
    path: `${path}/keepalive`,
    query: { note },
    signal,
    timeoutMs,
    isRetryable: true,
  };
}

function leasePath(id: string): string {
  return `/v1/leases/${nameSegment('a lease', id)}`;
}

function lockPath(name: string): string {
  return `/v1/locks/${nameSegment('a lock', name)}`;
}
