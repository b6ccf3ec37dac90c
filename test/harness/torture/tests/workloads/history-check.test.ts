import { expect, test } from 'vitest';
import { checkEnough } from '../../workloads/history-check.ts';
import { USUAL_PACE } from '../../workloads/pace.ts';
import type { HistoryEvent } from '../../../checkers/history.ts';

const US_PER_MINUTE = 60_000_000;

/** Reads at equal intervals. */
function reads(count: number, minutes: number): readonly HistoryEvent[] {
  return Array.from({ length: count }, (_, at) => ({
    process: 1,
    type: 'ok' as const,
    f: 'read',
    key: 'a',
    value: 1,
    time: Math.round((at * minutes * US_PER_MINUTE) / (count - 1)),
  }));
}

test.each([
  [50, 1, 'passed'],
  [49, 1, 'failed'],
  [50, 2, 'passed'],
  [1_499, 60, 'failed'],
  [1_500, 60, 'passed'],
])('%i reads in %i minutes: %s', (count, minutes, result) => {
  const enough = { name: 'a', least: { read: 50 }, pace: USUAL_PACE, isLenient: false };
  expect(checkEnough(reads(count, minutes), enough)).toMatchObject({ result });
});
