/** Manages a held lease or lock: renews it, and aborts the holder's signal before releasing it. */
import { pause } from './cutoff.ts';
import { LeaseLost, SynodError } from './errors.ts';
import { Renewal } from './renewal.ts';
import type { Holder, Request, Requests } from './requests.ts';
import { LEASES } from './routes/leases.ts';

/** How a lease or lock is renewed and released. */
export interface HoldingOptions {
  readonly lease: string;
  readonly keepAlive: Request;
  readonly release: Request;
  readonly ttlMs: number;
  /** Send time of the request that granted or last renewed the lease. */
  readonly sentAtMs: number;
}

/** How long `close` waits for a `withLock` callback: half of Docker's SIGTERM grace period. */
const CLOSE_GRACE_MS = 5_000;
const DETAILS = { released: 'it was released', client_closed: 'the client was closed' };

export class Holding implements Holder {
  readonly lease: string;
  /** A hook that runs just before the request to release the lock is sent. */
  beforeRelease: (() => Promise<unknown>) | undefined;
  readonly #ended = new AbortController();
  readonly #renewal: Renewal;
  readonly #sendRelease: () => Promise<unknown>;
  readonly #unregister: () => void;
  /** Aborts when the callback passed to `run` has finished. */
  #workEnded: AbortSignal | undefined;
  #released: Promise<void> | undefined;

  constructor(requests: Requests, options: HoldingOptions) {
    const { keepAlive, lease, release } = options;
    this.lease = lease;
    this.#sendRelease = () => requests.ask(release);
    this.#renewal = new Renewal({
      ...options,
      renew: async (call) => (await requests.ask({ ...keepAlive, ...call })).sentAtMs,
    });
    const lost = this.#renewal.signal;
    lost.addEventListener('abort', () => this.#ended.abort(lost.reason));
    this.#unregister = requests.hold(this, [release, LEASES.revoke(lease)]);
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  notify(code: keyof typeof DETAILS): void {
    if (this.#released !== undefined) return;
    const failure = { code, detail: DETAILS[code], retryable: false };
    this.#ended.abort(new LeaseLost({ outcome: 'not_applied', ...failure }));
  }

  release(): Promise<void> {
    this.notify('released');
    return (this.#released ??= this.#release());
  }

  /** Runs `work`, then releases the lock. On success, the lock's abort signal does not fire. */
  async run<T>(work: () => T | Promise<T>): Promise<T> {
    const working = new AbortController();
    this.#workEnded = working.signal;
    try {
      this.signal.throwIfAborted();
      const result = await work();
      this.signal.throwIfAborted();
      await (this.#released ??= this.#release()).catch(unlessUnreachable);
      return result;
    } catch (error) {
      await this.release().catch(() => undefined);
      throw error;
    } finally {
      working.abort();
    }
  }

  /** Releases on client shutdown. If a `withLock` callback hangs, its lock is left to expire. */
  async close(): Promise<void> {
    if (this.#workEnded === undefined) return this.release();
    await pause(CLOSE_GRACE_MS, this.#workEnded);
    this.#unregister();
    await (this.#released ?? this.#renewal.stop());
  }

  async #release(): Promise<void> {
    try {
      await this.#renewal.stop();
      this.#renewal.signal.throwIfAborted();
      await this.beforeRelease?.().catch(unlessUnreachable);
      await this.#sendRelease();
    } finally {
      this.#unregister();
    }
  }
}

/** Ignores a failed release request, since the lease expires anyway. Rethrows `LeaseLost`. */
export function unlessUnreachable(error: unknown): void {
  if (error instanceof LeaseLost || !(error instanceof SynodError)) throw error;
}
