/** `Idempotency-Key`: a write takes effect once, and a repetition gets the first response again. */
import { createHash } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { startHttp, type HttpFixture } from './http-fixture.ts';
import { call, sendRaw, type RawResponse } from './raw-client.ts';

let http: HttpFixture;

beforeEach(async () => {
  http = await startHttp();
});
afterEach(() => http.server.close());

interface RequestOptions {
  readonly method?: string;
  readonly target?: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

function send(key: string | undefined, options: RequestOptions = {}): Promise<RawResponse> {
  const { body, method = 'POST', target = '/v1/kv/n?incr=1' } = options;
  const keyed = key === undefined ? {} : { 'Idempotency-Key': key };
  const headers = { ...keyed, ...options.headers };
  return call(http.port, method, target, body === undefined ? { headers } : { headers, body });
}

/** Headers that belong to the repetition itself. */
const OWN = ['request-id', 'synod-revision', 'synod-replica', 'idempotency-replayed', 'date'];

function headersOfItem({ headers }: RawResponse): readonly (readonly [string, string])[] {
  return [...headers].filter(([name]) => !OWN.includes(name));
}

/** How release 1af4307 computes the hash of a request without a body. */
function releasedHash(method: string, origin: string): Uint8Array {
  const parts = [method, origin, null, null, null, null];
  return createHash('sha256').update(JSON.stringify(parts)).digest();
}

const JSON_TYPE = { 'Content-Type': 'application/json' };
const transaction = (parts: string): RequestOptions => ({
  target: '/v1/txn',
  body: parts,
  headers: JSON_TYPE,
});

describe('a write with a key', () => {
  test.each<[string, RequestOptions, number]>([
    ['a put', { method: 'PUT', target: '/v1/kv/a?prev', body: 'x' }, 201],
    ['an increment', {}, 200],
    ['a delete', { method: 'DELETE', target: '/v1/kv/there?prev' }, 200],
    ['a delete of nothing', { method: 'DELETE', target: '/v1/kv/none' }, 404],
    ['a delete of a range', { method: 'DELETE', target: '/v1/kv?prefix=the' }, 200],
    ['a transaction', transaction('{"then":[{"op":"get","key":"there"}]}'), 200],
    ['a guard that fails', transaction('{"if":[{"key":"there","exists":false}],"then":[]}'), 412],
    [
      'a condition that fails',
      { method: 'PUT', target: '/v1/kv/there', body: 'x', headers: { 'If-None-Match': '*' } },
      412,
    ],
    ['what is not a number', { target: '/v1/kv/there?incr=1' }, 409],
  ])('%s gets the first response again', async (_, options, status) => {
    await send(undefined, { method: 'PUT', target: '/v1/kv/there', body: 'old' });
    const first = await send('key-1', options);
    expect([first.status, first.headers.has('idempotency-replayed')]).toEqual([status, false]);
    const { revision } = http.replica.store;
    await send(undefined, { method: 'PUT', target: '/v1/kv/other', body: 'x' });
    const again = await send('key-1', options);
    expect(again.status).toBe(status);
    expect(again.headers.get('idempotency-replayed')).toBe('true');
    expect(again.headers.get('synod-revision')).toBe(`${revision + 1}`);
    expect(headersOfItem(again)).toEqual(headersOfItem(first));
    const bodies = [first, again].map(({ body }) => body.replace(/"requestId":"[^"]*"/, ''));
    expect(bodies[1]).toBe(bodies[0]);
  });

  test('takes effect once', async () => {
    for (let left = 5; left > 0; left -= 1) expect((await send('k')).body).toBe('1');
    expect((await send('other')).body).toBe('2');
    expect((await send(undefined)).body).toBe('3');
  });

  test.each<[string, RequestOptions]>([
    ['method', { method: 'PUT', body: 'x', target: '/v1/kv/n' }],
    ['path', { target: '/v1/kv/m?incr=1' }],
    ['query', { target: '/v1/kv/n?incr=2' }],
    ['condition', { headers: { 'If-Match': '"1"' } }],
    [
      'content type',
      { method: 'POST', target: '/v1/kv/n?incr=1', headers: { 'Content-Type': 'a/b' } },
    ],
  ])('is refused with a different %s', async (_, options) => {
    await send('k');
    const { revision } = http.replica.store;
    const { body, status } = await send('k', options);
    expect([status, JSON.parse(body).code]).toEqual([422, 'idempotency_mismatch']);
    expect(http.replica.store.revision).toBe(revision);
  });

  test('is refused with a different body', async () => {
    const options = { method: 'PUT', target: '/v1/kv/a' };
    await send('k', { ...options, body: 'one' });
    expect((await send('k', { ...options, body: 'two' })).status).toBe(422);
    expect((await send('k', { ...options, body: 'one' })).status).toBe(201);
  });

  test('may have a different timeout, and may ask for a trace or not', async () => {
    await send('k', { target: '/v1/kv/n?timeout=4s&incr=1' });
    const targets = [
      'incr=1',
      'incr=1&timeout=2s',
      'trace&incr=1',
      '%74race=true&incr=1&timeout=1s',
    ];
    for (const query of targets) {
      const again = await send('k', { target: `/v1/kv/n?${query}` });
      expect([again.status, again.body]).toEqual([200, '1']);
      expect(again.headers.get('idempotency-replayed')).toBe('true');
    }
    expect((await send('k', { target: '/v1/kv/n?incr=2&timeout=2s' })).status).toBe(422);
  });

  test.each(['/v1/kv/n?incr=1', '/v1/kv/n?incr=1&timeout=2s'])(
    'finds the response that the last release stored for %s',
    async (target) => {
      const idempotency = { key: 'k', hash: releasedHash('POST', '/v1/kv/n?incr=1') };
      const operation = { type: 'increment', key: 'n', by: 1 } as const;
      await new Promise((resolve) => {
        http.replica.write(operation, { deadlineMs: 1000, idempotency }, resolve);
      });
      const again = await send('k', { target });
      expect([again.body, again.headers.get('idempotency-replayed')]).toEqual(['1', 'true']);
      expect((await send(undefined, { target })).body).toBe('2');
    },
  );

  test('has an unknown outcome if only this attempt is known to have failed', async () => {
    http.replica.plannedWrites.push({ type: 'unknown', reason: 'interrupted' });
    const first = await send('k');
    expect([first.status, JSON.parse(first.body).outcome]).toEqual([504, 'unknown']);
    const reasons = [
      ['noLeader', 503],
      ['diskFull', 507],
    ] as const;
    for (const [reason, status] of reasons) {
      http.replica.plannedWrites.push({ type: 'notApplied', reason });
      const again = await send('k');
      expect([again.status, JSON.parse(again.body)]).toEqual([
        status,
        expect.objectContaining({ outcome: 'unknown', attempt: 'not_applied' }),
      ]);
    }
    http.replica.plannedWrites.push({ type: 'notApplied', reason: 'noLeader' });
    const single = JSON.parse((await send(undefined)).body);
    expect([single.outcome, single.attempt]).toEqual(['not_applied', undefined]);
  });

  test('has an unknown outcome if its body does not arrive in time', async () => {
    await http.server.close();
    http = await startHttp({ headersMs: 100, receiveMs: 100 });
    const head = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nIdempotency-Key: k\r\n';
    const { body, status } = await sendRaw(http.port, `${head}Content-Length: 9\r\n\r\nhalf`);
    expect([status, JSON.parse(body)]).toEqual([
      408,
      expect.objectContaining({ outcome: 'unknown', attempt: 'not_applied' }),
    ]);
  });

  test('is refused if no more responses can be stored, and can be sent again', async () => {
    http.replica.log.idempotencyLimits.entries = 1;
    await send('a');
    const { body, headers, status } = await send('b');
    expect([status, headers.get('retry-after')]).toEqual([503, '1']);
    expect(JSON.parse(body)).toMatchObject({
      code: 'idempotency_full',
      outcome: 'unknown',
      attempt: 'not_applied',
      retryable: true,
    });
    http.replica.timeMs = 600_001;
    expect((await send('b')).body).toBe('2');
  });

  test.each<[string, string, string, object]>([
    ['another lease', '/v1/leases', 'too_many_leases', { leases: 1, waiters: 9 }],
    ['another one in the queue', '/v1/locks/l', 'lock_queue_full', { leases: 9, waiters: 1 }],
  ])('can be sent again if there was no room for %s', async (_, target, code, limits) => {
    await send(undefined, { target: '/v1/locks/l', body: '{"ttl":"10s"}', headers: JSON_TYPE });
    const operation = { type: 'lockAcquire', name: 'l', ttlMs: 10_000, waitMs: 1000 } as const;
    await new Promise((queued) => http.replica.write(operation, { deadlineMs: 1000 }, queued));
    Object.assign(http.replica.log.leaseLimits, limits);
    const wait = target === '/v1/leases' ? '' : ',"wait":"1s"';
    const options = { target, body: `{"ttl":"10s"${wait}}`, headers: JSON_TYPE };
    const refused = await send('k', options);
    expect([refused.status, JSON.parse(refused.body).code]).toEqual([503, code]);
    http.replica.timeMs += operation.waitMs;
    await send(undefined, { method: 'DELETE', target: '/v1/locks/l', headers: { Fence: 'l=1' } });
    const done = await send('k', options);
    expect([done.status, done.headers.has('idempotency-replayed')]).toEqual([201, false]);
    expect((await send('k', options)).headers.get('idempotency-replayed')).toBe('true');
  });

  test('says so if the first response was too long to store', async () => {
    const value = 'v'.repeat(70_000);
    await send(undefined, { method: 'PUT', target: '/v1/kv/a', body: value });
    const options = { method: 'PUT', target: '/v1/kv/a?prev', body: 'x' };
    expect(JSON.parse((await send('k', options)).body)).toMatchObject({ prev: { value } });
    const again = await send('k', options);
    expect([again.status, JSON.parse(again.body)]).toEqual([200, { revision: 2, truncated: true }]);
  });

  test('does not show up in lists', async () => {
    await send('k');
    const { body } = await call(http.port, 'GET', '/v1/kv?keys');
    expect(JSON.parse(body).items).toEqual(['n']);
  });
});
