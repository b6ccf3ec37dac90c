import { describe, expect, it, type MockInstance, onTestFinished, vi } from 'vitest';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { DamagedStateError } from '../../../src/storage/database/storage-error.ts';
import { Contents } from '../../../src/storage/engine/contents.ts';
import { MANIFEST_KEY } from '../../../src/storage/engine/manifest.ts';
import { discardEngine, openEngine } from '../../../src/storage/engine/open-engine.ts';
import type { Changes, State } from '../../../src/storage/state/state.ts';
import { EMPTY_META } from '../../../src/storage/state/state-meta.ts';
import type { StatePart } from '../../../src/storage/state/state-view.ts';
import { KeyIndex } from '../../../src/storage/engine/index/key-index.ts';
import { scanRange } from '../../../src/storage/database/scans.ts';
import { SPAN_KEYS } from '../../../src/storage/engine/history.ts';
import { flush, page, write as writeRecords } from '../calls.ts';
import { IDENTITY, textOf } from '../records.ts';
import { engineStatus } from '../state-kinds.ts';
import { called, open, scrub, settle, write } from '../engine/engines.ts';

const ALL = { start: '', end: undefined };
const SMALL = { segmentBytes: 8192, checkpointBytes: 4096, workBytes: 2048, spanBytes: 256 };

function diskBytes(database: MemoryDatabase): number {
  return [...database.files.sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
}

function numbered(count: number, text: string | undefined): Record<string, string | undefined> {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`key/${at}`, text]));
}

/** The most calls of `work` with no call of `defer` between them. */
function mostInOneTurn(work: MockInstance, defer: MockInstance): number {
  const turns = [0, ...defer.mock.invocationCallOrder];
  const calls = work.mock.invocationCallOrder;
  const counts = turns.map(
    (from, at) => calls.filter((call) => call > from && call < (turns[at + 1] ?? Infinity)).length,
  );
  return Math.max(...counts);
}

function changesAfter(store: State, after: number): Promise<Changes> {
  const query = { after, range: ALL, withBefore: true, limit: 10, maxBytes: 1000 };
  return called((done) => store.changes(query, done));
}

describe('the engine', () => {
  it('reads nothing for a put, a delete or a count', async () => {
    const database = new MemoryDatabase();
    const store = await open(database);
    write(store, numbered(100, 'old'));
    await settle(store);
    const reads = [vi.spyOn(database.files, 'read'), vi.spyOn(database.files, 'readNow')];
    write(store, { 'key/1': 'new', 'key/2': undefined, other: 'new' });
    expect(await called((done) => store.count(ALL, 1, done))).toBe(100);
    expect(await called((done) => store.count({ start: 'key/', end: 'l' }, 2, done))).toBe(99);
    for (const read of reads) expect(read).not.toHaveBeenCalled();
  });

  it('computes the hash of a state after that state has changed', async () => {
    const store = await open(new MemoryDatabase());
    write(store, { a: 'old' });
    const [hash, hashOf] = [store.hash, store.hashLater()];
    write(store, { a: 'new' });
    expect(store.hash).not.toBe(hash);
    expect(hashOf()).toBe(hash);
  });

  it('reads only a few records for an old version of a busy key', async () => {
    const database = new MemoryDatabase();
    const store = await open(database);
    for (let at = 1; at <= 20_000; at += 1) write(store, { lock: at % 2 ? `${at}` : undefined });
    await settle(store);
    const read = vi.spyOn(database.files, 'read');
    for (const revision of [1, 4_321, 19_001]) {
      read.mockClear();
      const found = await page(store, { ...ALL, revision, limit: 1, maxBytes: 1 });
      expect(found.type === 'page' && textOf(found.entries[0]?.item.value)).toBe(`${revision}`);
      expect(read.mock.calls.length).toBeLessThan(150);
    }
  });

  it('does not block after `load`', async () => {
    const database = new MemoryDatabase();
    const earlier = await open(database);
    write(earlier, numbered(600, 'value'));
    await settle(earlier);
    const store = await open(database, { cacheBytes: 4_000_000 });
    const keys = Object.keys(numbered(601, ''));
    expect(keys.filter((key) => store.isInMemory(key))).toEqual(['key/600']);
    await called((done) => store.load(keys, done));
    const readNow = vi.spyOn(database.files, 'readNow');
    expect(keys.filter((key) => textOf(store.item(key)?.value) === 'value')).toHaveLength(600);
    expect(readNow).not.toHaveBeenCalled();
  });

  it('caches few values that nobody reads, and more for each read that has missed', async () => {
    const store = await open(new MemoryDatabase(), { cacheBytes: 1_000_000 });
    const values = numbered(500, 'x'.repeat(1_000));
    const keys = Object.keys(values);
    const cachedAfterWriting = async (): Promise<number> => {
      write(store, values);
      await settle(store);
      return keys.filter((key) => store.isInMemory(key)).length;
    };
    const unread = await cachedAfterWriting();
    expect(unread).toBeGreaterThan(10);
    expect(unread).toBeLessThan(16);
    expect(await cachedAfterWriting()).toBe(unread);
    await called((done) =>
      store.load(keys.filter((key) => !store.isInMemory(key)).slice(0, 1), done),
    );
    const earned = (await cachedAfterWriting()) - unread;
    expect(earned).toBeGreaterThan(60);
    expect(earned).toBeLessThan(70);
  });

  it('reads a whole revision, however many keys it changed', async () => {
    const store = await open(new MemoryDatabase());
    write(store, numbered(10_000, 'x'.repeat(200)));
    write(store, numbered(10_000, undefined));
    write(store, { later: 'y' });
    await settle(store);
    const found = await changesAfter(store, 1);
    expect(found).toMatchObject({ upTo: 2, changes: { length: 10_000 } });
    const before =
      found.type === 'changes' ? found.changes.map((it) => it.before?.value.length) : [];
    expect(new Set(before)).toEqual(new Set([200]));
    expect(await called((done) => store.count(ALL, 1, done))).toBe(10_000);
  });
});

