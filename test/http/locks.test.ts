/** Locks and their fences. */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { waitersRange } from '../../src/kv/leases/lease-records.ts';
import { startHttp, type HttpFixture } from './http-fixture.ts';
import { called } from '../storage/engine/engines.ts';
import { until } from '../support/until.ts';
import { call, openSocket, type RawResponse } from './raw-client.ts';

let http: HttpFixture;

beforeEach(async () => {
  http = await startHttp({ waitMs: 5000, requestMs: 1000 });
});
afterEach(() => http.server.close());

const JSON_HEADERS = { 'Content-Type': 'application/json' };

function acquire(wait?: string, name = 'l', key?: string): Promise<RawResponse> {
  const body = wait === undefined ? '{"ttl":"10s"}' : `{"ttl":"10s","wait":"${wait}"}`;
  const headers = key === undefined ? JSON_HEADERS : { ...JSON_HEADERS, 'Idempotency-Key': key };
  return call(http.port, 'POST', `/v1/locks/${name}`, { body, headers });
}

function fenced(method: string, target: string, fence: string): Promise<RawResponse> {
  return call(http.port, method, target, { headers: { Fence: fence } });
}

function json({ body }: RawResponse): unknown {
  return JSON.parse(body);
}

async function untilInFlight(requests: number): Promise<void> {
  await until(() => http.server.load().requests === requests);
}

/** Waits until the server has noticed: it has, once it responses a request that was sent later. */
async function gone(socket: Socket): Promise<void> {
  const closed = once(socket, 'close');
  socket.destroy();
  await closed;
  await call(http.port, 'GET', '/livez');
}

describe('a lock', () => {
  test('is acquired with a fence and a lease if it is free', async () => {
    const response = await acquire();
    expect(response.status).toBe(201);
    expect(json(response)).toEqual({ name: 'l', fence: 1, lease: '1', ttl: '10s' });
    const held = await call(http.port, 'GET', '/v1/locks/l');
    expect(json(held)).toEqual({ name: 'l', fence: 1, lease: '1', ttl: '10s', remaining: '10s' });
  });

  test('is refused at once if it is held, with the time to wait before trying again', async () => {
    await acquire();
    http.replica.timeMs = 3500;
    const response = await acquire();
    expect(response.headers.get('retry-after')).toBe('7');
    expect([response.status, json(response)]).toMatchObject([
      409,
      { code: 'lock_held', outcome: 'not_applied', retryable: true },
    ]);
  });

  test('is renewed and released only with its fence', async () => {
    await acquire();
    http.replica.timeMs = 9000;
    const renewed = await fenced('POST', '/v1/locks/l/keepalive', 'l=1');
    expect([renewed.status, json(renewed)]).toEqual([
      200,
      { name: 'l', fence: 1, lease: '1', ttl: '10s', remaining: '10s' },
    ]);
    const wrong = await fenced('DELETE', '/v1/locks/l', 'l=2');
    expect([wrong.status, json(wrong)]).toMatchObject([412, { code: 'stale_fence', current: 1 }]);
    const released = await fenced('DELETE', '/v1/locks/l', 'l=1');
    expect([released.status, json(released)]).toEqual([
      200,
      { name: 'l', fence: 1, deleted: 0, revision: 2 },
    ]);
    expect((await call(http.port, 'GET', '/v1/locks/l')).status).toBe(404);
    const late = await fenced('POST', '/v1/locks/l/keepalive', 'l=1');
    expect([late.status, json(late)]).toMatchObject([412, { code: 'stale_fence' }]);
  });

  test('needs the fence of its own name', async () => {
    await acquire();
    for (const [method, target] of [
      ['DELETE', '/v1/locks/l'],
      ['POST', '/v1/locks/l/keepalive'],
    ] as const) {
      const bare = await call(http.port, method, target);
      expect([bare.status, json(bare)]).toMatchObject([400, { code: 'invalid_header' }]);
      const other = await fenced(method, target, 'm=1');
      expect([other.status, json(other)]).toMatchObject([400, { code: 'invalid_header' }]);
    }
    expect((await call(http.port, 'GET', '/v1/locks/l')).status).toBe(200);
  });

  test('can have any name, percent-encoded in the fence too', async () => {
    const response = await acquire(undefined, 'a%2Fkeepalive%3D%C3%A9');
    const told: unknown = JSON.parse(Buffer.from(response.body, 'latin1').toString());
    expect(told).toMatchObject({ name: 'a/keepalive=é', fence: 1 });
    const put = await fenced('PUT', '/v1/kv/x', 'a/keepalive%3D%C3%A9=1');
    expect(put.status).toBe(201);
  });
});

