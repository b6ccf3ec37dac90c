/** Runs random steps on the index of keys and on a sorted map, and compares the two. */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { compareKeys, type Key, MAX_KEY_BYTES } from '../../../../src/kv/key.ts';
import { END_OF_KEYS, systemKey } from '../../../../src/kv/system-records.ts';
import { type IndexEntry, MAX_JUMPS } from '../../../../src/storage/engine/index/index-entry.ts';
import { KeyIndex, type Visit } from '../../../../src/storage/engine/index/key-index.ts';

type Pair = readonly [Key, IndexEntry];

/** Long stems make long prefixes and separators, and a key from another stem takes them away. */
const STEMS = ['', '/registry/pods/', 'p'.repeat(130), 'p'.repeat(1_500), '\xff'.repeat(500)];
const tails = fc.string({ unit: fc.constantFrom('\0', 'a', 'p', '\x80', '\xff'), maxLength: 4 });
const keys: fc.Arbitrary<Key> = fc
  .tuple(
    fc.constantFrom(...STEMS),
    tails,
    fc.constantFrom(0, 0, 0, 127, 1_024, MAX_KEY_BYTES),
    fc.nat(4),
  )
  .map(([stem, tail, padded, kind]) => {
    const key = (stem + tail).padEnd(Math.max(1, padded), '\0');
    return kind === 0 ? systemKey(key) : key;
  });
const bounds = fc.oneof(
  { arbitrary: keys, weight: 5 },
  keys.map((key) => key + '\0'.repeat(2_000)),
  fc.constantFrom('', END_OF_KEYS, '\u0101', ...STEMS),
);

const numbers = fc.oneof(fc.nat(200), fc.nat(), fc.maxSafeNat());
const revisions = fc.oneof({ arbitrary: fc.nat(20), weight: 9 }, numbers);
const jump = fc.record(
  { offset: numbers, length: numbers, revision: numbers, level: fc.nat(60) },
  { noNullPrototype: true },
);
const entries: fc.Arbitrary<IndexEntry> = fc
  .record({
    offset: numbers,
    length: fc.nat(),
    valueBytes: fc.nat(),
    revision: revisions,
    createRevision: numbers,
    version: numbers,
    digestLow: fc.integer(),
    digestHigh: fc.integer(),
    isDeleted: fc.boolean(),
    isReborn: fc.boolean(),
    lifetime: fc.oneof(
      fc.constant(undefined),
      numbers.map((lease) => ({ type: 'lease' as const, lease })),
      numbers.map((untilMs) => ({ type: 'until' as const, untilMs })),
    ),
    jumps: fc.oneof(fc.constant([]), fc.array(jump, { maxLength: MAX_JUMPS })),
  })
  .map((entry) => ({ ...entry, length: entry.length + entry.valueBytes }));

const steps = fc.oneof(
  { arbitrary: fc.record({ type: fc.constant('set'), key: keys, entry: entries }), weight: 4 },
  fc.record({ type: fc.constant('overwrite'), nth: fc.nat(), entry: entries }),
  fc.record({ type: fc.constant('fill'), key: keys, count: fc.nat(200), entry: entries }),
  fc.record({ type: fc.constant('delete'), key: keys }),
  fc.record({ type: fc.constant('compact'), pages: fc.nat(100) }),
  fc.record({ type: fc.constant('thin'), nth: fc.nat(), count: fc.nat(300), spare: fc.nat(9) }),
  fc.record({
    type: fc.constant('read'),
    start: bounds,
    end: fc.option(bounds, { nil: undefined }),
    revision: revisions,
    limit: fc.integer({ min: 1, max: 60 }),
  }),
  { arbitrary: fc.record({ type: fc.constant('export') }), weight: 2 },
);
type Step = typeof steps extends fc.Arbitrary<infer Value> ? Value : never;

/** An index beside a sorted map, and an export of the index that goes on while both change. */
class Twins {
  readonly index: KeyIndex;
  readonly map = new Map<Key, IndexEntry>();
  readonly copy: KeyIndex;
  /** What the map had for the keys of each page when that page was exported. */
  readonly exported: Pair[] = [];

  constructor(index: KeyIndex, copy: KeyIndex, pairs: readonly Pair[] = []) {
    this.index = index;
    this.copy = copy;
    for (const [key, entry] of pairs) this.map.set(key, entry);
  }

  get pairs(): readonly Pair[] {
    return [...this.map].toSorted(([a], [b]) => compareKeys(a, b));
  }

