import { expect, test } from 'vitest';
import { bytes, servePort } from './served-port.ts';

test('reads and writes of keys count as traffic, and other calls do not', async () => {
  const { ask, traffic } = await servePort();
  const key = bytes('a');
  await ask('Put', { key });
  await ask('Range', { key });
  await ask('DeleteRange', { key });
  await ask('LeaseLeases', {});
  expect(traffic.report(0)).toMatchObject({ reads: { count: 1 }, writes: { count: 2 } });
});
