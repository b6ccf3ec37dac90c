/** What a call says of its write when a connection fails, over real connections. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { createServer, type Server, type Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { TestCa } from '../support/certificates.ts';
import { useSteppedClock } from '../support/fake-clock.ts';
import { A, answer, broken, down, inTurn, problem, type Reply, replicas } from './replicas.ts';

const text = (file: string): string => readFileSync(file, 'utf8');
const WRITTEN = '{"revision":1,"version":1,"created":true}';
const UNAVAILABLE = { name: 'Unavailable', outcome: 'not_applied' };

/** `sockets` are the connections that it has accepted, below TLS. */
async function listen(server: Server): Promise<{ host: string; sockets: Socket[] }> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server has no port');
  return { host: `127.0.0.1:${address.port}`, sockets };
}

async function identity(): Promise<{ ca: string; cert: string; key: string }> {
  const testCa = await TestCa.create();
  const { certFile, keyFile } = await testCa.certify();
  return { ca: text(testCa.caFile), cert: text(certFile), key: text(keyFile) };
}

test.each([
  ['a damaged record', Buffer.concat([Buffer.from([23, 3, 3, 0, 32]), Buffer.alloc(32)])],
  ['plain text', Buffer.from('HTTP/1.1 502 Bad Gateway\r\n\r\n')],
])('a write that TLS answers with %s may have happened', async (_, damage) => {
  const own = await identity();
  let writes = 0;
  const server = createHttpsServer(own, (_request, response) => {
    writes += 1;
    if (writes < 3) sockets.at(-1)?.write(damage);
    else response.end(WRITTEN);
  });
  const { host, sockets } = await listen(server);
  const store = connect(`https://${host}`, { ca: own.ca });
  const lost = { name: 'UnknownOutcome', code: 'connection_lost', outcome: 'unknown' };
  await expect(store.put('a', '1', { idempotencyKey: false })).rejects.toMatchObject(lost);
  expect(writes).toBe(1);
  expect(await store.put('a', '1')).toMatchObject({ revision: 1 });
  expect(writes).toBe(3);
});

test('a server that wants a certificate has not seen the write', async () => {
  const own = await identity();
  const { host } = await listen(createHttpsServer({ ...own, requestCert: true }));
  await expect(connect(`https://${host}`, { ca: own.ca }).put('a', '1')).rejects.toMatchObject({
    code: 'certificate',
    outcome: 'not_applied',
    detail: expect.stringContaining('wants a valid certificate of this client'),
  });
});

test('nothing is sent before the handshake is over', async () => {
  const { host } = await listen(createServer());
  const store = connect(`https://${host}`, { timeoutMs: 50 });
  await expect(store.put('a', '1')).rejects.toMatchObject(UNAVAILABLE);
  await expect(store.lock('a')).rejects.toMatchObject(UNAVAILABLE);
});

test('a lock at a closed port was not taken, however little time the last attempt has', async () => {
  const server = createServer();
  const { host } = await listen(server);
  await once(server.close(), 'close');
  const store = connect(`http://${host}`);
  for (const timeoutMs of [0, 1, 2, 100]) {
    await expect(store.lock('a', { timeoutMs })).rejects.toMatchObject(UNAVAILABLE);
    await expect(store.elect('a', 'me', { timeoutMs })).rejects.toMatchObject(UNAVAILABLE);
  }
});

function after(ms: number, reply: Reply): Reply {
  return async (request) => {
    await new Promise((resolve) => setTimeout(resolve, ms));
    return reply(request);
  };
}

const replayed: Reply = () => answer(200, { id: '7' }, { 'idempotency-replayed': 'true' });
const accepted: Reply = () => answer(200, { count: 1 });
const locked: Reply = () => answer(200, { fence: 3, lease: '7' });

test('only the time in which a replica has the request counts as waiting for a lock', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  for (const reply of [down, problem(503, 'no_leader')]) {
    const failed = vi.fn<(error: unknown) => void>();
    void replicas({ [A]: reply }, { timeoutMs: 1_000 })
      .store.lock('a')
      .catch(failed);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(failed).toHaveBeenCalledWith(expect.objectContaining(UNAVAILABLE));
  }
  const restarting = inTurn(after(20_000, broken), down, after(25_000, locked), locked);
  const alive: Reply = (request) =>
    request.url.endsWith('/readyz') ? new Response('ready\n') : restarting(request);
  const lock = replicas({ [A]: alive }, { timeoutMs: 1_000 }).store.lock('a');
  await vi.advanceTimersByTimeAsync(46_000);
  expect((await lock).fence.number).toBe(3);
});

test.each([404, 409, 413])("a proxy's %i says nothing of an earlier attempt", async (status) => {
  const { store } = replicas({ [A]: inTurn(broken, () => new Response('', { status })) });
  await expect(store.put('a', '1')).rejects.toMatchObject({ status, outcome: 'unknown' });
});

test('what was granted is not called undone when its first renewal fails', async () => {
  useSteppedClock();
  const { store } = replicas({ [A]: inTurn(replayed, down) }, { timeoutMs: 50 });
  await expect(store.lease({ id: '7' })).rejects.toMatchObject({ outcome: 'unknown' });
});

test('the client closes an idle connection before the server would', async () => {
  // It announces two seconds, and would wait for longer.
  const server = createHttpServer({ keepAliveTimeout: 60_000 }, (_request, response) => {
    response.writeHead(200, { connection: 'keep-alive', 'keep-alive': 'timeout=2' }).end(WRITTEN);
  });
  const { host, sockets } = await listen(server);
  const store = connect(`http://${host}`);
  await store.put('a', '1');
  await store.put('a', '2');
  expect(sockets).toHaveLength(1);
  await vi.waitFor(() => expect(sockets[0]?.readableEnded).toBe(true), 10_000);
});

test('a token that never comes does not hold up a call', async () => {
  const { store } = replicas({ [A]: broken }, { token: () => new Promise(() => undefined) });
  await expect(store.put('a', '1', { timeoutMs: 20 })).rejects.toMatchObject(UNAVAILABLE);
});

test('a token that was accepted before gets time to be replaced, and no other', async () => {
  useSteppedClock();
  const refused = problem(401, 'unauthorized');
  const options = { token: () => 'any', tokenGraceMs: 300 };
  const { asked, store } = replicas(
    { [A]: inTurn(refused, accepted, refused, accepted, refused) },
    options,
  );
  await expect(store.count()).rejects.toMatchObject({ name: 'NotAllowed' });
  expect([await store.count(), await store.count(), asked().length]).toEqual([1, 1, 4]);
  await expect(store.count('', { timeoutMs: Infinity })).rejects.toMatchObject({ status: 401 });
});
