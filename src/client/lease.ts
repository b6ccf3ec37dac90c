/// <reference lib="esnext.disposable" preserve="true" />
/** Leases and locks, which renew automatically until released and signal when they are lost. */
import { checkOptions, kind, type Kinds, NAME, NUMBER, TEXT } from './arguments.ts';
import { MAX_NOTE_BYTES, type NoteOptions } from './authorship.ts';
import { bytesOf } from './bytes.ts';
import { pause } from './cutoff.ts';
import { LeaseLost, LockHeld, SynodError } from './errors.ts';
import { Holding, type HoldingOptions } from './holding.ts';
import { apiDuration } from './item.ts';
import { CALL, LEASE, TIME, WRITE } from './options.ts';
import { type CallOptions, newKey, type Request, type Requests, TokenEnded } from './requests.ts';
import type { BufferedResponse } from './responses.ts';
import type { BufferedCall } from './routes/call.ts';
import { LEASES, type LockAcquired, LOCKS } from './routes/leases.ts';
import type { Fence, WriteOptions } from './write.ts';

export interface LeaseOptions extends CallOptions, NoteOptions {
  /** How long the lease lasts after this client stops renewing it. Defaults to 10 s. */
  readonly ttlMs?: number | undefined;
}

export interface GrantOptions extends LeaseOptions {
  /** The lease id to request, such as `'17'`. By default the server assigns one. */
  readonly id?: string | undefined;
}

export interface LockOptions extends LeaseOptions {
  /**
   * How long to wait while another client holds the lock. Unlimited by default. `timeoutMs` only
   * limits how long the cluster may be unresponsive.
   */
  readonly waitMs?: number | undefined;
  /**
   * The time to stop your work. If the lock cannot be renewed for `ttlMs`, `signal` aborts, and the
   * lock stays yours for this much longer. Defaults to half of `ttlMs`, and at most 5 s.
   */
  readonly graceMs?: number | undefined;
  /** Names this process to those who look at the lock, in at most 256 bytes. */
  readonly process?: string | undefined;
}

export const GRANT: Kinds<GrantOptions & WriteOptions> = { ttlMs: NUMBER, id: LEASE, ...WRITE };
export const LOCK: Kinds<LockOptions> = {
  ttlMs: NUMBER,
  waitMs: TIME,
  graceMs: kind('a number of at least 0', (ms) => Number.isFinite(ms) && Number(ms) >= 0),
  process: NAME,
  note: TEXT,
  ...CALL,
};

/** For a note that is sent later, when the server's refusal would do harm. */
export const CHECKED_NOTE = kind(
  `a text of 1 to ${MAX_NOTE_BYTES} bytes`,
  (note) => typeof note === 'string' && note !== '' && bytesOf(note).length <= MAX_NOTE_BYTES,
);

const TTL_MS = 10_000;
const LONGEST_GRACE_MS = 5_000;
/** Maximum time that one request waits for a lock, kept below the idle timeout of most proxies. */
const WAIT_MS = 30_000;
const AGAIN_MS = 100;

class Held implements AsyncDisposable {
  readonly #holding: Holding;

  constructor(holding: Holding) {
    this.#holding = holding;
  }

  /** For the parts of the client that build on a lease or a lock. */
  static holdingOf(held: Held): Holding {
    return held.#holding;
  }

  /**
   * Aborts when the lease or lock is lost, and just before it is released. Stop any work that
   * depends on it. The abort reason is a `LeaseLost`.
   *
   * @example
   * const lock = await store.lock('migration');
   * lock.signal.addEventListener('abort', () => console.log(lock.signal.reason.code)); // released
   * await lock.release();
   */
  get signal(): AbortSignal {
    return this.#holding.signal;
  }

  /**
   * Releases the lease or lock. Throws `LeaseLost` if it was already lost. After another error, the
   * client keeps trying, and you may call this again.
   *
   * @example
   * const lease = await store.lease();
   * await store.put('workers/7', 'busy', { lease: lease.id });
   * await lease.release();
   * console.log(await store.get('workers/7')); // undefined
   */
  async release(options: NoteOptions = {}): Promise<void> {
    await this.#holding.release(releaseNote(options));
  }

