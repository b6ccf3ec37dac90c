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
  readonly graceMs?: number;
  /** Send time of the request that granted or last renewed the lease. */
  readonly sentAtMs: number;
}

/** How long `close` waits for a holder to stop: half of Docker's SIGTERM grace period. */
const CLOSE_GRACE_MS = 5_000;
/** How long a shutdown waits for a release: enough to pass over one silent replica. */
export const RELEASE_MS = 2_500;
const DETAILS = { released: 'it was released', client_closed: 'the client was closed' };

export class Holding implements Holder {
  readonly lease: string;
  readonly #ended = new AbortController();
  readonly #renewal: Renewal;
  readonly #sendRelease: (note: string | undefined) => Promise<unknown>;
  readonly #unregister: () => void;
  /** Aborts when the callback passed to `run` has finished. */
  #working: AbortController | undefined;
  /** Aborts when the program gives the lease or lock up. */
  readonly #givenUp = new AbortController();
  #isInUse = false;
  #earlierRelease: Promise<unknown> | undefined;
  #released: Promise<void> | undefined;
  #disposed: Promise<void> | undefined;

  constructor(requests: Requests, options: HoldingOptions) {
    const { keepAlive, lease, release } = options;
    this.lease = lease;
    this.#sendRelease = (note) => requests.ask({ ...release, query: { ...release.query, note } });
    this.#renewal = new Renewal({
      ...options,
      renew: async (call) => (await requests.ask({ ...keepAlive, ...call })).sentAtMs,
    });
    const lost = this.#renewal.signal;
    lost.addEventListener('abort', () => this.#ended.abort(lost.reason));
    const unhold = requests.hold(this, [release, LEASES.revoke(lease)]);
    this.#unregister = () => {
      unhold();
      for (const [key, one] of requests.elections)
        if (one === lease) requests.elections.delete(key);
    };
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  get expiresInMs(): number {
    return this.#renewal.expiresInMs;
  }

  onRenewal(listener: (() => void) | undefined): void {
    this.#renewal.onRenewed = listener;
  }

  notify(code: keyof typeof DETAILS): void {
    if (code === 'released') this.#givenUp.abort();
    if (this.#released !== undefined) return;
    const failure = { code, detail: DETAILS[code], retryable: false };
    this.#ended.abort(new LeaseLost({ outcome: 'not_applied', ...failure }));
  }

  /**
   * Makes `close` give the program time to stop its work, and to release this itself. A program
   * that shows no sign of doing so may rely on `close` for the release, and is not kept waiting.
   */
  markInUse(): void {
    this.#isInUse = true;
  }

  releaseAfter(request: Promise<unknown>): void {
    this.#earlierRelease = request.catch(() => undefined);
  }

  release(note?: string): Promise<void> {
    this.notify('released');
    return (this.#released ??= this.#release(note));
  }

  /** Releases, but stops waiting after `RELEASE_MS`, since the lease expires by itself. */
  dispose(note?: string): Promise<void> {
    return (this.#disposed ??= briefly(this.release(note).catch(unlessUnreachable)));
  }

  /** Runs `work`, then releases the lock. On success, the lock's abort signal does not fire. */
  async run<T>(work: () => T | Promise<T>): Promise<T> {
    this.#working = new AbortController();
    try {
      this.signal.throwIfAborted();
      const result = await work();
      this.signal.throwIfAborted();
      await (this.#released ??= this.#release()).catch(unlessUnreachable);
      return result;
    } catch (error) {
      await this.release().catch(() => undefined);
      throw error;
    }
  }

  /** Releases on client shutdown. If a `withLock` callback hangs, its lock is left to expire. */
  async close(): Promise<void> {
    if (this.#isInUse) await pause(CLOSE_GRACE_MS, this.#givenUp.signal, this.#renewal.signal);
    if (this.#working === undefined) return this.dispose();
    await pause(CLOSE_GRACE_MS, this.#working.signal);
    this.#unregister();
    await (this.#released === undefined ? this.#renewal.stop() : this.dispose());
  }

  async #release(note?: string): Promise<void> {
    this.#working?.abort();
    try {
      await this.#renewal.stop();
      this.#renewal.signal.throwIfAborted();
      await this.#earlierRelease;
      await this.#sendRelease(note);
    } finally {
      this.#unregister();
    }
  }
}

async function briefly(release: Promise<void>): Promise<void> {
  const over = new AbortController();
  await Promise.race([release, pause(RELEASE_MS, over.signal)]).finally(() => over.abort());
}

/** Ignores a failed release request, since the lease expires anyway. Rethrows `LeaseLost`. */
function unlessUnreachable(error: unknown): void {
  if (error instanceof LeaseLost || !(error instanceof SynodError)) throw error;
}
