/**
 * Engine tasks are generators that yield the I/O they wait for. Unlike an async function, a task
 * that needs no disk access completes synchronously, and the simulator controls when each wait
 * ends.
 */
import { assert } from '../../runtime/assert.ts';
import type { Database, WriteDone } from '../database/database.ts';
import type { FileRange } from '../database/files.ts';
import type { WatchScan } from '../database/scans.ts';
import { caught, StorageError } from '../database/storage-error.ts';

/** The I/O that a task waits for: file ranges to read, or a callback-style operation to run. */
type Wait = readonly FileRange[] | ((done: WriteDone) => void);

export type Task<Result> = Generator<Wait, Result, readonly Buffer[]>;

/** A task yields this to resume in a later event loop turn. */
export const NEXT_TURN: readonly FileRange[] = [];

export type Outcome<Result> = { readonly error: Error } | { readonly result: Result };

export type Disk = Pick<Database, 'defer' | 'files'>;

/** Runs a task until it ends or fails. Calls `done` synchronously if the task never waits. */
export function run<Result>(
  disk: Disk,
  task: Task<Result>,
  done: (outcome: Outcome<Result>) => void,
  watchRead?: WatchScan,
): void {
  const resume = (error?: Error, parts: readonly Buffer[] = []): void => {
    const step = error ?? caught(() => task.next(parts));
    if (step instanceof Error) return done({ error: step });
    if (step.done === true) return done({ result: step.value });
    if (typeof step.value === 'function') return step.value((failure) => resume(failure));
    if (step.value.length === 0) return disk.defer(() => resume());
    const unwatch = watchRead?.();
    disk.files.read(step.value, (failure, read) => {
      unwatch?.();
      resume(failure, read);
    });
  };
  resume();
}

/** Runs a read-only task to completion with blocking reads. Throws a `StorageError`. */
export function runNow<Result>({ files }: Disk, task: Task<Result>): Result {
  let step = task.next([]);
  while (step.done !== true) {
    assert(typeof step.value !== 'function', 'a blocking task performs only reads');
    step = task.next(step.value.map((range) => files.readNow(range)));
  }
  return step.value;
}

/** Wraps a callback-style operation as a task that returns its result. */
export function* resultOf<Result>(
  start: (done: (error: Error | undefined, result: Result) => void) => void,
): Task<Result> {
  const results: Result[] = [];
  yield (done) => {
    start((error, result) => {
      results.push(result);
      done(error);
    });
  };
  const [result] = results;
  if (result === undefined) throw new StorageError('a disk operation returned no result');
  return result;
}

export function errorOf(outcome: Outcome<unknown>): Error | undefined {
  return 'error' in outcome ? outcome.error : undefined;
}
