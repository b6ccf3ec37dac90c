import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import { puts } from '../replica/engine-applier.ts';
import { startHttp, type HttpFixture } from './http-fixture.ts';
import { until } from '../support/until.ts';
import { call, sendRaw, type CallOptions, type RawResponse } from './raw-client.ts';

let http: HttpFixture;

beforeEach(async () => {
  http = await startHttp();
});
afterEach(() => http.server.close());

function send(method: string, target: string, options: CallOptions = {}): Promise<RawResponse> {
  return call(http.port, method, target, options);
}

function put(
  key: string,
  body: string,
  headers: Record<string, string> = {},
): Promise<RawResponse> {
  return send('PUT', `/v1/kv/${key}`, { body, headers });
}

function json(response: RawResponse): unknown {
  return JSON.parse(Buffer.from(response.body, 'latin1').toString('utf8'));
}

describe('put', () => {
  test('creates with 201, replaces with 200, and returns the revision and the version', async () => {
    const created = await put('a/b', 'one', { 'Content-Type': 'text/plain; charset=utf-8' });
    expect(created.status).toBe(201);
    expect(created.headers.get('etag')).toBe('"1"');
    expect(created.headers.get('synod-revision')).toBe('1');
    expect(created.headers.get('synod-replica')).toBe('1');
    expect(created.headers.get('synod-leader')).toBe('http://127.0.0.1:7600');
    expect(created.headers.get('request-id')).toMatch(/^b007-\d+$/);
    expect(json(created)).toEqual({ key: 'a/b', revision: 1, version: 1, created: true });
    const replaced = await put('a/b', 'two');
    expect(replaced.status).toBe(200);
    expect(json(replaced)).toEqual({ key: 'a/b', revision: 2, version: 2, created: false });
  });

  test('returns what the key had before, or null, with ?prev', async () => {
    const created = await send('PUT', '/v1/kv/a?prev', { body: 'one' });
    expect(json(created)).toMatchObject({ created: true, prev: null });
    const replaced = await send('PUT', '/v1/kv/a?prev=true', { body: 'two' });
    expect(json(replaced)).toMatchObject({
      prev: {
        key: 'a',
        value: 'one',
        encoding: 'utf8',
        contentType: 'application/octet-stream',
        createRevision: 1,
        revision: 1,
        version: 1,
      },
    });
    expect(json(await send('PUT', '/v1/kv/a?prev=false', { body: '3' }))).not.toHaveProperty(
      'prev',
    );
  });

  test('only creates with If-None-Match: *', async () => {
    expect((await put('a', '1', { 'If-None-Match': '*' })).status).toBe(201);
    const refused = await put('a', '2', { 'If-None-Match': '*' });
    expect(refused.status).toBe(412);
    expect(refused.headers.get('etag')).toBe('"1"');
    expect(json(refused)).toMatchObject({
      code: 'condition_failed',
      outcome: 'not_applied',
      retryable: false,
    });
  });

  test.each([
    ['"1"', 200],
    ['*', 200],
    ['"7", "1"', 200],
    ['"7","8"', 412],
    ['W/"1"', 412],
    ['"01"', 412],
    ['"abc"', 412],
    ['"9007199254740993"', 412],
  ])('responds to If-Match: %s with %i', async (condition, status) => {
    await put('a', '1');
    const response = await put('a', '2', { 'If-Match': condition });
    expect(response.status).toBe(status);
    expect(response.headers.get('etag')).toBe(status === 200 ? '"2"' : '"1"');
  });

  test('responds to If-Match on a missing key with 412, without an ETag', async () => {
    const refused = await put('a', '1', { 'If-Match': '"1"' });
    expect(refused.status).toBe(412);
    expect(refused.headers.has('etag')).toBe(false);
  });

  test('matches a weak tag in If-None-Match', async () => {
    await put('a', '1');
    expect((await put('a', '2', { 'If-None-Match': 'W/"1"' })).status).toBe(412);
    expect((await put('a', '2', { 'If-None-Match': '"5"' })).status).toBe(200);
  });

  test('accepts a value at the limit, and refuses one more byte with limit, max and actual', async () => {
    const most = 'v'.repeat(1_048_576);
    expect((await put('a', most)).status).toBe(201);
    expect((await send('GET', '/v1/kv/a')).body.length).toBe(most.length);
    const refused = await put('a', `${most}v`);
    expect(refused.status).toBe(413);
    expect(json(refused)).toMatchObject({ limit: 'valueBytes', max: 1_048_576, actual: 1_048_577 });
    expect(http.replica.writes).toBe(1);
  });

  test('responds to a client that closes its sending side after the request', async () => {
    http.replica.isHeld = true;
    const bytes = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nv';
    const response = sendRaw(http.port, bytes, { halfClose: true });
    await until(() => http.replica.writes === 1);
    setTimeout(() => http.replica.release(), 50);
    expect((await response).status).toBe(201);
  });

  test('accepts an empty value', async () => {
    expect((await send('PUT', '/v1/kv/a')).status).toBe(201);
    const response = await send('GET', '/v1/kv/a');
    expect([response.status, response.body]).toEqual([200, '']);
  });

  test('lowers the deadline with ?timeout, but never raises it', async () => {
    await send('PUT', '/v1/kv/a?timeout=250ms', { body: '' });
    await send('PUT', '/v1/kv/a?timeout=1h', { body: '' });
    await send('PUT', '/v1/kv/a', { body: '' });
    expect(http.replica.writeDeadlines).toEqual([250, 5000, 5000]);
  });
});

