/**
 * Keeps a lease alive until stopped, and signals when it is lost.
 *
 * A lease's TTL runs from when the server executes a renewal, which is after the request was sent.
 * Counting from the send time is therefore safe, as long as the server's clock is right.
 */
import { pause } from './cutoff.ts';
import { LeaseLost, SynodError } from './errors.ts';

export interface RenewalOptions {
  readonly ttlMs: number;
  /** How much longer than `ttlMs` the lease lasts, so that its holder has time to stop. */
  readonly graceMs?: number;
  /** Send time of the request that granted the lease, from `performance.now()`. */
  readonly sentAtMs: number;
  /** Renews the lease. Resolves to the send time of the successful attempt. */
  readonly renew: (options: RenewOptions) => Promise<number>;
}

export interface RenewOptions {
  readonly timeoutMs: number;
  readonly attemptMs: number;
  readonly signal: AbortSignal;
}

/** The fraction of the TTL after which to renew, leaving time for a few failed attempts. */
const RENEWED_AFTER = 1 / 3;
const ATTEMPT = 1 / 6;
/** The fraction of the TTL that is safe to rely on: a replica's clock may run 5 % fast. */
export const CERTAIN = 0.95;
const LONGEST_ATTEMPT_MS = 2_000;
/** Caps the renewal interval at a day, because very long delays overflow a timer. */
const LONGEST_PAUSE_MS = 86_400_000;

export class Renewal {
  onRenewed: (() => void) | undefined;
  readonly #options: RenewalOptions;
  readonly #lost = new AbortController();
  readonly #stopping = new AbortController();
  readonly #ended: Promise<void>;
  /** Send time of the last successful grant or renewal. */
  #renewedMs: number;

  constructor(options: RenewalOptions) {
    this.#options = options;
    this.#renewedMs = options.sentAtMs;
    this.#ended = this.#run();
  }

  /** Aborts when the lease is lost. Its reason is a `LeaseLost`. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  get expiresInMs(): number {
    const { graceMs = 0, ttlMs } = this.#options;
    return Math.max(0, this.#renewedMs + (ttlMs + graceMs) * CERTAIN - performance.now());
  }

  /** Stops renewing. Resolves once no renewal is in flight. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#ended;
  }

  async #run(): Promise<void> {
    const { ttlMs } = this.#options;
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      const nextMs = this.#renewedMs + ttlMs * RENEWED_AFTER;
      await pause(clamp(nextMs - performance.now(), LONGEST_PAUSE_MS), signal);
      if (signal.aborted) return;
      try {
        await this.#renew(signal);
      } catch (error) {
        // A renewal that was cancelled by `stop` does not mean that the lease is lost.
        if (!signal.aborted) this.#lose(error);
        return;
      }
    }
  }

  async #renew(signal: AbortSignal): Promise<void> {
    const { graceMs = 0, renew, ttlMs } = this.#options;
    const attemptMs = clamp(ttlMs * ATTEMPT, LONGEST_ATTEMPT_MS);
    const sentAtMs = await renew({ timeoutMs: this.#timeLeftMs(), attemptMs, signal });
    // During a pause, the watchdog of a lock's holder may have begun to stop the work.
    if (graceMs > 0) this.#timeLeftMs();
    this.#renewedMs = sentAtMs;
    this.onRenewed?.();
  }

  /** How long a renewal may still take. Throws if that time is over. */
  #timeLeftMs(): number {
    const leftMs = this.#renewedMs + this.#options.ttlMs * CERTAIN - performance.now();
    if (leftMs <= 0) throw new Error('this process was paused, or too busy');
    return leftMs;
  }

  #lose(cause: unknown): void {
    this.#lost.abort(cause instanceof LeaseLost ? cause : leaseLost(cause));
  }
}

function clamp(ms: number, maxMs: number): number {
  return Math.max(1, Math.min(ms, maxMs));
}

function leaseLost(cause: unknown): LeaseLost {
  const why = cause instanceof Error ? cause.message : String(cause);
  const code = cause instanceof SynodError ? cause.code : 'not_renewed';
  const detail = `the lease could not be renewed in time: ${why}`;
  return new LeaseLost({ code, detail, outcome: 'not_applied', retryable: false, cause });
}
