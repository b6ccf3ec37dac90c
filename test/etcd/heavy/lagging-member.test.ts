/** What an admin has granted holds at once, also at a member that has not applied it yet. */
import { connect } from 'node:net';
import { describe, expect, test, vi } from 'vitest';
import { ADMIN_RULES } from '../../../src/kv/access/rules.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import type { WriteOutcome } from '../../../src/replica/outcomes.ts';
import { bearer, creationOf, textOf } from '../../http/access/tokens.ts';
import { Pending } from '../../replica/calm-world.ts';
import { until } from '../../support/until.ts';
import { ADMIN_TOKEN, bytes, type ServedPort, servePort } from '../served-port.ts';

const ON: Operation = { type: 'accessSwitch', isOn: true };
const OFF: Operation = { type: 'accessSwitch', isOn: false };
const ADMIN_APP = creationOf('app', ADMIN_RULES);
const NARROW_APP = creationOf('app', [{ allow: 'write', keys: 'other/' }]);
const WIDENED: Operation = { type: 'tokenChange', name: 'app', rules: ADMIN_RULES };
const AS_APP = { token: textOf('app') };
const key = bytes('app/1');

interface Lag {
  readonly applied: readonly Operation[];
  readonly unapplied: readonly Operation[];
}

/** The request arrives at a follower when only the leader has applied `unapplied`. */
async function behind<T>(lag: Lag, request: (port: ServedPort) => Promise<T>): Promise<T> {
  const port = await servePort({ isGuarded: true });
  const { cluster, id, time } = port;
  const follower = cluster.host(id);
  const order = (operation: Operation): void => {
    const outcome = new Pending<WriteOutcome>();
    const options = { deadlineMs: 2000, by: { name: 'admin' } };
    cluster.host(cluster.leader).write(operation, options, (one) => outcome.settle(one));
    expect(cluster.answered(outcome)).toMatchObject([{ answer: { type: 'accessChanged' } }]);
  };
  await port.write({ type: 'firstRevision' });
  time.runs = false;
  for (const operation of lag.applied) order(operation);
  cluster.runMs(500);
  const { revision } = follower;
  cluster.network.cut([[cluster.leader, id]]);
  for (const operation of lag.unapplied) order(operation);
  cluster.network.cut([]);
  const asked = [vi.spyOn(follower, 'read'), vi.spyOn(follower, 'write')];
  let isOver = false;
  const result = request(port).finally(() => (isOver = true));
  result.catch(() => {});
  await until(() => isOver || asked.some(({ mock }) => mock.calls.length > 0));
  expect(follower.revision).toBe(revision);
  time.runs = true;
  return result;
}

const ON_AND_NEW: Lag = { applied: [OFF], unapplied: [ON, ADMIN_APP] };
const LAGS: Readonly<Record<string, Lag>> = {
  'the token is new': { applied: [], unapplied: [ADMIN_APP] },
  'the token has more rules': { applied: [NARROW_APP], unapplied: [WIDENED] },
  'access control is on': { applied: [ADMIN_APP, OFF], unapplied: [ON] },
  'access control is on, and the token is new': ON_AND_NEW,
  'access control is off': { applied: [NARROW_APP], unapplied: [OFF] },
};

describe.each(Object.entries(LAGS))('a member that has not applied that %s', (_, lag) => {
  test('serves a read', async () => {
    expect(await behind(lag, ({ ask }) => ask('Range', { key }, AS_APP))).toMatchObject({
      count: 0,
    });
  });

  test('serves a write once', async () => {
    const { kvs } = await behind(lag, async ({ ask }) => {
      await ask('Put', { key }, AS_APP);
      return ask('Range', { key }, AS_APP);
    });
    expect(kvs).toMatchObject([{ version: 1 }]);
  });

  test('serves the leader of an election', async () => {
    const leader = behind(lag, ({ ask }) => ask('Leader', { name: key }, AS_APP));
    await expect(leader).rejects.toThrow('election: no leader');
  });

  test('serves JSON', async () => {
    const range = await behind(lag, ({ post }) => post('/v3/kv/range', '{"key":"YQ=="}', AS_APP));
    expect(range.status).toBe(200);
  });

  test('serves the metrics', async () => {
    const headers = bearer('app');
    expect((await behind(lag, ({ url }) => fetch(`${url}/metrics`, { headers }))).status).toBe(200);
  });
});

