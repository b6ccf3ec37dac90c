/** Which reads use the lease of a follower whose `defaultConsistency` is `lease`. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { exportKeys } from '../../src/cli/keys/export.ts';
import { get } from '../../src/cli/keys/get.ts';
import { rollback } from '../../src/cli/keys/undo/rollback.ts';
import { undo } from '../../src/cli/keys/undo/undo.ts';
import { connect } from '../../src/client/client.ts';
import { run } from '../cli/undo-commands.ts';
import { ADMIN_TOKEN, bytes, servePort } from '../etcd/served-port.ts';
import { startHttp } from '../http/http-fixture.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** The time of the simulated cluster runs fast. */
const LIMITS = { requestMs: 3_600_000 };
const ADMIN = { token: ADMIN_TOKEN };
const RANGE = { key: bytes('a') };
const EXPLICIT = { consistency: 'linearizable' } as const;

async function holder() {
  const defaultConsistency = 'lease';
  const port = await servePort({ limits: LIMITS, isGuarded: true, defaultConsistency });
  const { cluster, id } = port;
  const host = cluster.host(id);
  const http = await startHttp(LIMITS, {
    replica: host,
    adminToken: ADMIN_TOKEN,
    defaultConsistency,
  });
  const client = connect(http.url, { ...ADMIN, timeoutMs: 60_000 });
  onTestFinished(() => client.close().then(() => http.server.close()));
  const { revision } = await client.put('a', '1');
  await client.put('a', '2');
  await client.cluster.setReadLease(id);
  cluster.until(() => host.replica?.requests.readLease.isHeld === true, 'the lease');
  if (host.replica === undefined) throw new Error('the replica does not run');
  const read = vi.spyOn(host.replica, 'read');
  const tokenFile = path.join(temporaryFolder(), 'token');
  writeFileSync(tokenFile, ADMIN_TOKEN, { mode: 0o600 });
  return {
    ...port,
    client,
    revision,
    user: { endpoints: http.url, tokenFile },
    status: async (target: string, token = ADMIN_TOKEN): Promise<number> => {
      const response = await fetch(http.url + target, {
        headers: { authorization: `Bearer ${token}` },
      });
      await response.body?.cancel();
      return response.status;
    },
    /** The consistencies other than `local` that a request asks of the replica. */
    readsOf: async (request: () => Promise<unknown>): Promise<string> => {
      read.mockClear();
      await request();
      const asked = read.mock.calls.map(([{ consistency }]) => consistency);
      return [...new Set(asked)].filter((one) => one !== 'local').join();
    },
  };
}

test('reads of data with a valid token ask for the lease and nothing else', async () => {
  const { all, ask, client, readsOf, status, user } = await holder();
  for (const request of [
    () => client.get('a'),
    () => client.list().toArray(),
    () => client.history('a').toArray(),
    () => client.leases.list(),
    () => client.locks.list(),
    () => status('/v1/watch?key=a'),
    () => run(user, get, 'a', {}),
    () => ask('Range', RANGE, ADMIN),
    () => all('RangeStream', RANGE, ADMIN),
    () => ask('Txn', { success: [{ request_range: RANGE }] }, ADMIN),
    () => ask('LeaseLeases', {}, ADMIN),
    () => ask('LeaseTimeToLive', { ID: 1 }, ADMIN),
    () => ask('Leader', { name: bytes('job') }, ADMIN).catch(String),
  ]) {
    expect([String(request), await readsOf(request)]).toEqual([String(request), 'lease']);
  }
});

test('explicit reads, checks of tokens and health, backups and undo ask a quorum', async () => {
  const { all, ask, client, id, readsOf, revision, status, url, user } = await holder();
  for (const request of [
    () => client.get('a', EXPLICIT),
    () => client.getMany(['a', 'b'], EXPLICIT),
    () => client.list('', EXPLICIT).toArray(),
    () => run(user, get, 'a', EXPLICIT),
    () => status('/v1/kv/a', 'an-unknown-token'),
    () => client.auth.status(),
    () => client.cluster.removeReadLease(id, { dryRun: true }),
    () => ask('AuthStatus', {}, ADMIN),
    () => ask('UserList', {}, ADMIN),
    () => ask('MemberList', { linearizable: true }, ADMIN),
    () => ask('Range', { key: bytes('health') }, ADMIN),
    () => fetch(`${url}/readyz`).then((response) => response.text()),
    () => all('Snapshot', {}, ADMIN),
    () => status('/v1/snapshot'),
    () => status('/v1/backup/log?from=1'),
    () => run(user, exportKeys, 'a', {}),
    () => run(user, undo, `${revision + 1}`, { dryRun: true }),
    () => run(user, rollback, 'a', { to: `${revision}` }),
  ]) {
    expect([String(request), await readsOf(request)]).toEqual([String(request), 'linearizable']);
  }
  expect((await client.get('a'))?.text).toBe('1');
});

test('a lease read needs no message, and is refused once its token is removed', async () => {
  const { cluster, createToken, status, time } = await holder();
  await createToken({ name: 'web', rules: [{ allow: 'read', keys: '' }] });
  time.runs = false;
  cluster.runMs(200);
  expect(await status('/v1/kv/a', 'secret-web')).toBe(200);
  time.runs = true;
  const options = { deadlineMs: 2_000, by: { name: 'admin' } };
  await new Promise((done) =>
    cluster.host(cluster.leader).write({ type: 'tokenDelete', name: 'web' }, options, done),
  );
  expect(await status('/v1/kv/a', 'secret-web')).toBe(401);
});
