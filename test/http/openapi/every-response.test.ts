/** Every route gives every documented response, and no others. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import type { Route } from '../../../src/http/route-spec.ts';
import { ROUTES } from '../all-routes.ts';
import { startHttp } from '../http-fixture.ts';
import { sendRaw } from '../raw-client.ts';
import { API, faultsOf, pathOf, type Seen } from './api-document.ts';
import { ADMIN_TOKEN, type ResponseSetup, setupOf, requestOf } from './provoked-responses.ts';

const seen = new Set<string>();

function statusesOf({ method, path }: Route): readonly number[] {
  return Object.keys(API.paths[path]?.[method.toLowerCase()]?.responses ?? {}).map(Number);
}

let lastTurn: Promise<void> = Promise.resolve();

/** Fifty servers built in one turn would keep the responses of others waiting for seconds. */
function ownTurn(): Promise<void> {
  lastTurn = lastTurn.then(() => nextTurn());
  return lastTurn;
}

async function setup(route: Route, how: ResponseSetup): Promise<readonly string[]> {
  const clock = how.isTimeStopped === true ? { clock: { nowMs: () => 0 } } : {};
  const adminToken = how.isAnonymous === true ? undefined : ADMIN_TOKEN;
  await ownTurn();
  const http = await startHttp(how.limits, { ...clock, adminToken });
  const { method } = route;
  const options = { isHead: method === 'HEAD' };
  await how.prepare?.(http.replica);
  await nextTurn();
  if (how.isOtherFirst === true) {
    await sendRaw(http.port, requestOf(route, how, true).bytes, options);
  }
  const { bytes, target } = requestOf(route, how);
  const { body, headers, status } = await sendRaw(http.port, bytes, options);
  seen.add(`${method} ${pathOf(target)} ${status}`);
  await http.server.close();
  const isWhole = headers.get('transfer-encoding') === undefined;
  return faultsOf({ method, target, status, headers, body: isWhole ? body : undefined });
}

describe.concurrent.each(ROUTES)('$method $path', (route) => {
  test('gives the documented response', async () => {
    const statuses = statusesOf(route);
    expect(statuses.length).toBeGreaterThan(4);
    const faults = await Promise.all(
      statuses.map((status) => setup(route, setupOf(route, status))),
    );
    expect(faults.flat()).toEqual([]);
  });
});

test('documents no response that never occurs', () => {
  const documented = ROUTES.flatMap((route) =>
    statusesOf(route).map((status) => `${route.method} ${route.path} ${status}`),
  );
  expect(documented.length).toBeGreaterThan(300);
  expect(documented.filter((response) => !seen.has(response))).toEqual([]);
});

describe('reports a response that is not documented', () => {
  const headers = new Map([
    ['synod-revision', '7'],
    ['synod-replica', '1'],
    ['request-id', 'b007-1'],
    ['cache-control', 'no-store'],
    ['cross-origin-resource-policy', 'same-origin'],
    ['content-type', 'application/json'],
  ]);
  const good = { method: 'GET', target: '/v1/kv?count', status: 200, headers, body: '' };
  const count = { ...good, body: '{"revision":7,"count":1}' };
  const level = ['synod-consistency', 'local'] as const;
  const named = { ...count, headers: new Map([...headers, level]) };
  const problem = { detail: '', outcome: 'not_applied', retryable: false, requestId: 'b007-1' };
  const notFound = {
    ...problem,
    type: 'urn:synod:problem:x',
    title: '',
    status: 404,
    leader: null,
  };

  function refused(code: string): Seen {
    const type = ['content-type', 'application/problem+json'] as const;
    const body = JSON.stringify({ ...notFound, code });
    return { ...good, target: '/v1/kv/a', status: 404, headers: new Map([...headers, type]), body };
  }

  test('accepts a response that is documented', () => {
    expect(faultsOf(named)).toEqual([]);
    expect(faultsOf(refused('key_not_found'))).toEqual([]);
  });

  test.each<[string, Seen, string]>([
    ['another status', { ...named, status: 299 }, 'is not documented'],
    ['another route', { ...named, target: '/v1/nowhere' }, 'is not documented'],
    ['another method', { ...named, method: 'PATCH' }, 'is not documented'],
    ['a header that is missing', count, 'it lacks Synod-Consistency'],
    [
      'a header too many',
      { ...named, headers: new Map([...named.headers, ['server', 'x']]) },
      'it has server',
    ],
    [
      'a header that is wrong',
      { ...named, headers: new Map([...named.headers, ['synod-revision', 'x']]) },
      'Synod-Revision',
    ],
    ['a field too many', { ...named, body: '{"revision":7,"count":1,"more":1}' }, 'additional'],
    ['a field of another type', { ...named, body: '{"revision":7,"count":"1"}' }, 'integer'],
    [
      'another type',
      { ...named, headers: new Map([...named.headers, ['content-type', 'text/html']]) },
      'its type is text/html',
    ],
    ['a body that is none', { ...named, target: '/v1/kv/a', status: 304 }, 'it has a body'],
    ['another code', refused('slot_not_found'), 'allowed values'],
  ])('%s', (_, seen, fault) => {
    expect(faultsOf(seen).join()).toContain(fault);
  });

  test.each([
    ['application/x-ndjson', '{"event":"put"}\n'],
    ['text/event-stream', 'event: put\ndata: {"event":"put"}\n\n'],
  ])('in a stream of %s', (type, body) => {
    const stream = new Map([...named.headers, ['content-type', `${type}; charset=utf-8`]]);
    const seen = { ...named, target: '/v1/watch?prefix=', headers: stream, body };
    expect(faultsOf(seen).join()).toContain('required property');
    const bookmark = body.replace('{"event":"put"}', '{"event":"bookmark","revision":7}');
    expect(faultsOf({ ...seen, body: bookmark })).toEqual([]);
  });
});
