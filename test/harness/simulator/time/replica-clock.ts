/**
 * The clocks of one replica's machine. The monotonic clock may run too slow or too fast, jump
 * forward, and freeze together with its machine. It never goes back, and it keeps running when the
 * process ends. The wall clock follows true time even while the machine is frozen, and may be set.
 */
import type { Clock } from '../../../../src/runtime/clock.ts';

export class ReplicaClock implements Clock {
  /** The sum of all its jumps. */
  jumpedMs = 0;
  readonly #time: Clock;
  readonly #onChange: (what: string) => void;
  #rate = 1;
  /** At this true time the clock showed `#shownMs`. It runs from there. */
  #sinceMs = 0;
  #shownMs = 0;
  #wallAheadMs = 0;

  /** `time` is true time. `onChange` is called when a clock is changed. */
  constructor(time: Clock, onChange: (what: string) => void = () => undefined) {
    this.#time = time;
    this.#onChange = onChange;
  }

  nowMs(): number {
    return this.#shownMs + Math.max(0, this.#time.nowMs() - this.#sinceMs) * this.#rate;
  }

  wallMs(): number {
    return this.#time.nowMs() + this.#wallAheadMs;
  }

  get rate(): number {
    return this.#rate;
  }

  /** From now on, the clock advances by `rate` ms for each true ms. */
  setRate(rate: number): void {
    this.#rest();
    this.#rate = rate;
    this.#onChange(`runs at ${rate.toFixed(3)}`);
  }

  jump(byMs: number): void {
    this.#rest();
    this.#shownMs += byMs;
    this.jumpedMs += byMs;
    this.#onChange(`jumps by ${Math.round(byMs)} ms`);
  }

  /** The clock shows the same time for this much true time. */
  standStill(forMs: number): void {
    this.#rest();
    this.#sinceMs = Math.max(this.#sinceMs, this.#time.nowMs() + forMs);
    this.#onChange(`freezes for ${Math.round(forMs)} ms`);
  }

  /** Ends a freeze early. */
  resume(): void {
    if (this.#sinceMs <= this.#time.nowMs()) return;
    this.#sinceMs = this.#time.nowMs();
    this.#onChange('runs again');
  }

  /** Moves the wall clock by this much. */
  setWall(byMs: number): void {
    this.#wallAheadMs += byMs;
    this.#onChange(`the wall clock is set by ${Math.round(byMs)} ms`);
  }

  /** How much true time passes while this clock advances by `ms`. */
  trueMs(ms: number): number {
    return ms / this.#rate + Math.max(0, this.#sinceMs - this.#time.nowMs());
  }

  #rest(): void {
    this.#shownMs = this.nowMs();
    this.#sinceMs = Math.max(this.#sinceMs, this.#time.nowMs());
  }
}
