import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { COUNT_LIMITS, type CountLimits, KeyCounts } from '../../../src/etcd/kv/key-counts.ts';
import { isInRange, type KeyRange } from '../../../src/kv/key-range.ts';
import { systemKey } from '../../../src/kv/system-records.ts';
import { MemoryDatabase } from '../../../src/storage/database/memory-database.ts';
import { openOldState } from '../../../src/storage/old-state/open-old-state.ts';
import type { OldState } from '../../../src/storage/old-state/old-state.ts';
import { IDENTITY } from '../../storage/records.ts';

/** A store whose disk works only when it is told to, and the keys that it had at each revision. */
class CountedStore {
  readonly keysAt: ReadonlySet<string>[] = [new Set()];
  readonly store: OldState;
  scans = 0;
  readonly #waiting: (() => void)[] = [];

  constructor() {
    const database = new MemoryDatabase({
      schedule: (complete) => void this.#waiting.push(complete),
      fail: (operation) => void (this.scans += operation === 'scan' ? 1 : 0),
    });
    const opened: (OldState | undefined)[] = [];
    openOldState(database, IDENTITY, { joinedWrites: 4 }, (_error, store) => opened.push(store));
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
  fc.constantFrom('flush' as const, 'tidy' as const, 'tidy' as const),
  fc.record({ work: fc.integer({ min: 1, max: 30 }) }),
  fc.record({ start: name, end: fc.option(name, { nil: undefined }), back: fc.nat(6) }),
);

test.each([
  ['a long journal', {}],
  ['a journal that overflows', { journalBytes: 2000 }],
  ['slots that are too large to follow', { slotKeys: 3 }],
])('counts are exact while the store changes, with %s', (_, lower) => {
  const seen = { exact: 0, unknown: 0 };
  const limits = fc.record({
    stretchKeys: fc.integer({ min: 1, max: 4 }),
    stepRecords: fc.integer({ min: 1, max: 12 }),
  });
  const steps = fc.array(step, { minLength: 40, maxLength: 120 });
  const property = fc.property(limits, fc.array(change), steps, (sizes, earlier, all) => {
    const world = new CountedStore();
    for (const one of earlier) world.change(new Map(one.change));
    const first = world.store.revision;
    const counts = new KeyCounts(world.store, {
      ...COUNT_LIMITS,
      ...sizes,
      ...lower,
    } satisfies CountLimits);
    const errors: number[] = [];
    let open = 0;
    for (const one of all) {
      if (one === 'flush') world.flush();
      else if (one === 'tidy') counts.tidy();
      else if ('change' in one) world.change(new Map(one.change));
      else if ('work' in one) world.work(one.work);
      else {
        const revision = Math.max(first, world.store.revision - one.back);
        open += 1;
        counts.count(one, revision, (count) => {
          open -= 1;
          seen[count === undefined ? 'unknown' : 'exact'] += 1;
          if (count !== undefined) errors.push(count - world.exactCount(one, revision));
        });
      }
    }
    world.work(Infinity);
    expect([open, errors.filter((error) => error !== 0)]).toEqual([0, []]);
  });
  fc.assert(property, { numRuns: 150 });
  expect(seen.exact).toBeGreaterThan(150);
  expect(seen.unknown > 0).toBe(Object.keys(lower).length > 0);
});

test('a count reads only the ends of its range, however many keys are between them', () => {
  const world = new CountedStore();
  const counts = new KeyCounts(world.store);
  world.change(new Map(Array.from({ length: 5000 }, (_, at) => [`${10_000 + at}`, true])));
  world.flush();
  world.work(Infinity);
  counts.tidy();
  world.work(Infinity);
  world.change(new Map([['12000', false]]));
  world.scans = 0;
  const found: (number | undefined)[] = [];
  counts.count({ start: '10010', end: '14990' }, 1, (count) => found.push(count));
  world.work(Infinity);
  expect([found, world.scans]).toEqual([[4980], 2]);
});
