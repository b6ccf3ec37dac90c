/** The authors of revisions in a real cluster: where they go, and where they end. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Etcd3 } from 'etcd3';
import { expect, onTestFinished, test } from 'vitest';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import { connect } from '../../src/client/client.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { decodeBatch } from '../../src/kv/batch-codec.ts';
import { decodeCommand } from '../../src/kv/command-codec.ts';
import { decodeLogFile } from '../../src/storage/log/log-file.ts';
import { layOutCluster } from '../support/cluster.ts';
import { printed, SMALL } from '../support/outdated-replica.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const ADMIN = 'a'.repeat(43);
const PATIENT = { token: ADMIN, timeoutMs: 60_000 };
const headers = { Authorization: `Bearer ${ADMIN}` };
const BY_ADMIN = { type: 'token', name: 'admin' };

async function layOut(replicas: number, limits = {}) {
  const adminTokenFile = path.join(temporaryFolder(), 'admin.token');
  writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });
  const settings = { adminTokenFile, limits };
  const cluster = await layOutCluster({ replicas, etcd: true, settings });
  const urls = cluster.replicas.map(({ clientUrl }) => clientUrl);
  const synod = new SynodCommand(urls, { SYNOD_TOKEN_FILE: adminTokenFile });
  return { admin: connect(urls, PATIENT), cluster, synod };
}

async function putNoted({ clientUrl }: ReplicaProcess, note: string): Promise<void> {
  const url = `${clientUrl}/v1/kv/k?note=${note}`;
  expect((await fetch(url, { method: 'PUT', headers, body: 'v' })).ok).toBe(true);
}

async function historyAt({ clientUrl }: ReplicaProcess) {
  const { authors, notes } = await connect(clientUrl, PATIENT).kv.history('k');
  return { authors, notes };
}

test('both ports name their writers, also after a restart and in a snapshot', async () => {
  const { admin, cluster } = await layOut(3, SMALL);
  for (const replica of cluster.replicas) replica.start();
  const [first, lost] = [cluster.replica(1), cluster.replica(3)];
  for (const { clientUrl } of cluster.replicas)
    await eventually(async () => (await connect(clientUrl, PATIENT).auth.status()).enabled);
  await lost.kill();
  const auth = { username: 'admin', password: ADMIN };
  const root = new Etcd3({ hosts: first.etcdUrl, auth });
  const user = new Etcd3({ hosts: first.etcdUrl, auth: { username: '安', password: 'secret' } });
  onTestFinished(() => [root, user].forEach(closeSoon));
  await (await root.role('all').create()).grant({ permission: 'Readwrite', key: 'k' });
  await (await root.user('安').create('secret')).addRole('all');
  await user.put('k').value('v');
  await root.user('安').delete();
  await root.user('安').create('another');
  await putNoted(first, 'why');
  await admin.kv.put('k', 'v', { ttl: '100ms' });
  const expected = {
    authors: [
      { type: 'expiry' },
      BY_ADMIN,
      BY_ADMIN,
      { type: 'user', name: '安', createdRevision: expect.any(Number), removed: true },
    ],
    notes: [null, null, 'why', null],
  };
  await eventually(async () => (await historyAt(first)).authors?.length === 4);
  const createdRevision = (await historyAt(first)).authors?.[3]?.createdRevision;
  expect(first.wholeLog()).toMatch(new RegExp(`安".*"tokenCreatedRevision":${createdRevision}\\b`));
  await eventually(async () => {
    await admin.kv.put('filler', 'v');
    const { members } = await admin.cluster.status();
    return members.every(({ floor, id }) => id === lost.id || (floor ?? 0) > 30);
  });
  lost.start();
  await printed(lost, 'installing the snapshot');
  expect(await historyAt(lost)).toEqual(expected);
  await cluster.kill();
  for (const replica of cluster.replicas) replica.start();
  for (const replica of cluster.replicas) expect(await historyAt(replica)).toEqual(expected);
});

test("they stay in an archive's log, but not in a restored or recovered cluster", async () => {
  const { admin, cluster, synod } = await layOut(1);
  const old = cluster.replica(1);
  old.start();
  await eventually(async () => (await admin.auth.status()).enabled);
  await putNoted(old, 'base');
  const [archive, backup] = [temporaryFolder(), path.join(temporaryFolder(), 'one.backup')];
  const follower = synod.start(['backup', '--follow', archive]);
  await follower.printed('new base');
  await putNoted(old, 'log');
  follower.signal('SIGTERM');
  expect(await follower.ended).toMatchObject({ status: 0 });
  await synod.output('backup', backup);
  await old.kill();
  const logged = readdirSync(archive, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.log'))
    .flatMap((name) => decodeLogFile(readFileSync(path.join(archive, name))).commands)
    .flatMap((command) => (command.type === 'batch' ? decodeBatch(command.bytes) : []));
  expect(logged.map(decodeCommand)).toContainEqual(
    expect.objectContaining({ by: { name: 'admin' }, note: 'log' }),
  );

  for (const command of [
    ['restore', backup],
    ['restore', archive],
    ['recover', '--dir', old.plan.directory, '--write'],
  ]) {
    const next = (await layOut(1)).cluster.replica(1);
    await synod.output(...command, '--config', next.plan.configFile);
    next.start();
    expect(await historyAt(next)).toEqual({ authors: [null], notes: [null] });
    await putNoted(next, 'new');
    expect(await historyAt(next)).toEqual({ authors: [BY_ADMIN, null], notes: ['new', null] });
    await next.kill();
  }
});
