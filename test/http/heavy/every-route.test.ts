/**
 * Asks every route with every kind of token. A request without the right to a response gets a 401 or
 * a 403, and these are the same, byte for byte, whatever the store contains.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ROUTES } from '../all-routes.ts';
import { type HttpFixture, startHttp } from '../http-fixture.ts';
import { call, sendRaw } from '../raw-client.ts';
import {
  ADMIN_TOKEN,
  CALLERS,
  fill,
  giveTokens,
  GUARDED_REQUESTS,
  type GuardedRequest,
  STRANGERS,
} from '../access/guarded-requests.ts';

let full: HttpFixture;
let empty: HttpFixture;

beforeAll(async () => {
  full = await startHttp({}, { adminToken: ADMIN_TOKEN });
  empty = await startHttp({}, { adminToken: ADMIN_TOKEN });
  await fill(full.replica);
  await giveTokens(full.replica);
  await giveTokens(empty.replica);
});
afterAll(async () => {
  await full.server.close();
  await empty.server.close();
});

function isAllowed({ allows }: GuardedRequest, caller: string): boolean {
  if (caller === 'admin' || allows === 'everybody') return true;
  if (allows === 'everyToken') return !STRANGERS.has(caller);
  return allows.some((kind) => kind === caller);
}

interface Case {
  readonly name: string;
  readonly method: string;
  readonly caller: string;
  readonly request: GuardedRequest;
}

const ROWS = ROUTES.map(({ method, path }) => {
  const name = `${method} ${path}`;
  return { name, method, rows: GUARDED_REQUESTS[name.replace(/^HEAD/, 'GET')] ?? [] };
});

const CASES: readonly Case[] = ROWS.flatMap(({ method, rows }) =>
  rows.flatMap((request) =>
    Object.keys(CALLERS).map((caller) => {
      const name = `${caller}: ${method} ${request.target} ${request.body ?? ''}`;
      return { name, method, caller, request };
    }),
  ),
);

function send({ port }: HttpFixture, { caller, method, request }: Case) {
  const authorization = CALLERS[caller];
  const own = authorization === undefined ? {} : { Authorization: authorization };
  const { body, headers, target } = request;
  return call(port, method, target, {
    headers: { ...headers, ...own },
    ...(body === undefined ? {} : { body }),
  });
}

test('the table of required rights covers every route', () => {
  expect(ROWS.filter(({ rows }) => rows.length === 0).map(({ name }) => name)).toEqual([]);
});

describe.each(ROWS)('$name', ({ method, rows }) => {
  test('responds only to those who have the right', async () => {
    const cases = CASES.filter((one) => one.method === method && rows.includes(one.request));
    const wrong: string[] = [];
    for (const one of cases) {
      const { status } = await send(full, one);
      const refused = STRANGERS.has(one.caller) ? 401 : 403;
      const isRight = isAllowed(one.request, one.caller)
        ? status !== 401 && status !== 403 && status !== 0
        : status === refused;
      if (!isRight) wrong.push(`${one.name}: ${status}`);
    }
    expect(wrong).toEqual([]);
  });
});

/** What is different in every response. */
function withoutIds(text: string): string {
  return text.replaceAll(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'ID');
}

const OF_CONNECTION = new Set(['date', 'connection', 'keep-alive']);

async function whatIsTold(fixture: HttpFixture, bytes: string, isHead: boolean): Promise<string> {
  const { body, headers, status } = await sendRaw(fixture.port, bytes, { isHead });
  const told = [...headers].filter(([name]) => !OF_CONNECTION.has(name));
  return withoutIds([status, ...told.map((header) => header.join(': ')), body].join('\n'));
}

