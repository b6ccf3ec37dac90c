/** Each directed world takes its course, and the product gets through it. */
import { expect, test } from 'vitest';
import { runCase } from '../harness/simulator/case.ts';
import { DIRECTED_NAMES } from '../harness/simulator/plan/plan.ts';

test.each(DIRECTED_NAMES)('every invariant holds in the world %s', (directed) => {
  expect(runCase({ seed: 1, plan: { directed } }).failure).toBeUndefined();
});
