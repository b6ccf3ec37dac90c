/** `POST /v1/txn` and `POST /v1/kv/{key}?incr=`: what they accept, and how they response. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { startHttp, type HttpFixture } from './http-fixture.ts';
import { call, type RawResponse } from './raw-client.ts';

let http: HttpFixture;

beforeEach(async () => {
  http = await startHttp();
});
afterEach(() => http.server.close());

function transact(body: object | string, type = 'application/json'): Promise<RawResponse> {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const bytes = Buffer.from(text).toString('latin1');
  return call(http.port, 'POST', '/v1/txn', { body: bytes, headers: { 'Content-Type': type } });
}

function put(key: string, body: string): Promise<RawResponse> {
  return call(http.port, 'PUT', `/v1/kv/${key}`, { body });
}

function get(path: string): Promise<RawResponse> {
  return call(http.port, 'GET', path, {});
}

function json(response: RawResponse): unknown {
  return JSON.parse(Buffer.from(response.body, 'latin1').toString('utf8'));
}

function many(length: number, make: (at: number) => object): readonly object[] {
  return Array.from({ length }, (_, at) => make(at));
}

function add(query: string, headers: Record<string, string> = {}): Promise<RawResponse> {
  return call(http.port, 'POST', `/v1/kv/n?${query}`, { headers });
}

describe('a transaction', () => {
  test('does the actions under `then` in one revision, and returns the result of each', async () => {
    await put('n', '5');
    await put('logs/1', 'x');
    const response = await transact({
      if: [
        { key: 'n', exists: true },
        { key: 'n', value: '5' },
        { key: 'absent', revision: 0 },
        { key: 'n', version: 0, op: '>' },
        { key: 'absent', exists: true, op: '!=' },
      ],
      then: [
        { op: 'put', key: 'k\u00e9y', value: '\u00e9', contentType: 'text/plain' },
        { op: 'put', key: 'b', value: '/w==', encoding: 'base64' },
        { op: 'incr', key: 'n', incr: -6 },
        { op: 'delete', key: 'absent' },
        { op: 'deletePrefix', prefix: 'logs/' },
        { op: 'get', key: 'n' },
        { op: 'get', key: 'absent' },
        { op: 'list', prefix: 'k' },
        { op: 'list', keys: true, limit: 2 },
      ],
    });
    expect(response.status).toBe(200);
    expect(response.headers.get('synod-revision')).toBe('3');
    const number = { key: 'n', value: '-1', encoding: 'utf8', createRevision: 1, revision: 3 };
    const key = { key: 'k\u00e9y', value: '\u00e9', contentType: 'text/plain', revision: 3 };
    expect(json(response)).toMatchObject({
      succeeded: true,
      revision: 3,
      results: [
        { key: 'k\u00e9y', revision: 3, version: 1, created: true },
        { key: 'b', revision: 3, version: 1, created: true },
        { key: 'n', value: -1, revision: 3, version: 2, created: false },
        { deleted: 0 },
        { deleted: 1 },
        number,
        null,
        { items: [key], more: false },
        { items: ['b', 'k\u00e9y'], more: true },
      ],
    });
    expect((await get('/v1/kv/b')).body).toBe('\xff');
  });

  test('does the actions under `else` if a guard fails', async () => {
    const response = await transact({
      if: [{ key: 'a', exists: true }],
      then: [],
      else: [{ op: 'put', key: 'a', value: '1' }],
    });
    expect(json(response)).toMatchObject({
      succeeded: false,
      revision: 1,
      results: [{ key: 'a' }],
    });
    const empty = await transact({ if: [{ key: 'a', value: '2' }], then: [], else: [] });
    expect([empty.status, json(empty)]).toEqual([
      200,
      { succeeded: false, revision: 1, results: [] },
    ]);
  });

  test('is refused with the indexes of all failed guards if there is no `else`', async () => {
    await put('a', '1');
    const guards = [
      { key: 'a', value: '2' },
      { key: 'a', exists: true },
      { key: 'a', version: 2 },
    ];
    const response = await transact({ if: guards, then: [{ op: 'delete', key: 'a' }] });
    expect(response.status).toBe(412);
    expect(json(response)).toMatchObject({
      code: 'guards_failed',
      failed: [0, 2],
      outcome: 'not_applied',
    });
    expect((await get('/v1/kv/a')).status).toBe(200);
  });

  test('is refused as a whole if it adds to something that is not a number', async () => {
    await put('a', 'x');
    const then = [
      { op: 'put', key: 'b', value: '1' },
      { op: 'incr', key: 'a', incr: 1 },
    ];
    const response = await transact({ then });
    expect([response.status, json(response)]).toEqual([
      409,
      expect.objectContaining({ code: 'not_a_number', action: 1, outcome: 'not_applied' }),
    ]);
    expect((await get('/v1/kv/b')).status).toBe(404);
  });

  test('accepts and returns keys that are not UTF-8', async () => {
    const key64 = Buffer.from([0xff, 0x00]).toString('base64url');
    const then = [
      { op: 'put', key64, value: '1' },
      { op: 'list', keys: true },
    ];
    expect(json(await transact({ then }))).toMatchObject({
      results: [{ key64 }, { items: [{ key64 }] }],
    });
  });

  const put1 = { op: 'put', key: 'a', value: '1' };
  test.each([
    ['two writes to one key', { then: [put1, { op: 'delete', key: 'a' }] }, 'then[1]'],
    ['two in a range', { then: [put1, { op: 'deletePrefix', prefix: '', all: true }] }, 'then[1]'],
    [
      'all, by mistake',
      { then: [{ op: 'deletePrefix', prefix: '' }] },
      'confirm that with "all": true',
    ],
    [
      'all, by mistake',
      { then: [{ op: 'deletePrefix', prefix64: '' }] },
      'confirm that with "all": true',
    ],
    ['one in a range before', { then: [{ op: 'deletePrefix', prefix: 'a' }, put1] }, 'then[1]'],
    [
      'ranges within each other',
      {
        then: [
          { op: 'deletePrefix', prefix: 'ab' },
          { op: 'deletePrefix', prefix: 'a' },
        ],
      },
      'then[1]',
    ],
    ['the same in else', { then: [], else: [put1, put1] }, 'else[1]'],
    ['nothing to do', { if: [] }, '`then` is missing'],
    [
      'another member',
      { then: [], otherwise: [] },
      '`otherwise` is not a field of the body (known: then, if, else, note)',
    ],
    ['no list', { then: {} }, '`then` must be a list, not an object'],
    ['no action', { then: ['put'] }, '`then[0]` must be an object, not the string "put"'],
    [
      'an unknown action',
      { then: [{ op: 'cas', key: 'a' }] },
      '`then[0].op` must be put, delete, deletePrefix, deleteRange, get, list, incr or txn, not the string "cas"',
    ],
    [
      'a member of another action',
      { then: [{ ...put1, prefix: 'a' }] },
      '`prefix` is not a field of `then[0]` (known: op, key, ',
    ],
    ['no key', { then: [{ op: 'get' }] }, '`then[0]` has no `key`'],
    ['an empty key', { then: [{ op: 'get', key: '' }] }, '`then[0].key` must not be empty'],
    [
      'two keys',
      { then: [{ op: 'get', key: 'a', key64: 'YQ' }] },
      '`then[0]` has both `key` and `key64`',
    ],
    ['a key that is not base64url', { then: [{ op: 'get', key64: 'Y+Q=' }] }, 'base64url'],
    ['no value', { then: [{ op: 'put', key: 'a' }] }, '`then[0]` has no `value`'],
    [
      'a number for a value',
      { then: [{ op: 'put', key: 'a', value: 1 }] },
      '`then[0].value` must be a string, not the number 1',
    ],
    [
      'an unknown encoding',
      { then: [{ ...put1, encoding: 'hex' }] },
      'must be "utf8" or "base64", not',
    ],
    [
      'no base64',
      { then: [{ ...put1, value: 'a', encoding: 'base64' }] },
      'its `value` is not base64',
    ],
    [
      'no media type',
      { then: [{ ...put1, contentType: 'text' }] },
      '`then[0].contentType` must be',
    ],
    ['no number to add', { then: [{ op: 'incr', key: 'a' }] }, '`then[0].incr` is missing'],
    [
      'half a number',
      { then: [{ op: 'incr', key: 'a', incr: 0.5 }] },
      'must be a whole number, not the number 0.5',
    ],
    [
      'a list of nothing',
      { then: [{ op: 'list', limit: 0 }] },
      'must be at least 1, not the number 0',
    ],
    ['no prefix', { then: [{ op: 'deletePrefix' }] }, 'has no `prefix`'],
    [
      'a guard on nothing',
      { if: [{ key: 'a' }], then: [] },
      '`if[0]` must have exactly one of `revision`, `version`, `createRevision`, `lease`, `value`, `exists`',
    ],
    [
      'a guard on two things',
      { if: [{ key: 'a', version: 1, value: '' }], then: [] },
      'exactly one of',
    ],
    [
      'an unknown comparison',
      { if: [{ key: 'a', version: 1, op: '>=' }], then: [] },
      '`if[0].op` must be "=", ',
    ],
    ['what exists, compared', { if: [{ key: 'a', exists: true, op: '<' }], then: [] }, '`exists`'],
    [
      'a negative revision',
      { if: [{ key: 'a', revision: -1 }], then: [] },
      'must be at least 0, not the number -1',
    ],
    [
      'exists in quotes',
      { if: [{ key: 'a', exists: 'true' }], then: [] },
      'must be true or false, not the string "true"',
    ],
  ])('is refused: %s', async (_, body, detail) => {
    const response = await transact(body);
    expect([response.status, response.body]).toEqual([
      400,
      expect.stringContaining('"invalid_json"'),
    ]);
    expect(JSON.parse(response.body)).toMatchObject({ detail: expect.stringContaining(detail) });
    expect(http.replica.writes).toBe(0);
  });

  test('accepts valid base64, and refuses any other', async () => {
    const good = ['', 'QUJD', 'QUI=', 'QQ==', 'QR==', '+/+/'];
    const bad = ['QQ', 'QQ=', 'Q===', '====', 'QQ==QUJD', 'QUJ-', 'QUJ_', 'QU J', 'QUJ\n'];
    const wide = ['QUJé', 'QUJ\u0141', '\u0141UJD', 'QUJD\u0141==='];
    const taken: string[] = [];
    for (const value of [...good, ...bad, ...wide]) {
      const response = await transact({ then: [{ ...put1, value, encoding: 'base64' }] });
      const isRefused = response.body.includes(
        '`then[0]` has `encoding` base64, but its `value` is not base64',
      );
      expect(response.status).toBe(isRefused ? 400 : 200);
      if (!isRefused) taken.push(value);
    }
    expect(taken).toEqual(good);
  });

  test('is refused above its limits, which the errors name', async () => {
    const refusals: readonly (readonly [object, number, string])[] = [
      [{ then: many(10_001, (at) => ({ op: 'get', key: `${at}` })) }, 413, 'transactionParts'],
      [{ then: many(257, () => ({ op: 'list' })) }, 413, 'transactionRanges'],
      [{ then: [{ op: 'get', key: 'k'.repeat(1537) }] }, 400, 'keyBytes'],
      [{ then: [{ op: 'put', key: 'a', value: 'v'.repeat(1_048_577) }] }, 413, 'valueBytes'],
      [{ then: [{ op: 'put', key: 'a', value: 'v'.repeat(4_194_304) }] }, 413, 'transactionBytes'],
    ];
    for (const [body, status, limit] of refusals) {
      const response = await transact(body);
      expect([response.status, JSON.parse(response.body)]).toEqual([
        status,
        expect.objectContaining({ limit }),
      ]);
    }
    const most = many(10_000, (at) => ({ op: 'get', key: `${at}` }));
    expect((await transact({ then: most })).status).toBe(200);
  });

  test('must be JSON, and refuses conditions in headers', async () => {
    expect((await transact('{"then":[]}', 'text/plain')).status).toBe(415);
    const headers = { 'Content-Type': 'application/json', 'If-Match': '*' };
    const response = await call(http.port, 'POST', '/v1/txn', { body: '{"then":[]}', headers });
    expect([response.status, response.body]).toEqual([
      400,
      expect.stringContaining('invalid_condition'),
    ]);
  });
});

describe('an increment', () => {
  test('returns only the sum', async () => {
    const first = await add('incr=5');
    expect([first.status, first.body, first.headers.get('etag')]).toEqual([200, '5', '"1"']);
    expect((await add('incr=-7')).body).toBe('-2');
    expect((await get('/v1/kv/n')).body).toBe('-2');
  });

  test('is refused if the value is not a number, or if a condition fails', async () => {
    await put('n', 'x');
    const response = await add('incr=1');
    expect([response.status, json(response)]).toEqual([
      409,
      expect.objectContaining({ code: 'not_a_number', outcome: 'not_applied' }),
    ]);
    const stale = await add('incr=1', { 'If-Match': '"7"' });
    expect([stale.status, stale.headers.get('etag')]).toEqual([412, '"1"']);
  });

  test.each([
    '',
    'incr',
    'incr=',
    'incr=x',
    'incr=1.5',
    'incr=01',
    'incr=9007199254740992',
    'incr=1&prev',
  ])('is refused: %s', async (query) => {
    const response = await add(query);
    expect([response.status, http.replica.writes]).toEqual([400, 0]);
  });
});