  run(step: Step): void {
    if (step.type === 'set') this.set(step.key, step.entry);
    else if (step.type === 'delete') this.delete(step.key);
    else if (step.type === 'compact') this.index.compact(step.pages);
    else if (step.type === 'read') this.read(step);
    else if (step.type === 'export') this.exportPage();
    else if (step.type === 'overwrite') {
      for (const [key] of this.from(step.nth, 20)) this.set(key, step.entry);
    } else if (step.type === 'fill') {
      for (let i = 0; i < step.count; i += 1) {
        this.set(step.key + String.fromCharCode(i), { ...step.entry, offset: i });
      }
    } else {
      for (const [i, [key]] of this.from(step.nth, step.count).entries()) {
        if (step.spare === 0 || i % step.spare !== 0) this.delete(key);
      }
    }
  }

  from(nth: number, count: number): readonly Pair[] {
    return this.pairs.slice(nth % Math.max(1, this.map.size)).slice(0, count);
  }

  set(key: Key, entry: IndexEntry): void {
    if (entry.offset % 2 === 0) expectSame(this.index.get(key), this.map.get(key));
    this.index.set(key, entry);
    this.map.set(key, entry);
    if (entry.offset % 3 === 0) expectSame(this.index.get(key), entry);
  }

  delete(key: Key): void {
    this.index.delete(key);
    this.map.delete(key);
    expectSame(this.index.get(key), undefined);
  }

  read({ end, limit, revision, start }: Omit<Step & { type: 'read' }, 'type'>): void {
    const { index } = this;
    const above = this.pairs.filter(([key]) => key >= start);
    const within = above.filter(([key]) => end === undefined || key < end);
    const expectScan = (scan: (visit: Visit) => void, expected: readonly Pair[]): void => {
      const seen: Pair[] = [];
      scan((key, entry) => index.get(key) !== undefined && seen.push([key, entry]) < limit);
      expectSame(seen, expected.slice(0, limit));
    };
    expectSame(index.count(start, end), within.filter(([, entry]) => !entry.isDeleted).length);
    expectScan(
      (visit) => index.scan(start, end, revision, visit),
      within.filter(([, entry]) => !entry.isDeleted || entry.revision > revision),
    );
    expectScan(
      (visit) => index.scanChanged(start, end, revision, visit),
      within.filter(([, entry]) => entry.revision > revision),
    );
    expectScan(
      (visit) => index.scanDeleted(start, visit),
      above.filter(([, entry]) => entry.isDeleted),
    );
  }

  exportPage(): boolean {
    const after = this.exported.at(-1)?.[0];
    const page = this.index.exportPage(after);
    const rest = this.pairs.filter(([key]) => after === undefined || key > after);
    expectSame(page === undefined, rest.length === 0);
    if (page === undefined) return false;
    this.exported.push(...rest.filter(([key]) => key <= page.last));
    expectSame(this.exported.at(-1)?.[0], page.last);
    this.copy.appendPage(page.bytes);
    return true;
  }

  expectAlike(): void {
    expectSame(this.index.size, this.map.size);
    expectSame(this.index.live, this.pairs.filter(([, entry]) => !entry.isDeleted).length);
    this.read({ start: '', end: undefined, revision: -1, limit: Infinity });
    // An export asserts the invariants of each page.
    let page = this.index.exportPage(undefined);
    while (page !== undefined) page = this.index.exportPage(page.last);
  }
}

/** Deep equality is slow, so it only describes a difference that was found more cheaply. */
function expectSame(actual: unknown, expected: unknown): void {
  if (!isSame(actual, expected)) expect(actual).toStrictEqual(expected);
}

function isSame(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b;
  const names = Object.keys(a);
  if (names.length !== Object.keys(b).length) return false;
  return names.every((name) => isSame(Reflect.get(a, name), Reflect.get(b, name)));
}

export function holdAgainstMap(numRuns: number): void {
  const options = fc.constantFrom({}, {}, ...[2, 3, 8].map((pageEntries) => ({ pageEntries })));
  const history = fc.array(steps, { maxLength: 60, size: 'max' });
  const property = fc.property(options, options, history, history, (first, next, before, after) => {
    const twins = new Twins(new KeyIndex(first), new KeyIndex(next));
    for (const step of before) twins.run(step);
    twins.expectAlike();
    for (let pages = 0; pages < 50 && twins.exportPage();) pages += 1;
    const loaded = new Twins(twins.copy, new KeyIndex(), twins.exported);
    loaded.expectAlike();
    for (const step of after) loaded.run(step);
    loaded.expectAlike();
    for (const key of loaded.map.keys()) loaded.delete(key);
    expect([loaded.index.size, loaded.index.bytes]).toEqual([0, 0]);
  });
  fc.assert(property, { numRuns });
}

export function entryOf(revision: number): IndexEntry {
  return {
    offset: 3e9 + revision * 300,
    length: 300,
    valueBytes: 256,
    revision: 1e7 + revision,
    createRevision: 1e7,
    version: 1,
    digestLow: -revision - 1,
    digestHigh: revision,
    isDeleted: false,
    isReborn: false,
    lifetime: undefined,
    jumps: [],
  };
}
