import { expect, test } from 'vitest';
import { type LogSlot, missingRange, withNews } from '../../../src/ui/log/log-slot.ts';

function slotWith(slot: number, change: Partial<LogSlot> = {}): LogSlot {
  return {
    slot,
    epoch: 1,
    ballot: { round: 4, leader: 1 },
    state: 'applied',
    acceptedBy: [1, 2],
    command: { type: 'batch', timeMs: 5, commands: [{ op: 'put', key: 'a' }] },
    ...change,
  };
}

test('asks only for slots that are new or may still change', () => {
  const range = { from: 1, to: 3 };
  expect(missingRange([], range)).toEqual(range);
  const once = withNews(
    [],
    [1, 2, 3].map((slot) => slotWith(slot)),
    range,
  );
  const news = [slotWith(1), slotWith(2), slotWith(3, { acceptedBy: [1, 2, 3] })];
  const twice = withNews(once, news, range);
  expect(missingRange(twice, range)).toEqual({ from: 3, to: 3 });
  expect(missingRange(twice, { from: 2, to: 5 })).toEqual({ from: 3, to: 5 });
  expect(missingRange(twice, { from: 1, to: 2 })).toBeUndefined();
  expect(missingRange(twice, { from: 1, to: 0 })).toBeUndefined();
});

test('a slot that is not applied is asked for again', () => {
  const range = { from: 1, to: 1 };
  const chosen = slotWith(1, { state: 'chosen' });
  const slots = withNews(withNews([], [chosen], range), [chosen], range);
  expect(missingRange(slots, range)).toEqual(range);
});

test('shows the newest slots first, and only those that are wanted', () => {
  const slots = withNews([slotWith(1), slotWith(2)], [slotWith(3)], { from: 2, to: 3 });
  expect(slots.map(({ slot }) => slot)).toEqual([3, 2]);
});
