/** The engine reports damaged files and damaged imports, and never serves them as data. */
import { assert, describe, expect, test, vi } from 'vitest';
import type { Entry } from '../../../src/storage/database/database.ts';
import { checkpointName, readFrame } from '../../../src/storage/engine/checkpoint.ts';
import { EngineItems } from '../../../src/storage/engine/engine-items.ts';
import { checkEntry } from '../../../src/storage/engine/engine-stream.ts';
import {
  emptyManifest,
  MANIFEST_KEY,
  manifestWrite,
  readManifest,
} from '../../../src/storage/engine/manifest.ts';
import { StagedEngine } from '../../../src/storage/engine/staged-engine.ts';
import { runNow } from '../../../src/storage/engine/task.ts';
import { StagingLock } from '../../../src/storage/state/staging-lock.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { page, write as writeRecords } from '../calls.ts';
import { IDENTITY, textOf } from '../records.ts';
import { called, open, readWhole, scrub, settle, write } from './engines.ts';

const ALL = { start: '', end: undefined, limit: 10, maxBytes: 1_000 };

async function filled() {
  const database = new MemoryDatabase();
  const store = await open(database, { checkpointBytes: 1 });
  write(store, { a: 'one', b: 'two' });
  await settle(store);
  return { database, store };
}

/** The records of a snapshot, without the final one that holds the metadata. */
async function exported(content: 'items' | 'history') {
  const { store } = await filled();
  const view = store.openView(undefined, content) ?? assert.fail('no view');
  const entries = await called<readonly Entry[]>((done) => readWhole(view, 1_000, done));
  return { store, entries: entries.slice(0, -1) };
}

describe('an exported state', () => {
  test('decodes to its items and their checksum', async () => {
    const { store, entries } = await exported('items');
    const decoder = new EngineItems();
    const items = entries.flatMap((entry) => decoder.take(entry) ?? []);
    expect(items.map(({ key, item }) => `${key}=${textOf(item.value)}`)).toEqual([
      'a=one',
      'b=two',
    ]);
    expect(decoder.contentSum).toBe(store.contentSum);
  });

  test('is refused if it has history where only items belong', async () => {
    const { entries } = await exported('history');
    expect(() => entries.map((entry) => new EngineItems().take(entry))).toThrow(/found a change/);
  });

  test('is refused if an intact value is under another key', async () => {
    const [, a, b] = (await exported('items')).entries;
    expect(() => a && b && checkEntry([a[0], b[1]])).toThrow(/wrong key/);
  });

  test('is not imported with an unknown record, and releases its lock', async () => {
    const lock = new StagingLock();
    const release = vi.fn<() => void>();
    vi.spyOn(lock, 'take').mockReturnValue(release);
    const staged = new StagedEngine(new MemoryDatabase(), { identity: IDENTITY, lock }, 'peer');
    const entry = [Buffer.from('z'), Buffer.of()] as const;
    await expect(called((done) => staged.add([entry], undefined, done))).rejects.toThrow(/damaged/);
    expect(release).toHaveBeenCalledOnce();
  });
});

test('a read fails if its segment was truncated', async () => {
  const { database, store } = await filled();
  for (const name of database.files.sizes.keys()) database.files.shorten(name, 4);
  await expect(page(store, { ...ALL, revision: 1 })).rejects.toThrow(/segment is truncated/);
});

test('a read of a future revision reports the current one', async () => {
  const { store } = await filled();
  expect(await page(store, { ...ALL, revision: store.meta.revision + 1 })).toEqual({
    type: 'ahead',
    revision: 1,
  });
});

test('a scrub notices a deleted manifest', async () => {
  const { database, store } = await filled();
  await writeRecords(database, [{ key: MANIFEST_KEY }]);
  await expect(called((done) => scrub(store, done))).rejects.toThrow(/is missing/);
});

test('a manifest with a valid checksum but an invalid field is damaged', () => {
  const { value } = manifestWrite({ ...emptyManifest(IDENTITY), end: Number.NaN });
  expect(() => readManifest({ get: () => value })).toThrow(/damaged.*at end/s);
});

test('an intact frame of another checkpoint is refused', async () => {
  const { database } = await filled();
  const { checkpoint } = readManifest(database) ?? assert.fail('no manifest');
  const other = { ...checkpoint, number: checkpoint.number + 1 };
  const bytes = database.files.readNow({
    name: checkpointName(checkpoint),
    position: 0,
    length: checkpoint.bytes,
  });
  await called((done) => database.files.write(checkpointName(other), 0, [bytes], done));
  expect(() =>
    runNow(
      database,
      readFrame(other, 0, () => undefined),
    ),
  ).toThrow(/misplaced frame/);
});

test('revisions count as aging once they are halfway to the history limit', async () => {
  const store = await open(new MemoryDatabase(), { historyRevisions: 10 });
  for (let count = 0; count < 8; count += 1) write(store, { a: `${count}` });
  await settle(store);
  expect([store.oldestRevision, store.agingRevision(store.timeMs)]).toEqual([0, 3]);
});

test('a read of an old revision counts keys that were since deleted and created again', async () => {
  const store = await open(new MemoryDatabase());
  const keys = Array.from({ length: 2_000 }, (_, at) => `key/${at}`);
  for (const text of ['old', undefined, 'new'])
    write(store, Object.fromEntries(keys.map((key) => [key, text])));
  await settle(store);
  const counts = [1, 2, 3].map((revision) => called((done) => store.count(ALL, revision, done)));
  expect(await Promise.all(counts)).toEqual([2_000, 0, 2_000]);
});
