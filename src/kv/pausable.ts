/**
 * A generator for work on many keys, which the caller can spread over several event loop turns. It
 * yields its cost: the size of the values read since the last yield, plus `KEY_BYTES` for each key
 * after the first.
 */
export type Pausable<Result> = Generator<number, Result, void>;

/** Runs a generator to completion without pausing, and returns its result. */
export function runToEnd<Result>(steps: Generator<unknown, Result, void>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** The fixed cost of processing one key, in bytes, on top of the size of its value. */
export const KEY_BYTES = 1_024;
const PAUSE_BYTES = 32 * KEY_BYTES;

/** Adds up the cost of cheap steps so that they share one yield, which is relatively slow. */
export class Pace {
  #bytes = 0;

  /** Adds the cost of processing one key whose value, read or replaced, has this size. */
  add(valueBytes: number): void {
    this.#bytes += KEY_BYTES + valueBytes;
  }

  get isPauseDue(): boolean {
    return this.#bytes >= PAUSE_BYTES;
  }

  /** Returns the accumulated cost to yield, and resets it. Needs at least one earlier `add`. */
  take(): number {
    const bytes = this.#bytes - KEY_BYTES;
    this.#bytes = 0;
    return bytes;
  }
}
