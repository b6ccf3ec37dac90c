/** Time as a dependency, so that the server and the simulator run the same code. */

export interface Clock {
  /** Monotonic time in ms, with fractions. Not a wall clock. */
  nowMs(): number;
}

export interface Scheduler {
  /** Runs `run` soon, after events that have already arrived. */
  defer(run: () => void): void;
  /** Runs `run` every `intervalMs`. After a stall it runs once, not once for each missed time. */
  every(intervalMs: number, run: () => void): () => void;
}