describe('maintenance', () => {
  it('keeps disk and memory use bounded under endless overwrites and deletions', async () => {
    const database = new MemoryDatabase();
    const store = await open(database, { ...SMALL, historyRevisions: 50 });
    const sizes: { disk: number; memory: number }[] = [];
    for (let at = 0; at < 12_000; at += 1) {
      // One key in a hundred stays as it is for long, so that no segment dies by itself.
      const key = at % 100 === 0 ? `cold/${at % 3000}` : `hot/${at % 7}`;
      write(store, { [key]: 'x'.repeat(50), [`job/${at}`]: 'new', [`job/${at - 3}`]: undefined });
      if (at % 10 === 0) await flush(store);
      sizes.push({ disk: diskBytes(database), memory: store.memoryBytes });
    }
    const most = (of: typeof sizes, what: 'disk' | 'memory') =>
      Math.max(...of.map((it) => it[what]));
    expect(most(sizes.slice(8000), 'disk')).toBeLessThan(1.2 * most(sizes.slice(0, 4000), 'disk'));
    expect(most(sizes, 'disk')).toBeLessThan(60_000);
    expect(most(sizes.slice(8000), 'memory')).toBeLessThanOrEqual(
      most(sizes.slice(0, 4000), 'memory'),
    );
    await settle(store);
    expect((await open(database)).hash).toBe(store.hash);
  });

  it('frees disk and memory when the keys are deleted', async () => {
    const database = new MemoryDatabase();
    const store = await open(database, { ...SMALL, historyRevisions: 1 });
    write(store, numbered(5_000, 'x'.repeat(100)));
    const full = store.memoryBytes;
    write(store, numbered(5_000, undefined));
    write(store, { last: 'one' });
    await settle(store);
    // What may stay is one segment, and a checkpoint of up to twice the smallest index.
    expect(diskBytes(database)).toBeLessThan(SMALL.segmentBytes + 2 * store.memoryBytes);
    expect(store.memoryBytes).toBeLessThan(full / 10);
    expect((await open(database)).size).toEqual({ keys: 1, bytes: 7 });
  });

  it('moves many small items of a dead segment in several turns', async () => {
    const database = new MemoryDatabase();
    const store = await open(database, { historyRevisions: 1 });
    const keep = vi.spyOn(Contents.prototype, 'keep');
    onTestFinished(() => keep.mockRestore());
    const defer = vi.spyOn(database, 'defer');
    write(store, { ...numbered(3_000, 'x'), large: 'x'.repeat(8_000_000) });
    await settle(store);
    write(store, { large: undefined });
    write(store, { last: 'one' });
    await settle(store);
    expect(keep.mock.calls.length).toBeGreaterThanOrEqual(3_000);
    expect(mostInOneTurn(keep, defer)).toBeLessThanOrEqual(512);
    expect((await open(database)).hash).toBe(store.hash);
  });

  it('copies the pages of a checkpoint in several turns', async () => {
    const database = new MemoryDatabase();
    const store = await open(database, { checkpointBytes: 4096 });
    const exportPage = vi.spyOn(KeyIndex.prototype, 'exportPage');
    onTestFinished(() => exportPage.mockRestore());
    const defer = vi.spyOn(database, 'defer');
    write(store, numbered(15_000, 'x'));
    await settle(store);
    expect(exportPage.mock.calls.length).toBeGreaterThan(64);
    expect(mostInOneTurn(exportPage, defer)).toBeLessThanOrEqual(33);
    expect((await open(database)).hash).toBe(store.hash);
  });

  it('ends a part of a snapshot after 4,096 entries, however small they are', async () => {
    const store = await open(new MemoryDatabase());
    write(store, numbered(5_000, ''));
    await settle(store);
    const view = store.openView();
    const read = (after?: Uint8Array) =>
      called<StatePart>((done) => view?.read(after, 1_000_000, done));
    const first = await read();
    expect(first).toMatchObject({ entries: { length: 4_096 }, more: true });
    const second = await read(first.entries.at(-1)?.[0]);
    const keys = [...first.entries, ...second.entries].map(([key]) => key);
    expect(keys.filter((key) => key[0] === 'c'.charCodeAt(0))).toHaveLength(5_000);
    expect(second.more).toBe(false);
  });

  it('pins the history only while a view is open', async () => {
    const store = await open(new MemoryDatabase(), { ...SMALL, historyRevisions: 1 });
    write(store, { key: 'first' });
    await settle(store);
    const view = store.openView();
    for (let at = 0; at < 10; at += 1) write(store, { key: 'later' });
    await settle(store);
    expect(store.oldestRevision).toBe(0);
    view?.close();
    await settle(store);
    expect(store.oldestRevision).toBe(10);
  });

  it('expires history by size', async () => {
    const store = await open(new MemoryDatabase(), { ...SMALL, historyBytes: 2_000 });
    for (let at = 0; at < 100; at += 1) write(store, { key: 'x'.repeat(100) });
    await settle(store);
    expect(store.historyBytes).toBeGreaterThan(1_500);
    expect(store.historyBytes).toBeLessThanOrEqual(2_000);
    expect((await changesAfter(store, store.oldestRevision - 1)).type).toBe('compacted');
    expect((await changesAfter(store, store.oldestRevision)).type).toBe('changes');
  });
});

