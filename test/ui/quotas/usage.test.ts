import { expect, test } from 'vitest';
import { parseLimit, parseSize } from '../../../src/ui/app/amounts.ts';
import { sizeFields, usageOf } from '../../../src/ui/quotas/usage.ts';

test.each([
  [799, 1000, 79, 'free'],
  [800, 1000, 80, 'nearlyFull'],
  [999, 1000, 99, 'nearlyFull'],
  [1000, 1000, 100, 'full'],
  [1001, 1000, 100, 'over'],
  [0, 0, 0, 'free'],
  [1, 0, 100, 'over'],
  [5, null, 0, 'free'],
])('%i of %s is %i percent, and %s', (used, max, percent, state) => {
  expect(usageOf(used, max)).toEqual({ percent, state });
});

test.each([null, 0, 1, 1536, 2e9, 2 ** 30, Number.MAX_SAFE_INTEGER])(
  'an unchanged form keeps the byte limit %s',
  (max) => {
    const { text, unit } = sizeFields(max);
    expect(parseLimit(text, (size) => parseSize(size, unit))).toBe(max);
  },
);