describe('get', () => {
  test('returns the value, its content type and its metadata', async () => {
    await put('a', 'x\0\xff', { 'Content-Type': 'image/png' });
    await put('b', '');
    const response = await send('GET', '/v1/kv/a');
    expect(response.status).toBe(200);
    expect(response.body).toBe('x\0\xff');
    expect(Object.fromEntries(response.headers)).toMatchObject({
      'content-type': 'image/png',
      etag: '"1"',
      'synod-create-revision': '1',
      'synod-version': '1',
      'synod-revision': '2',
      'synod-consistency': 'linearizable',
      'x-content-type-options': 'nosniff',
      'content-security-policy': "sandbox; frame-ancestors 'none'",
      'cross-origin-resource-policy': 'same-origin',
    });
    expect(response.headers.has('synod-staleness')).toBe(false);
  });

  test('returns only the headers for HEAD', async () => {
    await put('a', 'value');
    const head = await send('HEAD', '/v1/kv/a');
    expect([head.status, head.body]).toEqual([200, '']);
    expect(head.headers.get('content-length')).toBe('5');
    expect(head.headers.get('etag')).toBe('"1"');
    expect((await send('HEAD', '/v1/kv/b')).status).toBe(404);
  });

  test('returns text as it is and other bytes in base64 with ?meta', async () => {
    await put('%C3%BC', '\xc3\xbc', { 'Content-Type': 'text/plain' });
    await put('b', '\xff\0');
    expect(json(await send('GET', '/v1/kv/%C3%BC?meta'))).toEqual({
      key: 'ü',
      value: 'ü',
      encoding: 'utf8',
      contentType: 'text/plain',
      createRevision: 1,
      revision: 1,
      version: 1,
    });
    expect(json(await send('GET', '/v1/kv/b?meta'))).toMatchObject({
      value: '/wA=',
      encoding: 'base64',
    });
  });

  test('responds to If-None-Match with 304 if the key has not changed', async () => {
    await put('a', '1');
    const unchanged = await send('GET', '/v1/kv/a', { headers: { 'If-None-Match': '"1"' } });
    expect([unchanged.status, unchanged.body]).toEqual([304, '']);
    expect(unchanged.headers.get('etag')).toBe('"1"');
    expect(unchanged.headers.get('synod-revision')).toBe('1');
    await put('a', '2');
    const changed = await send('GET', '/v1/kv/a', { headers: { 'If-None-Match': '"1"' } });
    expect([changed.status, changed.body]).toEqual([200, '2']);
    expect((await send('GET', '/v1/kv/b', { headers: { 'If-None-Match': '"1"' } })).status).toBe(
      404,
    );
    const refused = await send('GET', '/v1/kv/a', { headers: { 'If-Match': '"1"' } });
    expect([refused.status, refused.headers.get('synod-consistency')]).toEqual([
      412,
      'linearizable',
    ]);
  });

  test('passes on the consistency, and returns the one that was used', async () => {
    await put('a', '1');
    const local = await send('GET', '/v1/kv/a?consistency=local');
    expect(local.headers.get('synod-consistency')).toBe('local');
    expect(local.headers.get('synod-staleness')).toBe('12ms');
    const lease = await send('GET', '/v1/kv/a?consistency=lease');
    expect(lease.headers.get('synod-consistency')).toBe('linearizable');
    const { revision } = http.replica.store;
    const grant = {
      type: 'granted',
      consistency: 'lease',
      readIndex: 1,
      revision,
      store: http.replica.store,
      stalenessMs: 0,
    } as const;
    http.replica.plannedGrants.push(grant);
    const leased = await send('GET', '/v1/kv/a?consistency=lease');
    expect(leased.headers.get('synod-consistency')).toBe('lease');
    expect(leased.headers.get('synod-staleness')).toBeUndefined();
    const absent = await send('GET', '/v1/kv/b?consistency=local');
    expect([absent.status, absent.headers.get('synod-staleness')]).toEqual([404, '12ms']);
    const levels = http.replica.readOptions.map(({ consistency }) => consistency);
    expect(levels).toEqual(['local', 'lease', 'lease', 'local']);
  });

  test.each([
    ['consistency=local', '12ms', 200],
    ['consistency=local', '11ms', 503],
    ['consistency=local', '0ms', 503],
    ['consistency=local', '1m', 200],
    ['', '0s', 200],
  ])('responds to ?%s and Max-Staleness: %s with %i', async (query, age, status) => {
    await put('a', '1');
    const headers = { 'Max-Staleness': age };
    const response = await send('GET', `/v1/kv/a?${query}`, { headers });
    const code = status === 503 ? 'too_stale' : undefined;
    expect([response.status, status === 503 ? JSON.parse(response.body).code : undefined]).toEqual([
      status,
      code,
    ]);
  });

  test('waits for Min-Revision', async () => {
    await put('a', '1');
    expect((await send('GET', '/v1/kv/a', { headers: { 'Min-Revision': '1' } })).status).toBe(200);
    const late = await send('GET', '/v1/kv/a', { headers: { 'Min-Revision': '9' } });
    expect(late.status).toBe(503);
    const detail = 'this replica did not reach revision 9 in time: it is at revision 1';
    expect(json(late)).toMatchObject({ code: 'deadline', retryable: true, detail });
    expect(http.replica.readOptions.map(({ minRevision }) => minRevision)).toEqual([1, 9]);
  });

  test('decodes keys in the URL exactly once', async () => {
    await put('a%2Fb', '1');
    await put('a/../b', '2');
    await put('%252F', '3');
    await put('a+b', '4');
    expect((await send('GET', '/v1/kv/a/b')).body).toBe('1');
    expect((await send('GET', '/v1/kv/a%2F..%2fb')).body).toBe('2');
    expect((await send('GET', '/v1/kv/b')).status).toBe(404);
    expect(json(await send('GET', '/v1/kv/%25%32%46?meta'))).toMatchObject({ key: '%2F' });
    expect((await send('GET', 'http://x/v1/kv/a%2Bb')).body).toBe('4');
  });
});

