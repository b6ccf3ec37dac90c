/**
 * A slot that changes thousands of keys is applied and read in several turns, with the same result.
 */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Write } from '../../../../src/kv/apply-context.ts';
import { runToEnd } from '../../../../src/kv/pausable.ts';
import type { Changes, State } from '../../../../src/storage/state/state.ts';
import { MemoryDatabase } from '../../../harness/memory-storage/memory-database.ts';
import { flush, keys, openState, page } from '../../calls.ts';
import { IDENTITY, put, textOf } from '../../records.ts';
import { seededRandom } from '../../random.ts';

const KEYS = 5_000;

function keyOf(at: number): string {
  return `k${String(at).padStart(5, '0')}`;
}

function putAll(revision: number, value: string): readonly Write[] {
  const all = Array.from({ length: KEYS }, (_, at) => put(keyOf(at), value, revision).writes);
  const random = seededRandom(revision);
  return all.flat().toSorted(() => random() - 0.5);
}

describe('a slot that changes thousands of keys', () => {
  let database: MemoryDatabase;
  let store: State;

  beforeEach(async () => {
    database = new MemoryDatabase({ schedule: (run) => setImmediate(run) });
    store = await openState(database, IDENTITY);
  });

  function changes(after: number): Promise<Changes> {
    const query = { after, range: { start: '', end: undefined }, withBefore: true };
    return new Promise((resolve, reject) => {
      store.changes({ ...query, limit: 1, maxBytes: 1 }, (error, found) => {
        if (error === undefined) resolve(found);
        else reject(error);
      });
    });
  }

  it('is not visible before it is complete, and a crash leaves nothing of it', async () => {
    store.apply({ slot: 1, timeMs: 1, revisions: [{ revision: 1, writes: putAll(1, 'old') }] });
    const before = store.hash;
    const steps = store.applySteps({
      slot: 2,
      timeMs: 2,
      revisions: [{ revision: 2, writes: putAll(2, 'new') }],
    });
    for (let left = KEYS / 2; left > 0; left -= 1) expect(steps.next().done).toBe(false);
    expect([store.hash, store.revision, store.appliedUpTo]).toEqual([before, 1, 1]);
    await flush(store);
    expect(textOf(store.item(keyOf(7))?.value)).toBe('old');
    expect(await changes(1)).toEqual({ type: 'changes', changes: [], upTo: 1 });
    database.crash();
    const reopened = await openState(database, IDENTITY);
    expect([reopened.hash, reopened.revision, reopened.appliedUpTo]).toEqual([before, 1, 1]);
    runToEnd(steps);
    expect([store.revision, store.appliedUpTo]).toEqual([2, 2]);
    expect(textOf(store.item(keyOf(7))?.value)).toBe('new');
  });

  it('replaces cached items, but not those that were written during its flush', async () => {
    store.apply({ slot: 1, timeMs: 1, revisions: [put(keyOf(7), 'old', 1)] });
    store.apply({ slot: 2, timeMs: 2, revisions: [put(keyOf(8), 'old', 2)] });
    await flush(store);
    store.apply({ slot: 3, timeMs: 3, revisions: [{ revision: 3, writes: putAll(3, 'long') }] });
    const flushed = flush(store);
    store.apply({ slot: 4, timeMs: 4, revisions: [put(keyOf(7), 'newest', 4)] });
    await flushed;
    await flush(store);
    expect([7, 8].map((at) => textOf(store.item(keyOf(at))?.value))).toEqual(['newest', 'long']);
  });

  it('is also applied in several turns if it deletes a few keys with long values', () => {
    const value = 'x'.repeat(1024 * 1024);
    const held = Array.from({ length: 8 }, (_, at) => put(keyOf(at), value, 1).writes).flat();
    store.apply({ slot: 1, timeMs: 1, revisions: [{ revision: 1, writes: held }] });
    const writes = held.map(({ key }) => ({ key, item: undefined }));
    const revisions = [{ revision: 2, writes }];
    const turns = [...store.applySteps({ slot: 2, timeMs: 2, revisions })];
    expect(turns).toHaveLength(held.length);
    expect(store.item(keyOf(7))).toBeUndefined();
  });

  it('is listed in order and reaches watches completely, from memory and from disk', async () => {
    store.apply({ slot: 1, timeMs: 1, revisions: [{ revision: 1, writes: putAll(1, 'old') }] });
    await flush(store);
    store.apply({ slot: 2, timeMs: 2, revisions: [{ revision: 2, writes: putAll(2, 'new') }] });
    const all = Array.from({ length: KEYS }, (_, at) => keyOf(at));
    for (const isFlushed of [false, true]) {
      if (isFlushed) await flush(store);
      expect(await keys(store, 'k', KEYS + 1)).toEqual(all);
      const query = { start: keyOf(3), end: undefined, limit: 4_000, maxBytes: 1 << 20 };
      const old = await page(store, { ...query, revision: 1 });
      if (old.type !== 'page') throw new Error(old.type);
      expect(old.entries.map(({ key }) => key)).toEqual(all.slice(3, 4_003));
      expect(new Set(old.entries.map(({ item }) => textOf(item.value)))).toEqual(new Set(['old']));
      expect(old.next).toBe(keyOf(4_003));
      const told = await changes(1);
      if (told.type !== 'changes') throw new Error(told.type);
      expect(told.changes.map(({ key }) => key).toSorted()).toEqual(all);
      expect(new Set(told.changes.map(({ before }) => textOf(before?.value)))).toEqual(
        new Set(['old']),
      );
    }
  });
});
