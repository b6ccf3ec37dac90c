import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { text as readAll } from 'node:stream/consumers';
import { connect, type ConnectionOptions } from 'node:tls';
import { Client, credentials } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import {
  type CertificateFiles,
  readCertificate,
} from '../../../src/certificates/port-certificate.ts';
import { PortTls } from '../../../src/certificates/port-tls.ts';
import { closeSoon, destroySoon } from '../../../src/cli/keys/copy/http2-teardown.ts';
import { grpcPathOf } from '../../../src/etcd/protocol/methods.ts';
import { TestCa } from '../../support/certificates.ts';
import { servePort } from '../served-port.ts';

function partsOf(files: CertificateFiles): ConstructorParameters<typeof PortTls> {
  const read = readCertificate('tls.client', files);
  if (read.type === 'refused') throw new Error(read.problem);
  return [{ ...files, requireCertificate: true, allowPlainText: false }, read.certificate];
}

const same = (bytes: Buffer): Buffer => bytes;

test('with TLS, gRPC and JSON share the port, clients need a certificate, and its own can be replaced', async () => {
  const testCa = await TestCa.create();
  const tls = new PortTls(...partsOf(await testCa.certify({ name: 'first', host: 'localhost' })));
  const { number, url } = await servePort({ tls });
  const files = await testCa.certify({ purpose: 'clientAuth' });
  const ca = readFileSync(files.caFile);
  const own = {
    ca,
    key: readFileSync(files.keyFile),
    cert: readFileSync(files.certFile),
    servername: 'localhost',
  };
  const overHttp1 = async (options: ConnectionOptions): Promise<string> => {
    const socket = connect({ host: '127.0.0.1', port: number, ...options });
    await once(socket, 'secureConnect');
    const subject = socket.getPeerX509Certificate()?.subject;
    socket.write('GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
    return `${subject} ${await readAll(socket)}`;
  };

  const client = new Client(`127.0.0.1:${number}`, credentials.createSsl(ca, own.key, own.cert), {
    'grpc.ssl_target_name_override': 'localhost',
  });
  onTestFinished(() => closeSoon(client));
  const health = await new Promise((resolve) => {
    client.makeUnaryRequest(grpcPathOf('Check'), same, same, Buffer.of(), (error, response) =>
      resolve(error ?? response),
    );
  });
  expect(health).toEqual(Buffer.of(8, 1));

  const session = connectHttp2(`https://127.0.0.1:${number}`, own);
  onTestFinished(() => destroySoon(session));
  const range = session
    .request({ ':method': 'POST', ':path': '/v3/kv/range' })
    .end('{"key":"YQ=="}');
  expect(await readAll(range)).toContain('"revision":"1"');

  expect(await overHttp1(own)).toMatch(/^CN=first HTTP\/1.1 200 /);
  expect(await overHttp1({ ca, servername: 'localhost' })).toMatch(/ 400 [^]*needs a certificate/);
  expect(await (await fetch(`${url}/version`)).text()).toContain('use https://');
  tls.replace(...partsOf(await testCa.certify({ name: 'second', host: 'localhost' })));
  expect(await overHttp1({ ...own, ALPNProtocols: ['http/1.1'] })).toMatch(
    /^CN=second HTTP\/1.1 200 /,
  );
});
