/** The wall-clock times of the history, and what a long history costs. */
import { expect, test } from 'vitest';
import { importEntry } from '../../../src/storage/engine/engine-stream.ts';
import type { Entry } from '../../../src/storage/database/database.ts';
import type { Engine } from '../../../src/storage/engine/engine.ts';
import { readManifest } from '../../../src/storage/engine/manifest.ts';
import type { Changes, ClockReading } from '../../../src/storage/state/state.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { flush } from '../calls.ts';
import { bytes } from '../records.ts';
import { called, open, readWhole, settle } from './engines.ts';

const NOON = Date.UTC(2026, 2, 1, 12);
const DAY_MS = 86_400_000;

/** One revision, `afterMs` of cluster time after the last. */
function writeAt(engine: Engine, wallMs: number, afterMs = 1): void {
  const revision = engine.revision + 1;
  const item = {
    value: bytes('v'.repeat(50)),
    contentType: '',
    createRevision: 1,
    revision,
    version: revision,
  };
  const revisions = [{ revision, writes: [{ key: 'k', item }] }];
  engine.apply({
    slot: engine.appliedUpTo + 1,
    timeMs: engine.timeMs + afterMs,
    wallMs,
    revisions,
  });
}

/** The revisions that match the time `ms` after noon. */
function matches(
  timeline: Engine['timeline'],
  ms: number,
  now?: ClockReading,
): number[] | undefined {
  return timeline?.revisionsAt(NOON + ms, now).map(({ revision }) => revision);
}

test('times survive a restart and a snapshot, and changes from before level 5 have none', async () => {
  const database = new MemoryDatabase();
  const engine = await open(database);
  for (const wallMs of [0, NOON, NOON + 250, NOON + 5_000]) writeAt(engine, wallMs);
  await settle(engine);
  const copy = await open(new MemoryDatabase());
  const view = engine.openView();
  const entries = await called<readonly Entry[]>((done) => view && readWhole(view, 100, done));
  for (const entry of entries.slice(0, -1)) importEntry(copy, entry);
  copy.endImport(engine.meta);
  for (const { timeline } of [engine, copy, await open(database)]) {
    expect([1, 2, 3, 4].map((revision) => timeline?.wallMsOf(revision))).toEqual([
      undefined,
      NOON,
      NOON + 250,
      NOON + 5_000,
    ]);
    expect([-1, 0, 249, 250, DAY_MS].map((ms) => matches(timeline, ms))).toEqual([
      [1],
      [2],
      [2],
      [3],
      [4],
    ]);
  }
});

test("a leader's wrong clock does not affect the state, but makes times ambiguous", async () => {
  const [right, wrong] = [await open(new MemoryDatabase()), await open(new MemoryDatabase())];
  for (const at of [0, 1, 2, 3, 4]) {
    writeAt(right, NOON + 1_000 * at);
    writeAt(wrong, [1, NOON + 999 * DAY_MS][at] ?? NOON + 1_000 * at);
  }
  await settle(wrong);
  expect([wrong.hash, wrong.oldestRevision]).toEqual([right.hash, 0]);
  expect(matches(right.timeline, 3_500)).toEqual([4]);
  expect(matches(wrong.timeline, 3_500)).toEqual([1, 2, 4]);
});

test('a clock that went back is noticed even if the writes have ascending times', async () => {
  const engine = await open(new MemoryDatabase());
  // One write a minute. Between the second and the third, the clock goes back by 20 s.
  for (const s of [0, 60, 100, 160]) writeAt(engine, NOON + 1_000 * s, 60_000);
  const { timeline, timeMs } = engine;
  expect([39, 40, 80, 119, 120, 150].map((s) => matches(timeline, 1_000 * s))).toEqual([
    [1],
    [1, 2],
    [2],
    [2, 3],
    [3],
    [3],
  ]);
  const now = { wallMs: NOON + 200_000, timeMs: timeMs + 60_000 };
  expect(matches(timeline, 150_000, now)).toEqual([3, 4]);
});

test('a clock that drifts or jumps ahead makes no time ambiguous', async () => {
  const engine = await open(new MemoryDatabase());
  const times = [0, 3_598_000, DAY_MS];
  for (const ms of times) writeAt(engine, NOON + ms, 3_600_000);
  expect(times.map((ms) => matches(engine.timeline, ms))).toEqual([[1], [2], [3]]);
});

test('a long history has one span a second, serves a watch, and is cleaned when it expires', async () => {
  const database = new MemoryDatabase();
  const options = {
    historyMs: DAY_MS,
    recentSpans: 10,
    segmentBytes: 256_000,
    checkpointBytes: 10_000,
  };
  let engine = await open(database, options);
  for (let at = 1; at <= 1_000; at += 1) {
    writeAt(engine, NOON + 100 * at, 100);
    await flush(engine);
  }
  expect(readManifest(database)?.spans).toBeLessThan(120);
  engine = await open(database, options);
  expect(engine.timeline?.revisionsAt(NOON + 5_500)).toEqual([
    { revision: 50, wallMs: NOON + 5_000 },
  ]);
  const query = {
    after: 3,
    range: { start: '', end: undefined },
    withBefore: false,
    limit: 5_000,
    maxBytes: 1e9,
  };
  const page = await called<Changes>((done) => engine.changes(query, done));
  expect(page).toMatchObject({
    changes: Array.from({ length: 997 }, (_, at) => ({ revision: at + 4 })),
  });
  expect(readManifest(database)?.segments.length).toBeGreaterThan(4);
  writeAt(engine, NOON + 2 * DAY_MS, 2 * DAY_MS);
  await settle(engine);
  expect(readManifest(database)?.segments).toHaveLength(1);
  expect(matches(engine.timeline, DAY_MS)).toEqual([1_000]);
});

test('an early cut survives a restart, and ends by the new historyMs', async () => {
  const database = new MemoryDatabase();
  const engine = await open(database, { historyMs: DAY_MS, historyRevisions: 2 });
  for (let count = 0; count < 5; count += 1) writeAt(engine, NOON);
  await settle(engine);
  const cut = { cause: 'historyRevisions', revision: 3, untilWallMs: NOON + DAY_MS / 2 };
  expect(engine.timeline?.earlyCut).toEqual(cut);
  expect((await open(database, { historyMs: DAY_MS })).timeline?.earlyCut).toEqual(cut);
  const modest = await open(database, { historyMs: 2_000 });
  expect(modest.timeline?.earlyCut?.untilWallMs).toBe(NOON + 1_000);
});
