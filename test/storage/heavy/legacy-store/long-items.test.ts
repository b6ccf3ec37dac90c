import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { type Item, readItem } from '../../../../src/kv/item.ts';
import type {
  DatabaseWrite,
  WriteDone,
  WriteOptions,
} from '../../../../src/storage/database/database.ts';
import { MemoryDatabase } from '../../../harness/memory-storage/memory-database.ts';
import { DamagedStateError } from '../../../../src/storage/database/storage-error.ts';
import { LONG_ITEM_RANGE } from '../../../../src/storage/legacy-store/long-items.ts';
import { currentKey } from '../../../../src/storage/legacy-store/state-records.ts';
import type { State } from '../../../../src/storage/state/state.ts';
import { flush, openState, page, scan, write } from '../../calls.ts';
import { IDENTITY } from '../../records.ts';

const VALUE_BYTES = 4096;
const OPTIONS = { longBytes: () => 1024, cacheBytes: 0 };

/** Counts how many bytes of records are written and read. */
class CountingDatabase extends MemoryDatabase {
  written = 0;
  read = 0;

  override write(writes: Iterable<DatabaseWrite>, options: WriteOptions, done: WriteDone): void {
    const all = [...writes];
    for (const { value } of all) this.written += value?.length ?? 0;
    super.write(all, options, done);
  }

  override get(key: Uint8Array): Uint8Array | undefined {
    const value = super.get(key);
    this.read += value?.length ?? 0;
    return value;
  }
}

function replace(store: State, key: string, text: string): Item | undefined {
  const before = store.itemToReplace(key);
  const revision = store.revision + 1;
  const item = {
    value: Buffer.alloc(VALUE_BYTES, text),
    contentType: 'text/plain',
    createRevision: before?.createRevision ?? revision,
    revision,
    version: (before?.version ?? 0) + 1,
  };
  const revisions = [{ revision, writes: [{ key, item }] }];
  store.apply({ slot: store.appliedUpTo + 1, timeMs: 0, revisions });
  return before;
}

test('a long value is written once, and neither read nor copied when it is replaced', async () => {
  const database = new CountingDatabase();
  const store = await openState(database, IDENTITY, OPTIONS);
  replace(store, 'a', 'first');
  await flush(store);
  database.written = 0;
  database.read = 0;
  for (const text of ['second', 'third']) {
    replace(store, 'a', text);
    await flush(store);
  }
  expect(database.read).toBeLessThan(1024);
  expect(database.written).toBeGreaterThan(2 * VALUE_BYTES);
  expect(database.written).toBeLessThan(2 * VALUE_BYTES + 2048);
});

test('the value of a long item can still be read when it is replaced', async () => {
  const database = new MemoryDatabase();
  const store = await openState(database, IDENTITY, OPTIONS);
  replace(store, 'a', 'first');
  await flush(store);
  const before = replace(store, 'a', 'second');
  expect(Buffer.from(before?.value ?? []).toString()).toMatch(/^firstfirst/);
  const kept = { ...(before && readItem(before)) };
  expect(kept).toMatchObject({ version: 1, contentType: 'text/plain' });
  expect(kept.value).toHaveLength(VALUE_BYTES);
});

test.each([
  ['a short item', Number.POSITIVE_INFINITY],
  ['both records of a long item', 1024],
])('every reader reports any flipped bit at the start of %s', async (_, longBytes) => {
  const database = new MemoryDatabase();
  const options = { cacheBytes: 0, historyRevisions: 0, longBytes: () => longBytes };
  const store = await openState(database, IDENTITY, options);
  for (const key of ['a', 'b', 'c']) {
    replace(store, key, 'text');
    await flush(store);
  }
  // Such an item must not be mistaken for one that was deleted from the history.
  expect(store.oldestRevision).toBeGreaterThanOrEqual(1);
  const limits = { limit: 10, maxBytes: 100_000 };
  const readers = [
    async () => store.item('a'),
    () => page(store, { start: 'a', end: 'b', revision: store.revision, ...limits }),
    () => promisify(store.keyHistory.bind(store))({ key: 'a', below: Infinity, ...limits }),
  ];
  const first = await scan(database, { gte: currentKey('a'), lt: currentKey('b'), limit: 1 });
  const second = await scan(database, { ...LONG_ITEM_RANGE, limit: 1 });
  for (const [key, value] of [...first.entries, ...second.entries]) {
    for (let bit = 0; bit < 8 * Math.min(value.length, 64); bit += 1) {
      const flipped = value.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
      await write(database, [{ key, value: flipped }]);
      for (const read of readers) await expect(read()).rejects.toThrow(DamagedStateError);
    }
    await write(database, [{ key, value }]);
  }
});
