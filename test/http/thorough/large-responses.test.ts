/** Responses that are made in pieces, and pages that end at `listBytes`. */
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import type { HttpLimits } from '../../../src/http/limits.ts';
import { addToken } from '../access/tokens.ts';
import { type HttpFixture, startHttp } from '../http-fixture.ts';
import { until } from '../../support/until.ts';

const VALUE = '\u0001😀'.repeat(25_000);
const PAGE = z.looseObject({ next: z.string().nullish() });

async function start(limits: Partial<HttpLimits>): Promise<HttpFixture> {
  const http = await startHttp(limits);
  onTestFinished(() => http.server.close());
  return http;
}

async function ask({ url }: HttpFixture, method: string, path: string, body?: string) {
  const sent = body === undefined ? {} : { body, headers: { 'Content-Type': 'application/json' } };
  return (await fetch(url + path, { method, ...sent })).json();
}

async function pagesOf(http: HttpFixture, path: string): Promise<readonly unknown[]> {
  const pages = [PAGE.parse(await ask(http, 'GET', path))];
  for (let next = pages[0]?.next; typeof next === 'string'; next = pages.at(-1)?.next)
    pages.push(PAGE.parse(await ask(http, 'GET', `${path}?cursor=${next}`)));
  return pages;
}

test('responses that are larger than the budget together all reach clients that read', async () => {
  const http = await start({ unsentBytes: 100_000, requestMs: 30_000 });
  const keys = ['a', 'b', 'c', 'd'];
  for (const key of keys) await ask(http, 'PUT', `/v1/kv/${key}`, VALUE);
  const items = keys.map((key) => ({ key, value: VALUE }));
  const gets = `{"then":${JSON.stringify(keys.map((key) => ({ op: 'get', key })))}}`;
  expect(
    await Promise.all([
      ask(http, 'GET', '/v1/kv'),
      ask(http, 'GET', '/v1/kv?descending'),
      ask(http, 'POST', '/v1/txn?trace', gets),
      ...keys.map((key) => ask(http, 'GET', `/v1/kv/${key}?meta`)),
    ]),
  ).toMatchObject([
    { items },
    { items: items.toReversed() },
    { results: items, trace: null },
    ...items,
  ]);
  expect(await ask(http, 'DELETE', '/v1/kv?start=a&prev')).toMatchObject({ prev: items });
  await until(() => http.api.capacity.memory.bytes === 0);
});

test('a long value that is not UTF-8 comes back whole as `prev`', async () => {
  const http = await start({});
  const body = Buffer.alloc(200_000, Uint8Array.of(255, 1, 2, 3, 4));
  await fetch(`${http.url}/v1/kv/a`, { method: 'PUT', body });
  const prev = { value: body.toString('base64'), encoding: 'base64' };
  expect(await ask(http, 'PUT', '/v1/kv/a?prev', '')).toMatchObject({ prev });
});

test('watches that are behind a large revision take turns with the memory, and miss nothing', async () => {
  const http = await start({ unsentBytes: 100_000 });
  const keys = Array.from({ length: 100 }, (_, at) => `k${1000 + at}`);
  const puts = JSON.stringify(keys.map((key) => ({ op: 'put', key, value: 'v'.repeat(4000) })));
  expect(await ask(http, 'POST', '/v1/txn', `{"then":${puts}}`)).toMatchObject({ revision: 1 });
  const watch = async (): Promise<unknown> => {
    let all = '';
    for await (const chunk of (await fetch(`${http.url}/v1/watch?prefix=k&since=0`)).body ?? []) {
      all += Buffer.from(chunk).toString();
      if (all.includes('k1099')) break;
    }
    return all.match(/k1\d{3}/g);
  };
  expect(await Promise.all([watch(), watch(), watch()])).toEqual([keys, keys, keys]);
  await until(() => http.api.capacity.memory.bytes === 0);
});

test('a page of leases ends at `listBytes`', async () => {
  const http = await start({ listBytes: 1500 });
  for (const id of [1, 2, 3]) {
    await ask(http, 'POST', '/v1/leases', '{"ttl":"10s"}');
    await ask(http, 'PUT', `/v1/kv/${`${id}`.repeat(1000)}?lease=${id}`, '');
  }
  expect(await pagesOf(http, '/v1/leases')).toMatchObject([
    { items: [{ id: '1' }, { id: '2' }] },
    { items: [{ id: '3' }], next: null },
  ]);
});

test('a page of tokens ends at `listBytes`', async () => {
  const http = await start({ listBytes: 1500 });
  const rules = [{ allow: 'read', keys: 'k'.repeat(1000) }] as const;
  for (const name of ['c', 'a', 'b']) await addToken(http.replica, name, rules);
  expect(await pagesOf(http, '/v1/access')).toMatchObject([
    { tokens: [{ name: 'a' }, { name: 'b' }] },
    { tokens: [{ name: 'c' }] },
  ]);
});
