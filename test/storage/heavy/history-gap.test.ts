import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { assert, expect, test } from 'vitest';
import { isInRange, keyAfter, type KeyRange, rangeOfPrefix } from '../../../src/kv/key-range.ts';
import type { Entry } from '../../../src/storage/database/database.ts';
import { importEntry } from '../../../src/storage/engine/engine-stream.ts';
import { OldDeletions } from '../../../src/storage/engine/old-deletions.ts';
import { parseMeta } from '../../../src/storage/state/state-meta.ts';
import type { Changes, Resumption, State } from '../../../src/storage/state/state.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { flush } from '../calls.ts';
import { called, open, readWhole, settle, write } from '../engine/engines.ts';

interface Change {
  readonly key: string;
  readonly revision: number;
  readonly isDelete: boolean;
}

/** Reads page by page, as a watch does. */
async function resumed(
  store: State,
  range: KeyRange,
  from: number,
  resumes: Resumption = 'withAllChanges',
) {
  const all: Change[] = [];
  for (let after = from; after < store.revision;) {
    const query = { after, range, resumes, withBefore: false, limit: 256, maxBytes: 1e6 };
    const read = await called<Changes>((done) => store.changes(query, done));
    if (read.type === 'compacted') return 'compacted';
    for (const { item, key, revision } of read.changes)
      all.push({ key, revision, isDelete: item === undefined });
    after = read.upTo;
  }
  return all;
}

function snapshotOf(store: State): Promise<readonly Entry[]> {
  return called((done) => readWhole(store.openView() ?? assert.fail('no view'), 200, done));
}

async function installed(entries: readonly Entry[]): Promise<MemoryDatabase> {
  const database = new MemoryDatabase();
  const copy = await open(database);
  for (const entry of entries.slice(0, -1)) importEntry(copy, entry);
  copy.endImport(parseMeta(entries.at(-1)?.[1] ?? Buffer.of()).meta);
  await flush(copy);
  return database;
}

const KEYS = ['a/1', 'a/2', 'a/2/x', 'b', 'c/1', 'c/2'];
const RANGES = [
  ...KEYS.map((start) => ({ start, end: keyAfter(start) })),
  ...['', 'a/', 'bb', 'c/'].map(rangeOfPrefix),
  { start: 'a/2', end: 'c/1' },
];
const settings = fc.record({
  firstLevel: fc.constantFrom(5, 6, 6, 6),
  deletionBytes: fc.constantFrom(200, 1e6, 1e6),
  historyRevisions: fc.constantFrom(0, 2, 6),
  checkpointBytes: fc.constantFrom(1, 600, 1e6),
  segmentBytes: fc.constantFrom(1, 4_000),
  workBytes: fc.constantFrom(1, 1e6),
  pageEntries: fc.constantFrom(2, 100),
});
const step = fc.record({
  keys: fc.subarray(KEYS, { maxLength: 3 }),
  deletes: fc.boolean(),
  next: fc.constantFrom('nothing', 'flush', 'flush', 'flush', 'crash', 'snapshot'),
  back: fc.nat(6),
});