describe('delete', () => {
  test('deletes a key, or responds with 404', async () => {
    await put('a', '1');
    const deleted = await send('DELETE', '/v1/kv/a?prev');
    expect(deleted.status).toBe(200);
    expect(json(deleted)).toMatchObject({
      deleted: 1,
      revision: 2,
      prev: { key: 'a', value: '1' },
    });
    const absent = await send('DELETE', '/v1/kv/a');
    expect(absent.status).toBe(404);
    expect(json(absent)).toMatchObject({ code: 'key_not_found', outcome: 'not_applied' });
  });

  test('deletes a key only if the condition holds', async () => {
    await put('a', '1');
    const refused = await send('DELETE', '/v1/kv/a', { headers: { 'If-Match': '"5"' } });
    expect([refused.status, refused.headers.get('etag')]).toEqual([412, '"1"']);
    expect((await send('DELETE', '/v1/kv/b', { headers: { 'If-Match': '*' } })).status).toBe(412);
    expect((await send('DELETE', '/v1/kv/a', { headers: { 'If-Match': '"1"' } })).status).toBe(200);
  });

  test('deletes a range, and everything only with ?all', async () => {
    for (const key of ['a1', 'a2', 'b1']) await put(key, '');
    expect(json(await send('DELETE', '/v1/kv?prefix=a'))).toEqual({ deleted: 2, revision: 4 });
    expect(json(await send('DELETE', '/v1/kv?prefix=a'))).toEqual({ deleted: 0, revision: 4 });
    for (const query of ['prefix=', 'prefix=&all=', 'start=&all='])
      expect((await send('DELETE', `/v1/kv?${query}`)).status).toBe(400);
    expect(json(await send('DELETE', '/v1/kv?start=&end=b&all=true'))).toMatchObject({
      deleted: 0,
    });
    expect(json(await send('DELETE', '/v1/kv?prefix=&all'))).toEqual({ deleted: 1, revision: 5 });
  });

  test.each([
    [4, 100],
    [NEWEST_LEVEL, 1000],
  ])('at level %i refuses more than %i keys with 413, and changes nothing', async (level, max) => {
    http.replica.level = level;
    for (const operation of puts(max + 1)) http.replica.log.append({ operation });
    const refused = await send('DELETE', '/v1/kv?prefix=k');
    expect(refused.status).toBe(413);
    expect(json(refused)).toMatchObject({
      code: 'too_many_keys',
      limit: 'changedKeys',
      max,
      actual: max + 1,
    });
    expect(refused.headers.get('synod-revision')).toBe(`${max + 1}`);
  });
});

