/**
 * Time-slices the handling of incoming requests across event loop turns. Request limits keep each
 * step short, but thousands of requests can arrive in one turn. Once a turn's time slice is used
 * up, further steps are queued. Connections are served round-robin, each in its own order.
 */

/** Time slice for request intake in each event loop turn. No step starts once it is used up. */
const SHARE_MS = 8;

export class Intake {
  /** Queued steps by connection, in round-robin order. */
  readonly #waiting = new Map<object, (() => void)[]>();
  readonly #nowMs: () => number;
  /** When this event loop turn's time slice ends; `undefined` until its first step runs. */
  #untilMs: number | undefined;

  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** Whether this event loop turn has time left. If not, queue the remaining work with `run`. */
  get hasTime(): boolean {
    return this.#untilMs === undefined || this.#nowMs() < this.#untilMs;
  }

  /** Calls `step` now if the time slice allows, or queues it for a later event loop turn. */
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
    // Map iteration also visits entries that are re-added meanwhile, which gives round-robin order.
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
