/** A bug in the code of one request fails that request. A broken invariant stays fatal. */
import { expect, onTestFinished, test } from 'vitest';
import { PLACES } from '../../src/api/admission/request-queues.ts';
import { Caller } from '../../src/api/caller.ts';
import { Call } from '../../src/etcd/call.ts';
import { HttpExchange } from '../../src/http/exchange.ts';
import { AssertionFailed } from '../../src/runtime/assert.ts';
import { bytes, servePort } from '../etcd/served-port.ts';
import { startHttp } from '../http/http-fixture.ts';
import { call } from '../http/raw-client.ts';

const BUG = new RangeError('Maximum call stack size exceeded');

/** Makes a method throw until the returned function is called. */
function plantBug(owner: object, method: string): () => void {
  const sound: unknown = Reflect.get(owner, method);
  const mend = (): void => void Reflect.set(owner, method, sound);
  Reflect.set(owner, method, () => {
    throw BUG;
  });
  onTestFinished(mend);
  return mend;
}

async function setUp() {
  const bugs: Error[] = [];
  const http = await startHttp({}, { onRequestBug: (error) => bugs.push(error) });
  onTestFinished(() => http.server.close());
  const put = () => call(http.port, 'PUT', '/v1/kv/a', { body: '1' });
  return { ...http, bugs, put };
}

test.for([
  ['admission', Caller.prototype, 'isInDoubt', 0],
  ['the handler', HttpExchange.prototype, 'startReading', 500],
  ['the step after the body', HttpExchange.prototype, 'willChange', 500],
  ['the response to a write', HttpExchange.prototype, 'respondJson', 500],
] as const)('on the client port, in %s', async ([, owner, method, status]) => {
  const { bugs, put, server } = await setUp();
  const mend = plantBug(owner, method);
  expect([(await put()).status, bugs]).toEqual([status, [BUG]]);
  mend();
  expect((await put()).status).toBeOneOf([200, 201]);
  expect(server.load()).toMatchObject({ requests: 0, bodyBytes: 0 });
});

test('on the client port, in the response to a read', async () => {
  const { port, put } = await setUp();
  await put();
  plantBug(HttpExchange.prototype, 'respond');
  const { body } = await call(port, 'GET', '/v1/kv/a');
  expect(JSON.parse(body)).toMatchObject({ code: 'internal', outcome: 'unknown' });
});

test('writes that cannot be encoded leave their places in the queue', async () => {
  const { put, replica } = await setUp();
  const mend = plantBug(replica, 'write');
  for (let at = 0; at < PLACES; at += 1) expect((await put()).status).toBe(500);
  mend();
  expect((await put()).status).toBe(201);
});

test.for([
  ['admission', Caller.prototype, 'isInDoubt'],
  ['the handler', Caller.prototype, 'has'],
  ["the response, inside the replica's loop", Call.prototype, 'header'],
] as const)('on the etcd port, in %s', async ([, owner, method]) => {
  const bugs: Error[] = [];
  const { ask, post, put } = await servePort({ onRequestBug: (error) => bugs.push(error) });
  await put('a');
  const mend = plantBug(owner, method);
  await expect(put('a')).rejects.toThrow('13 etcdserver: this is a bug');
  await expect(ask('Range', { key: bytes('a') })).rejects.toThrow('13 etcdserver: this is a bug');
  expect((await post('/v3/kv/put', '{"key":"YQ=="}')).status).toBe(500);
  expect(bugs).toEqual([BUG, BUG, BUG]);
  mend();
  await put('b');
  expect((await ask('Range', { key: bytes('b') })).count).toBe(1);
});

test('a broken invariant or a failed disk is not survived', async () => {
  const { api, bugs } = await setUp();
  for (const error of [new AssertionFailed('two values in one slot'), new Error('EIO')])
    expect(() => api.survive(error)).toThrow(error);
  expect(bugs).toEqual([]);
});
