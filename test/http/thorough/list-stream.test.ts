/**
 * Lists as `application/x-ndjson`: everything, one item a line, and a normal end only if the list
 * is complete.
 */
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import { startHttp, type HttpFixture } from '../http-fixture.ts';
import { call } from '../raw-client.ts';

const LONG_BYTES = 65_536;

let http: HttpFixture;

beforeEach(async () => {
  http = await startHttp({ listStreams: 2 });
});
afterEach(() => http.server.close());

function open(query = ''): Promise<IncomingMessage> {
  const headers = { Accept: 'application/x-ndjson' };
  return new Promise((resolve, reject) => {
    get({ port: http.port, path: `/v1/kv${query}`, headers }, resolve).on('error', reject);
  });
}

async function fill(count: number, bytes = 1): Promise<readonly string[]> {
  const keys = Array.from({ length: count }, (_, at) => `k${`${at}`.padStart(4, '0')}`);
  for (const key of keys) {
    await call(http.port, 'PUT', `/v1/kv/${key}`, { body: 'v'.repeat(bytes) });
  }
  return keys;
}

async function linesOf(query = ''): Promise<readonly unknown[]> {
  const lines = (await text(await open(query))).split('\n');
  expect(lines.pop()).toBe('');
  return lines.map((line): unknown => JSON.parse(line));
}

test('has all items at one revision', async () => {
  const keys = await fill(600);
  const response = await open();
  expect([response.statusCode, response.headers['content-type']]).toEqual([
    200,
    'application/x-ndjson; charset=utf-8',
  ]);
  expect(response.headers['synod-revision']).toBe('600');
  const items = (await text(response)).trimEnd().split('\n');
  expect(items.map((line) => JSON.parse(line).key)).toEqual(keys);
  expect(JSON.parse(items[0] ?? '')).toMatchObject({ value: 'v', revision: 1 });
});

test('supports a range, keys only, a limit and an older revision', async () => {
  await fill(5);
  expect(await linesOf('?keys&start=k0003')).toEqual(['k0003', 'k0004']);
  expect(await linesOf('?keys&limit=1')).toEqual(['k0000']);
  expect(await linesOf('?keys&revision=2')).toEqual(['k0000', 'k0001']);
  expect(await linesOf('?prefix=x').catch(() => 'nothing')).toEqual([]);
});

test('is refused with a problem if its revision is no longer kept at the start', async () => {
  await fill(3);
  await http.replica.log.discardHistory(3);
  const response = await open('?revision=2');
  expect([response.statusCode, JSON.parse(await text(response)).code]).toEqual([410, 'compacted']);
});

test('is cut off if its revision is removed while it is being read', async () => {
  await fill(300, LONG_BYTES);
  const response = await open();
  await call(http.port, 'PUT', '/v1/kv/x', { body: '' });
  await http.replica.log.discardHistory(301);
  await expect(text(response)).rejects.toThrow('aborted');
});

test('waits for a slow client, and ends with its connection', async () => {
  await fill(300, LONG_BYTES);
  const slow = [await open(), await open()];
  const refused = await open();
  expect([refused.statusCode, JSON.parse(await text(refused)).code]).toEqual([503, 'overloaded']);
  for (const response of slow) response.destroy();
  const isServed = async (): Promise<true | undefined> => {
    const response = await open('?limit=1');
    const lines = await text(response);
    return response.statusCode === 200 && lines.endsWith('}\n') ? true : undefined;
  };
  await waitFor(isServed, { what: 'a list', limitMs: 5000 });
  expect(http.reached).toContain('listStreams');
});
