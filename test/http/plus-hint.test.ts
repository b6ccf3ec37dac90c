/** A plus sign is itself in a path, but a space in a query. A write does not rely on that. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type HttpFixture, startHttp } from './http-fixture.ts';

const HINT = expect.stringContaining('%2B');
let http: HttpFixture;

function send(request: string, headers: Readonly<Record<string, string>> = {}): Promise<Response> {
  const [method = '', target = ''] = request.split(' ');
  return fetch(`http://127.0.0.1:${http.port}/v1/${target}`, { method, headers });
}

beforeAll(async () => {
  http = await startHttp();
  for (const key of ['tz/UTC+8', 'a%20b']) await send(`PUT kv/${key}`);
});
afterAll(() => http.server.close());

test.each([
  'GET kv?prefix=tz/UTC+8',
  'GET kv?prefix=tz/UTC+8&count',
  'GET kv?start=tz/UTC+8&end=tz/UTC+9',
])('%s finds nothing, and says why', async (request) => {
  expect(await (await send(request)).json()).toMatchObject({ hint: HINT });
});

test.each([
  ['GET kv?prefix=a+b&count', 1],
  ['GET kv?prefix=tz/UTC%2B8&count', 1],
  ['GET kv?prefix=tz/UTC%208&count', 0],
])('%s counts %i, without a hint', async (request, count) => {
  expect(await (await send(request)).json()).toEqual({ revision: 2, count });
});

test.each(['kv?prefix', 'watch?prefix', 'watch?key', 'changes?prefix', 'locks?prefix'])(
  '%s has the hint in a header',
  async (target) => {
    const hints = ['+', '%2B'].map(async (plus) => {
      const accept = 'application/x-ndjson';
      const { body, headers } = await send(`GET ${target}=tz/UTC${plus}8`, { accept });
      await body?.cancel();
      return headers.get('synod-hint');
    });
    expect(await Promise.all(hints)).toEqual([HINT, null]);
  },
);

test('a watch begins with the hint as a comment', async () => {
  const reader = (await send('GET watch?key=tz/UTC+8')).body?.getReader();
  const first = new TextDecoder().decode((await reader?.read())?.value);
  await reader?.cancel();
  expect(first).toMatch(/^: .*`key`.*%2B\n\n/);
});

test.each([
  ['DELETE kv?start=tz/UTC+9', 'start'],
  ['DELETE kv?start=a&end=tz/UTC+9&prev', 'end'],
  ['DELETE kv?prefix=a+b', 'prefix'],
  ['GET undo?from=1&to=2&start=tz/UTC+9', 'start'],
  ['PUT quotas?prefix=a+b', 'prefix'],
  ['DELETE quotas?prefix=a+b', 'prefix'],
  ['DELETE backup/destinations?name=a+b', 'name'],
])('%s is refused', async (request, parameter) => {
  expect(await (await send(request)).json()).toMatchObject({
    code: 'invalid_parameter',
    parameter,
    detail: expect.stringMatching(/%2B.*%20/),
  });
  expect(await (await send('GET kv?count')).json()).toEqual({ revision: 2, count: 2 });
});

test('a delete takes both in percent-encoding, and a plus as a space in its note', async () => {
  const response = await send('DELETE kv?start=x%20y&end=x%2By&note=a+b');
  expect(await response.json()).toEqual({ revision: 2, deleted: 0 });
});

test('a corrected write keeps the plus sign of its key', async () => {
  expect(await (await send('DELETE kv?key=a+b')).json()).toMatchObject({
    detail: expect.stringContaining("/v1/kv/a+b'"),
  });
});
