import { expect, test, vi } from 'vitest';
import { LooseTimers } from '../../src/runtime/loose-timers.ts';
import { useFakeClock } from '../support/fake-clock.ts';

/** Starts chores that are out of step, and returns the times at which each one runs. */
function startChores(timers: LooseTimers): { intervalMs: number; timesMs: number[] }[] {
  return [100, 500, 500, 1_000, 1_000].map((intervalMs) => {
    vi.advanceTimersByTime(7);
    const timesMs: number[] = [];
    timers.every(intervalMs, () => timesMs.push(performance.now()));
    return { intervalMs, timesMs };
  });
}

test('chores share ten wake-ups a second, and keep their intervals within a tenth', () => {
  useFakeClock();
  const chores = startChores(new LooseTimers());
  vi.advanceTimersByTime(20_000);
  expect(new Set(chores.flatMap(({ timesMs }) => timesMs)).size).toBeLessThanOrEqual(200);
  for (const { intervalMs, timesMs } of chores) {
    expect(Math.abs((timesMs.length * intervalMs) / 20_000 - 1)).toBeLessThan(0.1);
  }
});

test('beside heartbeats, chores need no wake-up of their own', () => {
  useFakeClock();
  const timers = new LooseTimers();
  const chores = startChores(timers);
  const beatsMs = Array.from({ length: 40 }, () => {
    vi.advanceTimersByTime(51);
    timers.fireDue();
    return performance.now();
  });
  expect(chores.map(({ timesMs }) => timesMs.length)).toEqual([20, 4, 4, 2, 2]);
  expect(beatsMs).toEqual(expect.arrayContaining(chores.flatMap(({ timesMs }) => timesMs)));
});

test('a cancelled timer does not fire, and the last one lets the process end', () => {
  useFakeClock();
  const timers = new LooseTimers();
  const action = vi.fn<() => void>();
  const stop = timers.every(100, () => cancel());
  const cancel = timers.after(100, action);
  vi.advanceTimersByTime(1_000);
  stop();
  expect(action).not.toHaveBeenCalled();
  expect(vi.getTimerCount()).toBe(0);
});

test('in a rest, chores run with the one heartbeat of a second, and speed up again after it', () => {
  useFakeClock();
  const timers = new LooseTimers();
  const chores = startChores(timers);
  timers.setResting(true);
  const beatsMs = Array.from({ length: 10 }, () => {
    vi.advanceTimersByTime(1_002);
    timers.fireDue();
    return performance.now();
  });
  for (const { timesMs } of chores) expect(timesMs).toEqual(beatsMs);
  timers.setResting(false);
  vi.advanceTimersByTime(1_000);
  expect(chores[0]?.timesMs).toHaveLength(19);
});
