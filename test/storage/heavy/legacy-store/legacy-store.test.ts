import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LONG_ITEM_RANGE } from '../../../../src/storage/legacy-store/long-items.ts';
import { openLegacyStore } from '../../../../src/storage/legacy-store/open-legacy-store.ts';
import { problemInLongItems } from '../../../harness/simulator/ghost/long-items.ts';
import { IDENTITY } from '../../records.ts';
import { Run } from '../../state/random-run.ts';

describe('the state store against a plain model', () => {
  it('agrees at every kept revision while it flushes, prunes and crashes', () => {
    const seen = { pagesRead: 0, pagesCompacted: 0, crashes: 0, forgot: 0, interrupted: 0 };
    const told = { changesRead: 0, changesCompacted: 0, historyRead: 0, longItems: 0 };
    const options = fc.record({
      cacheBytes: fc.constantFrom(0, 1500, 100_000),
      historyMs: fc.constantFrom(30, 100, 1000),
      historyDeletions: fc.constantFrom(1, 5, 100),
      changeListBytes: fc.constantFrom(1, 50, 100_000),
      joinedWrites: fc.constantFrom(0, 2, 100),
      longItemBytes: fc.constantFrom(1, 50, 100_000),
    });
    fc.assert(
      fc.property(fc.nat(), options, (seed, chosen) => {
        // Until the run raises the level, no item is long.
        let longBytes = Number.POSITIVE_INFINITY;
        const run = new Run(seed, {
          historyMs: chosen.historyMs,
          open(database, done) {
            openLegacyStore(database, IDENTITY, { ...chosen, longBytes: () => longBytes }, done);
          },
          act() {
            longBytes = chosen.longItemBytes;
          },
          inspect(database) {
            const content = database.durableCopy();
            expect(problemInLongItems(content)).toBeUndefined();
            const { gte, lt } = LONG_ITEM_RANGE;
            told.longItems += [...content.range(gte, lt, false)].length;
          },
        });
        for (let steps = 0; steps < 400; steps += 1) run.step();
        run.drain();
        seen.pagesRead += run.pagesRead;
        seen.pagesCompacted += run.pagesCompacted;
        seen.crashes += run.crashes;
        seen.interrupted += run.interrupted;
        told.changesRead += run.changesRead;
        told.changesCompacted += run.changesCompacted;
        told.historyRead += run.historyRead;
        if (run.store.oldestRevision > 0) seen.forgot += 1;
      }),
      { numRuns: 150 },
    );
    expect(seen.pagesRead).toBeGreaterThan(1000);
    expect(told.changesRead).toBeGreaterThan(1000);
    expect(told.changesCompacted).toBeGreaterThan(50);
    expect(told.historyRead).toBeGreaterThan(1000);
    expect(told.longItems).toBeGreaterThan(1000);
    expect(seen.pagesCompacted).toBeGreaterThan(100);
    expect(seen.crashes).toBeGreaterThan(50);
    expect(seen.forgot).toBeGreaterThan(50);
    expect(seen.interrupted).toBeGreaterThan(1000);
  });
});
