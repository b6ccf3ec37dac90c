import { expect, it } from 'vitest';
import { mergeNeeds } from '../needs.ts';

it('merges the needs of several faults', () => {
  const merged = mergeNeeds([
    { settings: { limits: { logSlots: 10 }, leaseReads: true } },
    { shim: true, spares: 1, settings: { limits: { logBytes: 99 } } },
    { spares: 2, diskBytes: 1000, nodeArguments: ['--a'] },
    { nodeArguments: ['--a', '--b'] },
  ]);
  expect(merged).toEqual({
    shim: true,
    spares: 2,
    diskBytes: 1000,
    nodeArguments: ['--a', '--b'],
    settings: { limits: { logSlots: 10, logBytes: 99 }, leaseReads: true },
  });
});
