/** The deadline of a read, which time spent waiting for memory can extend. */
import type { Clock } from '../../runtime/clock.ts';

export class Deadline {
  readonly #clock: Clock;
  readonly #latestMs: number;
  #atMs: number;

  /** Sets the deadline `workMs` from now. Waiting for memory extends it to at most `totalMs`. */
  constructor(clock: Clock, workMs: number, totalMs: number = workMs) {
    const nowMs = clock.nowMs();
    this.#clock = clock;
    this.#atMs = nowMs + workMs;
    this.#latestMs = nowMs + Math.max(workMs, totalMs);
  }

  get isPast(): boolean {
    return this.#clock.nowMs() > this.#atMs;
  }

  get isPastWaiting(): boolean {
    return this.#clock.nowMs() > this.#latestMs;
  }

  addWait(waitedMs: number): void {
    this.#atMs = Math.min(this.#latestMs, this.#atMs + waitedMs);
  }
}
