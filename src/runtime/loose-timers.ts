/**
 * Timers for chores whose exact time does not matter. They share their wake-ups with each other and
 * with exact timers, because waking an idle process costs more than these chores do.
 */

/** Calls `action` once after `delayMs`. Returns a function that cancels it. */
export type After = (delayMs: number, action: () => void) => () => void;

export const afterExactly: After = (delayMs, action) => {
  const timer = setTimeout(action, delayMs);
  return () => clearTimeout(timer);
};

/** A loose timer fires at most this early, which absorbs the drift of the timers that it joins. */
const EARLY_MS = 15;
/** It is late by at most this share of its delay, which lets an exact timer of that delay go first. */
const LATE_SHARE = 0.08;
/** After a wake-up, the next is put off this long, because a heartbeat will usually come first. */
const GAP_MS = 105;
/** In a rest, no chore repeats faster than this, and timers may be this early to meet a heartbeat. */
const REST_MS = 1_000;
const EARLY_IN_REST_MS = 250;

interface Timer {
  readonly setAtMs: number;
  readonly delayMs: number;
  readonly repeats: boolean;
  readonly action: () => void;
}

export class LooseTimers {
  readonly #waiting = new Set<Timer>();
  #wakeUp: NodeJS.Timeout | undefined;
  #wakeUpAtMs = Infinity;
  #firedAtMs = performance.now();
  #isResting = false;

  readonly after: After = (delayMs, action) => this.#add(delayMs, false, action);

  every(intervalMs: number, run: () => void): () => void {
    const fire = (): void => {
      cancel = this.#add(intervalMs, true, fire);
      run();
    };
    let cancel = this.#add(intervalMs, true, fire);
    return () => cancel();
  }

  setResting(isResting: boolean): void {
    this.#isResting = isResting;
    this.#planWakeUp();
  }

  /** Fires the timers that are due. Call it when something else has woken the process. */
  fireDue(): void {
    this.#firedAtMs = performance.now();
    const untilMs = this.#firedAtMs + (this.#isResting ? EARLY_IN_REST_MS : EARLY_MS);
    const due = [...this.#waiting].filter((timer) => this.#dueAtMs(timer) <= untilMs);
    for (const timer of due) if (this.#waiting.delete(timer)) timer.action();
    this.#planWakeUp();
  }

  #add(delayMs: number, repeats: boolean, action: () => void): () => void {
    const timer = { setAtMs: performance.now(), delayMs, repeats, action };
    this.#waiting.add(timer);
    if (this.#latestMs(timer) < this.#wakeUpAtMs) this.#planWakeUp();
    return () => {
      if (this.#waiting.delete(timer) && this.#waiting.size === 0) this.#planWakeUp();
    };
  }

  #dueAtMs({ delayMs, repeats, setAtMs }: Timer): number {
    return setAtMs + (repeats && this.#isResting ? Math.max(delayMs, REST_MS) : delayMs);
  }

  #latestMs(timer: Timer): number {
    const dueAtMs = this.#dueAtMs(timer);
    return Math.max(dueAtMs + LATE_SHARE * (dueAtMs - timer.setAtMs), this.#firedAtMs + GAP_MS);
  }

  #planWakeUp(): void {
    clearTimeout(this.#wakeUp);
    this.#wakeUpAtMs = Math.min(...[...this.#waiting].map((one) => this.#latestMs(one)));
    if (this.#waiting.size === 0) return;
    const delayMs = Math.max(0, this.#wakeUpAtMs - performance.now());
    this.#wakeUp = setTimeout(() => this.fireDue(), delayMs);
  }
}
