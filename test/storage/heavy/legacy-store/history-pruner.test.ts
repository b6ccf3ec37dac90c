/** Limits of the history: revisions, bytes and age. */
import { beforeEach, describe, expect, it } from 'vitest';
import { MemoryDatabase } from '../../../harness/memory-storage/memory-database.ts';
import type { StateOptions } from '../../../../src/storage/state/state-options.ts';
import type { State } from '../../../../src/storage/state/state.ts';
import { flush, openState, page, scan } from '../../calls.ts';
import { IDENTITY, put } from '../../records.ts';

const SLOTS = 60;
const KEYS = 3;
const VALUE_BYTES = 100;
/** Deletion lags behind by the lists that were not read yet. */
const LAG = 4;

describe('history', () => {
  let database: MemoryDatabase;
  let store: State;
  let slot: number;

  beforeEach(() => {
    database = new MemoryDatabase();
    slot = 0;
  });

  async function write(options: StateOptions, slots = SLOTS, perRestart = SLOTS): Promise<void> {
    for (let left = slots; left > 0; left -= 1) {
      if (slot % perRestart === 0) store = await openState(database, IDENTITY, options);
      slot += 1;
      const value = `${slot}`.padEnd(VALUE_BYTES, '.');
      store.apply({ slot, timeMs: slot, revisions: [put(`k${slot % KEYS}`, value, slot)] });
      await flush(store);
    }
  }

  async function superseded(): Promise<number> {
    const range = { gte: Buffer.from('i'), lt: Buffer.from('j'), limit: 1000 };
    return (await scan(database, range)).entries.length - KEYS;
  }

  it('is kept completely while it is within its limits', async () => {
    await write({ historyMs: SLOTS + 1, historyRevisions: SLOTS + 1 });
    expect(store.oldestRevision).toBe(0);
    expect(await superseded()).toBe(SLOTS - KEYS);
  });

  it('is limited to a number of revisions', async () => {
    await write({ historyRevisions: 20 });
    expect(SLOTS - store.oldestRevision).toBeGreaterThanOrEqual(20);
    expect(SLOTS - store.oldestRevision).toBeLessThanOrEqual(20 + LAG);
  });

  it.each([SLOTS, 7])(
    'is limited to a number of bytes, even with a restart every %i slots',
    async (perRestart) => {
      await write({ historyBytes: 20 * VALUE_BYTES }, SLOTS, perRestart);
      const kept = SLOTS - store.oldestRevision;
      // Each item is a bit longer than its value.
      expect(kept).toBeGreaterThanOrEqual(13);
      expect(kept).toBeLessThanOrEqual(20 + LAG);
      expect(await superseded()).toBe(kept);
    },
  );

  it.each([1, 300, 100_000])(
    'is deleted by whole revisions, with change lists of %i bytes',
    async (changeListBytes) => {
      const options = { historyRevisions: 2, historyDeletions: 1, changeListBytes };
      const keys = Array.from({ length: 100 }, (_, at) => `k${at}`);
      store = await openState(database, IDENTITY, options);
      for (let revision = 1; revision <= 20; revision += 1) {
        const writes = keys.flatMap((key) => put(key, `${revision}`, revision).writes);
        store.apply({ slot: revision, timeMs: 0, revisions: [{ revision, writes }] });
        await flush(store);
        if (revision % 6 === 0) store = await openState(database, IDENTITY, options);
      }
      const range = { gte: Buffer.from('h'), lt: Buffer.from('j'), limit: 10_000 };
      const { entries } = await scan(database, range);
      const lists = entries.filter(([key]) => key[0] === Buffer.from('h')[0]);
      const longest = Math.max(...lists.map(([, value]) => value.length));
      expect(longest).toBeLessThan(Math.min(changeListBytes, 1_800) + 50);
      const kept = 20 - store.oldestRevision;
      expect(kept).toBeLessThanOrEqual(2 + LAG);
      expect(entries.length - lists.length).toBe(keys.length * (1 + kept));
      const revisions = new Set(lists.map(([key]) => Buffer.from(key).readBigUInt64BE(1)));
      expect(revisions.size).toBe(kept);
    },
  );

  it.each([{ historyMs: 32 }, { historyRevisions: 32 }, { historyBytes: 42 * VALUE_BYTES }])(
    'reports the revisions that are halfway to a limit, with %o',
    async (options) => {
      await write(options);
      const young = SLOTS - store.agingRevision(SLOTS);
      expect(Math.abs(young - (SLOTS - store.oldestRevision) / 2)).toBeLessThanOrEqual(LAG);
    },
  );

  it('ages without writes, and from its oldest change after a restart', async () => {
    await write({ historyMs: 1000 });
    store = await openState(database, IDENTITY, { historyMs: 1000 });
    expect([501, 502].map((nowMs) => store.agingRevision(nowMs))).toEqual([0, SLOTS]);
  });

  it.each([
    { valueBytes: 100, oldest: [1, 1, 2] },
    { valueBytes: 17_000_000, oldest: [2, 2, 2] },
  ])('keeps a small last revision until the next is old: %o', async ({ oldest, valueBytes }) => {
    store = await openState(database, IDENTITY, { historyMs: 20 });
    const seen = [];
    for (const [at, timeMs] of [1, 2, 3, 100, 120, 121].entries()) {
      const revision = [1, 2, undefined, 3, 4, 5][at];
      const value = at === 0 ? 'x'.repeat(valueBytes) : 'v';
      const revisions = revision === undefined ? [] : [put('k', value, revision)];
      store.apply({ slot: at + 1, timeMs, revisions });
      await flush(store);
      if (timeMs >= 100) seen.push(store.oldestRevision);
    }
    expect(seen).toEqual(oldest);
  });

  it('is limited in age', async () => {
    await write({ historyMs: 20 });
    const kept = SLOTS - store.oldestRevision;
    expect(kept).toBeGreaterThanOrEqual(20);
    expect(kept).toBeLessThanOrEqual(20 + LAG);
    const oldest = { start: '', end: undefined, revision: store.oldestRevision, limit: 9 };
    expect((await page(store, { ...oldest, maxBytes: 9999 })).type).toBe('page');
  });
});
