/// <reference lib="esnext.disposable" preserve="true" />
/** Leases and locks. They are renewed until they are released, and say when they were lost. */
import type { Answer } from './attempt.ts';
import { pause } from './cutoff.ts';
import { LeaseLost, LockHeld, SynodError } from './errors.ts';
import { apiDuration } from './item.ts';
import { type JsonObject, numberIn, objectOf, textIn } from './json.ts';
import { encodeName } from './names.ts';
import { Renewal, type RenewOptions } from './renewal.ts';
import type { CallOptions, Request, Requests } from './requests.ts';
import { type Fence, fenceHeader, writeRequest } from './write.ts';

export interface LeaseOptions extends CallOptions {
  /** How long the lease outlives this client if the client disappears; 10 s unless given. */
  readonly ttlMs?: number | undefined;
}

export interface GrantOptions extends LeaseOptions {
  /** The id that the lease should have, such as `'17'`. The store chooses one unless given. */
  readonly id?: string | undefined;
}

export interface LockOptions extends LeaseOptions {
  /** How long to wait while others hold the lock; for ever unless given. */
  readonly waitMs?: number | undefined;
}

const TTL_MS = 10_000;
/** Clients are served in order. One that has waited for so long asks again, as the last. */
const WAIT_MS = 30_000;
const AGAIN_MS = 100;
const JSON_TYPE = { 'content-type': 'application/json' } as const;

/** Where and how something is renewed and released. */
interface Place {
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly ttlMs: number;
  /** When the request was sent that began it, or renewed it last. */
  readonly sentAtMs: number;
}

class Held implements AsyncDisposable {
  readonly #requests: Requests;
  readonly #place: Place;
  readonly #renewal: Renewal;
  #released: Promise<void> | undefined;

  constructor(requests: Requests, place: Place) {
    this.#requests = requests;
    this.#place = place;
    const renew = (options: RenewOptions): Promise<number> => renewOnce(requests, place, options);
    this.#renewal = new Renewal({ ...place, renew });
    requests.held.add(this);
  }

  /** Aborts when it was lost: stop what you do under it. The reason is a `LeaseLost`. */
  get signal(): AbortSignal {
    return this.#renewal.signal;
  }

  /** Throws `LeaseLost` if it was lost before. */
  release(): Promise<void> {
    this.#released ??= this.#release();
    return this.#released;
  }

  /** For `await using`. If no replica answers, it ends by itself when its `ttlMs` are over. */
  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.release();
    } catch (error) {
      if (error instanceof LeaseLost || !(error instanceof SynodError)) throw error;
    }
  }

  async #release(): Promise<void> {
    this.#requests.held.delete(this);
    await this.#renewal.stop();
    this.signal.throwIfAborted();
    const { headers, path } = this.#place;
    await this.#requests.ask(writeRequest('DELETE', path, {}, { headers }));
  }
}

/** Keys that are put with `lease: lease.id` are deleted when the lease ends. */
export class Lease extends Held {
  readonly id: string;

  constructor(requests: Requests, id: string, place: Place) {
    super(requests, place);
    this.id = id;
  }
}

export class Lock extends Held {
  /** Send it with every write: a write that comes too late is refused. */
  readonly fence: Fence;
  /** The id of the lease that holds the lock. It can carry keys. */
  readonly lease: string;

  constructor(requests: Requests, fence: Fence, lease: string, place: Place) {
    super(requests, place);
    this.fence = fence;
    this.lease = lease;
  }
}

export async function grantLease(requests: Requests, options: GrantOptions): Promise<Lease> {
  const { ttlMs = TTL_MS } = options;
  const body = JSON.stringify({ ttl: apiDuration(ttlMs), id: options.id?.toString() });
  const parts = { headers: JSON_TYPE, body };
  const answer = await requests.ask(writeRequest('POST', '/v1/leases', options, parts));
  const id = textIn(objectOf(answer.json()), 'id');
  const place = { path: `/v1/leases/${id}`, headers: {}, ttlMs };
  const sentAtMs = await confirm(requests, place, answer, options);
  return new Lease(requests, id, { ...place, sentAtMs });
}

/** Waits until the lock is free. */
export async function acquireLock(
  requests: Requests,
  name: string,
  options: LockOptions,
): Promise<Lock> {
  const { ttlMs = TTL_MS, waitMs = Number.POSITIVE_INFINITY } = options;
  const untilMs = performance.now() + waitMs;
  for (;;) {
    const leftMs = Math.max(0, untilMs - performance.now());
    try {
      return await acquireOnce(requests, name, { ...options, ttlMs, waitMs: leftMs });
    } catch (error) {
      const isTaken = error instanceof LockHeld || error instanceof LeaseLost;
      if (!isTaken || performance.now() >= untilMs) throw error;
    }
    await pause(AGAIN_MS, options.signal);
  }
}

async function acquireOnce(
  requests: Requests,
  name: string,
  options: LockOptions & { readonly ttlMs: number; readonly waitMs: number },
): Promise<Lock> {
  const { signal, timeoutMs, ttlMs } = options;
  const path = lockPath(name);
  const waitMs = Math.floor(Math.min(options.waitMs, WAIT_MS));
  const body = JSON.stringify({ ttl: apiDuration(ttlMs), wait: `${waitMs}ms` });
  const parts = { headers: JSON_TYPE, body, waitMs };
  const answer = await requests.ask(writeRequest('POST', path, { signal, timeoutMs }, parts));
  const json: JsonObject = objectOf(answer.json());
  const fence = { name, number: numberIn(json, 'fence') };
  const place = { path, headers: fenceHeader(fence), ttlMs };
  const sentAtMs = await confirm(requests, place, answer, options);
  return new Lock(requests, fence, textIn(json, 'lease'), { ...place, sentAtMs });
}

/** A URL has no segment `.` or `..`, encoded or not. */
function lockPath(name: string): string {
  if (name === '.' || name === '..') throw new TypeError(`a lock cannot have the name "${name}"`);
  return `/v1/locks/${encodeName(name)}`;
}

/**
 * Resolves to a time from which the lease lasts for its whole `ttl`. After a wait, or if an earlier
 * attempt got it, that is only known after a renewal.
 */
async function confirm(
  requests: Requests,
  place: Omit<Place, 'sentAtMs'>,
  { headers, sentAtMs }: Answer,
  { signal, timeoutMs }: CallOptions,
): Promise<number> {
  const isFresh = performance.now() - sentAtMs < place.ttlMs / 3;
  if (isFresh && headers.get('idempotency-replayed') === null) return sentAtMs;
  // It was granted, so a failure must not say that nothing happened.
  return renewOnce(requests, place, { signal, timeoutMs, isContinued: true });
}

/** Without a key, so that each attempt renews. */
async function renewOnce(
  requests: Requests,
  { headers, path }: Omit<Place, 'sentAtMs'>,
  options: Pick<Request, 'attemptMs' | 'isContinued' | 'signal' | 'timeoutMs'>,
): Promise<number> {
  const request = { method: 'POST', path: `${path}/keepalive`, headers, isRepeatable: true };
  return (await requests.ask({ ...request, ...options })).sentAtMs;
}