describe('a client that waits for a lock', () => {
  test('gets the lock when it is released, in the order of the queue', async () => {
    await acquire();
    const second = acquire('30s');
    await until(() => http.replica.store.revision === 2);
    const third = acquire('30s');
    await until(() => http.replica.store.revision === 3);
    await fenced('DELETE', '/v1/locks/l', 'l=1');
    const got = await second;
    expect([got.status, json(got)]).toMatchObject([201, { fence: 4, lease: '2' }]);
    await untilInFlight(1);
    await fenced('DELETE', '/v1/locks/l', 'l=4');
    expect(json(await third)).toMatchObject({ fence: 5 });
  });

  test('gets the lock when the lease of its holder expires', async () => {
    await acquire();
    http.replica.timeMs = 9000;
    const second = acquire('30s');
    await until(() => http.replica.store.revision === 2);
    http.replica.timeMs = 10_000;
    http.replica.log.expire();
    expect(json(await second)).toMatchObject({ fence: 3 });
  });

  test('leaves the queue when its time is up', async () => {
    await acquire();
    const response = await acquire('10ms');
    expect([response.status, json(response)]).toMatchObject([409, { code: 'lock_held' }]);
    expect(response.headers.get('retry-after')).toBe('1');
    await fenced('DELETE', '/v1/locks/l', 'l=1');
    expect((await call(http.port, 'GET', '/v1/locks/l')).status).toBe(404);
  });

  test('leaves the queue when it disconnects, and releases a lock that it got in the meantime', async () => {
    await acquire();
    const socket = await openSocket(http.port);
    const body = '{"ttl":"10s","wait":"30s"}';
    const head = `POST /v1/locks/l HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\n`;
    socket.write(`${head}Content-Length: ${body.length}\r\n\r\n${body}`);
    await until(() => http.replica.store.revision === 2);
    await untilInFlight(1);
    await gone(socket);
    await until(() => http.replica.store.revision === 3);
    await fenced('DELETE', '/v1/locks/l', 'l=1');
    expect((await call(http.port, 'GET', '/v1/locks/l')).status).toBe(404);
  });

  test('leaves the queue even if it disconnected before it had joined', async () => {
    await acquire();
    http.replica.isHeld = true;
    const socket = await openSocket(http.port);
    const body = '{"ttl":"10s","wait":"30s"}';
    const head = `POST /v1/locks/l HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\n`;
    socket.write(`${head}Content-Length: ${body.length}\r\n\r\n${body}`);
    await until(() => http.replica.writes === 2);
    await gone(socket);
    http.replica.release();
    await until(() => http.replica.store.revision === 3);
    const query = { ...waitersRange('l'), limit: 9 };
    expect(await called((done) => http.replica.store.keys(query, done))).toEqual([]);
  });

  test('is refused if the queue is full', async () => {
    http.replica.log.leaseLimits.waiters = 1;
    await acquire();
    const second = acquire('30s');
    await until(() => http.replica.store.revision === 2);
    const third = await acquire('30s');
    expect([third.status, json(third)]).toMatchObject([503, { code: 'lock_queue_full' }]);
    await fenced('DELETE', '/v1/locks/l', 'l=1');
    expect((await second).status).toBe(201);
    expect(http.reached).toContain('lockWaiters');
  });

  test('gets the same lock if it repeats the request with its key', async () => {
    await acquire();
    const first = acquire('30s', 'l', 'key-1');
    await until(() => http.replica.store.revision === 2);
    const again = acquire('30s', 'l', 'key-1');
    await untilInFlight(2);
    await fenced('DELETE', '/v1/locks/l', 'l=1');
    const [one, other] = [await first, await again];
    expect(json(one)).toEqual(json(other));
    const replayed = [one, other].map(({ headers }) => headers.get('idempotency-replayed'));
    expect(replayed).toEqual([undefined, 'true']);
    expect(other.headers.get('synod-revision')).toBe(`${http.replica.store.revision}`);
  });

  test('gets an unknown outcome if it cannot leave the queue', async () => {
    await acquire();
    const waiting = acquire('300ms');
    await untilInFlight(1);
    await until(() => http.replica.store.revision === 2);
    http.replica.plannedWrites.push({ type: 'notApplied', reason: 'noLeader' });
    const response = await waiting;
    expect([response.status, json(response)]).toMatchObject([504, { outcome: 'unknown' }]);
  });
});

describe('a fence', () => {
  const txn = '{"then":[{"op":"put","key":"a","value":"x"}]}';

  test.each<[string, string, string, string | undefined]>([
    ['a put', 'PUT', '/v1/kv/a', 'x'],
    ['a delete', 'DELETE', '/v1/kv/there', undefined],
    ['an increment', 'POST', '/v1/kv/n?incr=1', undefined],
    ['a delete of a range', 'DELETE', '/v1/kv?prefix=the', undefined],
    ['a transaction', 'POST', '/v1/txn', txn],
    ['a lease', 'POST', '/v1/leases', '{"ttl":"1s"}'],
  ])('allows %s while it is current, and only then', async (_, method, target, body) => {
    await call(http.port, 'PUT', '/v1/kv/there', { body: 'old' });
    await acquire();
    const send = (fence: string): Promise<RawResponse> => {
      const headers = body?.startsWith('{') === true ? JSON_HEADERS : {};
      const all = { ...headers, Fence: fence };
      return call(
        http.port,
        method,
        target,
        body === undefined ? { headers: all } : { headers: all, body },
      );
    };
    const { revision } = http.replica.store;
    for (const fence of ['l=1', 'l=3', 'm=2']) {
      const stale = await send(fence);
      expect([stale.status, json(stale)]).toMatchObject([412, { code: 'stale_fence' }]);
    }
    expect(http.replica.store.revision).toBe(revision);
    expect((await send('l=2')).status).toBeLessThan(300);
    http.replica.timeMs = 10_000;
    http.replica.log.expire();
    expect((await send('l=2')).status).toBe(412);
  });
});
