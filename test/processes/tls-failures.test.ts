/** What the log of a real replica says about connections that fail because of TLS, on each port. */
import { readFileSync } from 'node:fs';
import { connect as connectPlain, type Socket } from 'node:net';
import { connect, type ConnectionOptions } from 'node:tls';
import { expect, test } from 'vitest';
import { TestCa } from '../support/certificates.ts';
import { freeBasePort, makeFolder } from './launcher.ts';
import { SingleReplica } from './single-replica.ts';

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
    await replica.says(`${client} fails the TLS handshake (ECONNRESET): it hangs up`);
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

test('ports without TLS say that a client wants it', async () => {
  const { ports, replica } = await start([]);
  for (const [name, port] of Object.entries(ports)) {
    await closed(connect({ host, port }));
    await closed(connect({ host, port }));
    await replica.says(`${name} port: a client at ${host} starts a TLS handshake, but`);
  }
  expect(replica.wholeLog().split('starts a TLS handshake')).toHaveLength(4);
});
