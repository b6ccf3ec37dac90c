import { expect, test } from 'vitest';
import {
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
