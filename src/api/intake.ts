/**
 * Divides the work on arriving requests over the turns of the event loop. The limits on a request
 * keep each step short, but one turn can bring thousands of requests. When a turn has had its share,
 * further steps wait: connections take turns, and the steps of each keep their order.
 */

/** No step begins later than this after the first of its turn. */
const SHARE_MS = 8;

export class Intake {
  /** By connection. The first is the next to run. */
  readonly #waiting = new Map<object, (() => void)[]>();
  readonly #nowMs: () => number;
  /** `undefined` until the first step of a turn. */
  #untilMs: number | undefined;

  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** Whether a step may do another piece of work. If not, it passes the rest to `run`. */
  get hasTime(): boolean {
    return this.#untilMs === undefined || this.#nowMs() < this.#untilMs;
  }

  /** Calls `step` now, or in a later turn. */
  run(connection: object, step: () => void): void {
    if (this.#waiting.size > 0 || !this.hasTime) {
      const steps = this.#waiting.get(connection);
      if (steps === undefined) this.#waiting.set(connection, [step]);
      else steps.push(step);
      return;
    }
    if (this.#untilMs === undefined) {
      this.#untilMs = this.#nowMs() + SHARE_MS;
      setImmediate(() => this.#endTurn());
    }
    step();
  }

  #endTurn(): void {
    this.#untilMs = undefined;
    if (this.#waiting.size > 0) setImmediate(() => this.#runWaiting());
  }

  #runWaiting(): void {
    this.#untilMs = this.#nowMs() + SHARE_MS;
    // The loop also comes to the entries that are set while it runs.
    for (const [connection, steps] of this.#waiting) {
      const step = steps.shift();
      this.#waiting.delete(connection);
      if (steps.length > 0) this.#waiting.set(connection, steps);
      step?.();
      if (!this.hasTime) break;
    }
    this.#endTurn();
  }
}
