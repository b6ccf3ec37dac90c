/**
 * The attempts of one write that are late, but may still be served by a busy replica. They stay open
 * while the write is retried, which its idempotency key makes safe. Closing one would throw away
 * the work that it has waited for, and the only copy of a response that is too large to replay.
 */
import { type Failed, isDecided } from './attempt.ts';
import { errorOf } from './errors.ts';
import { BufferedResponse } from './responses.ts';

export type Tried<T> =
  | { readonly type: 'succeeded'; readonly value: T }
  | { readonly type: 'failed'; readonly failed: Failed };

export class OverdueAttempts<T> {
  readonly #ending = new AbortController();
  readonly #attempts: Promise<void>[] = [];
  #settle: ((tried: Tried<T>) => void) | undefined;
  #cut: ((value: T) => void) | undefined;
  /** The first whole result that an overdue attempt brings, and the first that is cut. */
  readonly #result = new Promise<Tried<T>>((resolve) => (this.#settle = resolve));
  readonly #cutResult = new Promise<T>((resolve) => (this.#cut = resolve));

  /** Aborts when the call has its result, to end the attempts that are left. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  /** Resolves when the attempt ends, or with the failure that it reports on becoming overdue. */
  run(attempt: (onOverdue: (failed: Failed) => void) => Promise<Tried<T>>): Promise<Tried<T>> {
    return new Promise((resolve, reject) => {
      const running = attempt((failed) => {
        this.#attempts.push(running.then((tried) => this.#take(tried), reject));
        resolve({ type: 'failed', failed });
      });
      running.then(resolve, reject);
    });
  }

  /** The call's result: that of the retries, or of an overdue attempt if it is earlier or whole. */
  async resultOf(retries: Promise<T>): Promise<T> {
    const late = this.#result.then(valueOf);
    try {
      const value = await Promise.race([late, this.#cutResult, retries]);
      if (this.#attempts.length === 0 || !isCut(value)) return value;
      return await Promise.race([late, Promise.all(this.#attempts).then(() => value)]);
    } finally {
      if (this.#attempts.length > 0) this.#ending.abort();
    }
  }

  #take(tried: Tried<T>): void {
    if (tried.type === 'failed' && !isDecided(tried.failed)) return;
    if (tried.type === 'succeeded' && isCut(tried.value)) this.#cut?.(tried.value);
    else this.#settle?.(tried);
  }
}

function valueOf<T>(tried: Tried<T>): T {
  if (tried.type === 'failed') throw errorOf(tried.failed);
  return tried.value;
}

function isCut(response: unknown): boolean {
  if (!(response instanceof BufferedResponse)) return false;
  const isReplay = response.header('idempotency-replayed') === 'true';
  return isReplay && response.text.endsWith('"truncated":true}');
}
