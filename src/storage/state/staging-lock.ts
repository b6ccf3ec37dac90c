/**
 * A lock on the staging database. The engine writes in several steps and needs exclusive access, so
 * if a transfer is cancelled mid-write, the next must wait before opening or deleting the database.
 */
export class StagingLock {
  /** Callbacks waiting for the lock, or `undefined` while it is free. */
  #waiting: (() => void)[] | undefined;

  /** Acquires the lock, and returns a function that releases it. */
  take(): () => void {
    const waiting: (() => void)[] = [];
    this.#waiting = waiting;
    return () => {
      this.#waiting = undefined;
      for (const run of waiting) this.whenFree(run);
    };
  }

  whenFree(run: () => void): void {
    if (this.#waiting === undefined) run();
    else this.#waiting.push(run);
  }
}
