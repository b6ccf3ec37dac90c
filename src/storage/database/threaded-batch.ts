/**
 * A LevelDB write batch that is built in a worker thread (batch-thread.ts). LevelDB keeps a batch
 * in one buffer, and copies it each time that it doubles. For the 60 MB that deleting 100,000 keys
 * can write, one such copy would block the event loop for up to 170 ms.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { DatabaseWrite, WriteOptions } from './database.ts';

/** A message to the batch thread. `bytes` packs keys and values; a deletion has no value. */
export type BatchPart =
  | {
      readonly type: 'records';
      readonly bytes: Uint8Array;
      readonly lengths: readonly (readonly [number, number | undefined])[];
    }
  | { readonly type: 'write'; readonly sync: boolean };

export type BatchReport =
  | { readonly type: 'ready' | 'written' }
  | { readonly type: 'failed'; readonly message: string; readonly code: string | undefined };

export class ThreadedBatch {
  readonly #worker: Worker;
  /** Resolves when the thread exits, with an error if the batch was not written. */
  readonly #ended: Promise<Error | undefined>;

  private constructor(worker: Worker) {
    this.#worker = worker;
    let problem: Error | undefined = new Error('the batch thread exited before writing');
    worker.on('error', (error) => (problem = error));
    worker.on('message', (report: BatchReport) => {
      if (report.type === 'written') problem = undefined;
      if (report.type !== 'failed') return;
      problem = Object.assign(new Error(report.message), { code: report.code });
    });
    this.#ended = new Promise((resolve) => worker.on('exit', () => resolve(problem)));
  }

  /**
   * Starts the thread. The database at `path` must be open with `multithreading`. Resolves with
   * `undefined` if threads or descriptors run out: blocking the event loop beats failing the write.
   */
  static async open(program: URL, path: string): Promise<ThreadedBatch | undefined> {
    try {
      const worker = new Worker(program, { workerData: path, env: {}, execArgv: [] });
      const batch = new ThreadedBatch(worker);
      await once(worker, 'message');
      return batch;
    } catch {
      return undefined;
    }
  }

  add(writes: readonly DatabaseWrite[]): void {
    const lengths = writes.map(({ key, value }) => [key.length, value?.length] as const);
    const bytes = new Uint8Array(lengths.reduce((sum, [key, value = 0]) => sum + key + value, 0));
    let at = 0;
    for (const { key, value } of writes) {
      bytes.set(key, at);
      if (value !== undefined) bytes.set(value, at + key.length);
      at += key.length + (value?.length ?? 0);
    }
    const part: BatchPart = { type: 'records', bytes, lengths };
    this.#worker.postMessage(part, [bytes.buffer]);
  }

  async write({ sync }: WriteOptions): Promise<void> {
    const part: BatchPart = { type: 'write', sync };
    this.#worker.postMessage(part, []);
    const problem = await this.#ended;
    if (problem !== undefined) throw problem;
  }
}
