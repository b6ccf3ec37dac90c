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
/** It fires at most this late. Exact timers of 100 or 200 ms come just before this time is up. */
const LATE_MS = 105;

export class LooseTimers {
  readonly #waiting = new Set<{ readonly dueAtMs: number; readonly action: () => void }>();
  #wakeUp: NodeJS.Timeout | undefined;

  readonly after: After = (delayMs, action) => {
    const timer = { dueAtMs: performance.now() + delayMs, action };
    this.#waiting.add(timer);
    if (this.#wakeUp === undefined) this.#planWakeUp();
    return () => {
      if (this.#waiting.delete(timer) && this.#waiting.size === 0) this.#planWakeUp();
    };
  };

  every(intervalMs: number, run: () => void): () => void {
    const fire = (): void => {
      cancel = this.after(intervalMs, fire);
      run();
    };
    let cancel = this.after(intervalMs, fire);
    return () => cancel();
  }

  /** Fires the timers that are due. Call it when something else has woken the process. */
  fireDue(): void {
    const untilMs = performance.now() + EARLY_MS;
    const due = [...this.#waiting].filter(({ dueAtMs }) => dueAtMs <= untilMs);
    for (const timer of due) if (this.#waiting.delete(timer)) timer.action();
    this.#planWakeUp();
  }

  #planWakeUp(): void {
    clearTimeout(this.#wakeUp);
    this.#wakeUp = this.#waiting.size > 0 ? setTimeout(() => this.fireDue(), LATE_MS) : undefined;
  }
}
