/** A few simulated clusters, under all faults. The suite `search` runs other seeds. */
import { expect, test } from 'vitest';
import { cachedWorlds, lacksOf } from '../harness/simulator/tests/worlds.ts';

const SEEDS = Array.from({ length: 10 }, (_, at) => 341 + at);
const resultOf = cachedWorlds();

test.each(SEEDS)('seed %i keeps every invariant', (seed) => {
  expect(() => resultOf(seed)).not.toThrow();
});

test('these seeds make progress', () => {
  expect(lacksOf(SEEDS.map(resultOf))).toEqual([]);
});
