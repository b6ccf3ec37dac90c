import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isInRange, type KeyRange } from '../../../../src/kv/key-range.ts';
import { systemKey } from '../../../../src/kv/system-records.ts';
import { MemoryDatabase } from '../../../harness/memory-storage/memory-database.ts';
import { openLegacyStore } from '../../../../src/storage/legacy-store/open-legacy-store.ts';
import type { LegacyStore } from '../../../../src/storage/legacy-store/legacy-store.ts';
import { IDENTITY } from '../../records.ts';

/** A store whose disk works only when it is told to, and the keys that it had at each revision. */
class CountedStore {
  readonly keysAt: ReadonlySet<string>[] = [new Set()];
  readonly store: LegacyStore;
  scans = 0;
  readonly #waiting: (() => void)[] = [];

  constructor() {
    const database = new MemoryDatabase({
      schedule: (complete) => void this.#waiting.push(complete),
      fail: (operation) => void (this.scans += operation === 'scan' ? 1 : 0),
    });
    const opened: (LegacyStore | undefined)[] = [];
    openLegacyStore(database, IDENTITY, { joinedWrites: 4 }, (_error, store) => opened.push(store));
    this.work(Infinity);
    if (opened[0] === undefined) throw new Error('the store did not open');
    this.store = opened[0];
  }

  /** Each key is written if its value is true, and deleted otherwise. */
  change(changes: ReadonlyMap<string, boolean>): void {
    const keys = new Set(this.keysAt.at(-1));
    const revision = this.keysAt.length;
    const item = {
      value: new Uint8Array(),
      contentType: '',
      createRevision: 1,
      revision,
      version: 1,
    };
    const writes = [...changes].map(([key, isPut]) => ({ key, item: isPut ? item : undefined }));
    for (const [key, isPut] of changes) void (isPut ? keys.add(key) : keys.delete(key));
    this.keysAt.push(keys);
    this.store.apply({ slot: revision, timeMs: 0, revisions: [{ revision, writes }] });
  }

  flush(): void {
    if (!this.store.flushing) this.store.flush(assert.ifError);
  }

  work(completions: number): void {
    for (let done = 0; done < completions && this.#waiting.length > 0; done += 1)
      this.#waiting.shift()?.();
  }

  exactCount(range: KeyRange, revision: number): number {
    return [...(this.keysAt[revision] ?? [])].filter((key) => isInRange(key, range)).length;
  }
}

const name = fc.string({
  unit: fc.constantFrom('\0', 'a', 'b', '\xff'),
  minLength: 1,
  maxLength: 3,
});
const key = fc.oneof({ arbitrary: name, weight: 20 }, name.map(systemKey));
const change = fc.record({
  change: fc.array(fc.tuple(key, fc.boolean()), { minLength: 1, maxLength: 12 }),
});
const step = fc.oneof(
  { arbitrary: change, weight: 3 },
  fc.constant('flush' as const),
  fc.record({ work: fc.integer({ min: 1, max: 30 }) }),
  fc.record({ start: name, end: fc.option(name, { nil: undefined }), back: fc.nat(6) }),
);

test('counts are exact while the store changes', () => {
  let counted = 0;
  const property = fc.property(fc.array(step, { minLength: 40, maxLength: 120 }), (steps) => {
    const world = new CountedStore();
    const found: unknown[] = [];
    const exact: number[] = [];
    for (const one of steps) {
      if (one === 'flush') world.flush();
      else if ('change' in one) world.change(new Map(one.change));
      else if ('work' in one) world.work(one.work);
      else {
        const revision = Math.max(0, world.store.revision - one.back);
        const at = exact.push(world.exactCount(one, revision)) - 1;
        world.store.count(one, revision, (error, count) => (found[at] = error ?? count));
      }
    }
    world.work(Infinity);
    expect(found).toEqual(exact);
    counted += exact.length;
  });
  fc.assert(property, { numRuns: 150 });
  expect(counted).toBeGreaterThan(150);
});

test('a range that begins after its end is empty, also after a count with that end', () => {
  const world = new CountedStore();
  world.change(new Map([['b', true]]));
  const found: unknown[] = [];
  for (const start of ['', 'c']) {
    world.store.count({ start, end: 'a' }, 1, (_error, count) => found.push(count));
    world.work(Infinity);
  }
  expect(found).toEqual([0, 0]);
});

test('the count for the next page of a list reads only the page before it', () => {
  const world = new CountedStore();
  world.change(new Map(Array.from({ length: 5000 }, (_, at) => [`${10_000 + at}`, true])));
  world.flush();
  world.work(Infinity);
  const found = ['10010', '10020'].map((start) => {
    const counts: unknown[] = [];
    world.scans = 0;
    world.store.count({ start, end: '14990' }, 1, (_error, count) => counts.push(count));
    world.work(Infinity);
    return [...counts, world.scans];
  });
  expect(found).toEqual([
    [4980, 5],
    [4970, 1],
  ]);
});
