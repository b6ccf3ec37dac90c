/** What the log of a real replica says about connections that fail because of TLS, on each port. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as connectPlain, createServer, type Socket } from 'node:net';
import { connect, type ConnectionOptions } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { TestCa } from '../support/certificates.ts';
import { layOutCluster } from '../support/cluster.ts';
import { eventually } from '../support/until.ts';
import { freeBasePort, makeFolder } from '../processes/launcher.ts';
import { SingleReplica } from '../processes/single-replica.ts';

const host = '127.0.0.1';

async function start(flags: readonly string[]) {
  const client = await freeBasePort();
  const ports = { client, peer: client + 1, etcd: client + 2 };
  const all = [...flags, '--listen-etcd-port', String(ports.etcd)];
  const replica = new SingleReplica(makeFolder(), client, { flags: all });
  await replica.says('serving clients of etcd');
  return { ports, replica };
}

function closed(socket: Socket): Promise<unknown> {
  return new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume());
}

test('ports with TLS say why a client cannot connect, once for each cause', async () => {
  const { caFile, certFile, keyFile } = await (await TestCa.create()).certify();
  const flags = ['client', 'peer'].flatMap((port) => [
    `--tls-${port}-cert-file=${certFile}`,
    `--tls-${port}-key-file=${keyFile}`,
    `--tls-${port}-ca-file=${caFile}`,
    `--tls-${port}-require-certificate=true`,
  ]);
  const { ports, replica } = await start(flags);
  await fetch(`http://${host}:${ports.client}/livez`);
  const ca = readFileSync(caFile);
  for (const [name, port] of Object.entries(ports)) {
    const secure = (options: ConnectionOptions) => closed(connect({ host, port, ...options }));
    const client = `${name} port: a client at ${host}`;
    for (let i = 0; i < 20; i += 1) {
      await closed(connectPlain(port, host).end('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'));
    }
    await secure({});
    if (name !== 'peer') await replica.says(`${client} hangs up during the TLS handshake`);
    await secure({ ca, maxVersion: 'TLSv1.2', ciphers: 'AES128-SHA' });
    await replica.says(`${client} fails the TLS handshake (ERR_SSL_NO_SHARED_CIPHER)`);
    await secure({ ca });
    await replica.says(
      name === 'peer' ? 'certificate: there is none' : `${client} presents no certificate`,
    );
    expect(replica.wholeLog().split(`${client} connects without TLS (gRPC`)).toHaveLength(2);
  }
  // The health check was answered.
  expect(replica.wholeLog()).not.toContain('(plain text)');
});

test('a peer that crashes during handshakes is not taken for a fault of certificates', async () => {
  const files = await (await TestCa.create()).certify();
  const settings = { tls: { peer: { ...files, requireCertificate: true } } };
  const cluster = await layOutCluster({ replicas: 2, settings, https: true });
  const [first, second] = [cluster.replica(1), cluster.replica(2)];
  // Replica 1 reaches itself in place of replica 2, so that it has both ends of each handshake.
  let calls = 0;
  const relay = createServer((caller) => {
    const callee = connectPlain(first.plan.peerPort, host);
    const [isReset, cutAt] = [calls % 2 === 0, 1 + (Math.floor(calls / 2) % 3)];
    calls += 1;
    let flights = 0;
    const pass = (from: Socket, to: Socket): void => {
      from.on('error', () => undefined);
      from.on('data', (bytes) => {
        flights += 1;
        if (flights <= cutAt) to.write(bytes);
        if (flights !== cutAt) return;
        for (const socket of [from, to]) {
          if (isReset) setImmediate(() => socket.resetAndDestroy());
          else socket.end();
        }
      });
    };
    pass(caller, callee);
    pass(callee, caller);
  });
  await once(relay.listen(second.plan.peerPort, host), 'listening');
  onTestFinished(() => void relay.close());
  first.start();
  await eventually(() => calls > 12, 'two handshakes for each way to end one');
  await first.stop();
  expect(first.wholeLog()).not.toMatch(/certificate|TLS|tls\.peer/);
});

test('ports without TLS say that a client wants it', async () => {
  const { ports, replica } = await start([]);
  for (const [name, port] of Object.entries(ports)) {
    await closed(connect({ host, port }));
    await closed(connect({ host, port }));
    await replica.says(`${name} port: a client at ${host} starts a TLS handshake, but`);
  }
  expect(replica.wholeLog().split('starts a TLS handshake')).toHaveLength(4);
});
