/** Events at the end of a world that only a few worlds have. */
import { expect, test } from 'vitest';
import { holdersOfMissingSlot } from '../../harness/simulator/liveness/log-gap.ts';
import { World } from '../../harness/simulator/world.ts';

/** The rarest of these happens in about one of fifty worlds. */
const MAX_SEEDS = 200;
const RARE = ['gapFilledByNoop', 'lastingEcho', 'lastingEchoOfLeader', 'stalledTogether'] as const;

test('there is no gap without replicas', () => {
  expect(holdersOfMissingSlot([], 1)).toBeUndefined();
});

test('worlds with a healed core repeat old messages, freeze together, and fill gaps', () => {
  const reached = new Set<string>();
  const plan = { frozen: 1, quorums: undefined, loss: 0.2, cutEveryMs: 500 };
  for (let seed = 1; RARE.some((name) => !reached.has(name)); seed += 1) {
    expect(seed).toBeLessThanOrEqual(MAX_SEEDS);
    for (const name of new World({ seed, replicas: 3, plan }).run().probes) reached.add(name);
  }
  expect([...reached]).toEqual(expect.arrayContaining([...RARE]));
});
