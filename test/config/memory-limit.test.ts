import { totalmem } from 'node:os';
import { expect, onTestFinished, test, vi } from 'vitest';
import { keyMemoryOf, memoryLimitOf } from '../../src/config/memory-limit.ts';

const MIB = 1024 * 1024;

test.each([
  ['the setting', 64 * MIB, 32 * MIB, 64 * MIB],
  ['the limit of the cgroup', undefined, 32 * MIB, 32 * MIB],
  ["the machine's memory without a cgroup", undefined, 0, totalmem()],
  ["the machine's memory in a cgroup without a limit", undefined, 2 ** 64, totalmem()],
])('the limit is %s', (_, memoryBytes, constrained, expected) => {
  const spy = vi.spyOn(process, 'constrainedMemory').mockReturnValue(constrained);
  onTestFinished(() => spy.mockRestore());
  expect(memoryLimitOf(memoryBytes)).toBe(expected);
});

test('the keys get the share that the docs give', () => {
  const shares = [256, 512, 1024, 2048].map((limit) => keyMemoryOf(limit * MIB) / MIB);
  expect(shares).toEqual([32, 64, 320, 832]);
});
