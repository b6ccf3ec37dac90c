/** What an admin has granted holds at once, also at a replica that has not applied it yet. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { AuditEntry } from '../../../src/api/access/audit.ts';
import { ADMIN_RULES, type Rules } from '../../../src/kv/access/rules.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import { until } from '../../support/until.ts';
import { type HttpFixture, startHttp } from '../http-fixture.ts';
import { call, openSocket } from '../raw-client.ts';
import { addToken, bearer, creationOf, order, revoke, textOf, turnOn } from '../access/tokens.ts';

const ON: Operation = { type: 'accessSwitch', isOn: true };
const OFF: Operation = { type: 'accessSwitch', isOn: false };
const OTHER_KEYS: Rules = [{ allow: 'write', keys: 'other/' }];
const JSON_TYPE = { 'Content-Type': 'application/json' };

let http: HttpFixture;
let audited: AuditEntry[];

beforeEach(async () => {
  audited = [];
  http = await startHttp({}, { audit: (entry) => audited.push(entry) });
  await call(http.port, 'PUT', '/v1/kv/app/1', { body: '1' });
  audited.length = 0;
});
afterEach(() => http.server.close());

interface Lag {
  readonly applied: readonly Operation[];
  readonly unapplied: readonly Operation[];
  readonly headers?: Readonly<Record<string, string>>;
}

async function lag({ applied, unapplied }: Lag): Promise<void> {
  for (const operation of applied) await order(http.replica, operation);
  http.replica.unapplied.push(...unapplied);
}

const ADMIN_APP = creationOf('app', ADMIN_RULES);
const NARROW_APP = creationOf('app', OTHER_KEYS);
const WIDENED: Operation = { type: 'tokenChange', name: 'app', rules: ADMIN_RULES };

const LAGS: Readonly<Record<string, Lag>> = {
  'the token is new': { applied: [ON], unapplied: [ADMIN_APP] },
  'the token has more rules': { applied: [ON, NARROW_APP], unapplied: [WIDENED] },
  'access control is on': { applied: [ADMIN_APP], unapplied: [ON] },
  'access control is on, and the token is new': { applied: [], unapplied: [ON, ADMIN_APP] },
  'access control is off, for a narrow token': { applied: [ON, NARROW_APP], unapplied: [OFF] },
  'access control is off, without a token': { applied: [ON], unapplied: [OFF], headers: {} },
};

const REQUESTS = [
  ['GET', '/v1/kv/app/1', undefined],
  ['GET', '/v1/kv?prefix=app/', undefined],
  ['GET', '/v1/watch?prefix=app/', undefined],
  ['GET', '/readyz?verbose', undefined],
  ['PUT', '/v1/kv/app/1', '2'],
  ['POST', '/v1/txn', '{"then":[{"op":"put","key":"app/2","value":"x"}]}'],
  ['POST', '/v1/locks/job', '{"ttl":"10s"}'],
] as const;

describe.each(Object.entries(LAGS))('a replica that has not applied that %s', (_, one) => {
  test.each(REQUESTS)('serves %s %s', async (method, path, body) => {
    await lag(one);
    const headers = { ...(one.headers ?? bearer('app')), ...(body && JSON_TYPE) };
    const response = await fetch(http.url + path, { method, headers, ...(body && { body }) });
    await response.body?.cancel();
    expect(response.status).toBe(path.includes('locks') ? 201 : 200);
    expect(audited.filter(({ outcome }) => outcome !== 'done')).toEqual([]);
  });
});

test('a write that is proposed again happens once, under the idempotency key of its token', async () => {
  await lag({ applied: [], unapplied: [ON, ADMIN_APP] });
  const headers = { ...bearer('app'), 'Idempotency-Key': 'k' };
  const add = async () => (await call(http.port, 'POST', '/v1/kv/app/1?incr=1', { headers })).body;
  expect([await add(), await add()]).toEqual(['2', '2']);
  expect(audited).toMatchObject([{ token: 'app', outcome: 'done' }, { replayed: true }]);
});

test('/v1/access/self has the newest rules', async () => {
  await lag({ applied: [ON, NARROW_APP], unapplied: [WIDENED] });
  const { body } = await call(http.port, 'GET', '/v1/access/self', { headers: bearer('app') });
  expect(JSON.parse(body).rules).toContainEqual({ allow: 'write', cluster: true });
});

test('a new token may manage others while access control is off', async () => {
  await lag({ applied: [NARROW_APP], unapplied: [creationOf('manager', ADMIN_RULES)] });
  const headers = bearer('manager');
  expect((await call(http.port, 'DELETE', '/v1/access/tokens/app', { headers })).status).toBe(200);
});

describe('a request that came before access control was applied', () => {
  beforeEach(() => lag({ applied: [NARROW_APP], unapplied: [ON] }));

  test.each([
    ['GET', 'app', 403],
    ['PUT', 'app', 403],
    ['GET', 'unknown', 401],
    ['PUT', 'unknown', 401],
  ])('gets no more than its token allows: %s by %s', async (method, name, expected) => {
    const { headers, status } = await call(http.port, method, '/v1/kv/app/1', {
      headers: bearer(name),
    });
    expect([status, headers.get('synod-revision')]).toEqual([expected, undefined]);
    expect(http.replica.store.item('app/1')?.revision).toBe(1);
  });

  test.each([{}, bearer('unknown')])('is not told that it may do everything: %o', async (sent) => {
    const { headers, status } = await call(http.port, 'GET', '/v1/access/self', { headers: sent });
    expect([status, headers.get('synod-revision')]).toEqual([401, undefined]);
  });

  test('lists only the keys of its token', async () => {
    const { body } = await call(http.port, 'GET', '/v1/kv', { headers: bearer('app') });
    expect(JSON.parse(body).items).toEqual([]);
  });

  test('loses its stream when its token is revoked', async () => {
    await addTokenBehind('mine');
    const watch = await fetch(`${http.url}/v1/watch?prefix=`, { headers: bearer('mine') });
    expect(watch.status).toBe(200);
    await revoke(http.replica, 'mine');
    await order(http.replica, { type: 'delete', key: 'app/1', prev: false });
    let received = '';
    const sink = new WritableStream({
      write: (chunk) => void (received += Buffer.from(chunk).toString()),
    });
    // The connection is cut, which only newer versions of `fetch` report as an error.
    await watch.body?.pipeTo(sink).catch(() => undefined);
    expect(received).not.toContain('app/1');
  });
});

function addTokenBehind(name: string): Promise<void> {
  return lag({ applied: [], unapplied: [creationOf(name, ADMIN_RULES)] });
}

/** Reads wait until the returned functions are called. */
function holdReads(): (() => void)[] {
  const reads: (() => void)[] = [];
  const read = http.replica.read.bind(http.replica);
  http.replica.read = (options, done) => void reads.push(() => read(options, done));
  return reads;
}

