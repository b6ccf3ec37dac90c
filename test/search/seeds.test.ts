/** More simulated worlds than `npm test` has time for. */
import { describe, expect, test } from 'vitest';
import { lacksOf, runWorld } from '../harness/simulator/tests/worlds.ts';

/** `test/harness/simulator/tests/seeds.test.ts` runs the seeds before this one. */
const FIRST = 41;
const SEEDS = 300;

describe('simulated worlds', () => {
  test(`${SEEDS} seeds from ${FIRST} on hold every invariant and make progress`, () => {
    const worlds = Array.from({ length: SEEDS }, (_, at) => runWorld(FIRST + at));
    expect(lacksOf(worlds)).toEqual([]);
  });
});
