/** `synod backup --follow` as a process, and what the cluster says about its backups. */
import { once } from 'node:events';
import { chownSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import { encodeLogFile } from '../../src/storage/log/log-file.ts';
import { BackupWriter } from '../../src/storage/state/backup-file.ts';
import { layOutCluster, startCluster } from '../support/cluster.ts';
import { startS3, WITHOUT_S3 } from '../support/s3-server.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const RELEASED = 'test/released/archive-1';

test('an encrypted archive in S3 has no gap after a crash, an outage, and changes of leader and members', async ({
  skip,
}) => {
  skip(...WITHOUT_S3);
  const [s3, cluster] = [await startS3(), await startCluster()];
  const urls = cluster.replicas.map(({ clientUrl }) => clientUrl);
  const [client, synod] = [connect(urls), new SynodCommand(urls, s3.env)];
  const [key, keyFile] = [await generateIdentity(), path.join(temporaryFolder(), 'key')];
  writeFileSync(keyFile, key);
  const leader = await cluster.leader();
  const encrypted = ['--encrypt-to', await identityToRecipient(key)];
  const words = [
    'backup',
    '--follow',
    's3://backups/prod',
    '--endpoints',
    leader.clientUrl,
    ...encrypted,
  ];
  const refused = await synod.run(words, { env: { AWS_SECRET_ACCESS_KEY: 'another-secret' } });
  expect(refused).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('AWS_SECRET_ACCESS_KEY'),
  });
  const killed = synod.start(words);
  await killed.printed('new base');
  killed.signal('SIGKILL');
  await client.put('during the crash', 'confidential');
  const follower = synod.start(words);
  await follower.printed('continuing the archive');
  await eventually(async () => (await client.cluster.status()).backup !== undefined);

  s3.fault = () => 'busy';
  await client.put('during the outage', 'confidential');
  await follower.printed('503 SlowDown');
  s3.fault = () => undefined;
  await follower.printed('being written again');
  await leader.kill();
  await client.put('after the election', 'confidential');
  await synod.output('members', 'remove', `${leader.id}`, '--yes');
  const { revision } = await client.put('in the next epoch', 'confidential');
  follower.signal('SIGTERM');
  expect(await follower.ended).toMatchObject({ status: 0 });

  const verified = await synod.output(
    'backup',
    'verify',
    's3://backups/prod',
    '--identity',
    keyFile,
    '--json',
  );
  expect(JSON.parse(verified)).toMatchObject({
    periods: [{ from: { revision: 0 }, to: { revision } }],
  });
  await synod.output('backup', 's3://backups/single/', ...encrypted);
  for (const source of ['s3://backups/prod', 's3://backups/single']) {
    expect(await synod.output('export', '--from', source, '--identity', keyFile)).toBe(
      await synod.output('export'),
    );
    expect((await synod.run(['ls', '--from', source])).stderr).toContain('--identity FILE');
  }
  const files = readdirSync(s3.bucket, { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  expect(
    files.filter(({ name, parentPath }) =>
      readFileSync(path.join(parentPath, name)).includes('confidential'),
    ),
  ).toEqual([]);
});

test('health and the metrics show the age of the last backup, also after a restart', async () => {
  const cluster = await startCluster({ replicas: 1 });
  const { clientUrl } = cluster.replica(1);
  const [client, synod] = [connect(clientUrl), new SynodCommand([clientUrl])];
  expect(await synod.output('health')).not.toContain('backup');
  expect(await client.maintenance.metrics()).not.toMatch(/^synod_backup/m);
  expect(await client.maintenance.recordBackup({ ageMs: 3_600_000, everyMs: 30_000 })).toEqual({
    revision: 0,
  });
  await client.put('a', '1');
  await cluster.replica(1).stop();
  await cluster.start();
  expect(await synod.run(['health'])).toMatchObject({
    status: 8,
    stdout: expect.stringContaining('failed\tbackup\tthe last good one is 1 h old'),
    stderr: expect.stringContaining('backups have stopped'),
  });
  expect(await client.maintenance.metrics()).toMatch(
    /^synod_backup_age_seconds 36\d\d\b[^]*^synod_backup_overdue 1$/m,
  );
  await synod.output('backup', temporaryFolder());
  expect(await synod.output('health')).toMatch(/^ok\tbackup\tthe last good one is \d+ s old$/m);
});

test('destinations are watched from their first attempt, until they are retired or a restore', async () => {
  const cluster = await startCluster({ replicas: 1 });
  const { clientUrl } = cluster.replica(1);
  const [client, synod] = [connect(clientUrl), new SynodCommand([clientUrl])];
  const watched = async () => (await client.cluster.status()).backupDestinations ?? [];
  expect((await synod.run(['backup', '--follow', 's3://no/keys'])).stderr).toContain('retire');
  const folder = temporaryFolder();
  const hourly = synod.start(['backup', '--every=1h', '--name', '每小时', folder]);
  await eventually(async () => (await watched()).some(({ hasBackup }) => hasBackup));
  hourly.signal('SIGKILL');
  expect(await watched()).toMatchObject([
    { name: 's3://no/keys/archive.json', hasBackup: false, everyMs: 30_000 },
    { name: '每小时', hasBackup: true, everyMs: 3_600_000 },
  ]);
  await client.maintenance.recordBackup({ ageMs: 3_600_000, everyMs: 1000, destination: 'dead' });
  await synod.output('backup', folder);
  expect(await synod.run(['health'])).toMatchObject({
    status: 8,
    stdout: expect.stringContaining('failed\tbackup to dead\tthe last good one is 1 h old'),
  });
  expect(await synod.run(['backup', 'retire', 'deed'])).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('synod backup retire dead'),
  });
  expect(await synod.run(['backup', 'retire', ''])).toMatchObject({ status: 2 });
  for (const place of ['dead', 's3://no/keys']) await synod.output('backup', 'retire', place);
  expect(await watched()).toMatchObject([{ name: '每小时' }]);
  await synod.output('health');
  expect(await synod.output('log')).toContain('recordBackup');

  const restored = (await layOutCluster({ replicas: 1 })).replica(1);
  await synod.output('restore', folder, '--config', restored.plan.configFile);
  restored.start();
  await eventually(() => restored.wholeLog().includes('no backup since it was restored'));
  expect((await connect(restored.clientUrl).cluster.status()).backupDestinations).toBeUndefined();
});

