import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { type Notice, notice, reasonFields } from '../../../src/notices/notice.ts';
import { statusWith } from '../../support/replica-status.ts';
import { isReadyOrRemoved } from '../../../src/dev/processes/replica-status.ts';

async function fakeReplica(isReady: boolean, reasons: readonly Notice[]): Promise<string> {
  const status = statusWith({ ready: isReady, ...reasonFields(reasons) });
  const server = createServer(({ url }, response) => {
    response.statusCode = url === '/readyz?verbose' && !isReady ? 503 : 200;
    response.end(JSON.stringify(status));
  });
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('no port');
  return `http://127.0.0.1:${address.port}`;
}

test.each([
  { isReady: true, reasons: [], settled: true },
  { isReady: false, reasons: [notice('no_leader')], settled: false },
  { isReady: false, reasons: [notice('removed', { epoch: 2 })], settled: true },
])(
  'a start waits for a replica unless it is ready or removed: $reasons.0.code',
  async ({ isReady, reasons, settled }) => {
    expect(await isReadyOrRemoved(await fakeReplica(isReady, reasons))).toBe(settled);
  },
);
