/// <reference lib="esnext.disposable" preserve="true" />
/** Leases and locks. They are renewed until they are released, and say when they were lost. */
import { type Kinds, NUMBER } from './arguments.ts';
import { pause } from './cutoff.ts';
import { LeaseLost, LockHeld, SynodError } from './errors.ts';
import { apiDuration } from './item.ts';
import { CALL, LEASE, TIME, WRITE } from './options.ts';
import { Renewal } from './renewal.ts';
import type { CallOptions, Request, Requests } from './requests.ts';
import type { BufferedResponse } from './responses.ts';
import { LEASES, LOCKS } from './routes/leases.ts';
import type { Fence, WriteOptions } from './write.ts';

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

export const GRANT: Kinds<GrantOptions & WriteOptions> = { ttlMs: NUMBER, id: LEASE, ...WRITE };
export const LOCK: Kinds<LockOptions> = { ttlMs: NUMBER, waitMs: TIME, ...CALL };

const TTL_MS = 10_000;
/** Clients are served in order. One that has waited for so long asks again, as the last. */
const WAIT_MS = 30_000;
const AGAIN_MS = 100;

/** How something is renewed and released. */
interface Holding {
  readonly keepAlive: Request;
  readonly release: Request;
  readonly ttlMs: number;
  /** When the request was sent that began it, or renewed it last. */
  readonly sentAtMs: number;
}

class Held implements AsyncDisposable {
  readonly #requests: Requests;
  readonly #holding: Holding;
  readonly #renewal: Renewal;
  #released: Promise<void> | undefined;

  constructor(requests: Requests, holding: Holding) {
    this.#requests = requests;
    this.#holding = holding;
    this.#renewal = new Renewal({
      ...holding,
      renew: async (options) => (await requests.ask({ ...holding.keepAlive, ...options })).sentAtMs,
    });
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
    await this.#requests.ask(this.#holding.release);
  }
}

/** Keys that are put with `lease: lease.id` are deleted when the lease ends. */
export class Lease extends Held {
  readonly id: string;

  constructor(requests: Requests, id: string, holding: Holding) {
    super(requests, holding);
    this.id = id;
  }
}

export class Lock extends Held {
  /** Send it with every write: a write that comes too late is refused. */
  readonly fence: Fence;
  /** The id of the lease that holds the lock. It can carry keys. */
  readonly lease: string;

  constructor(requests: Requests, fence: Fence, lease: string, holding: Holding) {
    super(requests, holding);
    this.fence = fence;
    this.lease = lease;
  }
}

export async function grantLease(requests: Requests, options: GrantOptions): Promise<Lease> {
  const { ttlMs = TTL_MS } = options;
  const grant = LEASES.grant(apiDuration(ttlMs), options);
  const response = await requests.ask(grant);
  const { id } = grant.parse(response);
  const holding = { keepAlive: LEASES.keepAlive(id), release: LEASES.revoke(id), ttlMs };
  return new Lease(requests, id, await confirm(requests, holding, response, options));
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
  const waitMs = Math.floor(Math.min(options.waitMs, WAIT_MS));
  const acquire = LOCKS.acquire(name, apiDuration(ttlMs), { signal, timeoutMs, waitMs });
  const response = await requests.ask(acquire);
  const { fence: number, lease } = acquire.parse(response);
  const fence = { name, number };
  const holding = { keepAlive: LOCKS.keepAlive(fence), release: LOCKS.release(fence), ttlMs };
  return new Lock(requests, fence, lease, await confirm(requests, holding, response, options));
}

/**
 * Adds a time from which the lease lasts for its whole `ttl`. After a wait, or if an earlier
 * attempt got it, that is only known after a renewal.
 */
async function confirm(
  requests: Requests,
  holding: Omit<Holding, 'sentAtMs'>,
  response: BufferedResponse,
  { signal, timeoutMs }: CallOptions,
): Promise<Holding> {
  const { sentAtMs } = response;
  const isFresh = performance.now() - sentAtMs < holding.ttlMs / 3;
  if (isFresh && response.header('idempotency-replayed') === null) return { ...holding, sentAtMs };
  // It was granted, so a failure must not say that nothing happened.
  const renewed = await requests.ask({
    ...holding.keepAlive,
    signal,
    timeoutMs,
    isContinued: true,
  });
  return { ...holding, sentAtMs: renewed.sentAtMs };
}