const lock = ({ ask }: ServedPort) => ask('Lock', { name: key }, AS_APP);

test.each(Object.entries(LAGS).filter(([, lag]) => lag !== ON_AND_NEW))(
  'a member that has not applied that %s serves a lock',
  async (_, lag) => {
    expect(Buffer.from((await behind(lag, lock)).key).toString()).toMatch(/^app\/1\//);
  },
);

test('a call that waits when access control begins, with a token that is newer, must authenticate again', async () => {
  await expect(behind(ON_AND_NEW, lock)).rejects.toThrow('invalid auth token');
});

test('calls that wait to be judged take only a part of the memory for requests', async () => {
  const { ask, time } = await servePort({ isGuarded: true, limits: { heldBodyBytes: 40_000 } });
  const put = { key, value: Buffer.alloc(20_000) };
  time.runs = false;
  await expect(ask('Put', put, AS_APP)).rejects.toThrow('too many requests');
  time.runs = true;
  await expect(ask('Put', put, { token: ADMIN_TOKEN })).resolves.toHaveProperty('header');
});

test('the audit has the refusal of a client that hangs up while the member catches up', async () => {
  const { audited, cluster, id, number, time, untilMetric } = await servePort({ isGuarded: true });
  const read = vi.spyOn(cluster.host(id), 'read');
  time.runs = false;
  const socket = connect(number, '127.0.0.1');
  socket.write('POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{}');
  await until(() => read.mock.calls.length > 0);
  socket.resetAndDestroy();
  await untilMetric('connections', 0);
  time.runs = true;
  await until(() => audited.length > 0);
  expect(audited).toMatchObject([{ operation: 'etcd.Put', outcome: 'refused' }]);
});

test('the audit has a refused `UserAdd` of a client that hangs up while access control is off', async () => {
  const port = await servePort({ isGuarded: true });
  const { audited, cluster, id, number, time, untilMetric } = port;
  await port.ask('AuthDisable', {}, { token: ADMIN_TOKEN });
  await until(() => !cluster.host(id).access().isOn);
  const read = vi.spyOn(cluster.host(id), 'read');
  time.runs = false;
  const socket = connect(number, '127.0.0.1');
  const body = '{"name":"u","password":"p"}';
  const head = `Host: a\r\nContent-Length: ${body.length}`;
  socket.write(`POST /v3/auth/user/add HTTP/1.1\r\n${head}\r\n\r\n${body}`);
  await until(() => read.mock.calls.length > 0);
  socket.resetAndDestroy();
  await untilMetric('requests', 0);
  time.runs = true;
  await until(() => audited.length > 1);
  expect(audited.at(-1)).toMatchObject({ operation: 'etcd.UserAdd', outcome: 'refused' });
});

test('a new token can open a stream', async () => {
  const first = await behind({ applied: [], unapplied: [ADMIN_APP] }, async ({ post }) => {
    const watch = await post('/v3/watch', '{"create_request":{"key":"YQ=="}}', AS_APP);
    for await (const piece of watch.body ?? []) return Buffer.from(piece).toString();
    return 'nothing';
  });
  expect(first).toMatch(/"created":true}}\n$/);
});

test('a new token may add a user while access control is off', async () => {
  const user = { name: 'u', password: 'p' };
  const added = behind({ applied: [OFF], unapplied: [ADMIN_APP] }, ({ ask }) =>
    ask('UserAdd', user, AS_APP),
  );
  await expect(added).resolves.toHaveProperty('header');
});

test('`AuthStatus` says what was decided last', async () => {
  const status = await behind({ applied: [OFF], unapplied: [ON] }, ({ ask }) =>
    ask('AuthStatus', {}),
  );
  expect(status).toMatchObject({ enabled: true, header: { revision: 0 } });
});

test.each([
  ['Range', AS_APP, 'permission denied'],
  ['Put', AS_APP, 'permission denied'],
  ['Range', {}, 'user name is empty'],
  ['Put', {}, 'user name is empty'],
  ['Range', { token: 'wrong' }, 'invalid auth token'],
  ['Put', { token: 'wrong' }, 'invalid auth token'],
] as const)('%s with %o that came before access control gets "%s"', async (name, headers, text) => {
  const lag = { applied: [NARROW_APP, OFF], unapplied: [ON] };
  await expect(behind(lag, ({ ask }) => ask(name, { key }, headers))).rejects.toThrow(text);
});
