/** An HTTP server that speaks TLS, and plain text on the same port if that is allowed. */
import { readFileSync } from 'node:fs';
import { createServer, request as plainRequest, type Server } from 'node:http';
import { Agent, request as tlsRequest, type RequestOptions } from 'node:https';
import { connect as connectPlain } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { type CertificateFiles, readCertificate } from '../../src/certificates/port-certificate.ts';
import { PortTls, type PortTlsSettings } from '../../src/certificates/port-tls.ts';
import type { TlsRefusal } from '../../src/certificates/tls-failures.ts';
import { speakTls } from '../../src/certificates/tls-server.ts';
import { textsOf } from '../../src/notices/notice.ts';
import { TestCa } from '../support/certificates.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';

function portTls(files: CertificateFiles, settings: Partial<PortTlsSettings> = {}): PortTls {
  const read = readCertificate('tls.client', files);
  if (read.type === 'refused') throw new Error(read.problem);
  const all = { ...files, requireCertificate: false, allowPlainText: false, ...settings };
  return new PortTls(all, read.certificate);
}

interface Port {
  readonly port: number;
  readonly server: Server;
  readonly refusals: TlsRefusal[];
  readonly close: () => void;
}

async function open(tls: PortTls, maxHandshakes = 10, namesClients = false): Promise<Port> {
  const server = createServer((_request, response) => response.end('hello'));
  const refusals: TlsRefusal[] = [];
  const refuse = (refusal: TlsRefusal): string => {
    refusals.push(refusal);
    return 'HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n';
  };
  const close = speakTls(server, { tls, refuse, maxHandshakes, namesClients });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    close();
    server.close();
    server.closeAllConnections();
  });
  const address = server.address();
  return { port: typeof address === 'object' ? (address?.port ?? 0) : 0, server, refusals, close };
}

function ask(scheme: 'http' | 'https', options: RequestOptions): Promise<string> {
  const request = scheme === 'http' ? plainRequest : tlsRequest;
  return new Promise((resolve) => {
    const sent = request({ host: '127.0.0.1', ...options }, (response) => {
      let text = `${response.statusCode} `;
      response.setEncoding('utf8').on('data', (piece: string) => {
        text += piece;
      });
      response.on('end', () => resolve(text));
    });
    sent.on('error', (error) => resolve('code' in error ? String(error.code) : error.message));
    sent.end();
  });
}

test('serves TLS and, if allowed, plain HTTP on the same port', async () => {
  const issuer = await TestCa.create();
  const files = await issuer.certify();
  const ca = readFileSync(files.caFile);
  const { port } = await open(portTls(files, { allowPlainText: true }));
  expect(await ask('https', { port, ca })).toBe('200 hello');
  expect(await ask('http', { port })).toBe('200 hello');
  // The first bytes may arrive one at a time.
  const slow = connectPlain(port, '127.0.0.1');
  let answer = '';
  slow.setEncoding('utf8').on('data', (text: string) => {
    answer += text;
  });
  for (const byte of 'GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n') {
    slow.write(byte);
    await new Promise(setImmediate);
  }
  await new Promise((resolve) => slow.once('close', resolve));
  expect(answer).toMatch(/^HTTP\/1\.1 200 .*hello$/s);
});

test('tells a client without TLS what is wrong', async () => {
  const issuer = await TestCa.create();
  const { port, refusals } = await open(portTls(await issuer.certify()));
  expect(await ask('http', { port, path: '/a' })).toBe('400 ');
  expect(refusals).toEqual([
    { type: 'plainText', beginning: expect.stringContaining('GET /a HTTP/1.1') },
  ]);
});

test('refuses clients whose certificate is missing, expired or of a stranger, with the reason', async () => {
  const issuer = await TestCa.create();
  const stranger = await TestCa.create('Other');
  const files = await issuer.certify();
  const ca = readFileSync(files.caFile);
  const { port, refusals } = await open(portTls(files, { requireCertificate: true }));
  const askWith = async (client?: CertificateFiles): Promise<string> =>
    ask('https', {
      port,
      ca,
      ...(client === undefined
        ? {}
        : { cert: readFileSync(client.certFile), key: readFileSync(client.keyFile) }),
    });
  expect(await askWith(await issuer.certify({ purpose: 'clientAuth' }))).toBe('200 hello');
  expect(refusals).toEqual([]);
  expect(await askWith()).toBe('400 ');
  expect(await askWith(await issuer.certify({ from: -2, until: -1 }))).toBe('400 ');
  expect(await askWith(await stranger.certify())).toBe('400 ');
  expect(await askWith(await issuer.certify({ purpose: 'serverAuth' }))).toBe('400 ');
  expect(refusals.map((one) => one.type === 'badCertificate' && one.why)).toEqual([
    'there is none',
    'it has expired',
    'no known CA has signed it',
    'it is for another purpose',
  ]);
});

test('trusts an intermediate CA without its root, also after a renewal, and none of its siblings', async () => {
  const signer = await TestCa.create('Root');
  const between = await TestCa.create('Between', { signer });
  const sibling = await TestCa.create('Sibling', { signer });
  const tls = portTls(await between.certify(), { requireCertificate: true });
  const { port } = await open(tls);
  const askWith = ({ certFile, keyFile }: CertificateFiles): Promise<string> =>
    ask('https', {
      port,
      ...tls.context,
      cert: readFileSync(certFile),
      key: readFileSync(keyFile),
      agent: false,
    });
  expect(await askWith(await between.certify())).toBe('200 hello');
  tls.replace(tls.settings, portTls(await between.certify()).certificate);
  expect(await askWith(await between.certify({ chain: [between, signer] }))).toBe('200 hello');
  expect(await askWith(await sibling.certify({ chain: [sibling, signer] }))).toBe('400 ');
});

