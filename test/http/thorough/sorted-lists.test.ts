/** `GET /v1/kv` in another order, with a filter on revisions, and with the number of its keys. */
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { runToEnd } from '../../../src/kv/pausable.ts';
import { SortedPage } from '../../../src/http/lists/sorted-page.ts';
import type { Selected } from '../../../src/kv/list-selection.ts';
import { type HttpFixture, startHttp } from '../http-fixture.ts';
import { JsonCalls } from '../json-calls.ts';
import { call } from '../raw-client.ts';

let http: HttpFixture;
let api: JsonCalls;

beforeEach(async () => {
  http = await startHttp({ listBytes: 1000 });
  api = new JsonCalls(http);
  await api.put(['c', '2'], ['a/1', '3'], ['d', '1'], ['b/1', '2'], ['a/1', '3'], ['c', '2']);
});
afterEach(() => http.server.close());

const deleteAll = () => api.ask('DELETE', '/v1/kv?prefix=&all');

/** The items of each page. `between` runs after each. */
async function pages(query: string, between?: () => Promise<unknown>): Promise<unknown[][]> {
  const found: unknown[][] = [];
  for (let cursor = ''; ;) {
    const { items, next } = await api.get(`/v1/kv?${query}${cursor}`);
    found.push(items);
    if (next === null) return found;
    cursor = `&cursor=${next}`;
    await between?.();
  }
}

test.each([
  ['descending', 'd c b/1 a/1'],
  ['order=revision', 'd b/1 a/1 c'],
  ['order=createRevision&descending', 'b/1 d a/1 c'],
  ['order=version&descending', 'a/1 c b/1 d'],
  ['order=value', 'd b/1 c a/1'],
  ['minRevision=4&maxRevision=5', 'a/1 b/1'],
  ['minCreateRevision=2&maxCreateRevision=3&descending', 'd a/1'],
  ['start=b&end=d&order=createRevision', 'c b/1'],
  ['revision=4&order=revision', 'c a/1 d b/1'],
])('%s gives the same keys whatever the size of its pages', async (query, expected) => {
  for (const limit of [1, 3, 10]) {
    expect((await pages(`keys&${query}&limit=${limit}`)).flat().join(' ')).toBe(expected);
  }
});

test('all pages of a sorted list show one revision', async () => {
  expect(await pages('keys&order=revision&limit=2', deleteAll)).toEqual([
    ['d', 'b/1'],
    ['a/1', 'c'],
  ]);
});

test('a sorted page ends at `listBytes`', async () => {
  for (const at of [1, 2, 3, 4, 5, 6, 7]) await api.put([`long/${at}`, 'x'.repeat(600)]);
  const found = await pages('prefix=long/&descending');
  expect(found).toMatchObject(
    [[7, 6], [5, 4], [3, 2], [1]].map((page) => page.map((at) => ({ key: `long/${at}` }))),
  );
});

test('`withCount` counts the range, whatever the limit and the filter', async () => {
  expect(await api.get('/v1/kv?keys&start=b&minRevision=4&limit=1&withCount')).toMatchObject({
    items: ['b/1'],
    count: 3,
  });
});

test('a filter works with a delimiter, and in a stream', async () => {
  expect(await api.get('/v1/kv?keys&delimiter=/&minRevision=5')).toMatchObject({
    items: ['c'],
    prefixes: ['a/'],
  });
  const headers = { Accept: 'application/x-ndjson' };
  const stream = await fetch(`${http.url}/v1/kv?keys&maxRevision=4&limit=1`, { headers });
  expect(await stream.text()).toBe('"b/1"\n');
});

test('a cursor is refused with another order, or with a key outside the list', async () => {
  const { next } = await api.get('/v1/kv?order=value&start=b&limit=1');
  const withKey = (key: string): string => {
    const text = Buffer.from(next, 'base64url').toString().replace(/d$/, key);
    return `order=value&start=b&limit=1&cursor=${Buffer.from(text).toString('base64url')}`;
  };
  expect(await api.get(`/v1/kv?${withKey('d')}`)).toMatchObject({ status: 200 });
  for (const query of [
    `order=version&start=b&limit=1&cursor=${next}`,
    withKey('absent'),
    withKey('a/1'),
  ]) {
    expect(await api.get(`/v1/kv?${query}`)).toMatchObject({ code: 'invalid_cursor' });
  }
});

test.each([
  ['order=size', 'order'],
  ['descending=yes', 'descending'],
  ['maxRevision=0', 'maxRevision'],
  ['order=value&delimiter=/', 'order'],
  ['count&minRevision=1', 'minRevision'],
  ['count&withCount', 'withCount'],
])('%s is refused', async (query, parameter) => {
  expect(await api.get(`/v1/kv?${query}`)).toMatchObject({ status: 400, parameter });
});

test('a stream cannot be sorted', async () => {
  const headers = { Accept: 'application/x-ndjson' };
  const { body } = await call(http.port, 'GET', '/v1/kv?descending', { headers });
  expect(JSON.parse(body)).toMatchObject({ status: 400, parameter: 'descending' });
});

test('a sorted page is the start of the sorted range, and as full as its limits allow', () => {
  const shapes = fc.array(fc.record({ revision: fc.nat(20), bytes: fc.nat(60) }), {
    maxLength: 60,
  });
  const bounds = fc.record({
    limit: fc.integer({ min: 1, max: 20 }),
    maxBytes: fc.integer({ min: 1, max: 200 }),
  });
  const order = { by: 'revision', descending: false } as const;
  fc.assert(
    fc.property(shapes, bounds, (items, { limit, maxBytes }) => {
      const entries = items.map(({ bytes, revision }, at): Selected => {
        const value = new Uint8Array(bytes);
        const item = { value, contentType: '', createRevision: 1, revision, version: 1 };
        return { key: `${at + 10}`, item };
      });
      const page = new SortedPage({
        order,
        limit,
        maxBytes,
        filter: undefined,
        after: undefined,
      });
      for (const entry of entries) {
        page.add(entry);
        runToEnd(page.trim());
      }
      const expected: Selected[] = [];
      let bytes = 0;
      for (const entry of entries.toSorted((a, b) => a.item.revision - b.item.revision)) {
        if (expected.length === limit || bytes >= maxBytes) break;
        expected.push(entry);
        bytes += entry.key.length + entry.item.value.length;
      }
      expect(runToEnd(page.finish())).toEqual({
        entries: expected,
        more: expected.length < entries.length,
      });
    }),
  );
});
