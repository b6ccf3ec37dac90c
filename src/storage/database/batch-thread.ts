/** The worker thread of a `ThreadedBatch`: collects one batch, writes it, reports, and exits. */
import { parentPort, workerData } from 'node:worker_threads';
import { Level } from 'level';
import { assert } from '../../runtime/assert.ts';
import type { BatchPart, BatchReport } from './threaded-batch.ts';

async function main(port: NonNullable<typeof parentPort>, path: string): Promise<void> {
  const level = new Level<Uint8Array, Uint8Array>(path, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    multithreading: true,
    // These two options make the open fail unless the process already has the database open.
    createIfMissing: false,
    errorIfExists: true,
  });
  await level.open();
  const batch = level.batch();
  const report = (what: BatchReport): void => port.postMessage(what);
  const write = async (sync: boolean): Promise<void> => {
    try {
      await batch.write({ sync });
      report({ type: 'written' });
    } catch (error) {
      assert(error instanceof Error, 'level rejects with errors');
      const code = 'code' in error ? String(error.code) : undefined;
      report({ type: 'failed', message: error.message, code });
    }
    await level.close();
    port.close();
  };
  const add = (part: Extract<BatchPart, { type: 'records' }>): void => {
    let at = 0;
    const next = (length: number): Uint8Array => part.bytes.subarray(at, (at += length));
    for (const [keyBytes, valueBytes] of part.lengths) {
      if (valueBytes === undefined) batch.del(next(keyBytes));
      else batch.put(next(keyBytes), next(valueBytes));
    }
  };
  port.on('message', (part: BatchPart) => {
    if (part.type === 'write') void write(part.sync);
    else add(part);
  });
  report({ type: 'ready' });
}

assert(parentPort !== null, 'this file runs in a worker thread');
void main(parentPort, String(workerData));
