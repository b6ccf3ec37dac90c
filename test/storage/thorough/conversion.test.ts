/** The conversion of a legacy store, on a disk that loses power. */
import { expect, test } from 'vitest';
import type { Write } from '../../../src/kv/apply-context.ts';
import type { Item } from '../../../src/kv/item.ts';
import { systemKey } from '../../../src/kv/system-records.ts';
import type { Entry } from '../../../src/storage/database/database.ts';
import { DamagedStateError } from '../../../src/storage/database/storage-error.ts';
import type { Engine } from '../../../src/storage/engine/engine.ts';
import { type Outcome, resultOf, run, type Task } from '../../../src/storage/engine/task.ts';
import { META_KEY } from '../../../src/storage/state/state-meta.ts';
import type { Changes } from '../../../src/storage/state/state.ts';
import { clearRemains, convert, holdsLegacyStore } from '../../../src/upgrade/conversion.ts';
import { needsOf } from '../../../src/upgrade/legacy-store/needs.ts';
import { currentKey } from '../../../src/upgrade/legacy-store/records.ts';
import { legacyRecordsOf, writesOf } from '../../harness/memory-storage/legacy-writer.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { finished, flush, openState, page, scan, write } from '../calls.ts';
import { seededRandom } from '../random.ts';
import { IDENTITY } from '../records.ts';

const NAMES = ['', 'a\0b', '\xff', ...Array.from({ length: 12 }, (_, at) => `k${at}`)];
const KEYS = [...NAMES, systemKey('one'), systemKey('two\0')];
const ALL = { start: '', end: undefined, limit: 1e6, maxBytes: 1e9 } as const;
const SMALL = { workBytes: 600, segmentBytes: 32 * 1024, spanBytes: 256, pageEntries: 4 };
const OLD_RECORDS = { gte: Buffer.from('g'), lt: Buffer.from('z'), limit: 1 };

/** Puts, deletions and expiries, with short and long values. Its history lacks the first ones. */
async function original(seed: number): Promise<{ engine: Engine; records: readonly Entry[] }> {
  const random = seededRandom(seed);
  const database = new MemoryDatabase();
  const engine = await openState(database, IDENTITY, { historyRevisions: 80, spanBytes: 256 });
  const writeOf = (key: string, revision: number): Write => {
    const before = engine.item(key);
    if (before !== undefined && random() < 0.3)
      return { key, item: undefined, isExpired: random() < 0.5 };
    const value = Buffer.from(`${revision}`.padEnd(random() < 0.3 ? 200 : 5));
    const [createRevision, version] = [before?.createRevision ?? revision, before?.version ?? 0];
    const item: Item = {
      value,
      contentType: 'a/b',
      createRevision,
      revision,
      version: version + 1,
    };
    return { key, item };
  };
  for (let slot = 1; slot <= 120; slot += 1) {
    const revision = engine.revision + 1;
    const writes = KEYS.filter(() => random() < 0.25).map((key) => writeOf(key, revision));
    engine.apply({
      slot,
      timeMs: slot,
      revisions: writes.length > 0 ? [{ revision, writes }] : [],
    });
    await flush(engine);
  }
  expect(engine.oldestRevision).toBeGreaterThan(0);
  return { engine, records: await finished(database, legacyRecordsOf(engine, { longBytes: 100 })) };
}

/** What a replica does at its start. */
function* start(database: MemoryDatabase): Task<void> {
  if (holdsLegacyStore(database)) yield* convert(database, IDENTITY, SMALL, () => undefined);
  yield* clearRemains(database);
}

async function contentOf(engine: Engine): Promise<string> {
  const { appliedUpTo, hash, oldestRevision: after, revision } = engine;
  const pages = await Promise.all(
    [after, revision].map((at) => page(engine, { ...ALL, revision: at })),
  );
  const query = { after, range: ALL, withBefore: true, ...ALL };
  const changes = await finished(
    new MemoryDatabase(),
    resultOf<Changes>((done) => engine.changes(query, done)),
  );
  expect(changes).toMatchObject({ upTo: revision });
  return JSON.stringify([appliedUpTo, hash, after, pages, changes], (_, value: unknown) =>
    value instanceof Uint8Array ? Buffer.from(value) : value,
  );
}

test.for([1, 2, 3])('a power cut at any step loses nothing (seed %i)', async (seed) => {
  const { engine, records } = await original(seed);
  const expected = await contentOf(engine);
  const random = seededRandom(-seed);
  const cutIn = new Set<string>();
  const ended: Outcome<void>[] = [];
  for (let steps = 1; ended.length === 0; steps += 1) {
    let queue: (() => void)[] | undefined;
    const schedule = (complete: () => void) =>
      void (queue?.push(complete) ?? queueMicrotask(complete));
    const database = new MemoryDatabase({ schedule });
    await write(database, writesOf(records));
    queue = [];
    run(database, start(database), (outcome) => ended.push(outcome));
    // Most steps are lookups, which change nothing.
    for (let left = steps; left > 0 && queue.length > 0;) {
      const isWriting = queue.length === 1;
      queue.shift()?.();
      if (isWriting) left -= 1;
    }
    expect(ended).toEqual(queue.length > 0 ? [] : [{ result: undefined }]);
    database.crash({
      survives: () => random() < 0.5,
      choose: (below) => Math.floor(random() * below),
    });
    queue = undefined;
    cutIn.add(
      `${holdsLegacyStore(database)} ${database.files.sizes.size > 0} ${database.get(META_KEY) !== undefined}`,
    );
    await finished(database, start(database));
    expect(await contentOf(await openState(database, IDENTITY))).toBe(expected);
    expect((await scan(database, OLD_RECORDS)).entries).toEqual([]);
  }
  // Before the copy, during it, after it, and while the old records go.
  expect(cutIn.size).toBe(4);
});

test('the estimate covers what the engine takes', async () => {
  const database = new MemoryDatabase();
  await write(database, writesOf((await original(4)).records));
  const { diskBytes } = await finished(database, needsOf(database));
  await finished(database, start(database));
  const takenBytes = [...database.files.sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
  expect(takenBytes / diskBytes).toBeGreaterThan(0.25);
  expect(takenBytes / diskBytes).toBeLessThan(1);
});

test('a store that lacks a current item, a large value or its meta record is damaged', async () => {
  const { engine, records } = await original(5);
  const key = NAMES.find((name) => engine.item(name) !== undefined) ?? '';
  const long = records.findLast(([recordKey]) => recordKey[0] === 'v'.charCodeAt(0))?.[0];
  for (const lost of [currentKey(key), long ?? Buffer.of(), META_KEY]) {
    const database = new MemoryDatabase();
    await write(database, [...writesOf(records), { key: lost }]);
    await expect(finished(database, start(database))).rejects.toThrow(DamagedStateError);
  }
});
