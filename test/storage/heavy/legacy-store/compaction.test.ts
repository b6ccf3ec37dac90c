/** A compaction hides the history below it at once. Later flushes delete it. */
import { beforeEach, describe, expect, it } from 'vitest';
import { applyCompact } from '../../../../src/kv/revisions.ts';
import { MemoryDatabase } from '../../../harness/memory-storage/memory-database.ts';
import type { State } from '../../../../src/storage/state/state.ts';
import { flush, openState, page, scan } from '../../calls.ts';
import { IDENTITY, put } from '../../records.ts';

const REVISIONS = 10;
const COMPACTED = 6;

describe('a compaction', () => {
  let database: MemoryDatabase;
  let store: State;

  beforeEach(async () => {
    database = new MemoryDatabase();
    store = await openState(database, IDENTITY);
    for (let slot = 1; slot <= REVISIONS; slot += 1) {
      store.apply({ slot, timeMs: 0, revisions: [put('k', `${slot}`, slot)] });
    }
    await flush(store);
    const compact = { type: 'compact', revision: COMPACTED } as const;
    const { deferred = [] } = applyCompact(store, compact, { revision: REVISIONS, timeMs: 0 });
    const noted = { answers: 1, writes: deferred };
    store.apply({ slot: REVISIONS + 1, timeMs: 0, revisions: [], noted, isCompaction: true });
  });

  async function expectCompacted(): Promise<void> {
    const query = { start: '', end: undefined, limit: 10, maxBytes: 1_000 };
    expect(await page(store, { ...query, revision: COMPACTED - 1 })).toEqual({
      type: 'compacted',
      oldestRevision: COMPACTED,
    });
    expect(await page(store, { ...query, revision: COMPACTED })).toMatchObject({
      entries: [{ item: { revision: COMPACTED } }],
    });
  }

  async function recordsAt(timeMs: number): Promise<number> {
    store.apply({ slot: store.appliedUpTo + 1, timeMs, revisions: [] });
    await flush(store);
    const range = { gte: Buffer.from('i'), lt: Buffer.from('j'), limit: 1000 };
    return (await scan(database, range)).entries.length;
  }

  it('takes effect at once, and survives a restart with no later revision', async () => {
    await expectCompacted();
    await flush(store);
    store = await openState(database, IDENTITY);
    expect([store.revision, store.compactedRevision]).toEqual([REVISIONS, COMPACTED]);
    await expectCompacted();
  });

  it('deletes what a watch from its revision does not need, after a few seconds', async () => {
    expect(await recordsAt(1_000)).toBe(REVISIONS);
    // The item before the change at the compaction's revision stays.
    expect(await recordsAt(10_000)).toBe(REVISIONS - COMPACTED + 2);
    await expectCompacted();
  });
});