test('a client without a certificate cannot get in by resuming its session', async () => {
  const issuer = await TestCa.create();
  const files = await issuer.certify();
  const ca = readFileSync(files.caFile);
  const { port, refusals } = await open(portTls(files, { requireCertificate: true }));
  const attempt = (session?: Buffer): Promise<Buffer | undefined> =>
    new Promise((resolve) => {
      let latest: Buffer | undefined;
      const socket = connect({
        port,
        host: '127.0.0.1',
        ca,
        ...(session === undefined ? {} : { session }),
      });
      socket.on('session', (ticket: Buffer) => {
        latest = ticket;
      });
      socket.on('error', () => {});
      socket.on('close', () => resolve(latest));
      socket.resume();
    });
  const session = await attempt();
  await attempt(session);
  expect(refusals).toHaveLength(2);
});

test('a new certificate is used for new connections, and open ones continue', async () => {
  const issuer = await TestCa.create();
  const [old, renewed] = [
    await issuer.certify({ name: 'old' }),
    await issuer.certify({ name: 'new' }),
  ];
  const ca = readFileSync(old.caFile);
  const tls = portTls(old);
  const { port } = await open(tls);
  const agent = new Agent({ keepAlive: true, ca, maxSockets: 1 });
  onTestFinished(() => agent.destroy());
  const names: unknown[] = [];
  agent.on('free', (socket: TLSSocket) => names.push(socket.getPeerCertificate().subject?.CN));
  expect(await ask('https', { port, agent })).toBe('200 hello');
  tls.replace(portTls(renewed).settings, portTls(renewed).certificate);
  expect(await ask('https', { port, agent })).toBe('200 hello');
  expect(names).toEqual(['old', 'old']);
  const socket = connect({ port, host: '127.0.0.1', ca });
  await new Promise((resolve) => socket.once('secureConnect', resolve));
  expect(socket.getPeerCertificate().subject.CN).toBe('new');
  socket.destroy();
});

test('whether clients need a certificate stays as it was when the port opened', async () => {
  const issuer = await TestCa.create();
  const files = await issuer.certify();
  const ca = readFileSync(files.caFile);
  const tls = portTls(files);
  const { port } = await open(tls);
  tls.replace(portTls(files, { requireCertificate: true }).settings, tls.certificate);
  expect(await ask('https', { port, ca })).toBe('200 hello');
});

test('connections that say nothing keep nobody out', async () => {
  const issuer = await TestCa.create();
  const { port, server } = await open(portTls(await issuer.certify()), 1);
  const silent = connectPlain(port, '127.0.0.1');
  silent.on('error', () => {});
  await new Promise((resolve) => server.once('connection', resolve));
  const closed = new Promise((resolve) => silent.once('close', resolve));
  const next = connectPlain(port, '127.0.0.1');
  next.on('error', () => {});
  await closed;
  expect(next.destroyed).toBe(false);
  next.destroy();
});

test('connections that say nothing end with the server', async () => {
  const issuer = await TestCa.create();
  const { close, port, server } = await open(portTls(await issuer.certify()));
  const socket = connectPlain(port, '127.0.0.1');
  await new Promise((resolve) => server.once('connection', resolve));
  const closed = new Promise((resolve) => socket.once('close', resolve));
  socket.on('error', () => {});
  close();
  await closed;
  expect(socket.destroyed).toBe(true);
});

function agentOf(
  { caFile, certFile, keyFile }: Required<CertificateFiles>,
  options: object,
): Agent {
  const [ca, cert, key] = [caFile, certFile, keyFile].map((file) => readFileSync(file));
  const agent = new Agent({ ca, cert, key, ...options });
  onTestFinished(() => agent.destroy());
  return agent;
}

const refusal = (port: number, agent: Agent) =>
  waitFor(async () => (await ask('https', { port, agent })) === '400 ' || undefined, {
    what: 'refusal',
    limitMs: 10_000,
    everyMs: 100,
  });

test('neither a resumed session nor an open connection outlasts a certificate', async () => {
  const issuer = await TestCa.create();
  const tls = portTls(await issuer.certify(), { requireCertificate: true });
  const [ofPeers, ofClients] = [await open(tls), await open(tls, 10, true)];
  const files = await issuer.certify({ name: 'web', until: 4 / 3_600 });
  const clients = [
    [ofPeers.port, agentOf(files, {})],
    [ofClients.port, agentOf(files, {})],
    [ofClients.port, agentOf(files, { maxVersion: 'TLSv1.2' })],
    [ofClients.port, agentOf(files, { keepAlive: true })],
  ] as const;
  for (const [port, agent] of clients)
    expect(await ask('https', { port, agent })).toBe('200 hello');
  await Promise.all(clients.map(([port, agent]) => refusal(port, agent)));
  expect(textsOf(tls.clients.warnings)).toEqual([
    expect.stringMatching(/of "web" expired on .* renew/),
  ]);
  const agent = agentOf(await issuer.certify({ name: 'web' }), {});
  expect(await ask('https', { port: ofClients.port, agent })).toBe('200 hello');
  expect(tls.clients.warnings).toEqual([]);
});

test.each([true, false])(
  'the clients of a removed CA are out; keepAlive: %s',
  async (keepAlive) => {
    const [old, next] = [await TestCa.create('Old'), await TestCa.create('Next')];
    const files = await old.certify();
    const tls = portTls(files, { requireCertificate: true });
    const { port } = await open(tls);
    const agent = agentOf(await old.certify(), { keepAlive });
    expect(await ask('https', { port, agent })).toBe('200 hello');
    tls.replace(tls.settings, portTls({ ...files, caFile: next.caFile }).certificate);
    await refusal(port, agent);
  },
);
