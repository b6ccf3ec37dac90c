import { expect, test } from 'vitest';
import { checkService, SERVICE_BACK_MS } from '../aftermath.ts';
import { hasStarted } from '../../../../src/dev/processes/replica-status.ts';

test('a replica has started when only a leader is missing', () => {
  expect(hasStarted([])).toBe(true);
  expect(hasStarted(['no leader is known'])).toBe(true);
  expect(hasStarted(undefined)).toBe(false);
  expect(hasStarted(['no leader is known', 'catching up from slot 7'])).toBe(false);
});

test('the limit includes elections, but is extended by the time that replicas need to start', () => {
  expect(checkService(SERVICE_BACK_MS, 0).result).toBe('passed');
  expect(checkService(SERVICE_BACK_MS + 1, 0).result).toBe('failed');
  expect(checkService(SERVICE_BACK_MS + 1, 900).result).toBe('passed');
  expect(checkService(undefined, 900).result).toBe('failed');
});