test.for(['--follow', '--every=1s'])(
  'backup %s exits if it is too old for its cluster',
  async (flag) => {
    const [clusterId, level] = ['f'.repeat(32), NEWEST_LEVEL + 1];
    const snapshot = new BackupWriter().head({ clusterId, epoch: 1, slot: 1, revision: 1 }, level);
    const log = encodeLogFile(
      { head: { clusterId, first: 2, last: 1, wallMs: 1 }, commands: [] },
      level,
    );
    const [port] = await freePorts(1);
    const future = createServer(({ url }, response) =>
      response.end(url === '/v1/snapshot' ? snapshot : log),
    );
    onTestFinished(() => void future.close());
    await once(future.listen(port, '127.0.0.1'), 'listening');
    const ended = await new SynodCommand([`http://127.0.0.1:${port}`]).run([
      'backup',
      flag,
      temporaryFolder(),
    ]);
    expect(ended).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('too old for its cluster'),
    });
  },
);

test('an archive of format 1 restores its keys, lease, lock and token', async () => {
  const cluster = await layOutCluster({ replicas: 1 });
  const { clientUrl, plan } = cluster.replica(1);
  const synod = new SynodCommand([clientUrl], { SYNOD_TOKEN_FILE: `${RELEASED}/reader.token` });
  const source = [`${RELEASED}/archive`, '--identity', `${RELEASED}/identity.txt`];
  await synod.output('restore', ...source, '--config', plan.configFile);
  cluster.replica(1).start();
  await eventually(async () => (await synod.run(['ls'])).status === 0);
  expect(await synod.output('get', '--prefix', '')).toBe('base\tchanged\nleased\t1\n键\t值\n');
  expect(await synod.output('get', 'leased', '--meta')).toMatch(/^lease\t1$/m);
  await eventually(() => cluster.replica(1).wholeLog().includes('no backup since it was restored'));
  expect(await synod.output('locks')).toContain('job');
  expect((await synod.run(['put', 'a', '1'])).status).toBe(7);
  expect(await synod.output('get', 'deleted', '--from', ...source, '--to', '3')).toBe('1');
});

test("what root restores into another user's folder belongs to that user", async ({ skip }) => {
  skip(process.getuid?.() !== 0, 'only root can give a folder to another user');
  const [home, nobody] = [temporaryFolder(), 65_534];
  chownSync(home, nobody, nobody);
  const { plan } = (await layOutCluster({ replicas: 1 })).replica(1);
  const flags = [
    '--identity',
    `${RELEASED}/identity.txt`,
    '--config',
    plan.configFile,
    '--data-dir',
    `${home}/data/replica`,
  ];
  await new SynodCommand([plan.clientUrl]).output('restore', `${RELEASED}/archive`, ...flags);
  const names = readdirSync(home, { recursive: true, encoding: 'utf8' });
  expect(new Set(names.map((name) => statSync(path.join(home, name)).uid))).toEqual(
    new Set([nobody]),
  );
});