async function filled(): Promise<{ database: MemoryDatabase; store: State }> {
  const database = new MemoryDatabase();
  const store = await open(database, { ...SMALL, checkpointBytes: 300 });
  for (let at = 0; at < 12; at += 1) write(store, { [`key/${at % 5}`]: `value ${at}` });
  await settle(store);
  return { database, store };
}

describe('damage', () => {
  it('is found by the scrub in every byte of every file', async () => {
    const { database, store } = await filled();
    const files = database.files.durableCopy();
    expect([...files.keys()].join()).toMatch(/segment.*checkpoint|checkpoint.*segment/);
    for (const [name, content] of files) {
      for (const [at, byte] of content.entries()) {
        database.files.damage(name, at, Buffer.of(byte ^ (1 << (at % 8))));
        await expect(called((done) => scrub(store, done))).rejects.toThrow(DamagedStateError);
        database.files.damage(name, at, Buffer.of(byte));
      }
    }
    await called((done) => scrub(store, done));
  });

  it('is found by the scrub in a revision span of the history', async () => {
    const database = new MemoryDatabase();
    const store = await open(database, SMALL);
    write(store, numbered(20, 'value'));
    await settle(store);
    const keys: Uint8Array[] = [];
    await called((done) => scanRange(database, SPAN_KEYS, ([key]) => keys.push(key) > 0, done));
    const damaged = keys.slice(0, 1).map((key) => ({ key, value: Buffer.alloc(64) }));
    await called((done) => database.write(damaged, { sync: true }, done));
    await expect(called((done) => scrub(store, done))).rejects.toThrow(
      /a revision span of the state's history/,
    );
  });

  it('includes a valid record at the wrong offset', async () => {
    const database = new MemoryDatabase();
    const store = await open(database);
    write(store, { a: 'one', b: 'two' });
    await settle(store);
    const [[name, content] = ['', Buffer.of()]] = database.files.durableCopy();
    database.files.damage(name, 0, content.subarray(content.length / 2));
    expect(() => store.item('a')).toThrow(/from another offset or state/);
    store.onDamage = vi.fn<State['onDamage']>();
    await expect(called((done) => store.load(['a'], done))).rejects.toThrow(DamagedStateError);
    expect(store.onDamage).toHaveBeenCalledOnce();
  });

  it.each([
    { of: 'another replica', identity: { ...IDENTITY, replicaId: 2 }, source: undefined },
    { of: 'another state of this replica', identity: IDENTITY, source: 'a snapshot' },
  ])('includes the segment of $of', async ({ identity, source }) => {
    const [ours, theirs] = [new MemoryDatabase(), new MemoryDatabase()];
    const other = await called<State>((done) => {
      openEngine(theirs, identity, { source }, done);
    });
    for (const store of [await open(ours), other]) {
      write(store, { key: store === other ? 'two' : 'one' });
      await settle(store);
    }
    ours.files.replace(theirs.files.durableCopy());
    await expect(open(ours)).rejects.toThrow(/from another offset or state/);
  });

  it('is found at the start if a file is missing or short, or the manifest or a revision span is lost', async () => {
    const { database } = await filled();
    const files = database.files.durableCopy();
    for (const [name, content] of files) {
      database.files.replace(new Map([...files].filter(([other]) => other !== name)));
      await expect(open(database)).rejects.toThrow(DamagedStateError);
      database.files.replace(new Map(files).set(name, content.subarray(0, -1)));
      await expect(open(database)).rejects.toThrow(DamagedStateError);
    }
    database.files.replace(files);
    await open(database);
    await writeRecords(database, [{ key: Buffer.from('f\0\0\0\0\0\0\0\0') }]);
    await expect(open(database)).rejects.toThrow(/revision spans/);
    await writeRecords(database, [{ key: MANIFEST_KEY }]);
    await expect(open(database)).rejects.toThrow(/manifest: it is missing/);
  });
});

