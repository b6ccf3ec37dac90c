/**
 * A token bucket rate limit for each access token, shared by both ports. Every replica counts
 * separately. The burst size is one second's worth of requests.
 */
import type { Token } from '../../kv/access/rules.ts';
import type { Clock } from '../deadline.ts';

const MS_PER_S = 1000;

interface Allowance {
  /** Token bucket balance. Negative when streams have borrowed ahead. */
  readonly requests: number;
  readonly atMs: number;
}

export class RateLimits {
  readonly #clock: Clock;
  /** The rate limit buckets, by access token name. */
  readonly #allowances = new Map<string, Allowance>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns 0 if the token may send a request now, else how many seconds it has to wait. */
  take({ name, ratePerSecond }: Token): number {
    if (ratePerSecond === undefined) return 0;
    const { atMs, requests } = this.#allowanceOf(name, ratePerSecond);
    if (requests < 1) return Math.max(1, Math.ceil((1 - requests) / ratePerSecond));
    this.#allowances.set(name, { requests: requests - 1, atMs });
    return 0;
  }

  /**
   * Charges a request even if the bucket is empty, and returns the ms until that debt is repaid.
   * This way the streams of one token are served in order.
   */
  borrow({ name, ratePerSecond }: Token): number {
    if (ratePerSecond === undefined) return 0;
    const { atMs, requests } = this.#allowanceOf(name, ratePerSecond);
    this.#allowances.set(name, { requests: requests - 1, atMs });
    return Math.max(0, ((1 - requests) * MS_PER_S) / ratePerSecond);
  }

  /** Forgets the tokens that no longer exist. */
  keep(names: ReadonlySet<string>): void {
    for (const name of this.#allowances.keys()) if (!names.has(name)) this.#allowances.delete(name);
  }

  #allowanceOf(name: string, ratePerSecond: number): Allowance {
    const atMs = this.#clock.nowMs();
    const most = Math.max(1, ratePerSecond);
    const before = this.#allowances.get(name) ?? { requests: most, atMs };
    const earned = ((atMs - before.atMs) * ratePerSecond) / MS_PER_S;
    return { requests: Math.min(most, before.requests + earned), atMs };
  }
}