describe('outcomes', () => {
  test.each([
    [{ type: 'notApplied', reason: 'noLeader' }, 503, 'no_leader', 'not_applied', true],
    [{ type: 'notApplied', reason: 'overloaded' }, 503, 'overloaded', 'not_applied', true],
    [{ type: 'notApplied', reason: 'deadline' }, 503, 'deadline', 'not_applied', true],
    [{ type: 'notApplied', reason: 'notReady' }, 503, 'not_ready', 'not_applied', true],
    [{ type: 'notApplied', reason: 'closing' }, 503, 'closing', 'not_applied', true],
    [{ type: 'notApplied', reason: 'levelTooLow' }, 409, 'level_too_low', 'not_applied', false],
    [{ type: 'unknown', reason: 'deadline' }, 504, 'timed_out', 'unknown', false],
    [{ type: 'unknown', reason: 'interrupted' }, 504, 'interrupted', 'unknown', false],
  ] as const)('%j responds with %i %s', async (planned, status, code, outcome, retryable) => {
    http.replica.plannedWrites.push(planned);
    const response = await put('a', '1');
    expect(response.status).toBe(status);
    expect(response.headers.get('content-type')).toBe('application/problem+json');
    expect(response.headers.has('retry-after')).toBe(status === 503);
    expect(json(response)).toMatchObject({
      type: `urn:synod:problem:${code}`,
      status,
      code,
      outcome,
      retryable,
      requestId: response.headers.get('request-id'),
      leader: 'http://127.0.0.1:7600',
    });
  });

  test('a write with an unknown outcome is retryable if it has an idempotency key', async () => {
    http.replica.plannedWrites.push({ type: 'unknown', reason: 'interrupted' });
    const response = await send('PUT', '/v1/kv/a', {
      headers: { 'Idempotency-Key': 'k' },
      body: '1',
    });
    expect(json(response)).toMatchObject({ status: 504, outcome: 'unknown', retryable: true });
  });

  test('a refused read is a 503', async () => {
    http.replica.plannedGrants.push({ type: 'refused', reason: 'noLeader' });
    const response = await send('GET', '/v1/kv/a');
    expect([response.status, json(response)]).toMatchObject([503, { code: 'no_leader' }]);
  });
});

describe('redirect', () => {
  test('a follower redirects only clients that prefer it, and serves the others', async () => {
    http.replica.leaderId = 2;
    const headers = { Prefer: 'handling=strict, redirect' };
    const response = await send('PUT', '/v1/kv/a%2Fb?prev', { body: 'v', headers });
    expect(response.status).toBe(307);
    expect(response.headers.get('location')).toBe('http://127.0.0.1:7610/v1/kv/a%2Fb?prev');
    expect(http.replica.writes).toBe(0);
    expect((await put('a', 'v')).status).toBe(201);
    http.replica.leaderId = 1;
    expect((await put('a', 'v', headers)).status).toBe(200);
    http.replica.leaderId = undefined;
    const unled = await put('a', 'v', headers);
    expect([unled.status, unled.headers.has('synod-leader')]).toEqual([200, false]);
  });
});
