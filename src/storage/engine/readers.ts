/**
 * Runs reads and tracks those in progress. A read may hold the offset of a record that the cleaner
 * then moves, so a file is deleted only after all earlier reads have finished.
 */
import type { WatchScan } from '../database/scans.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import { type Disk, type Outcome, run, type Task } from './task.ts';

/**
 * Maximum depth of nested read callbacks. A read from memory completes synchronously, and its
 * callback may start another. At this depth the callback is deferred, which unwinds the stack.
 */
const MAX_NESTED = 16;

export class Readers {
  readonly #disk: Disk;
  readonly #onDamage: (error: DamagedStateError) => void;
  /** Sequence numbers of the reads in progress, lowest first. */
  readonly #running = new Set<number>();
  #begun = 0;
  #nested = 0;

  constructor(disk: Disk, onDamage: (error: DamagedStateError) => void) {
    this.#disk = disk;
    this.#onDamage = onDamage;
  }

  /** Runs a read without calling `onDamage`, for callers that handle damage themselves. */
  run<Result>(
    task: Task<Result>,
    done: (outcome: Outcome<Result>) => void,
    watchRead?: WatchScan,
  ): void {
    const number = this.#begun;
    this.#begun += 1;
    this.#running.add(number);
    const end = (outcome: Outcome<Result>): void => {
      if (this.#nested >= MAX_NESTED) return this.#disk.defer(() => end(outcome));
      this.#running.delete(number);
      this.#nested += 1;
      try {
        done(outcome);
      } finally {
        this.#nested -= 1;
      }
    };
    run(this.#disk, task, end, watchRead);
  }

  /** Runs a read and reports damage to `onDamage`. `nothing` is the placeholder result on error. */
  read<Result>(
    task: Task<Result>,
    nothing: Result,
    done: (error: Error | undefined, result: Result) => void,
  ): void {
    this.run(task, (outcome) => {
      if ('result' in outcome) return done(undefined, outcome.result);
      if (outcome.error instanceof DamagedStateError) this.#onDamage(outcome.error);
      done(outcome.error, nothing);
    });
  }

  /** Returns a function that tells whether all reads that have begun so far have ended. */
  haveEnded(): () => boolean {
    const begun = this.#begun;
    return () => (this.#running.values().next().value ?? begun) >= begun;
  }
}
