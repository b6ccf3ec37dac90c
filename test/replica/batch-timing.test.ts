/** When the leader puts queued commands into a slot, and when it waits for more. */
import { describe, expect, test } from 'vitest';
import { BatchTiming, WRITE_BATCHING } from '../../src/replica/batch-timing.ts';

const GATHER_MS = WRITE_BATCHING.gatherMs;
const ignore = () => undefined;
const fresh = () => new BatchTiming(WRITE_BATCHING, { every: () => ignore }, ignore);

/** After batches that were cut while `open` commands of 300 bytes were open. */
function after(open: number): BatchTiming {
  const timing = fresh();
  timing.cut(open, open, 300 * open);
  return timing;
}

describe('the leader', () => {
  test('does not wait while there are few clients', () => {
    expect(fresh().waitMs(1, 0)).toBe(0);
    expect(after(15).waitMs(1, 0)).toBe(0);
  });

  test('waits until nearly as many commands are queued as there usually are', () => {
    const timing = after(64);
    expect(timing.waitMs(32, 10)).toBe(GATHER_MS);
    expect(timing.waitMs(57, 11)).toBe(GATHER_MS - 1);
    expect(timing.waitMs(58, 11)).toBe(0);
  });

  test('waits for a few milliseconds at most', () => {
    const timing = after(64);
    timing.waitMs(1, 10);
    expect(timing.waitMs(1, 10 + GATHER_MS)).toBe(0);
    timing.cut(1, 1, 300);
    expect(timing.waitMs(1, 50)).toBe(GATHER_MS);
  });

  test('does not wait again if the timer fires slightly early', () => {
    const timing = after(64);
    timing.waitMs(1, 10);
    expect(timing.waitMs(1, 10 + GATHER_MS - 1e-9)).toBe(0);
  });

  test('soon stops waiting for clients that have left', () => {
    const timing = after(64);
    for (let batches = 0; batches < 3; batches += 1) timing.cut(1, 1, 300);
    expect(timing.waitMs(1, 10)).toBe(0);
  });

  test('does not wait for large values, or once a slot carries many commands', () => {
    const timing = fresh();
    timing.cut(64, 64, 64 * 65_536);
    expect(timing.waitMs(1, 0)).toBe(0);
    expect(after(256).waitMs(191, 0)).toBe(GATHER_MS);
    expect(after(256).waitMs(192, 0)).toBe(0);
  });
});
