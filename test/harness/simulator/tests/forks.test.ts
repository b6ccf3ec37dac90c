import { expect, test } from 'vitest';
import { PROBES } from '../probes/probes.ts';
import { World } from '../world.ts';

const MAX_SEEDS = 60;
const features = ['nonVoters', 'memberChanges', 'rejoins', 'forks'] as const;

test('the history of the majority continues after every kind of fork', () => {
  const missed = new Set(Object.keys(PROBES).filter((name) => name.startsWith('fork')));
  for (let seed = 1; seed <= MAX_SEEDS && missed.size > 0; seed += 1) {
    for (const name of new World({ seed, plan: { features } }).run().probes) missed.delete(name);
  }
  expect([...missed]).toEqual([]);
});
