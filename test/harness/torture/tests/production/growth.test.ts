import { expect, it } from 'vitest';
import { checkGrowth, type Usage } from '../../production/growth.ts';

const STEADY = { name: 'one', pid: 7, memoryMiB: 150, heapMiB: 45, openFiles: 60, diskMiB: 100 };

function findingsOf(minutes: number, at: (minute: number) => Partial<Usage>, lasting = ['one']) {
  const samples = Array.from({ length: 30 * minutes }, (_, index) => ({
    ...STEADY,
    atMs: 2_000 * index,
    ...at(index / 30),
  }));
  return checkGrowth(samples, lasting)
    .filter(({ result }) => result === 'failed')
    .flatMap(({ findings }) => findings.map(({ text }) => text));
}

it('accepts a cache that fills, and files that are reclaimed in steps', () => {
  const findings = findingsOf(10, (minute) => ({
    memoryMiB: 100 + 40 * Math.min(minute, 3),
    diskMiB: 100 + ((20 * minute) % 64),
  }));
  expect(findings).toEqual([]);
});

it.each([
  ['heapMiB', 3, 10],
  ['heapMiB', 0.5, 60],
  ['memoryMiB', 3, 60],
  ['openFiles', 2, 60],
  ['diskMiB', 4, 60],
] as const)('finds that %s grows by %d a minute, in %d minutes', (field, rate, minutes) => {
  const at = (minute: number) => ({ [field]: STEADY[field] + rate * minute });
  expect(findingsOf(minutes, at)).toEqual([expect.stringContaining('grew')]);
});

it('fails if a process that had to last was restarted, has ended, or was never sampled', () => {
  expect(findingsOf(10, (minute) => ({ pid: minute < 5 ? 7 : 8 }))).toHaveLength(1);
  expect(findingsOf(10, (minute) => (minute < 5 ? {} : { memoryMiB: NaN }))).toHaveLength(1);
  expect(findingsOf(0, () => ({}))).toHaveLength(4);
});

it('holds a restarted process to the ceilings', () => {
  const findings = findingsOf(
    10,
    (minute) => ({ pid: Math.floor(minute), openFiles: 2_000 * (minute % 1) }),
    [],
  );
  expect(findings).toEqual([expect.stringContaining('above')]);
});
