import { expect, test } from 'vitest';
import { notice } from '../../../../src/notices/notice.ts';
import { checkService } from '../aftermath.ts';
import { hasStarted } from '../../../../src/dev/processes/replica-status.ts';

test('a replica has started when only a leader is missing', () => {
  expect(hasStarted([])).toBe(true);
  expect(hasStarted([notice('no_leader')])).toBe(true);
  expect(hasStarted(undefined)).toBe(false);
  expect(hasStarted([notice('no_leader'), notice('behind')])).toBe(false);
});

test('a write must be answered after the faults, however late', () => {
  expect(checkService(30_000).result).toBe('passed');
  expect(checkService(undefined).result).toBe('failed');
});
