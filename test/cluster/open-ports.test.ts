/** A replica that other machines can reach needs access control, or `listen.client.open`. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { expect, onTestFinished, test } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { useCredentials } from '../../src/dev/processes/replica-requests.ts';
import { layOutCluster, startCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';
import { SynodCommand } from '../processes/synod-command.ts';

/** Not the usual spelling of this machine's own address, so it counts as another one. */
const host = '::ffff:127.0.0.1';
const ADMIN = 'the-admin-token-of-this-test';
const AS_ADMIN = { Authorization: `Bearer ${ADMIN}` };
const REFUSED = { status: 2, stderr: expect.stringContaining('set listen.client.open to true') };

function listenOn({ plan }: ReplicaProcess, port: 'client' | 'etcd', settings: object): void {
  const config = JSON.parse(readFileSync(plan.configFile, 'utf8'));
  config.listen[port] = { ...config.listen[port], ...settings };
  writeFileSync(plan.configFile, JSON.stringify(config));
}

function serve({ plan }: ReplicaProcess, ...more: readonly string[]) {
  const synod = new SynodCommand([], { SYNOD_ENDPOINTS: undefined });
  return synod.run(['serve', '--config', plan.configFile, ...more]);
}

async function statusOfRead({ clientUrl }: ReplicaProcess, headers = {}): Promise<number> {
  return (await fetch(`${clientUrl}/v1/kv/a`, { headers })).status;
}

function switchAccess({ clientUrl }: ReplicaProcess, enabled: boolean): Promise<Response> {
  const headers = { 'Content-Type': 'application/json', ...AS_ADMIN };
  const body = JSON.stringify({ enabled });
  return fetch(`${clientUrl}/v1/access`, { method: 'PUT', headers, body });
}

function withAdminToken(): { readonly adminTokenFile: string } {
  const adminTokenFile = join(temporaryFolder(), 'admin-token');
  writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });
  useCredentials({ token: ADMIN });
  onTestFinished(() => useCredentials({}));
  return { adminTokenFile };
}

function etcdOf({ etcdUrl }: ReplicaProcess, password?: string): Etcd3 {
  const auth = password === undefined ? {} : { auth: { username: 'root', password } };
  const etcd = new Etcd3({ hosts: etcdUrl, ...auth });
  onTestFinished(() => etcd.close());
  return etcd;
}

/** As `etcdctl user add root` and `etcdctl auth enable` do. Returns the headers of root. */
async function enableAuth(replica: ReplicaProcess): Promise<Record<string, string>> {
  const etcd = etcdOf(replica);
  await etcd.user('root').create('secret');
  await etcd.user('root').addRole('root');
  await etcd.auth.authEnable();
  const { token } = await etcd.auth.authenticate({ name: 'root', password: 'secret' });
  useCredentials({ token });
  onTestFinished(() => useCredentials({}));
  return { Authorization: `Bearer ${token}` };
}

test.each(['client', 'etcd'] as const)('an open %s port needs the setting', async (port) => {
  const replica = (await layOutCluster({ replicas: 1, etcd: true })).replica(1);
  listenOn(replica, port, { host });
  const checked = await serve(replica, '--check');
  expect(checked).toMatchObject(REFUSED);
  expect(checked.stderr).toContain(`listen.${port}.host: other machines can reach ${host}`);
  expect(await serve(replica)).toEqual(checked);
  const { adminTokenFile } = withAdminToken();
  expect((await serve(replica, '--check', '--admin-token-file', adminTokenFile)).status).toBe(0);

  listenOn(replica, 'client', { open: true });
  replica.start();
  await replica.becomeReady(20_000);
  expect(await statusOfRead(replica)).toBe(404);
});

test('stored access control needs no setting: at a restart, with a lost disk, after a restore', async () => {
  const cluster = await startCluster({ etcd: true, settings: { autoRejoin: true } });
  const [first, last] = [cluster.replica(1), cluster.replica(3)];
  const asRoot = await enableAuth(first);
  for (const replica of cluster.replicas) {
    await eventually(async () => (await statusOfRead(replica)) === 401, 'access control');
    listenOn(replica, 'client', { host });
  }
  await cluster.kill();
  expect((await serve(first, '--check')).status).toBe(0);
  await cluster.start();
  await expect(etcdOf(first, 'secret').auth.authDisable()).rejects.toThrow('listen.client.open');

  await last.kill();
  rmSync(last.plan.directory, { recursive: true });
  await cluster.start();
  expect([await statusOfRead(last), await statusOfRead(last, asRoot)]).toEqual([401, 404]);

  const backup = join(temporaryFolder(), 'backup');
  const saved = await fetch(`${first.clientUrl}/v1/snapshot`, { headers: asRoot });
  writeFileSync(backup, Buffer.from(await saved.arrayBuffer()));
  await cluster.kill();
  rmSync(first.plan.directory, { recursive: true });
  await new SynodCommand([]).output('restore', backup, '--config', first.plan.configFile);
  await cluster.startOnly([1]);
  expect(await statusOfRead(first)).toBe(401);
});

test('if access control is turned off through another replica, this one stays closed', async () => {
  const settings = withAdminToken();
  const cluster = await layOutCluster({ settings, etcd: true });
  const [exposed, other] = [cluster.replica(1), cluster.replica(2)];
  listenOn(exposed, 'client', { host });
  await cluster.start();
  const synod = new SynodCommand([other.clientUrl], { SYNOD_TOKEN_FILE: settings.adminTokenFile });
  expect(await (await switchAccess(exposed, false)).json()).toMatchObject({
    status: 409,
    reasonCode: { code: 'access_must_stay' },
  });

  expect((await switchAccess(other, false)).status).toBe(200);
  await eventually(() => exposed.wholeLog().includes('listen.client.open'), 'a line in the log');
  expect([await statusOfRead(exposed), await statusOfRead(other)]).toEqual([401, 404]);
  expect((await fetch(`${exposed.clientUrl}/v1/snapshot`)).status).toBe(401);
  await expect(etcdOf(exposed).get('a').string()).rejects.toThrow('listen.client.open');
  expect(await synod.run(['health'])).toMatchObject({
    status: 8,
    stdout: expect.stringContaining('listen.client.open'),
  });
  expect(await serve(exposed, '--check')).toMatchObject(REFUSED);

  expect((await switchAccess(exposed, true)).status).toBe(200);
  await cluster.ready();
  expect((await switchAccess(other, false)).status).toBe(200);
  await eventually(async () => !(await exposed.isReady()), 'a closed replica');
  await cluster.kill();
  expect(await serve(exposed)).toMatchObject(REFUSED);
});
