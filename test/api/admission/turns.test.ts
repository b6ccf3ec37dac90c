import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { sortInSteps } from '../../../src/kv/list-selection.ts';
import { type Steps, Turns } from '../../../src/api/admission/turns.ts';
import { compareInOrder, ORDERS, type Selected } from '../../../src/kv/list-selection.ts';
import { runToEnd } from '../../../src/kv/pausable.ts';

test('all long work together gets a few milliseconds of each turn, and all of it ends', async () => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  function* work(): Steps<void> {
    for (let step = 0; step < 20; step += 1) yield (nowMs += 1);
  }
  const turns = new Turns();
  const ended: number[] = [];
  for (let at = 0; at < 50; at += 1) turns.later(() => turns.run(work(), () => ended.push(at)));
  while (ended.length < 50) {
    const beforeMs = nowMs;
    await new Promise((resolve) => setImmediate(resolve));
    expect(nowMs - beforeMs).toBeLessThanOrEqual(5);
  }
  expect(nowMs).toBe(1000);
});

test('a long first step uses up the turn', () => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  function* work(): Steps<void> {
    for (let step = 0; step < 3; step += 1) yield (nowMs += 20);
  }
  new Turns().run(work(), () => undefined);
  expect(nowMs).toBe(20);
});

function entryOf(number: number, at: number, bytes = 1): Selected {
  const revisions = { createRevision: number, revision: number % 3, version: number % 5 };
  const value = new Uint8Array(bytes).fill(number);
  return { key: `${at}`, item: { value, contentType: '', ...revisions } };
}

test('sorting in steps gives the order of the built-in sort', () => {
  const orders = fc.record({ by: fc.constantFrom(...ORDERS), descending: fc.boolean() });
  fc.assert(
    fc.property(fc.array(fc.nat(9), { maxLength: 70, size: 'max' }), orders, (numbers, order) => {
      const entries = numbers.map((number, at) => entryOf(number, at));
      const sorted = entries.toSorted((a, b) => compareInOrder(order, a, b));
      expect(runToEnd(sortInSteps(entries, order))).toEqual(sorted);
    }),
  );
});

test('sorting by long values pauses after each comparison', () => {
  const entries = [3, 1, 2, 0].map((number, at) => entryOf(number, at, 200_000));
  expect([...sortInSteps(entries, { by: 'value', descending: false })]).toHaveLength(8);
});
