import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Watched, WatchIndex } from '../../../src/host/watches/watch-index.ts';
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
    fc.property(fc.array(anyWatched), fc.array(anyKey), (all, keys) => {
      const watches = all.map((watched) => ({ options: { watched, after: 0, withBefore: false } }));
      const index = new WatchIndex<(typeof watches)[number]>();
      for (const watch of watches) index.add(watch);
      const rest = { item: undefined, before: undefined, isExpired: false };
      const changes = keys.map((key, at) => ({ key, revision: at + 1, ...rest }));
      const concerned = runToEnd(index.concernedBy(changes));
      for (const watch of watches) {
        const told = concerned.filter((one) => one.watches.includes(watch));
        const expected = changes.filter(({ key }) => covers(watch.options.watched, key));
        expect(told.map((one) => one.changes)).toEqual(expected.length === 0 ? [] : [expected]);
      }
    }),
    { numRuns: 500 },
  );
});

test('many watches of ranges look at many changes in several steps', () => {
  const index = new WatchIndex();
  for (let at = 0; at < 100; at += 1) {
    const watched = { type: 'range', start: `a${at}`, end: 'b' } as const;
    index.add({ options: { watched, after: 0, withBefore: false } });
  }
  const change = { key: 'c', revision: 1, item: undefined, before: undefined, isExpired: false };
  const steps = [...index.concernedBy(Array.from({ length: 5_000 }, () => change))];
  expect(steps).toHaveLength(20);
});
