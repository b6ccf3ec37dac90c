import { expect, test } from 'vitest';
import { checkService } from '../aftermath.ts';
import { hasStarted } from '../../../../src/dev/processes/replica-status.ts';

test('a replica has started when only a leader is missing', () => {
  expect(hasStarted([])).toBe(true);
  expect(hasStarted(['no leader is known'])).toBe(true);
  expect(hasStarted(undefined)).toBe(false);
  expect(hasStarted(['no leader is known', 'catching up from slot 7'])).toBe(false);
});

test('a write must be answered after the faults, however late', () => {
  expect(checkService(30_000).result).toBe('passed');
  expect(checkService(undefined).result).toBe('failed');
});
