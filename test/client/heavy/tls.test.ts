import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type ServerOptions } from 'node:https';
import { createServer as createPlainServer } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect } from '../../../src/client/client.ts';
import { TestCa } from '../../support/certificates.ts';
import { encodingsOf, inUtf16 } from '../../support/encodings.ts';

/** A server with TLS that answers every request like a replica with seven keys. */
async function startTls(options: ServerOptions, token?: string): Promise<string> {
  const server = createServer(options, (request, response) => {
    if (token && request.headers.authorization !== `Bearer ${token}`) response.statusCode = 401;
    response.end('{"revision":1,"count":7}');
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server has no port');
  return `https://127.0.0.1:${address.port}`;
}

const text = (file: string): string => readFileSync(file, 'utf8');

test('a server is trusted by its CA, and a client by its certificate', async () => {
  const testCa = await TestCa.create();
  const [server, own] = await Promise.all([testCa.certify(), testCa.certify()]);
  const ca = text(testCa.caFile);
  const identity = { cert: text(server.certFile), key: text(server.keyFile) };
  const url = await startTls({ ...identity, ca, requestCert: true, rejectUnauthorized: true });
  const store = connect(url, { ca, cert: text(own.certFile), key: text(own.keyFile) });
  expect(await store.count()).toBe(7);
  await store.close();
});

test('a certificate that is not trusted is explained at once', async () => {
  const [testCa, other] = await Promise.all([TestCa.create(), TestCa.create()]);
  const { certFile, keyFile } = await testCa.certify({ host: 'elsewhere.test' });
  const url = await startTls({ cert: text(certFile), key: text(keyFile) });
  const unknown = connect(url, { ca: text(other.caFile) }).put('a', '1');
  await expect(unknown).rejects.toMatchObject({ code: 'certificate', outcome: 'not_applied' });
  await expect(unknown).rejects.toThrow(`${url} does not have a certificate that is trusted here`);
  const wrongName = connect(url, { ca: text(testCa.caFile) }).count();
  await expect(wrongName).rejects.toThrow("does not match certificate's altnames");
});

test('a renewed CA in SYNOD_CACERT is used without a new client', async () => {
  const [renewed, former] = await Promise.all([TestCa.create(), TestCa.create()]);
  const { certFile, keyFile } = await renewed.certify();
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('SYNOD_ENDPOINTS', await startTls({ cert: text(certFile), key: text(keyFile) }));
  vi.stubEnv('SYNOD_CACERT', former.caFile);
  await using store = connect();
  await expect(store.count()).rejects.toMatchObject({ code: 'certificate' });
  writeFileSync(former.caFile, text(renewed.caFile));
  await expect.poll(() => store.count(), { timeout: 5_000 }).toBe(7);
});

test('a port without TLS is named as such, not as one with a bad certificate', async () => {
  const server = createPlainServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', () => void socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server has no port');
  const url = `https://127.0.0.1:${address.port}`;
  const failed = connect(url).put('a', '1');
  await expect(failed).rejects.toMatchObject({ code: 'no_tls', outcome: 'not_applied' });
  await expect(failed).rejects.toThrow(`${url} does not speak TLS: use http://`);
});

test('the token and PEM files that the environment names may be UTF-16', async () => {
  const testCa = await TestCa.create();
  const { certFile, keyFile } = await testCa.certify();
  const [ca, cert, key] = [testCa.pem, text(certFile), text(keyFile)];
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('SYNOD_ENDPOINTS', await startTls({ ca, cert, key, requestCert: true }, 'secret'));
  const files = { TOKEN_FILE: 'secret\r\n', CACERT: ca, CERT: cert, CERT_KEY: key };
  for (const at of encodingsOf('').keys()) {
    for (const [name, content] of Object.entries(files)) {
      writeFileSync(`${testCa.folder}/${name}`, encodingsOf(content)[at] ?? '');
      vi.stubEnv(`SYNOD_${name}`, `${testCa.folder}/${name}`);
    }
    await using store = connect();
    expect(await store.count()).toBe(7);
  }
  for (const bytes of inUtf16(ca)) {
    writeFileSync(`${testCa.folder}/CACERT`, bytes);
    expect(() => connect()).toThrow(/SYNOD_CACERT.*without a byte order mark/);
  }
});
