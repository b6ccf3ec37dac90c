/** A few simulated clusters, under all faults. The suites `unit` and `search` run other seeds. */
import { expect, test } from 'vitest';
import { lacksOf, runWorld } from '../harness/simulator/tests/worlds.ts';

test('seeds 341 to 350 keep every invariant and make progress', () => {
  expect(lacksOf(Array.from({ length: 10 }, (_, at) => runWorld(341 + at)))).toEqual([]);
});
