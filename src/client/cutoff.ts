/** Aborts an HTTP request or stream when it times out, or when any of the given signals aborts. */
export class Cutoff {
  /** Called on release and on abort, so perhaps twice. */
  onOver: (() => void) | undefined;
  readonly #controller = new AbortController();
  readonly #outer: readonly AbortSignal[];
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(...outer: readonly (AbortSignal | undefined)[]) {
    this.#outer = outer.filter((signal) => signal !== undefined);
    if (outer.some((signal) => signal?.aborted)) this.#abort();
    for (const signal of this.#outer) addAbortListener(signal, this.#abort);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /**
   * Sets a timeout from now, replacing the previous one; `undefined` clears it. `longerMs` is
   * called on expiry and can extend the timeout once.
   */
  limit(ms: number | undefined, longerMs?: () => number): void {
    clearTimeout(this.#timer);
    const over = (): void => {
      const moreMs = longerMs?.() ?? 0;
      if (moreMs > 0) this.limit(moreMs);
      else this.#abort();
    };
    this.#timer = ms === undefined ? undefined : setTimeout(over, ms);
  }

  /** Awaits `work`, but rejects on abort even if it ignores the signal, as `fetch` can (tls.ts). */
  async race<T>(work: Promise<T>): Promise<T> {
    const { signal } = this.#controller;
    let end: (() => void) | undefined;
    const ended = new Promise<never>((_, reject) => {
      end = () => reject(new Error('the request was aborted'));
      if (signal.aborted) end();
      else signal.addEventListener('abort', end);
    });
    try {
      return await Promise.race([work, ended]);
    } finally {
      if (end !== undefined) signal.removeEventListener('abort', end);
    }
  }

  /** Clears the timer and the listeners without aborting. */
  release(): void {
    clearTimeout(this.#timer);
    for (const signal of this.#outer) removeAbortListener(signal, this.#abort);
    this.onOver?.();
  }

  /** Aborts immediately and cleans up. */
  end(): void {
    this.release();
    this.#abort();
  }

  readonly #abort = (): void => {
    this.#controller.abort();
    this.onOver?.();
  };
}

/** Sleeps for `ms`, or until one of the signals aborts. */
export async function pause(
  ms: number,
  ...signals: readonly (AbortSignal | undefined)[]
): Promise<void> {
  const cutoff = new Cutoff(...signals);
  if (!cutoff.signal.aborted) {
    await new Promise((resolve) => {
      cutoff.signal.addEventListener('abort', resolve, { once: true });
      cutoff.limit(ms);
    });
  }
  cutoff.release();
}

/** Like `pause`, but does not keep the process alive. */
export async function idle(ms: number, ...signals: readonly AbortSignal[]): Promise<void> {
  const over = new Cutoff(...signals);
  const timer = setTimeout(() => over.end(), Math.min(ms, LONGEST_TIMER_MS));
  // A browser's timer is a number.
  Object(timer).unref?.();
  if (!over.signal.aborted)
    await new Promise((resolve) => over.signal.addEventListener('abort', resolve));
  clearTimeout(timer);
  over.release();
}

export const LONGEST_TIMER_MS = 2 ** 31 - 1;

/**
 * Abort callbacks by signal. Any number of requests may share a signal, but Node warns of a leak
 * above ten listeners, so each signal gets a single listener that runs all of its callbacks.
 */
const listenersOf = new WeakMap<AbortSignal, Set<() => void>>();

function addAbortListener(signal: AbortSignal, listener: () => void): void {
  const listeners = listenersOf.get(signal) ?? new Set();
  if (listeners.size === 0) signal.addEventListener('abort', callListeners);
  listenersOf.set(signal, listeners.add(listener));
}

function removeAbortListener(signal: AbortSignal, listener: () => void): void {
  const listeners = listenersOf.get(signal);
  listeners?.delete(listener);
  if (listeners?.size === 0) signal.removeEventListener('abort', callListeners);
}

function callListeners(this: AbortSignal): void {
  for (const listener of listenersOf.get(this) ?? []) listener();
}
