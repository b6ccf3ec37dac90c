import { expect, test } from 'vitest';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { Readers } from '../../../src/storage/engine/readers.ts';
import type { Task } from '../../../src/storage/engine/task.ts';

function* inMemory(): Task<undefined> {
  yield* [];
}

test('chained reads neither overflow the stack nor block the event loop', () => {
  const deferred: (() => void)[] = [];
  const { files } = new MemoryDatabase();
  const readers = new Readers({ files, defer: (run) => deferred.push(run) }, () => undefined);
  let reads = 0;
  const next = (): void => {
    reads += 1;
    if (reads < 50_000) readers.read(inMemory(), undefined, next);
  };
  next();
  expect(reads).toBeLessThan(100);
  while (deferred.length > 0) deferred.shift()?.();
  expect(reads).toBe(50_000);
});