it('a partial import is not a usable state, and can be resumed or discarded', async () => {
  const database = new MemoryDatabase();
  const engine = await open(database);
  const item = { value: Buffer.of(1), contentType: '', createRevision: 1, revision: 1, version: 1 };
  engine.progress = 'after a';
  engine.importChange({ key: 'a', item, revision: 1 }, 0);
  await flush(engine);
  expect(engineStatus(database)).toBe('importing');
  expect(await open(database)).toMatchObject({ progress: 'after a', size: { keys: 1 } });
  await called((done) => discardEngine(database, done));
  expect(engineStatus(database)).toBe('none');
  expect((await open(database)).size.keys).toBe(0);
});

it('an import whose history overwrites most items is cleaned only after it has ended', async () => {
  const database = new MemoryDatabase();
  const keys = Object.keys(numbered(400, undefined));
  const overwritten = keys.filter((_, at) => at % 4 > 0);
  const facts = { contentType: '', createRevision: 1, value: Buffer.alloc(100) };
  const engine = await open(database, SMALL);
  engine.progress = 'after the changes';
  for (const key of keys) engine.importItem(key, { ...facts, revision: 1, version: 1 });
  for (const key of overwritten)
    engine.importChange({ key, item: { ...facts, revision: 2, version: 2 }, revision: 2 }, 0);
  await settle(engine);
  const importedBytes = diskBytes(database);

  const resumed = await open(database, { ...SMALL, historyRevisions: 1 });
  await settle(resumed);
  resumed.endImport({ ...EMPTY_META, appliedUpTo: 1, oldestRevision: 1, revision: 2 });
  await settle(resumed);
  const oldest = await page(resumed, { ...ALL, revision: 1, limit: 1000, maxBytes: 1e6 });
  const versions = oldest.type === 'page' && oldest.entries.map(({ item }) => item.version);
  expect(versions).toEqual(keys.map(() => 1));

  write(resumed, { later: 'ends the imported history' });
  await settle(resumed);
  expect(diskBytes(database)).toBeLessThan(0.75 * importedBytes);
});

it.each(['goes on', 'has ended'])(
  'a first flush that is cut short claims nothing of an import that %s',
  async (stage) => {
    const database = new MemoryDatabase();
    const engine = await open(database);
    const facts = { contentType: '', createRevision: 1, revision: 1, version: 1 };
    engine.progress = 'after a';
    engine.importItem('a', { ...facts, value: Buffer.of(1) });
    if (stage === 'has ended') engine.endImport({ ...EMPTY_META, appliedUpTo: 1, revision: 1 });
    vi.spyOn(database.files, 'write').mockImplementation((_name, _position, _parts, done) => {
      database.defer(() => done(new Error('EIO')));
    });
    await expect(flush(engine)).rejects.toThrow('EIO');
    database.crash();
    expect(engineStatus(database)).toBe('importing');
    expect(await open(database)).toMatchObject({ progress: '{}', size: { keys: 0 } });
  },
);
