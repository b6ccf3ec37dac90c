import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Entry } from '../../../src/storage/database/database.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { importEntry } from '../../../src/storage/engine/engine-stream.ts';
import type { Engine } from '../../../src/storage/engine/engine.ts';
import { readManifest } from '../../../src/storage/engine/manifest.ts';
import { type EngineOptions, openEngine } from '../../../src/storage/engine/open-engine.ts';
import { parseMeta } from '../../../src/storage/state/state-meta.ts';
import { flush, page } from '../calls.ts';
import { IDENTITY, textOf } from '../records.ts';
import { Run } from '../state/random-run.ts';
import { open, readWhole, scrub } from '../engine/engines.ts';

const options = fc.record({
  cacheBytes: fc.constantFrom(0, 1500, 100_000),
  historyMs: fc.constantFrom(30, 100, 1000),
  joinedWrites: fc.constantFrom(0, 2, 100),
  segmentBytes: fc.constantFrom(1, 300, 4000),
  checkpointBytes: fc.constantFrom(1, 500, 100_000),
  spanBytes: fc.constantFrom(1, 200, 100_000),
  workBytes: fc.constantFrom(1, 300, 100_000),
  pageEntries: fc.constantFrom(2, 3, 100),
});

test('the engine agrees with a plain model while it flushes, cleans and loses power', async () => {
  const seen = { pages: 0, changes: 0, history: 0, counted: 0, crashes: 0, interrupted: 0 };
  const reached = { checkpoints: 0, removals: 0, tornEnds: 0, copies: 0, scrubs: 0 };
  const property = fc.asyncProperty(fc.nat(), options, async (seed, chosen) => {
    const copies: (readonly Entry[])[] = [];
    const run: Run = new Run(seed, {
      historyMs: chosen.historyMs,
      open: (database, done) => openEngine(database, IDENTITY, chosen, done),
      act(store) {
        scrub(store, (error) => {
          expect(error).toBeUndefined();
          reached.scrubs += 1;
        });
        const view = store.openView();
        if (view === undefined) return;
        readWhole(view, chosen.workBytes, (error, entries) => {
          expect(error).toBeUndefined();
          copies.push(entries);
        });
      },
      inspect(database) {
        const { checkpoint, segments = [] } = readManifest(database) ?? {};
        const named = segments.reduce((sum, { length }) => sum + length, checkpoint?.bytes ?? 0);
        const there = [...database.files.sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
        reached.checkpoints += Number((checkpoint?.bytes ?? 0) > 0);
        reached.removals += Number((segments[0]?.offset ?? 0) > 0);
        reached.tornEnds += Number(there > named);
      },
    });
    for (let steps = 0; steps < 600; steps += 1) run.step();
    run.drain();
    for (const entries of copies) await expectCopy(entries, run, chosen, seed);
    reached.copies += copies.length;
    seen.pages += run.pagesRead;
    seen.changes += run.changesRead;
    seen.history += run.historyRead;
    seen.counted += run.counted;
    seen.crashes += run.crashes;
    seen.interrupted += run.interrupted;
  });
  // Removals are the rarest: one a run on average, but most runs have none.
  await fc.assert(property, { numRuns: 140 });
  expect(Object.entries({ ...seen, ...reached }).filter(([, count]) => count <= 50)).toEqual([]);
});

/** Imports as a snapshot's receiver does: a flush after each chunk, and a crash after some. */
async function imported(
  entries: readonly Entry[],
  sizes: EngineOptions,
  chunkEntries: number,
): Promise<Engine> {
  const database = new MemoryDatabase();
  let copy = await open(database, sizes);
  for (let at = 0; at < entries.length; at += chunkEntries) {
    for (const entry of entries.slice(at, at + chunkEntries)) importEntry(copy, entry);
    // The last chunk is flushed only after the import has ended.
    if (at + chunkEntries >= entries.length) break;
    copy.progress = `after ${at}`;
    await flush(copy);
    if (at % (5 * chunkEntries) !== 0) continue;
    database.crash();
    copy = await open(database, sizes);
    // A flush with nothing new does the maintenance that waits while writes arrive.
    await flush(copy);
  }
  return copy;
}

/** A view is of durable slots, so no crash has taken them from the model. */
async function expectCopy(
  entries: readonly Entry[],
  { model }: Run,
  sizes: EngineOptions,
  seed: number,
): Promise<void> {
  const keys = entries.map(([key]) => Buffer.from(key));
  expect(keys).toEqual(keys.toSorted((one, other) => one.compare(other)));
  const { meta } = parseMeta(entries.at(-1)?.[1] ?? Buffer.of());
  const copy = await imported(entries.slice(0, -1), sizes, 1 + (seed % 16));
  copy.endImport(meta);
  expect(copy.contentSum).toBe(meta.contentSum);
  for (const revision of [meta.oldestRevision, meta.revision]) {
    const found = await page(copy, {
      start: '',
      end: undefined,
      revision,
      limit: 99,
      maxBytes: 9999,
    });
    const texts =
      found.type === 'page' && found.entries.map((it) => [it.key, textOf(it.item.value)]);
    expect(texts).toEqual(model.page(revision, '', undefined, 99).entries);
  }
}
