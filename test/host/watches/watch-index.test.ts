import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RangeTree } from '../../../src/host/watches/range-tree.ts';
import { type Watched, WatchIndex } from '../../../src/host/watches/watch-index.ts';
import { type WatchedStore, Watches } from '../../../src/host/watches/watches.ts';
import { runToEnd } from '../../../src/kv/pausable.ts';

const anyBound = fc
  .array(fc.constantFrom('\0', 'a', 'b', '\xff'), { maxLength: 3 })
  .map((bytes) => bytes.join(''));
const anyKey = anyBound.filter((key) => key !== '');
const anyWatched: fc.Arbitrary<Watched> = fc.oneof(
  fc.record({ type: fc.constant('key' as const), key: anyKey }),
  fc.record({ type: fc.constant('prefix' as const), prefix: anyBound }),
  fc.record({
    type: fc.constant('range' as const),
    start: anyBound,
    end: fc.option(anyBound, { nil: undefined }),
  }),
);

function covers(watched: Watched, key: string): boolean {
  if (watched.type === 'key') return key === watched.key;
  if (watched.type === 'prefix') return key.startsWith(watched.prefix);
  return key >= watched.start && (watched.end === undefined || key < watched.end);
}

test('each watch gets exactly the changes of its keys', () => {
  fc.assert(
    fc.property(fc.array(anyWatched, { size: 'large' }), fc.array(anyKey), (all, keys) => {
      const watches = all.map((watched) => ({ options: { watched, after: 0, withBefore: false } }));
      const index = new WatchIndex<(typeof watches)[number]>();
      for (const watch of watches) index.add(watch);
      const closed = watches.filter((_, at) => at % 3 === 2);
      for (const watch of closed) index.delete(watch);
      const rest = { item: undefined, before: undefined, isExpired: false };
      const changes = keys.map((key, at) => ({ key, revision: at + 1, ...rest }));
      const concerned = runToEnd(index.concernedBy(changes));
      const wrong = watches.filter((watch) => {
        const told = concerned.filter((one) => one.watches.includes(watch));
        const expected = changes.filter(
          ({ key }) => covers(watch.options.watched, key) && !closed.includes(watch),
        );
        const given = told.map((one) => one.changes);
        return !isDeepStrictEqual(given, expected.length === 0 ? [] : [expected]);
      });
      expect(wrong).toEqual([]);
    }),
    { numRuns: 500 },
  );
});

test('exactly the watches that match no change keep waiting', () => {
  fc.assert(
    fc.property(fc.array(anyWatched), fc.array(anyKey), (all, keys) => {
      const rest = { revision: 1, item: undefined, before: undefined, isExpired: false };
      const changes: WatchedStore['changes'] = ({ after }, done) => {
        const found = after === 0 ? keys.map((key) => ({ key, ...rest })) : [];
        done(undefined, { type: 'changes', changes: found, upTo: store.revision });
      };
      const store = { revision: 0, compactedRevision: 0, flushedRevision: 0, changes };
      const deferred: (() => void)[] = [];
      const watches = new Watches({
        store: () => store,
        scheduler: { defer: (run) => void deferred.push(run) },
        limits: { watchesPerTurn: 4, watchBytesPerTurn: 1_000, watchReads: 2 },
      });
      const open = all.map((watched) => watches.open({ watched, after: 0, withBefore: false }));
      for (const watch of open) watch.pull(() => undefined);
      for (const revision of [0, 1, 2]) {
        store.revision = revision;
        watches.applied();
        while (deferred.length > 0) deferred.shift()?.();
      }
      // Nobody pulls again, so only a watch that still waits comes to revision 2.
      const expected = all.map((watched) => (keys.some((key) => covers(watched, key)) ? 1 : 2));
      expect(open.map(({ upTo }) => upTo)).toEqual(expected);
    }),
    { numRuns: 500 },
  );
});

test('many range watches are matched against many changes in several steps', () => {
  const index = new WatchIndex();
  for (let at = 0; at < 100; at += 1) {
    const watched = { type: 'range', start: `a${at}`, end: 'b' } as const;
    index.add({ options: { watched, after: 0, withBefore: false } });
  }
  const change = { key: 'ax', revision: 1, item: undefined, before: undefined, isExpired: false };
  const steps = [...index.concernedBy(Array.from({ length: 5_000 }, () => change))];
  expect(steps).toHaveLength(49);
});

test('a key is compared with a few dozen of 20,000 ranges that have a common prefix', () => {
  const tree = new RangeTree<number>();
  for (let at = 10_000; at < 30_000; at += 1) tree.set({ start: `k/${at}a`, end: `k/${at}b` }, at);
  for (let at = 10_000; at < 30_000; at += 7) {
    const found: number[] = [];
    const visited = Math.max(tree.collect(`k/${at}a`, found), tree.collect(`k/${at}b`, found));
    expect([found, visited < 50]).toEqual([[at], true]);
  }
});

test('one watch looks at the changes of a lease of 100,000 keys in ten steps', () => {
  const index = new WatchIndex();
  index.add({ options: { watched: { type: 'prefix', prefix: 'c' }, after: 0, withBefore: false } });
  const change = { key: 'c', revision: 1, item: undefined, before: undefined, isExpired: true };
  const steps = [...index.concernedBy(Array.from({ length: 100_000 }, () => change))];
  expect(steps).toHaveLength(9);
});
