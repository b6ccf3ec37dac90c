/** Which transactions stay out of the log, where they would hold up all writes. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { beforeEach, expect, test } from 'vitest';
import { addToken, bearer, turnOn } from './access/tokens.ts';
import { type HttpFixture, startHttp } from './http-fixture.ts';
import { JsonCalls } from './json-calls.ts';

let http: HttpFixture;
let api: JsonCalls;

beforeEach(async () => {
  http = await startHttp();
  api = new JsonCalls(http);
  await api.put(['a', '1'], ['b', '2']);
  http.replica.writes = 0;
  return () => http.server.close();
});

const READS = {
  if: [{ prefix: '', value: '0', op: '>' }],
  then: [{ op: 'txn', then: [{ op: 'list', keys: true }] }],
};
const RESULT = { status: 200, revision: 2, results: [{ results: [{ items: ['a', 'b'] }] }] };
const PUT = { op: 'put', key: 'w', value: '' };

test('a transaction that only reads takes no slot, whether or not its guards hold', async () => {
  expect(await api.transact(READS)).toMatchObject(RESULT);
  const failing = { ...READS, if: [{ key: 'a', value: '2' }] };
  expect(await api.transact(failing)).toMatchObject({ code: 'guards_failed', failed: [0] });
  expect(http.replica.writes).toBe(0);
  expect(http.replica.readOptions).toMatchObject([{ consistency: 'linearizable' }, {}]);
});

test('a token that may write no key gets no slot by asking for one', async () => {
  const rules = [
    { allow: 'read', keys: '' },
    { allow: 'write', locks: '' },
  ] as const;
  await addToken(http.replica, 'reader', rules);
  await turnOn(http.replica);
  const as = (headers = {}) => new JsonCalls(http, { ...bearer('reader'), ...headers });
  const { fence } = await as().ask('POST', '/v1/locks/l', { ttl: '1m' });
  http.replica.writes = 0;
  const done = { status: 200, results: RESULT.results };
  expect(await as({ 'Idempotency-Key': 'k' }).transact(READS)).toMatchObject(done);
  expect(await as().ask('POST', '/v1/txn?trace&note=why', READS)).toMatchObject(done);
  expect(await as({ Fence: `l=${fence}` }).transact(READS)).toMatchObject(done);
  expect(await as({ Fence: `l=${fence + 1}` }).transact(READS)).toMatchObject({
    code: 'stale_fence',
  });
  expect(http.replica.writes).toBe(0);
});

test.each([
  [10, [], 0],
  [10, [PUT], 1],
  [9, [], 0],
  [9, [PUT], 0],
])('at level %i, too many bytes before %j are refused in %i slots', async (level, then, slots) => {
  await api.put(['a', 'x'.repeat(2 ** 19)], ['b', 'x'.repeat(2 ** 19)]);
  Object.assign(http.replica, { level, writes: 0 });
  const guards = Array.from({ length: 64 }, () => READS.if[0]);
  expect(await api.transact({ if: guards, then })).toMatchObject({
    status: 413,
    code: 'too_many_scanned',
    limit: 'readBytes',
    outcome: 'not_applied',
  });
  expect(http.replica.writes).toBe(slots);
  expect(await api.transact({ if: guards.slice(1), then })).toMatchObject({ succeeded: true });
});

test('a large transaction has more time, unless it sets its own', async () => {
  const large = { then: Array.from({ length: 1001 }, (_, at) => ({ op: 'delete', key: `${at}` })) };
  http.replica.writeDeadlines.length = 0;
  await api.transact({ then: [PUT] });
  await api.transact(large);
  await api.ask('POST', '/v1/txn?timeout=100ms', large);
  const [usual = 0] = http.replica.writeDeadlines;
  expect(http.replica.writeDeadlines).toEqual([usual, 3 * usual, 100]);
});
