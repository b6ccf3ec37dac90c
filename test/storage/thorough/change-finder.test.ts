import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { isInRange, keyAfter, type KeyRange, rangeOfPrefix } from '../../../src/kv/key-range.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import type { ChangedItem, Changes, State } from '../../../src/storage/state/state.ts';
import { flush } from '../calls.ts';
import { called, open, settle, write } from '../engine/engines.ts';

const NOISE = 'n'.repeat(8_000);
const ALL = rangeOfPrefix('');
const ONE_KEY = { start: 'a/1', end: keyAfter('a/1') };

function page(store: State, range: KeyRange, after: number, limit: number): Promise<Changes> {
  const query = { after, range, limit, withBefore: true, maxBytes: 1024 * 1024 };
  return called((done) => store.changes(query, done));
}

/** Reads page by page, as a watch does. */
async function changesOf(store: State, range: KeyRange, from: number, limit = 256) {
  const all: ChangedItem[] = [];
  for (let after = from; after < store.revision;) {
    const read = await page(store, range, after, limit);
    if (read.type === 'compacted') throw new Error(`revision ${after} is compacted`);
    all.push(...read.changes);
    after = read.upTo;
  }
  return all;
}

/** Returns a function that tells how many bytes were read from files since this call. */
function countReads({ files }: MemoryDatabase): () => number {
  const { mock } = vi.spyOn(files, 'read');
  return () =>
    mock.calls.flatMap(([ranges]) => ranges).reduce((sum, { length }) => sum + length, 0);
}

function keysOf(prefix: string, count: number): Record<string, string> {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`${prefix}${at}`, 'v']));
}

test.each([
  ['a quiet prefix', rangeOfPrefix('quiet/'), 0, 0],
  ['a prefix', rangeOfPrefix('a/'), 0, 100],
  ['a prefix, from a later revision', rangeOfPrefix('a/'), 150, 25],
  ['one key', ONE_KEY, 0, 25],
])(
  'reads only the changes of %s, also in small pages after a restart',
  async (_, range, after, count) => {
    const database = new MemoryDatabase();
    const first = await open(database);
    for (let at = 0; at < 100; at += 1) {
      write(first, { [`a/${at % 4}`]: at % 7 === 6 ? undefined : 'v' });
      write(first, { noise: NOISE, more: NOISE });
    }
    await flush(first);
    const store = await open(database);
    const bytesRead = countReads(database);
    expect(await changesOf(store, range, after, 3)).toHaveLength(count);
    expect(bytesRead()).toBeLessThanOrEqual(200 * count);
  },
);

test('a scan for a burst of changes does not make readers after the burst scan', async () => {
  const database = new MemoryDatabase();
  const store = await open(database);
  write(store, keysOf('a/', 1_000));
  for (let at = 0; at < 20; at += 1) write(store, { noise: NOISE });
  await flush(store);
  expect(await page(store, rangeOfPrefix('a/'), 0, 1)).toMatchObject({ upTo: 1 });
  const bytesRead = countReads(database);
  expect(await changesOf(store, rangeOfPrefix('a/'), 1)).toEqual([]);
  expect(bytesRead()).toBe(0);
});

test('a search over several turns finds the changes of keys that change again meanwhile', async () => {
  const store = await open(new MemoryDatabase());
  const keys = keysOf('a/', 5_000);
  write(store, keys);
  for (let at = 0; at < 8; at += 1) write(store, { noise: NOISE.repeat(100) });
  await flush(store);
  const reading = page(store, rangeOfPrefix('a/'), 0, 9_000);
  write(store, { 'a/0': undefined, 'a/998': 'new', 'a/999': undefined });
  const changes = Object.keys(keys).map((key) => ({ key, revision: 1 }));
  expect(await reading).toMatchObject({ changes, upTo: 9 });
});

test('a cached result is not used for revisions that have left the history', async () => {
  const store = await open(new MemoryDatabase(), { historyRevisions: 2 });
  for (let at = 0; at < 10; at += 1) write(store, { 'a/1': 'v', noise: NOISE });
  expect(await changesOf(store, ONE_KEY, 0)).toHaveLength(10);
  await settle(store);
  expect(await page(store, ONE_KEY, 0, 1)).toEqual({ type: 'compacted', oldestRevision: 8 });
});

test('agrees with a full scan while the history grows and expires', async () => {
  const key = fc.constantFrom('a/1', 'a/2', 'a/3', 'b/1', 'b/2');
  const step = fc.record({
    texts: fc.dictionary(key, fc.option(fc.string(), { nil: undefined, freq: 3 })),
    hasNoise: fc.boolean(),
    flushes: fc.boolean(),
    range: fc.constantFrom(ONE_KEY, rangeOfPrefix('a/'), { start: 'a/3', end: 'b/2' }),
    back: fc.nat(30),
    limit: fc.integer({ min: 1, max: 8 }),
  });
  const property = fc.asyncProperty(fc.array(step, { minLength: 40 }), async (steps) => {
    const store = await open(new MemoryDatabase(), { historyRevisions: 25, segmentBytes: 16_384 });
    for (const { back, flushes, hasNoise, limit, range, texts } of steps) {
      write(store, hasNoise ? { noise: NOISE, ...texts } : texts);
      if (flushes) await flush(store);
      const after = Math.max(store.oldestRevision, store.revision - back);
      const scanned = (await changesOf(store, ALL, after)).filter((one) =>
        isInRange(one.key, range),
      );
      expect(await changesOf(store, range, after, limit)).toEqual(scanned);
    }
  });
  await fc.assert(property, { numRuns: 10 });
});
