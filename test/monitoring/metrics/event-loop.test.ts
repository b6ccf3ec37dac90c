/** Node runs all timers of one duration together, so overdue timers fire in any order. */
import { expect, test } from 'vitest';
import { MeasuredScheduler } from '../../../src/monitoring/metrics/event-loop.ts';

test.each([
  [150, 1_000],
  [1_000, 150],
])('a stall counts from the first timer that was due, if that of %i ms fires first', (...order) => {
  let nowMs = 0;
  const timers = new Map<number, () => void>();
  const delays: number[] = [];
  const scheduler = new MeasuredScheduler({
    clock: { nowMs: () => nowMs },
    scheduler: {
      defer: (run) => run(),
      every: (intervalMs, run) => {
        timers.set(intervalMs, run);
        return () => void timers.delete(intervalMs);
      },
    },
    idleMs: () => 0,
    onDelay: (delayMs) => delays.push(delayMs),
  });
  for (const intervalMs of order) scheduler.every(intervalMs, () => undefined);
  nowMs = 3_500;
  for (const intervalMs of order) timers.get(intervalMs)?.();
  expect(delays).toEqual([3_350]);
});
