/**
 * What a client must still give back: locks, leases and keys for which the program has no handle any
 * more. Leases do not run while a cluster is down, so after an outage they would block others for
 * most of their TTL.
 */
import { idle } from './cutoff.ts';
import { SynodError } from './errors.ts';

/** Gives something back within the time limit. It must be safe to repeat. */
export type Debt = (timeoutMs: number) => Promise<unknown>;

/** How long a shutdown waits for a release: enough to pass over one silent replica. */
export const RELEASE_MS = 2_500;
const LONGEST_TRY_MS = 60_000;
const AGAIN_MS = 100;

export class Debts {
  readonly #closed: AbortSignal;
  readonly #awaited = new Set<Promise<unknown>>();
  /** Debts that have failed are tried one after the other, so that an outage meets one request. */
  #line: Promise<void> = Promise.resolve();

  constructor(closed: AbortSignal) {
    this.#closed = closed;
  }

  /** Pays at once. `close` waits for this first try. */
  pay(debt: Debt): void {
    void this.during(isSettled(debt, RELEASE_MS)).then((isOver) => isOver || this.payLater(debt));
  }

  /** Tries until the cluster responds, the client is closed, or the process has nothing else to do. */
  payLater(debt: Debt): void {
    this.#line = this.#line.then(() => this.#persist(debt));
  }

  async #persist(debt: Debt): Promise<void> {
    for (let ms = RELEASE_MS; ; ms = Math.min(2 * ms, LONGEST_TRY_MS)) {
      await idle(AGAIN_MS, this.#closed);
      if (this.#closed.aborted || (await isSettled(debt, ms))) return;
    }
  }

  /** Makes `close` wait for a call that `close` aborts, and that may then leave a debt. */
  async during<T>(call: Promise<T>): Promise<T> {
    this.#awaited.add(call);
    try {
      return await call;
    } finally {
      this.#awaited.delete(call);
    }
  }

  async untilTried(): Promise<void> {
    while (this.#awaited.size > 0) await Promise.allSettled(this.#awaited);
  }
}

/** Whether the same request may succeed later. */
export function mayPass(error: unknown): boolean {
  return error instanceof SynodError && (error.retryable || error.outcome === 'unknown');
}

function isSettled(debt: Debt, timeoutMs: number): Promise<boolean> {
  return debt(timeoutMs).then(
    () => true,
    (error: unknown) => !mayPass(error),
  );
}
