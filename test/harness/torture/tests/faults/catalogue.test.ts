import { expect, test } from 'vitest';
import { FAULTS, findFault } from '../../faults/catalogue.ts';

test('finds a fault by its name and by its number', () => {
  expect(findFault('N5')?.name).toBe('partition');
  expect(findFault('n5')).toBe(findFault('partition'));
  expect(findFault('N55')).toBeUndefined();
  expect(findFault('')).toBeUndefined();
});

test('names and numbers are unique', () => {
  for (const fault of FAULTS) {
    expect(fault.id).toMatch(/^N[1-9][0-9]?$/);
    expect(fault.name).toMatch(/^[a-z]+(-[a-z]+)*$/);
    expect([findFault(fault.id), findFault(fault.name)]).toEqual([fault, fault]);
  }
});