test('a watch resumes if it missed nothing and never skips a change, through crashes and snapshots', async () => {
  const seen = { resumed: 0, compacted: 0 };
  const steps = fc.array(step, { minLength: 40, maxLength: 60 });
  const property = fc.asyncProperty(settings, steps, async (options, all) => {
    let database = new MemoryDatabase();
    let store = await open(database, options);
    let model: Change[] = [];
    const isExact = options.firstLevel === 6 && options.deletionBytes === 1e6;
    const check = async (range: KeyRange, after: number): Promise<void> => {
      const expected = model.filter((one) => one.revision > after && isInRange(one.key, range));
      const found = await resumed(store, range, after);
      const isLost = expected.some(({ revision }) => revision <= store.oldestRevision);
      const mayFail = isLost || !isExact;
      expect(found).toEqual(found === 'compacted' && mayFail ? 'compacted' : expected);
      if (after < store.oldestRevision) seen[found === 'compacted' ? found : 'resumed'] += 1;
      const deletes = await resumed(store, range, after, 'withAllDeletes');
      if (deletes === 'compacted') return;
      expect(deletes.filter((it) => it.isDelete)).toEqual(expected.filter((it) => it.isDelete));
    };
    for (const { back, deletes, keys, next } of all) {
      const revision = store.revision + 1;
      const changes = keys.map((key) => ({
        key,
        revision,
        isDelete: deletes && store.hasKeyInIndex(key),
      }));
      // The write and the reads overlap with the flush, which ages the history and sweeps it.
      const flushing = next === 'flush' ? flush(store) : undefined;
      write(
        store,
        Object.fromEntries(changes.map((it) => [it.key, it.isDelete ? undefined : 'v'])),
      );
      model.push(...changes);
      for (const range of RANGES) await check(range, Math.max(0, store.oldestRevision - back));
      await flushing;
      if (next === 'snapshot' && store.durablyApplied > 0)
        database = await installed(await snapshotOf(store));
      if (next === 'snapshot' || next === 'crash') store = await open(database, options);
      model = model.filter((one) => one.revision <= store.revision);
    }
  });
  await fc.assert(property, { numRuns: 30 });
  expect(Math.min(seen.resumed, seen.compacted)).toBeGreaterThan(500);
});

test('a lost change is found behind thousands of keys that changed later', async () => {
  const store = await open(new MemoryDatabase(), { historyRevisions: 1 });
  const many = Object.fromEntries(Array.from({ length: 2_000 }, (_, at) => [`a/${at}`, 'v']));
  for (const texts of [many, { b: 'v' }, { 'a/999': 'lost' }, { b: 'v' }, many])
    write(store, texts);
  await settle(store);
  expect(await resumed(store, rangeOfPrefix('a/'), 1)).toBe('compacted');
  expect(await resumed(store, rangeOfPrefix('a/'), 3)).toHaveLength(2_000);
});

test('a restart remembers the old deletion of a key that exists again', async () => {
  const database = new MemoryDatabase();
  const store = await open(database, { historyRevisions: 1 });
  for (const texts of [{ a: 'v' }, { a: undefined }, { b: 'v' }, { a: 'v' }]) {
    write(store, texts);
    await settle(store);
  }
  const again = await open(database);
  expect(await resumed(again, rangeOfPrefix('a'), 1)).toBe('compacted');
  expect(await resumed(again, rangeOfPrefix('a'), 2)).toMatchObject([{ revision: 4 }]);
});

test('a snapshot covers old tombstones that are not swept yet', async () => {
  const store = await open(new MemoryDatabase(), {
    historyRevisions: 0,
    workBytes: 1,
  });
  const keys = Array.from({ length: 100 }, (_, at) => `a/${at}`);
  for (const text of ['v', undefined])
    write(store, Object.fromEntries(keys.map((key) => [key, text])));
  while (store.oldestRevision < 2) await flush(store);
  expect(store.index.get('a/99')).toMatchObject({ isDeleted: true });
  const copy = await open(await installed(await snapshotOf(store)));
  expect(await resumed(copy, rangeOfPrefix('a/99'), 1)).toBe('compacted');
  expect(await resumed(copy, rangeOfPrefix('b'), 1)).toEqual([]);
});

test('the summary stays small, misses no deletion, and keeps quiet folders apart from busy ones', () => {
  const deletions = new OldDeletions(16_384);
  const folders = ['', '/app/deep/folder/jobs/', '/app/deep/folder/locks/', '/sessions/'];
  const keys = Array.from(
    { length: 20_000 },
    (_, at) =>
      `${folders[at % folders.length]}${createHash('sha256').update(`${at}`).digest('hex').slice(0, 16)}`,
  );
  for (const [at, key] of keys.entries()) deletions.add(key, at + 1);
  expect(deletions.encode().length).toBeLessThan(16_384);
  expect(keys.filter((key, at) => !deletions.mayHave(rangeOfPrefix(key), at))).toEqual([]);
  const quiet = ['/app/deep/folder/keys/', '/config/', '/users/', 'z'];
  expect(quiet.filter((prefix) => deletions.mayHave(rangeOfPrefix(prefix), 0))).toEqual([]);
});
