/** Waiting for a lock with an `Idempotency-Key`: what a repetition of the request gets. */
import { once } from 'node:events';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { startHttp, type HttpFixture } from './http-fixture.ts';
import { until } from '../support/until.ts';
import { call, openSocket, type RawResponse } from './raw-client.ts';

let http: HttpFixture;

beforeEach(async () => {
  http = await startHttp({ waitMs: 5000, requestMs: 1000 });
});
afterEach(() => http.server.close());

const JSON_TYPE = { 'Content-Type': 'application/json' };

function acquire(key: string, wait = '30s'): Promise<RawResponse> {
  const headers = { ...JSON_TYPE, 'Idempotency-Key': key };
  return call(http.port, 'POST', '/v1/locks/l', {
    body: `{"ttl":"10s","wait":"${wait}"}`,
    headers,
  });
}

function release(fence: number): Promise<RawResponse> {
  return call(http.port, 'DELETE', '/v1/locks/l', { headers: { Fence: `l=${fence}` } });
}

/** The status, whether the response was stored, and the fence. */
function told({ body, headers, status }: RawResponse): unknown {
  return [status, headers.has('idempotency-replayed'), JSON.parse(body).fence];
}

/** Joins the queue, and disconnects. */
async function breakOff(key: string): Promise<void> {
  const { revision } = http.replica.store;
  const body = '{"ttl":"10s","wait":"30s"}';
  const headers = `Content-Type: application/json\r\nIdempotency-Key: ${key}\r\n`;
  const socket = await openSocket(
    http.port,
    `POST /v1/locks/l HTTP/1.1\r\nHost: a\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`,
  );
  await until(() => http.replica.store.revision === revision + 1);
  const closed = once(socket, 'close');
  socket.destroy();
  await closed;
  await until(() => http.replica.store.revision === revision + 2);
}

describe('a request for a lock that is repeated with the same key', () => {
  test('gets the first response again, even after the lock was released', async () => {
    await acquire('holder');
    const waiting = acquire('k');
    await until(() => http.replica.store.revision === 2);
    await release(1);
    const first = await waiting;
    expect(told(first)).toEqual([201, false, 3]);
    expect((await release(3)).status).toBe(200);
    const again = await acquire('k');
    expect(told(again)).toEqual([201, true, 3]);
    expect(again.body).toBe(first.body);
    expect((await call(http.port, 'GET', '/v1/locks/l')).status).toBe(404);
  });

  test('is processed again if the connection was lost before there was a response', async () => {
    await acquire('holder');
    await breakOff('k');
    await release(1);
    expect(told(await acquire('k'))).toEqual([201, false, 5]);
  });

  test('joins the queue again if the lock is still held', async () => {
    await acquire('holder');
    await breakOff('k');
    const { revision } = http.replica.store;
    const again = acquire('k');
    await until(() => http.replica.store.revision === revision + 1);
    await release(1);
    expect(told(await again)).toEqual([201, false, revision + 2]);
  });

  test('is processed again if the first wait was in vain', async () => {
    await acquire('holder');
    expect((await acquire('k', '10ms')).status).toBe(409);
    await release(1);
    expect(told(await acquire('k', '10ms'))).toEqual([201, false, 5]);
  });
});
