import { expect, test } from 'vitest';
import { runCase } from '../case.ts';
import { caseOf } from '../command/seed-run.ts';
import { drawFeatures, FEATURES, pairsOf } from '../swarm/features.ts';
import { World } from '../world.ts';

test('seeds draw each pair of features, and leave out each pair', () => {
  const drawn = Array.from({ length: 50 }, (_, seed) => drawFeatures(seed));
  const leftOut = drawn.map((features) => FEATURES.filter((one) => !features.includes(one)));
  for (const sets of [drawn, leftOut])
    expect(new Set(sets.flatMap(pairsOf))).toEqual(new Set(pairsOf(FEATURES)));
});

test('a swarm world keeps every invariant, and repeats itself', () => {
  const tried = caseOf(1);
  const outcome = runCase(tried);
  expect(outcome.failure).toBeUndefined();
  expect(outcome.result?.pairs?.length).toBeGreaterThan(0);
  expect(runCase(tried).traceHash).toBe(outcome.traceHash);
});

test('a feature that was drawn and had no effect is in no pair', () => {
  const features = ['priorities', 'transfers', 'quotas', 'watches'] as const;
  // A single replica outranks nobody, and the operator's chores are left out.
  const world = new World({ seed: 2, plan: { features, replicas: 1 }, kept: { order: [] } });
  expect(world.run().pairs).toEqual(['quotas + watches']);
});