  /** Releases for `await using`. If no replica responds, it returns, and the client keeps trying. */
  get [Symbol.asyncDispose](): () => Promise<void> {
    // `await using` reads this where the work begins.
    this.#holding.enterBlock();
    return () => this.#holding.dispose();
  }
}

/** Keys that are put with `lease: lease.id` are deleted when the lease ends. */
export class Lease extends Held {
  readonly id: string;

  constructor(holding: Holding) {
    super(holding);
    this.id = holding.lease;
  }
}

interface Acquired {
  readonly fence: Fence;
  readonly holding: Holding;
}

export class Lock extends Held {
  /** The fencing token. Send it with every write, so a former holder's writes are rejected. */
  readonly fence: Fence;
  /** The id of the lease that holds the lock. Keys can be attached to this lease. */
  readonly lease: string;
  readonly #holding: Holding;

  constructor({ fence, holding }: Acquired) {
    super(holding);
    this.fence = fence;
    this.lease = holding.lease;
    this.#holding = holding;
  }

  /** Sets the one listener that hears when `expiresInMs` has grown, for the CLI. */
  static onRenewal(lock: Lock, listener: (() => void) | undefined): void {
    lock.#holding.onRenewal(listener);
  }

  /**
   * How long the lock cannot expire, even if no renewal succeeds. It can still be revoked.
   *
   * @example
   * await using lock = await store.lock('migration', { ttlMs: 60_000 });
   * console.log(lock.expiresInMs > 30_000); // true
   */
  get expiresInMs(): number {
    return this.#holding.expiresInMs;
  }
}

export function releaseNote(options: NoteOptions): string | undefined {
  checkOptions('release', options, { note: CHECKED_NOTE });
  return options.note;
}

export function defaultGraceMs(ttlMs: number): number {
  return Math.min(ttlMs / 2, LONGEST_GRACE_MS);
}

/** How what a request has granted is renewed and released. */
type Terms = Omit<HoldingOptions, 'sentAtMs'>;

interface Wish<Granted> {
  readonly request: BufferedCall<Granted>;
  readonly termsOf: (granted: Granted) => Terms;
  /** Set if the client has a place in the lock's queue even if this request never arrives. */
  readonly isQueued?: boolean;
}

export async function grantLease(requests: Requests, options: GrantOptions): Promise<Lease> {
  const { id: chosen, ttlMs = TTL_MS } = options;
  const request = LEASES.grant(apiDuration(ttlMs), options);
  const termsOf = ({ id }: { readonly id: string }): Terms => ({
    lease: id,
    keepAlive: LEASES.keepAlive(id),
    release: LEASES.revoke(id),
    ttlMs,
    mayBeReused: chosen !== undefined,
  });
  const { holding } = await requests.debts.during(obtain(requests, { request, termsOf }));
  return new Lease(holding);
}

/**
 * Acquires a lock by long polling. Each request sends the queue ticket from the previous response
 * to keep its place among the waiters. When time runs out, a final non-waiting request gives up
 * that place.
 */
export function acquireLock(
  requests: Requests,
  name: string,
  options: LockOptions,
): Promise<Acquired> {
  return requests.debts.during(pollLock(requests, name, options));
}

async function pollLock(requests: Requests, name: string, options: LockOptions): Promise<Acquired> {
  const { ttlMs = TTL_MS, waitMs = Number.POSITIVE_INFINITY } = options;
  const untilMs = performance.now() + waitMs;
  let ticket: string | undefined;
  for (;;) {
    const beganMs = performance.now();
    const leftMs = Math.max(0, untilMs - beganMs);
    try {
      return await acquireOnce(requests, name, { ...options, ticket, ttlMs, waitMs: leftMs });
    } catch (error) {
      if (error instanceof TokenEnded) continue;
      if (!(error instanceof LockHeld || error instanceof LeaseLost)) throw error;
      const next = error.problem['ticket'];
      if (typeof next === 'string') ticket = next;
      else if (performance.now() >= untilMs) throw error;
    }
    const pauseMs = Math.min(beganMs + AGAIN_MS, untilMs) - performance.now();
    if (pauseMs > 0) await pause(pauseMs, options.signal, requests.closing);
  }
}

