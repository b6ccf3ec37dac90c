/** More simulated worlds than `npm test` has time for. */
import { describe, expect, test } from 'vitest';
import { POSSIBLE_PAIRS } from '../../harness/simulator/swarm/features.ts';
import { lacksOf, runWorld } from '../../harness/simulator/tests/worlds.ts';

/** `test/search/first-seeds.test.ts` runs the seeds before this one. */
const FIRST = 41;
const SEEDS = 300;

describe('simulated worlds', () => {
  test(`${SEEDS} seeds from ${FIRST} on hold every invariant, make progress, and combine most features`, () => {
    const worlds = Array.from({ length: SEEDS }, (_, at) => runWorld(FIRST + at));
    expect(lacksOf(worlds)).toEqual([]);
    const pairs = new Set(worlds.flatMap((world) => world.pairs ?? []));
    expect(pairs.size).toBeGreaterThan(0.9 * POSSIBLE_PAIRS.length);
  });
});
