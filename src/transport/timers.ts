/** Injectable timers, so that tests can control time. */
export interface Timers {
  /**
   * Calls `action` once after `delayMs`. Call the returned function to cancel it; cancelling twice
   * is harmless.
   */
  after(delayMs: number, action: () => void): () => void;
}

export const SYSTEM_TIMERS: Timers = {
  after(delayMs, action) {
    const timer = setTimeout(action, delayMs);
    return () => clearTimeout(timer);
  },
};

/** Calls `onSilence` when `restart` has not been called for `silentMs`. */
export class SilenceTimer {
  #start: (() => () => void) | undefined;
  #stop: (() => void) | undefined;

  constructor(timers: Timers, silentMs: number, onSilence: () => void) {
    this.#start = () => timers.after(silentMs, onSilence);
    this.restart();
  }

  restart(): void {
    this.#stop?.();
    this.#stop = this.#start?.();
  }

  /** Cancels the timer permanently. */
  cancel(): void {
    this.#start = undefined;
    this.#stop?.();
  }
}
