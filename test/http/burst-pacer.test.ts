import { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { BurstPacer } from '../../src/http/burst-pacer.ts';
import { until } from '../support/until.ts';

test('in a burst, reads and renewals pass the writes, and a client that has left is skipped', async () => {
  const served: string[] = [];
  const pacer = new BurstPacer({ requests: 1000 }, { nowMs: () => 10 * served.length });
  const send = (method: string, id: string): Socket => {
    const socket = new Socket();
    pacer.run({ method, socket }, { id }, () => served.push(id));
    return socket;
  };
  send('PUT', 'first');
  send('PUT', 'gone').destroy();
  send('PUT', 'last');
  send('GET', 'read');
  send('POST', 'renewLease');
  await until(() => served.includes('last'));
  expect(served).toEqual(['first', 'read', 'renewLease', 'last']);
});
