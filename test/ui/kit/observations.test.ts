import { expect, test } from 'vitest';
import {
  isMixed,
  MIXED_MS,
  NOTHING_SEEN,
  observe,
  SAMPLED_MS,
  changesPerSecond,
} from '../../../src/ui/kit/observations.ts';
import { statusWith } from './status.ts';

test('forgets old samples, and all of them when the store was restored', () => {
  const first = observe(NOTHING_SEEN, statusWith(), 0);
  expect(observe(first, statusWith(), SAMPLED_MS + 1).samples).toHaveLength(1);
  expect(observe(first, statusWith({ revision: 3 }), 1).samples).toEqual([
    { atMs: 1, revision: 3 },
  ]);
});

test('the growth of the revision is the rate of changes', () => {
  const first = observe(NOTHING_SEEN, statusWith({ revision: 7 }), 0);
  expect(changesPerSecond(first)).toBeUndefined();
  expect(changesPerSecond(observe(first, statusWith({ revision: 27 }), 2000))).toBe(10);
});

const after = (...ids: readonly (string | null)[]) =>
  ids.reduce((seen, clusterId) => observe(seen, statusWith({ clusterId }), 0), NOTHING_SEEN);

test('an address that returns to an earlier cluster leads to several, unlike after a restore', () => {
  expect(isMixed(after('a', null, 'a', 'b', 'b', 'c'))).toBe(false);
  const mixed = after('a', 'b', null, 'c', 'a');
  const later = (atMs: number) => observe(mixed, statusWith({ clusterId: 'a' }), atMs);
  expect([mixed, later(MIXED_MS), later(MIXED_MS + 1)].map(isMixed)).toEqual([true, true, false]);
});
