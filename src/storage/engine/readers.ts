/**
 * Runs reads, and knows which of them are waiting. A read may hold the place of a record that is
 * moved meanwhile, so a file is removed only after all reads that began before have ended.
 */
import type { WatchScan } from '../database/scans.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import { type Disk, type Outcome, run, type Task } from './task.ts';

/**
 * A read that needs no disk ends in the call that began it, and its caller may begin the next from
 * there. After so many, the stack is unwound and others get a turn.
 */
const MAX_NESTED = 16;

export class Readers {
  readonly #disk: Disk;
  readonly #onDamage: (error: DamagedStateError) => void;
  /** The numbers of the reads in progress, lowest first. */
  readonly #running = new Set<number>();
  #begun = 0;
  #nested = 0;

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
