/**
 * Runs reads, and knows which of them are waiting. A read may hold the place of a record that is
 * moved meanwhile, so a file is removed only after all reads that began before have ended.
 */
import type { WatchScan } from '../database/scans.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import { type Disk, type Outcome, run, type Task } from './task.ts';

export class Readers {
  readonly #disk: Disk;
  readonly #onDamage: (error: DamagedStateError) => void;
  /** The numbers of the reads in progress, lowest first. */
  readonly #running = new Set<number>();
  #begun = 0;

  constructor(disk: Disk, onDamage: (error: DamagedStateError) => void) {
    this.#disk = disk;
    this.#onDamage = onDamage;
  }

  /** For a reader that handles damage itself. */
  run<Result>(
    task: Task<Result>,
    done: (outcome: Outcome<Result>) => void,
    watchRead?: WatchScan,
  ): void {
    const number = this.#begun;
    this.#begun += 1;
    this.#running.add(number);
    const end = (outcome: Outcome<Result>): void => {
      this.#running.delete(number);
      done(outcome);
    };
    run(this.#disk, task, end, watchRead);
  }

  /** Reports damage. After an error, `done` gets `nothing`. */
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