describe('a refused request learns nothing', () => {
  const refused = CASES.filter(({ caller, request }) => !isAllowed(request, caller));

  test('the responses do not depend on what the store contains', async () => {
    expect(refused.length).toBeGreaterThan(500);
    const told = new Set<string>();
    for (const { caller, method, request } of refused) {
      const authorization = CALLERS[caller];
      const { body = '', headers, target } = request;
      const all = {
        Host: 'a',
        ...headers,
        ...(authorization === undefined ? {} : { Authorization: authorization }),
        'Content-Length': `${body.length}`,
      };
      const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`);
      const bytes = `${method} ${target} HTTP/1.1\r\n${lines.join('')}\r\n${body}`;
      const responses = await Promise.all([
        whatIsTold(full, bytes, method === 'HEAD'),
        whatIsTold(empty, bytes, method === 'HEAD'),
      ]);
      expect(responses[0]).toBe(responses[1]);
      const [, right = '\0'] = /"right":"(.+?)"/.exec(responses[0]) ?? [];
      // The right may repeat a key or a lock of the request, but name no other.
      const named = /^\w+ (?:keys|locks)[: ](.*)/.exec(right)?.[1] ?? '';
      const isAsked = (name: string): boolean =>
        decodeURIComponent(bytes).includes(name) ||
        bytes.includes(Buffer.from(name).toString('base64url'));
      expect(named.split('..').filter((name) => !isAsked(name))).toEqual([]);
      told.add(responses[0].replace(/\ncontent-length: \d+/, '').replaceAll(right, 'RIGHT'));
    }
    // Apart from the right that each 403 names, one response for each status, with and without a body.
    expect([...told].toSorted()).toHaveLength(4);
    expect([...told].join()).not.toMatch(/synod-revision|synod-leader|"leader":"|a\/|b\//i);
  });

  const MALFORMED = {
    'a header that is not valid': 'GET /v1/kv/b/1 HTTP/1.1\r\nHost: a\r\nMin-Revision: x\r\n\r\n',
    'no host': 'GET /v1/kv/b/1 HTTP/1.1\r\n\r\n',
    'an unknown parameter': 'GET /v1/kv/b/1?nonsense HTTP/1.1\r\nHost: a\r\n\r\n',
    'half a percent sign': 'GET /v1/kv/b%2 HTTP/1.1\r\nHost: a\r\n\r\n',
    'a fragment': 'GET /v1/kv/b#1 HTTP/1.1\r\nHost: a\r\n\r\n',
    'an unknown path': 'GET /v2/kv/b/1 HTTP/1.1\r\nHost: a\r\n\r\n',
    'a method that the path does not have': 'PATCH /v1/kv/b/1 HTTP/1.1\r\nHost: a\r\n\r\n',
    'an old version': 'GET /v1/kv/b/1 HTTP/1.0\r\n\r\n',
    'a body that never arrives':
      'PUT /v1/kv/b/1 HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\nx',
    'a body that waits for a sign':
      'PUT /v1/kv/b/1 HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n',
    'a body that is too large':
      'PUT /v1/kv/b/1 HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999\r\n\r\n',
    'a fence': 'PUT /v1/kv/b/1 HTTP/1.1\r\nHost: a\r\nFence: b%2Fjobs=1\r\n\r\n',
    'a preference for a redirect': 'GET /v1/kv/b/1 HTTP/1.1\r\nHost: a\r\nPrefer: redirect\r\n\r\n',
    'two tokens':
      `GET /v1/kv/b/1 HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${ADMIN_TOKEN}\r\n` +
      `authorization: Bearer ${ADMIN_TOKEN}\r\n\r\n`,
  };

  test.each(Object.entries(MALFORMED))('the refusal is the same with %s', async (_, bytes) => {
    const usual = await whatIsTold(full, 'GET /v1/kv/b/1 HTTP/1.1\r\nHost: a\r\n\r\n', false);
    expect(usual).toMatch(/^401\n/);
    const told = await whatIsTold(full, bytes, false);
    expect(told).toBe(usual);
    expect(told).toBe(await whatIsTold(empty, bytes, false));
  });

  test.each([
    ['that is not HTTP', 'NONSENSE\r\n\r\n', 400],
    ['for a tunnel', 'CONNECT b:1 HTTP/1.1\r\nHost: b:1\r\n\r\n', 405],
    ['for the status', 'GET /readyz HTTP/1.1\r\nHost: a\r\n\r\n', 200],
    ['for the status, with a mistake', 'GET /readyz?x HTTP/1.1\r\nHost: a\r\n\r\n', 400],
    ['for the documentation', 'GET /docs HTTP/1.1\r\nHost: a\r\n\r\n', 200],
  ])('nothing is revealed to a request %s', async (_, bytes, status) => {
    const told = await whatIsTold(full, bytes, false);
    expect(told.split('\n')[0]).toBe(`${status}`);
    expect(told.split('<', 1)[0]).not.toMatch(/synod-revision|synod-leader|"leader":"/i);
    expect(told).toBe(await whatIsTold(empty, bytes, false));
  });
});