describe('while the replica catches up', () => {
  const HEAD = `PUT /v1/kv/app/1 HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${textOf('app')}\r\n`;

  beforeEach(async () => {
    await turnOn(http.replica);
    await addTokenBehind('app');
  });

  test('a client that hangs up leaves nothing behind', async () => {
    const reads = holdReads();
    const socket = await openSocket(http.port, `${HEAD}Content-Length: 5\r\n\r\nab`);
    await until(() => reads.length > 0);
    socket.resetAndDestroy();
    for (let at = 0; at < 3; at += 1) await call(http.port, 'GET', '/livez');
    reads[0]?.();
    await until(() => http.replica.unapplied.length === 0);
    await call(http.port, 'GET', '/livez');
    expect(http.server.load().requests).toBe(0);
  });

  test('a body that is not HTTP gets its 400', async () => {
    const reads = holdReads();
    const socket = await openSocket(http.port, `${HEAD}Transfer-Encoding: chunked\r\n\r\nzz\r\n`);
    await until(() => reads.length > 0);
    reads[0]?.();
    expect(Buffer.concat(await socket.toArray()).toString()).toMatch(/^HTTP\/1.1 400/);
    expect(http.server.load().requests).toBe(0);
  });
});

test('a replica that cannot catch up judges by what it knows', async () => {
  await turnOn(http.replica);
  await addToken(http.replica, 'app', OTHER_KEYS);
  const statuses: number[] = [];
  for (const name of ['unknown', 'app']) {
    http.replica.plannedGrants.push({ type: 'refused', reason: 'noLeader' });
    statuses.push((await call(http.port, 'GET', '/v1/kv/app/1', { headers: bearer(name) })).status);
  }
  expect(statuses).toEqual([401, 403]);
});

test('a request that is allowed does not wait for the replica to catch up', async () => {
  await lag({ applied: [ON, ADMIN_APP], unapplied: [] });
  const reads = holdReads();
  const { status } = await call(http.port, 'PUT', '/v1/kv/app/1', { headers: bearer('app') });
  expect([status, reads]).toEqual([200, []]);
});