async function acquireOnce(
  requests: Requests,
  name: string,
  options: LockOptions & {
    readonly ticket: string | undefined;
    readonly waitMs: number;
  },
): Promise<Acquired> {
  const { note, process, signal, ticket, timeoutMs } = options;
  const ttlMs = Number(options.ttlMs);
  // The server is to refuse a wrong TTL as it was given.
  const graceMs = ttlMs > 0 ? (options.graceMs ?? defaultGraceMs(ttlMs)) : 0;
  const waitMs = Math.ceil(Math.min(options.waitMs, WAIT_MS));
  const call = { note, process, signal, stayQueued: true, ticket, timeoutMs, waitMs };
  const acquire = LOCKS.acquire(name, apiDuration(ttlMs + graceMs), call);
  const termsOf = ({ fence: number, lease }: LockAcquired): Terms => ({
    lease,
    keepAlive: LOCKS.keepAlive({ name, number }),
    release: LOCKS.release({ name, number }),
    ttlMs,
    graceMs,
  });
  const request = { outlivesToken: true, ...acquire };
  const wish = { request, termsOf, isQueued: ticket !== undefined };
  const { granted, holding } = await obtain(requests, wish);
  return { fence: { name, number: granted.fence }, holding };
}

/** Asks for a lease or a lock. If the call fails, whatever it may have got is given back. */
async function obtain<Granted>(
  requests: Requests,
  wish: Wish<Granted>,
): Promise<{ readonly granted: Granted; readonly holding: Holding }> {
  // A caller with an idempotency key of its own can ask again, and wants the same lease then.
  const isOurs = wish.request.idempotencyKey === true;
  const request = isOurs ? { ...wish.request, idempotencyKey: newKey() } : wish.request;
  let terms: Terms | undefined;
  try {
    const response = await requests.ask({ endsFirst: true, ...request });
    const granted = request.parse(response);
    terms = wish.termsOf(granted);
    const confirmed = await confirm(requests, terms, response, request);
    return { granted, holding: new Holding(requests, confirmed) };
  } catch (error) {
    const isDecided =
      error instanceof LockHeld || error instanceof LeaseLost || error instanceof TokenEnded;
    const isUnknown = error instanceof SynodError && error.outcome === 'unknown';
    if (isOurs && !isDecided && (isUnknown || terms !== undefined || wish.isQueued === true)) {
      requests.debts.pay(async (timeoutMs) => {
        const untilMs = performance.now() + timeoutMs;
        terms ??= wish.termsOf(request.parse(await requests.ask(repeated(request, timeoutMs))));
        await requests.ask({ ...terms.release, timeoutMs: untilMs - performance.now() });
      });
    }
    throw error;
  }
}

/**
 * The same request, to learn its outcome by its idempotency key. If the first has not arrived yet,
 * this one takes its place. It leaves a lock's queue at once.
 */
function repeated(request: Request, timeoutMs: number): Request {
  const headers = { ...request.headers, prefer: 'wait=0' };
  return { ...request, headers, timeoutMs, signal: undefined, waitMs: undefined };
}

/**
 * Determines `sentAtMs`, the time from which a new lease's TTL can safely be counted. If the grant
 * was slow, or was replayed from an earlier attempt, this renews the lease to get a fresh time.
 */
async function confirm(
  requests: Requests,
  holding: Terms,
  response: BufferedResponse,
  { signal, timeoutMs }: CallOptions,
): Promise<HoldingOptions> {
  const { sentAtMs } = response;
  const isFresh = performance.now() - sentAtMs < holding.ttlMs / 3;
  if (isFresh && response.header('idempotency-replayed') === null) return { ...holding, sentAtMs };
  // The lease is already granted, so a failed renewal must not be reported as `not_applied`.
  const renewed = await requests.ask({
    ...holding.keepAlive,
    signal,
    timeoutMs,
    isContinued: true,
    endsFirst: true,
  });
  return { ...holding, sentAtMs: renewed.sentAtMs };
}
