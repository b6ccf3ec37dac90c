import { expect, test } from 'vitest';
import { PROBES } from '../harness/simulator/probes/probes.ts';
import { World } from '../harness/simulator/world.ts';
import { seedsUpTo } from '../harness/simulator/tests/worlds.ts';

/** Usually enough for every kind of fork. */
const SEEDS = 10;
const MAX_SEEDS = 60;
const features = ['nonVoters', 'memberChanges', 'rejoins', 'forks'] as const;

const missed = new Set(Object.keys(PROBES).filter((name) => name.startsWith('fork')));
const left = new Set(seedsUpTo(MAX_SEEDS));

function run(seed: number): void {
  left.delete(seed);
  for (const name of new World({ seed, plan: { features } }).run().probes) missed.delete(name);
}

test.each(seedsUpTo(SEEDS))('the history of the majority continues in seed %i', (seed) => {
  expect(() => run(seed)).not.toThrow();
});

test('it continues after every kind of fork', () => {
  for (const seed of left) if (missed.size > 0) run(seed);
  expect([...missed]).toEqual([]);
});
