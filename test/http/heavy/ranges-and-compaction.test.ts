/** Deleting and watching a range, a lease with a chosen id, and `POST /v1/compact`. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type HttpFixture, startHttp } from '../http-fixture.ts';
import { JsonCalls } from '../json-calls.ts';

let http: HttpFixture;
let api: JsonCalls;

beforeEach(async () => {
  http = await startHttp({ drainMs: 50 });
  api = new JsonCalls(http);
  await api.put(['a', '1'], ['b', '2'], ['bb', '3'], ['c', '4']);
});
afterEach(() => http.server.close());

function openWatch(query: string): Promise<Response> {
  return fetch(`${http.url}/v1/watch?${query}`, { headers: { Accept: 'application/x-ndjson' } });
}

/** Reads the first events of a watch, and ends it. */
async function eventsOf({ body }: Response, count: number): Promise<readonly string[]> {
  let text = '';
  for await (const piece of body ?? []) {
    text += Buffer.from(piece).toString();
    if (text.split('\n').length > count) break;
  }
  const events = text.split('\n', count).map((line) => JSON.parse(line));
  return events.map(({ event, key }) => `${event} ${key}`);
}

describe('the deletion of a range', () => {
  test.each([
    ['start=b&end=c', ['a', 'c']],
    ['start=bb', ['a', 'b']],
    ['end=bb', ['bb', 'c']],
    ['prefix=b&start=ba', ['a', 'b', 'c']],
    ['prefix64=Yg', ['a', 'c']],
    ['start=b&end=b', ['a', 'b', 'bb', 'c']],
    ['start=&all', []],
  ])('%s leaves %j', async (query, left) => {
    const deleted = 4 - left.length;
    const revision = deleted === 0 ? 4 : 5;
    expect(await api.ask('DELETE', `/v1/kv?${query}`)).toEqual({ status: 200, deleted, revision });
    expect(await api.keys()).toEqual(left);
  });

  test.each(['start=', 'start=&end=c', 'start=b&end=', 'start=c&end=b', 'start=b&all', 'prev'])(
    '%s is refused',
    async (query) => {
      expect(await api.ask('DELETE', `/v1/kv?${query}`)).toMatchObject({
        code: 'invalid_parameter',
      });
      expect(await api.keys()).toHaveLength(4);
    },
  );

  test('returns the items with `prev`, also to a repeated request', async () => {
    const once = new JsonCalls(http, { 'Idempotency-Key': 'k' });
    const first = await once.ask('DELETE', '/v1/kv?prefix=b&prev');
    expect(first.prev).toMatchObject([
      { key: 'b', value: '2' },
      { key: 'bb', value: '3' },
    ]);
    expect(await once.ask('DELETE', '/v1/kv?prefix=b&prev')).toEqual(first);
  });

  test('tells a repeated request if the items were too long to keep', async () => {
    await api.put(['long', 'x'.repeat(200_000)]);
    const once = new JsonCalls(http, { 'Idempotency-Key': 'k' });
    const { revision } = await once.ask('DELETE', '/v1/kv?start=l&prev');
    expect(await once.ask('DELETE', '/v1/kv?start=l&prev')).toEqual({
      status: 200,
      revision,
      truncated: true,
    });
  });

  test('deletes nothing if the items do not fit into the response', async () => {
    for (const at of [1, 2, 3, 4, 5]) await api.put([`long/${at}`, 'x'.repeat(1_000_000)]);
    expect(await api.ask('DELETE', '/v1/kv?prefix=long/&prev')).toMatchObject({
      status: 413,
      limit: 'resultBytes',
    });
    expect(await api.keys('&prefix=long/')).toHaveLength(5);
  });
});

test('a watch of a range reports old and new changes of its keys only', async () => {
  const watch = await openWatch('start=b&end=c&since=0');
  await api.put(['c', '5'], ['a', '6'], ['ba', '7']);
  expect(await eventsOf(watch, 3)).toEqual(['put b', 'put bb', 'put ba']);
  for (const query of ['start=b&end=b', 'start=c&end=b', 'key=a&end=b', 'prefix=a&start=b']) {
    expect(await api.get(`/v1/watch?${query}`)).toMatchObject({ code: 'invalid_parameter' });
  }
});

test('a lease can have an id of its client, which the store then skips', async () => {
  const grant = (id?: string) => api.ask('POST', '/v1/leases', { ttl: '60s', id });
  expect(await grant('1')).toMatchObject({ status: 201, id: '1' });
  expect(await grant('1')).toMatchObject({ status: 409, code: 'lease_exists' });
  expect(await grant()).toMatchObject({ status: 201, id: '2' });
  expect(await grant('9007199254740991')).toMatchObject({ id: '9007199254740991' });
  expect(await grant('9007199254740992')).toMatchObject({ code: 'invalid_json' });
  expect((await api.commands())[4]).toMatchObject({ op: 'leaseGrant', lease: '1' });
});

const compact = (revision: unknown) => api.ask('POST', '/v1/compact', { revision });

describe('a compaction', () => {
  test('creates no revision, and ends reads below its own', async () => {
    expect(await compact(3)).toEqual({ status: 200, compacted: 3, revision: 4 });
    expect(await api.keys('&revision=3')).toEqual(['a', 'b', 'bb']);
    for (const target of ['/v1/kv?revision=2', '/v1/kv/a?revision=2']) {
      expect(await api.get(target)).toMatchObject({ status: 410, oldestRevision: 3 });
    }
    expect((await api.commands()).at(-1)).toMatchObject({ op: 'compact', revision: 3 });
  });

  test('lets a watch begin with the change at its revision, but not earlier', async () => {
    await compact(3);
    expect(await eventsOf(await openWatch('prefix=&since=2'), 2)).toEqual(['put bb', 'put c']);
    expect(await api.get('/v1/watch?prefix=&since=1')).toMatchObject({
      status: 410,
      oldestRevision: 2,
    });
  });

  test('is refused for a revision that is compacted already, or not reached yet', async () => {
    await compact(3);
    for (const revision of [2, 3]) {
      expect(await compact(revision)).toMatchObject({ status: 410, oldestRevision: 3 });
    }
    expect(await compact(5)).toMatchObject({ status: 400, code: 'future_revision' });
    for (const revision of [0, -1, 3.5, '4', undefined]) {
      expect(await compact(revision)).toMatchObject({ status: 400, code: 'invalid_json' });
    }
    expect(http.replica.store.compactedRevision).toBe(3);
  });
});
