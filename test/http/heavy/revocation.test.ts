/** A token that is revoked or changed loses what it has open, as soon as the replica knows. */
import type { Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { ADMIN_RULES } from '../../../src/kv/access/rules.ts';
import { lockOf } from '../../../src/kv/leases/lease-draft.ts';
import type { Backup } from '../../../src/replica/state/backup.ts';
import { type HttpFixture, startHttp } from '../http-fixture.ts';
import { until } from '../../support/until.ts';
import { call, openSocket } from '../raw-client.ts';
import { addToken, bearer, changeToken, order, revoke, textOf, turnOn } from '../access/tokens.ts';

let http: HttpFixture;

const backup: Backup = {
  clusterId: '0123456789abcdef0123456789abcdef',
  slot: 7,
  next: (done) => void setTimeout(done, 5, undefined, Buffer.from('more')),
  close: () => {},
};

beforeEach(async () => {
  http = await startHttp();
  const { replica } = http;
  replica.backupOutcome = { type: 'backup', backup };
  await put('k1', 'x');
  await order(replica, { type: 'lockAcquire', name: 'jobs', ttlMs: 60_000, waitMs: 0 });
  await addToken(replica, 'mine', ADMIN_RULES);
  await addToken(replica, 'other', ADMIN_RULES);
});
afterEach(() => http.server.close());

function put(key: string, text: string): Promise<void> {
  const value = Buffer.from(text);
  const operation = { type: 'put', key, value, contentType: 'text/plain', prev: false } as const;
  return order(http.replica, operation);
}

interface Open {
  readonly socket: Socket;
  readonly received: () => string;
  readonly isClosed: () => boolean;
}

async function open(request: string, name?: string): Promise<Open> {
  const authorization = name === undefined ? '' : `Authorization: Bearer ${textOf(name)}\r\n`;
  const [line = '', ...rest] = request.split('\r\n');
  const body = rest.join('\r\n');
  const socket = await openSocket(
    http.port,
    `${line} HTTP/1.1\r\nHost: a\r\n${authorization}${body === '' ? '\r\n' : body}`,
  );
  let text = '';
  let isClosed = false;
  socket.on('data', (piece: Buffer) => {
    text += piece.toString('latin1').slice(0, 1000);
    // A slow reader, so that the response does not end by itself.
    if (request.includes('ndjson')) socket.pause();
  });
  socket.on('close', () => {
    isClosed = true;
  });
  return { socket, received: () => text, isClosed: () => isClosed };
}

const LOCK_BODY = '{"ttl":"10s","wait":"30s"}';
const STREAMS = {
  'a watch': 'GET /v1/watch?prefix=',
  'the events': 'GET /v1/events',
  'a backup': 'GET /v1/snapshot',
  'a list that is a stream': 'GET /v1/kv\r\nAccept: application/x-ndjson\r\n\r\n',
};
const WAITING = {
  'a read that waits for a change':
    'GET /v1/kv/k1\r\nIf-None-Match: "1"\r\nPrefer: wait=30\r\n\r\n',
  'a request that waits for a lock':
    'POST /v1/locks/jobs\r\nContent-Type: application/json\r\n' +
    `Content-Length: ${LOCK_BODY.length}\r\n\r\n${LOCK_BODY}`,
};

async function hasBegun(one: Open, request: string): Promise<void> {
  if (Object.values(WAITING).includes(request)) {
    await until(() => http.server.load().requests > 0);
    // Now it waits, because a later request has been served.
    for (let at = 0; at < 3; at += 1) await call(http.port, 'GET', '/livez');
  } else {
    await until(() => one.received().startsWith('HTTP/1.1 200'));
  }
}

async function ends({ isClosed, socket }: Open): Promise<boolean> {
  socket.removeAllListeners('data');
  socket.resume();
  await until(isClosed);
  return isClosed();
}

describe.each(Object.entries({ ...STREAMS, ...WAITING }))('%s', (_, request) => {
  beforeEach(async () => {
    // More than a connection takes while its client does not read.
    const text = 'x'.repeat(1_000_000);
    if (request.includes('ndjson')) for (let at = 0; at < 30; at += 1) await put(`l${at}`, text);
  });

  test('ends when its token is revoked, and no other does', async () => {
    await turnOn(http.replica);
    const mine = await open(request, 'mine');
    const other = await open(request, 'other');
    await hasBegun(mine, request);
    await hasBegun(other, request);
    await revoke(http.replica, 'mine');
    expect(await ends(mine)).toBe(true);
    expect(other.isClosed()).toBe(false);
    other.socket.destroy();
  });

  test('survives a renewal until the overlap ends', async () => {
    await turnOn(http.replica);
    const mine = await open(request, 'mine');
    await hasBegun(mine, request);
    await order(http.replica, {
      type: 'tokenRenew',
      name: 'mine',
      hash: 'ab'.repeat(32),
      overlapMs: 1000,
    });
    http.replica.ageTokens(999);
    await call(http.port, 'GET', '/livez');
    const isRefused = (): boolean => /^HTTP.1.1 401[^]*has expired/.test(mine.received());
    expect([mine.isClosed(), isRefused()]).toEqual([false, false]);
    http.replica.ageTokens(1);
    await (Object.values(WAITING).includes(request) ? until(isRefused) : ends(mine));
    mine.socket.destroy();
  });

  test('ends when its token loses a right that it needs, and not for another change', async () => {
    await turnOn(http.replica);
    const mine = await open(request, 'mine');
    await hasBegun(mine, request);
    await changeToken(
      http.replica,
      'mine',
      ADMIN_RULES.filter((rule) => !('access' in rule)),
    );
    await call(http.port, 'GET', '/livez');
    expect(mine.isClosed()).toBe(false);
    await changeToken(http.replica, 'mine', [{ allow: 'read', keys: 'k2' }]);
    expect(await ends(mine)).toBe(true);
  });

  test('without a token ends when access control is turned on', async () => {
    const anonymous = await open(request);
    await hasBegun(anonymous, request);
    await turnOn(http.replica);
    expect(await ends(anonymous)).toBe(true);
  });
});

test('a revoked token leaves the queue of a lock', async () => {
  const { replica } = http;
  await turnOn(replica);
  const waiting = await open(WAITING['a request that waits for a lock'], 'mine');
  await hasBegun(waiting, WAITING['a request that waits for a lock']);
  await revoke(replica, 'mine');
  expect(await ends(waiting)).toBe(true);
  const fence = lockOf(replica.store, 'jobs')?.fence;
  const headers = { ...bearer('other'), Fence: `jobs=${fence}` };
  await until(() => http.server.load().requests === 0);
  await new Promise((resolve) => setTimeout(resolve, 20));
  expect((await call(http.port, 'DELETE', '/v1/locks/jobs', { headers })).status).toBe(200);
  const held = await call(http.port, 'GET', '/v1/locks/jobs', { headers: bearer('other') });
  expect(held.status).toBe(404);
});

/** Reads wait until the returned functions are called. */
function holdReads(replica: HttpFixture['replica']): readonly (() => void)[] {
  const grants: (() => void)[] = [];
  const read = replica.read.bind(replica);
  replica.read = (options, done) => read(options, (grant) => void grants.push(() => done(grant)));
  return grants;
}

test('a read whose token is revoked before the response gets a 401', async () => {
  const { replica } = http;
  await turnOn(replica);
  const reads = replica.readOptions.length;
  const grants = holdReads(replica);
  const response = call(http.port, 'GET', '/v1/kv/k1', { headers: bearer('mine') });
  await until(() => grants.length > 0);
  await revoke(replica, 'mine');
  for (const grant of grants) grant();
  expect([(await response).status, (await response).headers.get('etag')]).toEqual([401, undefined]);
  expect(replica.readOptions.length).toBe(reads + 1);
});

test.each([
  ['a read', '/v1/kv/k1', {}],
  ['a read of an absent key', '/v1/kv/k2', {}],
  ['a read that has not changed', '/v1/kv/k1', { 'If-None-Match': '"1"' }],
])('%s without a token gets a 401 if access control begins before the response', async (...row) => {
  // A replica that catches up may learn only now that its cluster has long asked for tokens.
  const [, target, headers] = row;
  const { replica } = http;
  const grants = holdReads(replica);
  const response = call(http.port, 'GET', target, { headers });
  await until(() => grants.length > 0);
  await turnOn(replica);
  for (const grant of grants) grant();
  const { headers: told, status } = await response;
  expect([status, told.get('etag'), told.get('synod-revision')]).toEqual([
    401,
    undefined,
    undefined,
  ]);
});

test('a stream without a token does not begin after access control', async () => {
  const { replica } = http;
  const grants = holdReads(replica);
  const watch = await open(STREAMS['a watch']);
  await until(() => grants.length > 0);
  await turnOn(replica);
  for (const grant of grants) grant();
  expect(await ends(watch)).toBe(true);
  expect(watch.received()).toBe('');
});

test.each([
  ['POST', '/v1/cluster/leader', '{"to":2}'],
  ['PUT', '/v1/cluster/quorums', '{"phase1":2,"phase2":2}'],
])('%s %s has no effect through a replica that is behind', async (method, target, body) => {
  const { replica } = http;
  await turnOn(replica);
  const grants = holdReads(replica);
  const headers = { ...bearer('mine'), 'Content-Type': 'application/json' };
  const response = call(http.port, method, target, { headers, body });
  await until(() => grants.length > 0);
  await revoke(replica, 'mine');
  for (const grant of grants) grant();
  expect((await response).status).toBe(403);
  expect([replica.transfers, replica.membershipRequests]).toEqual([[], []]);
});

test('the check of the token for a change of the cluster fails early if the client asks', async () => {
  const { replica } = http;
  await turnOn(replica);
  const headers = {
    ...bearer('mine'),
    'Content-Type': 'application/json',
    Prefer: 'require-leader',
  };
  await call(http.port, 'POST', '/v1/cluster/leader', { headers, body: '{"to":2}' });
  expect(replica.readOptions.at(-1)).toMatchObject({ requiresLeader: true });
});

test('a transaction of gets tells nothing to a token that is revoked while it waits', async () => {
  const { replica } = http;
  await turnOn(replica);
  const read = replica.read.bind(replica);
  const grants = holdReads(replica);
  const headers = { ...bearer('mine'), 'Content-Type': 'application/json' };
  const body = '{"then":[{"op":"get","key":"k1"}]}';
  const response = call(http.port, 'POST', '/v1/txn', { headers, body });
  await until(() => grants.length > 0);
  await revoke(replica, 'mine');
  replica.read = read;
  for (const grant of grants) grant();
  expect((await response).status).toBe(403);
});

test('a renewed token keeps its name and rules, but the old text ends', async () => {
  const { replica } = http;
  await turnOn(replica);
  const watch = await open(STREAMS['a watch'], 'mine');
  await hasBegun(watch, STREAMS['a watch']);
  await order(replica, { type: 'tokenRenew', name: 'mine', hash: 'ab'.repeat(32) });
  expect(await ends(watch)).toBe(true);
  const response = await call(http.port, 'GET', '/v1/kv/k1', { headers: bearer('mine') });
  expect(response.status).toBe(401);
});

test('a token that loses all rules while its body arrives takes no slot', async () => {
  await turnOn(http.replica);
  const body = '{"then":[]}';
  const socket = await openSocket(http.port);
  socket.write(
    `POST /v1/txn HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${textOf('mine')}\r\n` +
      `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n`,
  );
  await until(() => http.server.load().requests === 1);
  await changeToken(http.replica, 'mine', []);
  const write = vi.spyOn(http.replica, 'write');
  const response = await new Promise((resolve) => socket.once('data', resolve).end(body));
  expect(String(response)).toMatch(/^HTTP\/1.1 403/);
  expect(write).not.toHaveBeenCalled();
});
