/** `GET` with `If-None-Match` and `Prefer: wait` responses when the key has changed. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { startHttp, type HttpFixture } from '../http-fixture.ts';
import { until } from '../../support/until.ts';
import { call, openSocket } from '../raw-client.ts';

let http: HttpFixture;

beforeEach(async () => {
  http = await startHttp({ waitingReads: 2, waitMs: 2000 });
  await call(http.port, 'PUT', '/v1/kv/a', { body: 'one' });
});
afterEach(() => http.server.close());

function wait(tag: string, seconds: string, key = 'a') {
  const headers = { 'If-None-Match': tag, Prefer: `wait=${seconds}` };
  return call(http.port, 'GET', `/v1/kv/${key}`, { headers });
}

async function untilInFlight(requests: number): Promise<void> {
  await until(() => http.server.load().requests === requests);
}

test('waits for the next change, and returns it', async () => {
  const waiting = wait('"1"', '30');
  await untilInFlight(1);
  await call(http.port, 'PUT', '/v1/kv/b', { body: 'other' });
  await call(http.port, 'PUT', '/v1/kv/a', { body: 'two' });
  const { body, headers, status } = await waiting;
  expect([status, body, headers.get('etag'), headers.get('synod-revision')]).toEqual([
    200,
    'two',
    '"3"',
    '3',
  ]);
});

test('responds at once if the key has already changed or does not exist', async () => {
  expect((await wait('"0"', '30')).status).toBe(200);
  expect((await wait('"1"', '30', 'none')).status).toBe(404);
});

test('responds with 404 if the key is deleted in the meantime', async () => {
  const waiting = wait('"1"', '30');
  await untilInFlight(1);
  await call(http.port, 'DELETE', '/v1/kv/a');
  expect((await waiting).status).toBe(404);
});

test('responds with 304 if nothing has changed, with the revision that it knows', async () => {
  const { headers, status } = await wait('"1"', '0');
  expect([status, headers.get('etag')]).toEqual([304, '"1"']);
  const later = await wait('"1"', '1');
  expect([later.status, later.headers.get('etag')]).toEqual([304, '"1"']);
});

test('returns the age of the data at the time of the response, not of the request', async () => {
  const headers = { 'If-None-Match': '"1"', Prefer: 'wait=1', 'Max-Staleness': '500ms' };
  const stale = {
    type: 'granted',
    consistency: 'local',
    readIndex: 1,
    revision: 1,
    store: http.replica.store,
  } as const;
  const { plannedGrants } = http.replica;
  plannedGrants.push({ ...stale, stalenessMs: 10 }, { ...stale, stalenessMs: 499 });
  const local = '/v1/kv/a?consistency=local';
  const response = await call(http.port, 'GET', local, { headers });
  expect([response.status, response.headers.get('synod-staleness')]).toEqual([304, '499ms']);
  plannedGrants.push({ ...stale, stalenessMs: 10 }, { ...stale, stalenessMs: 1_010 });
  const late = await call(http.port, 'GET', local, { headers });
  expect([late.status, JSON.parse(late.body).code]).toEqual([503, 'too_stale']);
});

test('responds at once if too many reads are waiting', async () => {
  const waiting = [wait('"1"', '30'), wait('"1"', '30')];
  await untilInFlight(2);
  expect((await wait('"1"', '30')).status).toBe(304);
  await call(http.port, 'PUT', '/v1/kv/a', { body: 'two' });
  expect((await Promise.all(waiting)).map(({ status }) => status)).toEqual([200, 200]);
  expect(http.reached).toContain('waitingReads');
});

test('ends when the client disconnects or the server closes', async () => {
  const head = 'GET /v1/kv/a HTTP/1.1\r\nHost: a\r\nIf-None-Match: "1"\r\nPrefer: wait=30\r\n\r\n';
  const socket = await openSocket(http.port, head);
  await untilInFlight(1);
  socket.resetAndDestroy();
  await untilInFlight(0);
  const waiting = wait('"1"', '30');
  await untilInFlight(1);
  const closing = http.server.close();
  expect((await waiting).status).toBe(304);
  await closing;
});
