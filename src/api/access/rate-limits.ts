/**
 * A token bucket for each access token or user, shared by both ports. Every replica counts
 * separately. The burst size is one second's worth.
 */
import type { Rates } from '../../kv/access/rates.ts';
import type { Token } from '../../kv/access/rules.ts';
import type { Clock } from '../../runtime/clock.ts';

const MS_PER_S = 1000;

interface Allowance {
  /** Token bucket balance. Negative after a large write, or when streams have borrowed ahead. */
  readonly balance: number;
  readonly atMs: number;
}

export class RateLimits {
  readonly #clock: Clock;
  readonly #limit: keyof Rates;
  /** The rate limit buckets, by access token name. */
  readonly #allowances = new Map<string, Allowance>();

  constructor(clock: Clock, limit: keyof Rates) {
    this.#clock = clock;
    this.#limit = limit;
  }

  /**
   * Returns 0 if the token may spend `cost` now, else how many seconds it has to wait. The cost may
   * exceed the balance, or a value that is larger than the rate could never be written.
   */
  take(token: Token, cost = 1): number {
    const rate = token[this.#limit];
    if (rate === undefined || cost === 0) return 0;
    const { atMs, balance } = this.#allowanceOf(token.name, rate);
    if (balance < 1) return Math.max(1, Math.ceil((1 - balance) / rate));
    this.#allowances.set(token.name, { balance: balance - cost, atMs });
    return 0;
  }

  /**
   * Charges a request even if the bucket is empty, and returns the ms until that debt is repaid.
   * This way the streams of one token are served in order.
   */
  borrow(token: Token, cost = 1): number {
    const rate = token[this.#limit];
    if (rate === undefined) return 0;
    const { atMs, balance } = this.#allowanceOf(token.name, rate);
    this.#allowances.set(token.name, { balance: balance - cost, atMs });
    return Math.max(0, ((cost - balance) * MS_PER_S) / rate);
  }

  /** Forgets the tokens and users that no longer exist. */
  forget(names: readonly string[]): void {
    for (const name of names) this.#allowances.delete(name);
  }

  #allowanceOf(name: string, rate: number): Allowance {
    const atMs = this.#clock.nowMs();
    const before = this.#allowances.get(name) ?? { balance: rate, atMs };
    const earned = ((atMs - before.atMs) * rate) / MS_PER_S;
    return { balance: Math.min(rate, before.balance + earned), atMs };
  }
}
