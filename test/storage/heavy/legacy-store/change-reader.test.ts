import { expect, test } from 'vitest';
import { rangeOfPrefix } from '../../../../src/kv/key-range.ts';
import type { Changes, State } from '../../../../src/storage/state/state.ts';
import type { ScanDone, ScanRange } from '../../../../src/storage/database/database.ts';
import { MemoryDatabase } from '../../../harness/memory-storage/memory-database.ts';
import { flush, openState } from '../../calls.ts';
import { IDENTITY, put, textOf } from '../../records.ts';

const REVISIONS = 60;

class CountingDatabase extends MemoryDatabase {
  scans = 0;

  override scan(range: ScanRange, done: ScanDone): void {
    this.scans += 1;
    super.scan(range, done);
  }
}

function changesOf(store: State): Promise<Changes> {
  const query = { after: 0, range: rangeOfPrefix(''), withBefore: true };
  return new Promise((resolve, reject) => {
    store.changes({ ...query, limit: 1_000, maxBytes: 1 << 20 }, (error, changes) => {
      if (error === undefined) resolve(changes);
      else reject(error);
    });
  });
}

test('reads the changes of one key without a scan for each', async () => {
  const database = new CountingDatabase();
  const store = await openState(database, IDENTITY);
  for (let at = 1; at <= REVISIONS; at += 1) {
    store.apply({ slot: at, timeMs: at, revisions: [put('hot', `${at}`, at)] });
    if (at % 10 === 0) await flush(store);
  }
  database.scans = 0;
  const found = await changesOf(store);
  if (found.type !== 'changes') throw new Error(`it is ${found.type}`);
  const numbers = Array.from({ length: REVISIONS }, (_, at) => `${at + 1}`);
  expect(found.changes.map(({ item }) => textOf(item?.value))).toEqual(numbers);
  const before = found.changes.map((change) => textOf(change.before?.value));
  expect(before).toEqual([undefined, ...numbers.slice(0, -1)]);
  expect(database.scans).toBe(1);
});
