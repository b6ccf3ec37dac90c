import { once } from 'node:events';
import { copyFileSync } from 'node:fs';
import { connect, type SecureVersion } from 'node:tls';
import { expect, test } from 'vitest';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { TestCa } from '../support/certificates.ts';
import { layOutCluster } from '../support/cluster.ts';
import { eventually } from '../support/until.ts';

test('tls.minVersion holds on all four ports, also with a renewed certificate', async () => {
  const ca = await TestCa.create();
  const files = await ca.certify();
  const settings = { tls: { minVersion: 'TLSv1.3', client: files, peer: files } };
  const replica = (await layOutCluster({ replicas: 1, etcd: true, settings })).replica(1);
  const [probePort = 0] = await freePorts(1);
  replica.environment = { SYNOD_LISTEN_PROBE_PORT: `${probePort}` };
  replica.start();
  const urls = [replica.clientUrl, replica.etcdUrl, replica.plan.peerUrl];
  const ports = [...urls.map((url) => Number(new URL(url).port)), probePort];
  const accepting = async (maxVersion: SecureVersion): Promise<number> => {
    const sockets = ports.map((port) =>
      connect({ host: '127.0.0.1', port, ca: ca.pem, maxVersion }),
    );
    const results = await Promise.allSettled(sockets.map((one) => once(one, 'secureConnect')));
    for (const socket of sockets) socket.destroy();
    return results.filter(({ status }) => status === 'fulfilled').length;
  };
  await eventually(async () => (await accepting('TLSv1.3')) === 4);
  expect(await accepting('TLSv1.2')).toBe(0);
  await eventually(() => replica.wholeLog().includes('older than tls.minVersion'));

  const renewed = await ca.certify();
  for (const file of ['certFile', 'keyFile'] as const) copyFileSync(renewed[file], files[file]);
  replica.signal('SIGHUP');
  await eventually(() => replica.wholeLog().includes('tls.peer: using the new certificate'));
  expect([await accepting('TLSv1.2'), await accepting('TLSv1.3')]).toEqual([0, 4]);
});
