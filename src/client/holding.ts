/** Manages a held lease or lock: renews it, and aborts the holder's signal before releasing it. */
import { idle, pause } from './cutoff.ts';
import { RELEASE_MS } from './debts.ts';
import { LeaseLost, SynodError } from './errors.ts';
import { CERTAIN, Renewal } from './renewal.ts';
import type { CallOptions, Holder, Request, Requests } from './requests.ts';
import { LEASES } from './routes/leases.ts';

/** How a lease or lock is renewed and released. */
export interface HoldingOptions {
  readonly lease: string;
  readonly keepAlive: Request;
  readonly release: Request;
  readonly ttlMs: number;
  /** Only a lock has one. */
  readonly graceMs?: number;
  /** Send time of the request that granted or last renewed the lease. */
  readonly sentAtMs: number;
  /** Set if the program has chosen the id, which may be another lease's once this one is lost. */
  readonly mayBeReused?: boolean;
}

/** How long `close` waits for a holder to stop: half of Docker's SIGTERM grace period. */
const CLOSE_GRACE_MS = 5_000;
const DETAILS = { released: 'it was released', client_closed: 'the client was closed' };

export class Holding implements Holder {
  /** Runs before each attempt to release. */
  beforeRelease: ((call: CallOptions) => Promise<void>) | undefined;
  readonly lease: string;
  readonly #requests: Requests;
  readonly #options: HoldingOptions;
  readonly #ended = new AbortController();
  readonly #renewal: Renewal;
  readonly #unregister: () => void;
  /** Aborts when the callback passed to `run` has finished. */
  #working: AbortController | undefined;
  /** Aborts when the program gives the lease or lock up. */
  readonly #givenUp = new AbortController();
  #isInBlock = false;
  /** Whether the client's debts have it, because it was lost or a release has failed. */
  #isOwed = false;
  #earlierRelease: Promise<unknown> | undefined;
  #released: Promise<void> | undefined;
  #disposed: Promise<void> | undefined;

  constructor(requests: Requests, options: HoldingOptions) {
    const { keepAlive, lease, release } = options;
    this.lease = lease;
    this.#requests = requests;
    this.#options = options;
    this.#renewal = new Renewal({
      ...options,
      renew: async (call) => (await requests.ask({ ...keepAlive, ...call })).sentAtMs,
    });
    this.#renewal.signal.addEventListener('abort', () => void this.#lose());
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
    if (this.#working?.signal.aborted === true) return;
    const failure = { code, detail: DETAILS[code], retryable: false };
    this.#ended.abort(new LeaseLost({ outcome: 'not_applied', ...failure }));
  }

  /** Makes `close` wait for the end of an `await using` block, as it does for that of `run`. */
  enterBlock(): void {
    this.#isInBlock = true;
  }

  /** Stops renewing, and leaves it to the caller whether the lease is revoked. */
  abandon(): Promise<void> {
    return (this.#released ??= this.#stop());
  }

  async #stop(): Promise<void> {
    this.#unregister();
    await this.#renewal.stop();
    await this.#earlierRelease;
  }

  releaseAfter(request: Promise<unknown>): void {
    this.#earlierRelease = request.catch(() => undefined);
  }

  release(note?: string): Promise<void> {
    this.notify('released');
    return this.#releaseOnce(note);
  }

  #releaseOnce(note?: string): Promise<void> {
    if (this.#released !== undefined) return this.#released;
    this.#released = this.#release(note);
    void this.#requests.debts.during(briefly(this.#released.catch(() => undefined)));
    return this.#released;
  }

  /** Releases, but stops waiting after `RELEASE_MS`, and throws only if it was lost. */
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
      await this.#releaseOnce().catch(unlessUnreachable);
      return result;
    } catch (error) {
      await this.release().catch(() => undefined);
      throw error;
    }
  }

  /** Releases on client shutdown. If a `withLock` callback hangs, its lock is left to expire. */
  async close(): Promise<void> {
    if (this.#isInBlock) await pause(CLOSE_GRACE_MS, this.#givenUp.signal);
    if (this.#working === undefined) return this.dispose();
    await pause(CLOSE_GRACE_MS, this.#working.signal);
    this.#unregister();
    await (this.#working.signal.aborted ? this.dispose() : this.#renewal.stop());
  }

  async #release(note?: string): Promise<void> {
    this.#working?.abort();
    await this.#stop();
    const lost = this.#renewal.signal;
    if (lost.aborted) this.#owe(note);
    lost.throwIfAborted();
    const hasFailed = this.#isOwed;
    try {
      await this.#sendRelease(note, {});
    } catch (error) {
      // The release that failed may have been applied, or have been repeated by the client.
      if (error instanceof LeaseLost && hasFailed) return;
      if (error instanceof LeaseLost) throw error;
      this.#released = undefined;
      this.#owe(note);
      throw error;
    }
  }

  async #sendRelease(note: string | undefined, call: CallOptions): Promise<void> {
    const { release } = this.#options;
    await this.beforeRelease?.(call);
    await this.#requests.ask({ ...release, ...call, query: { ...release.query, note } });
  }

  /** A lost lock may outlive an outage. It is given back once its holder's time to stop is over. */
  async #lose(): Promise<void> {
    const { graceMs, ttlMs } = this.#options;
    this.#ended.abort(this.#renewal.signal.reason);
    if (graceMs === undefined) return;
    const leftMs = Math.max(graceMs, this.expiresInMs + (ttlMs + graceMs) * (1 - CERTAIN));
    await idle(leftMs, this.#givenUp.signal, this.#requests.closing);
    const isLeftToUs = !this.#givenUp.signal.aborted && !this.#requests.isClosed;
    if (isLeftToUs && this.#working === undefined) await this.release().catch(() => undefined);
  }

  #owe(note: string | undefined): void {
    if (this.#isOwed) return;
    this.#isOwed = true;
    const { debts } = this.#requests;
    const debt = (timeoutMs: number) => this.#sendRelease(note, { timeoutMs });
    const lost: unknown = this.#renewal.signal.reason;
    if (!(lost instanceof LeaseLost)) return debts.payLater(debt);
    // Only the cluster can say that a lease has ended. Any other loss is the client's caution.
    const mayLive = lost.status === undefined && this.#options.mayBeReused !== true;
    if (mayLive || this.beforeRelease !== undefined) debts.pay(debt);
  }
}

async function briefly(release: Promise<void>): Promise<void> {
  const over = new AbortController();
  await Promise.race([release, pause(RELEASE_MS, over.signal)]).finally(() => over.abort());
}

/** Ignores a failed release request, which the client repeats by itself. Rethrows `LeaseLost`. */
function unlessUnreachable(error: unknown): void {
  if (error instanceof LeaseLost || !(error instanceof SynodError)) throw error;
}
