/** `POST /v1/txn` with guards on ranges, inner transactions, previous values and sorted lists. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import { type HttpFixture, startHttp } from './http-fixture.ts';
import { JsonCalls } from './json-calls.ts';

let http: HttpFixture;
let api: JsonCalls;

beforeEach(async () => {
  http = await startHttp();
  api = new JsonCalls(http);
  await api.ask('POST', '/v1/leases', { ttl: '60s', id: '7' });
  await api.put(['a', 'x'], ['b/1', 'z'], ['b/2?lease=7', 'y'], ['b/1', 'zz']);
});
afterEach(() => http.server.close());

const put = (key: string, value = '') => ({ op: 'put', key, value });

test('only gets take no slot of the log, and have the results that they would have there', async () => {
  const then = ['a', 'absent', 'b/1'].map((key) => ({ op: 'get', key }));
  const { length } = await api.commands();
  const read = await api.transact({ then });
  expect(read.results).toMatchObject([{ value: 'x' }, null, { value: 'zz', version: 2 }]);
  expect(await api.commands()).toHaveLength(length);
  expect(await new JsonCalls(http, { 'Idempotency-Key': 'k' }).transact({ then })).toEqual(read);
  expect(await api.commands()).toHaveLength(length + 1);
});

test('guards judge create revisions, leases, and every key of a range', async () => {
  const holding = [
    { key: 'b/1', createRevision: 3 },
    { key: 'absent', createRevision: 0 },
    { key: 'b/2', lease: '7' },
    { key: 'a', lease: null },
    { prefix: 'b/', createRevision: 2, op: '>' },
    { prefix: 'c/', exists: false },
    { prefix: '', exists: true },
    { end: 'b/2', lease: null },
    { start64: 'Yg', value: 'x', op: '>' },
    { prefix: 'b/', start: 'b/2', version: 1 },
  ];
  const failing = [
    { key: 'b/1', createRevision: 5 },
    { key: 'b/2', lease: null },
    { prefix: 'b/', lease: null },
    { prefix: 'b/', exists: false },
    { start: 'a', end: 'c', version: 1 },
    { prefix: 'c/', exists: true },
  ];
  expect(await api.transact({ if: [...failing, ...holding], then: [] })).toMatchObject({
    status: 412,
    failed: failing.map((_, at) => at),
  });
});

describe('an inner transaction', () => {
  test('is judged before anything is written, and has results of its own', async () => {
    const isNew = [{ key: 'new', exists: true }];
    const response = await api.transact({
      then: [
        put('new', '1'),
        {
          op: 'txn',
          if: isNew,
          then: [put('c', 'then')],
          else: [{ op: 'txn', then: [put('c', 'else')] }],
        },
        { op: 'txn', if: isNew, then: [put('d')] },
        { op: 'get', key: 'c' },
      ],
    });
    expect(response).toMatchObject({
      succeeded: true,
      revision: 6,
      results: [
        { key: 'new' },
        { succeeded: false, results: [{ succeeded: true, results: [{ key: 'c', revision: 6 }] }] },
        { succeeded: false, results: [] },
        { value: 'else' },
      ],
    });
  });

  test('is named in errors', async () => {
    const then = [
      put('c'),
      { op: 'txn', then: [], else: [put('d'), { op: 'deleteRange', start: 'c', end: 'd' }] },
    ];
    expect((await api.transact({ then })).detail).toBe(
      '`then[1].else[1]` writes to the same key as an earlier action',
    );
    const wrong = { then: [{ op: 'txn', then: [{ op: 'get', key: 1 }] }] };
    expect((await api.transact(wrong)).detail).toContain('`then[0].then[0].key` must be a string');
  });

  test('can be 14 deep', async () => {
    const nested = (depth: number): object =>
      depth === 0 ? put('deep') : { op: 'txn', then: [nested(depth - 1)] };
    expect(await api.transact({ then: [nested(14)] })).toMatchObject({ status: 200 });
    expect(await api.transact({ then: [nested(15)] })).toMatchObject({
      status: 400,
      detail: expect.stringContaining('`jsonDepth`'),
    });
  });

  test('counts with the branch that has more ranges', async () => {
    const lists = Array.from({ length: 255 }, () => ({ op: 'list', prefix: 'none/' }));
    const inner = { op: 'txn', if: [{ prefix: 'b/', exists: true }], then: lists, else: lists };
    expect(await api.transact({ then: [inner] })).toMatchObject({ status: 200 });
    expect(await api.transact({ then: [inner, { op: 'list' }] })).toMatchObject({
      status: 413,
      limit: 'transactionRanges',
      actual: 257,
    });
  });
});

test('`prev` tells what puts and deletes have replaced', async () => {
  const actions = [
    put('a'),
    put('c'),
    { op: 'delete', key: 'b/1' },
    { op: 'delete', key: 'd' },
    { op: 'deletePrefix', prefix: 'b/2' },
    { op: 'deleteRange', start: 'x' },
  ];
  const { results } = await api.transact({ then: actions.map((one) => ({ ...one, prev: true })) });
  expect(results).toMatchObject([
    { prev: { key: 'a', value: 'x' } },
    { prev: null },
    { deleted: 1, prev: { key: 'b/1', value: 'zz' } },
    { deleted: 0, prev: null },
    { deleted: 1, prev: [{ key: 'b/2', value: 'y', lease: '7' }] },
    { deleted: 0, prev: [] },
  ]);
});

test('a put can keep the value or the lifetime of a key that exists', async () => {
  await api.transact({
    then: [
      { op: 'put', key: 'a', keepValue: true, lease: '7' },
      { ...put('b/2', 'new'), keepLifetime: true },
    ],
  });
  expect(await api.get('/v1/kv/a?meta')).toMatchObject({ value: 'x', lease: '7', version: 2 });
  expect(await api.get('/v1/kv/b/2?meta')).toMatchObject({ value: 'new', lease: '7' });
  const absent = { op: 'txn', then: [{ op: 'put', key: 'absent', keepValue: true }] };
  expect(await api.transact({ then: [put('c'), absent] })).toMatchObject({
    status: 409,
    code: 'key_absent',
    action: 1,
    outcome: 'not_applied',
  });
  expect(await api.keys()).toEqual(['a', 'b/1', 'b/2']);
});

test('a list counts, sorts and filters before its limit', async () => {
  const lists = [
    { order: 'revision', descending: true, limit: 2, count: true },
    { order: 'value' },
    { descending: true, maxCreateRevision: 3, count: true },
    { minRevision: 4, maxRevision: 4 },
  ];
  const { results } = await api.transact({
    then: lists.map((one) => ({ op: 'list', keys: true, ...one })),
  });
  expect(results).toEqual([
    { items: ['b/1', 'b/2'], more: true, count: 3 },
    { items: ['a', 'b/2', 'b/1'], more: false },
    { items: ['b/1', 'a'], more: false, count: 3 },
    { items: ['b/2'], more: false },
  ]);
});

test.each([
  [4, 200],
  [NEWEST_LEVEL, 1000],
])('at level %i, guards that would look at more than %i keys are refused', async (level, max) => {
  http.replica.level = level;
  await api.transact({ then: Array.from({ length: 100 }, (_, at) => put(`many/${at}`)) });
  const guards = Array.from({ length: max / 100 + 1 }, () => ({ prefix: 'many/', exists: true }));
  expect(await api.transact({ if: guards, then: [put('c')] })).toMatchObject({
    status: 413,
    code: 'too_many_scanned',
    limit: 'scannedKeys',
    max,
  });
});

test('the log shows a transaction as it can be sent', async () => {
  const sent = {
    if: [
      { start: 'b', end: 'c', createRevision: 0, op: '>' },
      { start: 'x', lease: null, op: '=' },
    ],
    then: [
      { op: 'put', key: 'a', keepValue: true, keepLifetime: true, prev: true },
      {
        op: 'txn',
        if: [{ key: 'b/2', lease: '7', op: '=' }],
        then: [{ op: 'deleteRange', start: 'b', prev: true }],
      },
      {
        op: 'list',
        start: 'a',
        limit: 5,
        keys: true,
        count: true,
        order: 'version',
        descending: false,
        minRevision: 2,
      },
    ],
  };
  expect(await api.transact(sent)).toMatchObject({ succeeded: true });
  expect((await api.commands()).at(-1)).toEqual({ id: expect.any(String), op: 'txn', ...sent });
});
