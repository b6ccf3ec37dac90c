/** The thread's program must be built, so this is among the tests of processes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openLevelDatabase } from '../../src/storage/database/level-database.ts';
import { ThreadedBatch } from '../../src/storage/database/threaded-batch.ts';
import { write } from '../storage/calls.ts';

const PROGRAM = pathToFileURL('dist/src/storage/database/batch-thread.js');
const RECORDS = 14_000;

const keyOf = (n: number) => Buffer.from(`key ${n}`);
const valueOf = (n: number) => Buffer.alloc(n % 7 === 0 ? 0 : 1_200, n);

function temporaryFolder() {
  const path = mkdtempSync(join(tmpdir(), 'synod-batch-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

it.each([
  { how: 'in a thread', batchThread: PROGRAM, threadWrites: 1 },
  { how: 'without, if none starts', batchThread: new URL('none.js', PROGRAM), threadWrites: 0 },
])('writes a very large batch whole and in order, $how', async ({ batchThread, threadWrites }) => {
  const path = temporaryFolder();
  const threaded = vi.spyOn(ThreadedBatch.prototype, 'write');
  onTestFinished(() => threaded.mockRestore());
  const database = await openLevelDatabase(path, { batchThread });
  let isSeenEarly = false;
  function* writes() {
    for (let n = 0; n < RECORDS; n += 1) yield { key: keyOf(n), value: valueOf(n) };
    isSeenEarly = database.get(keyOf(2)) !== undefined;
    yield { key: keyOf(1) };
  }
  await new Promise((done, fail) =>
    database.write(writes(), { sync: true }, (error) => (error ? fail(error) : done(undefined))),
  );
  expect(threaded.mock.calls).toEqual(Array.from({ length: threadWrites }, () => [{ sync: true }]));
  expect(isSeenEarly).toBe(false);
  await write(database, [{ key: keyOf(3) }]);
  await database.close();

  const again = await openLevelDatabase(path);
  const wrong = Array.from({ length: RECORDS }, (_, n) => n).filter((n) => {
    const found = again.get(keyOf(n));
    return found === undefined || !valueOf(n).equals(found);
  });
  await again.close();
  expect(wrong).toEqual([1, 3]);
});

it('never opens a database of its own in the thread', async () => {
  const path = temporaryFolder();
  await (await openLevelDatabase(path)).close();
  expect(await ThreadedBatch.open(PROGRAM, path)).toBeUndefined();
});
