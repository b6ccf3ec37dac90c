/** Commands that run for long: programs that do not obey, outages, and new credentials. */
import { copyFileSync, existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { revokeLock, startJob, stateOf } from '../processes/jobs.ts';
import { MAIN, SynodCommand } from '../processes/synod-command.ts';
import { TestCa } from '../support/certificates.ts';
import { layOutCluster, sharedCluster, startCluster } from '../support/cluster.ts';
import { makeFolder } from '../support/pipe.ts';

const STUBBORN = 'sh worker stubborn; echo';

const canWatchJobs = existsSync('/proc/self') && existsSync('/usr/bin/script');
if (!canWatchJobs) console.error('SKIPPED: /proc or /usr/bin/script is missing');

describe.skipIf(!canWatchJobs)('a worker that ignores signals', () => {
  const cluster = sharedCluster({ replicas: 1 });
  const url = (): string => cluster().replica(1).clientUrl;

  test('has ended before elect stands again', async () => {
    const job = await startJob(url(), ['elect', 'chief', '--ttl', '2s'], STUBBORN, true);
    await revokeLock(url(), 'chief');
    await job.printed('standing for election again');
    expect(stateOf(job.worker)).toBe('');
  });

  test.each([
    ['lock', 'SIGTERM', STUBBORN, 143],
    ['lock', 'SIGINT', 'sh worker & wait', 130],
    ['watch', 'SIGTERM', 'exec sh worker stubborn', 143],
  ] as const)('has ended when %s ends by %s', async (name, signal, line, status) => {
    await new SynodCommand([url()]).output('put', 'job', '1');
    const job = await startJob(
      url(),
      [name, 'job', ...(name === 'watch' ? ['--initial'] : [])],
      line,
    );
    process.kill(job.pid, signal);
    await job.printed(`status ${status}`);
    expect(stateOf(job.worker)).toBe('');
  });
});

test('elect outlasts an outage that is longer than its time limit, and lock does not', async () => {
  const cluster = await startCluster({ replicas: 1 });
  const synod = new SynodCommand([cluster.replica(1).clientUrl], { SYNOD_TIMEOUT: '3s' });
  const elect = synod.start(['elect', 'chief', '--ttl', '2s']);
  await elect.printed('elected');
  await cluster.kill();
  const closed = { status: 5, stderr: expect.stringMatching(/can(not)? be reached/) };
  expect(await synod.run(['lock', 'a'])).toMatchObject(closed);
  expect(await synod.run(['elect', 'a'])).toMatchObject(closed);
  expect(await synod.run(['watch', 'a', '--timeout', '1s'])).toMatchObject(closed);
  await elect.printed(`${synod.endpoints}; standing for election again`);
  await cluster.start();
  await elect.printed('again\nelected');
  elect.signal('SIGTERM');
  expect(await elect.ended).toMatchObject({ status: 0 });
});

test('commands continue with a token that is renewed first, and then written to its file', async () => {
  const folder = makeFolder();
  const [adminTokenFile, file] = [path.join(folder, 'admin'), path.join(folder, 'web')];
  writeFileSync(adminTokenFile, `${'a'.repeat(43)}\n`, { mode: 0o600 });
  const cluster = await layOutCluster({ replicas: 1, settings: { adminTokenFile } });
  cluster.replica(1).start();
  const urls = [cluster.replica(1).clientUrl];
  const admin = new SynodCommand(urls, { SYNOD_TOKEN_FILE: adminTokenFile });
  const isGuarded = async () =>
    (await new SynodCommand(urls).run(['get', 'a'])).status === 7 || undefined;
  await waitFor(isGuarded, { what: 'access control', limitMs: 30_000 });
  const rules = ['--write', 'keys', 'locks', 'leases', 'cluster', 'access'];
  await admin.output('access', 'add', 'web', ...rules, '--output', file);
  await admin.output('put', 'a', 'before');
  const web = new SynodCommand(urls, { SYNOD_TOKEN_FILE: file, SYNOD_TIMEOUT: '30s' });
  const watch = web.start(['watch', 'a', '--initial']);
  const events = web.start(['events']);
  const elect = web.start(['elect', 'chief', '--ttl', '9s']);
  const backup = web.start(['backup', '--every', '1s', path.join(folder, 'backups')]);
  await Promise.all([
    watch.printed('before'),
    events.printed('standing'),
    elect.printed('elected'),
    backup.printed('verified'),
  ]);

  const renewed = await admin.output('access', 'renew', 'web');
  await events.printed('connecting again');
  writeFileSync(file, '');
  await watch.printed('is empty; still using the previous credentials');
  writeFileSync(file, renewed);
  await admin.output('put', 'a', 'after');
  await watch.printed('after');
  // The election's renewals add revisions, so a backup need not have exactly that of the put.
  const isSaved = async () =>
    (await admin.output('get', 'a', '--from', path.join(folder, 'backups'))) === 'after' ||
    undefined;
  await waitFor(isSaved, { what: 'backup with the new value', limitMs: 30_000 });
  for (const command of [elect, events]) command.signal('SIGTERM');
  expect(await elect.ended).toMatchObject({
    status: 0,
    stderr: expect.not.stringContaining('lost'),
  });
  expect(await admin.run(['get', 'chief'])).toMatchObject({ status: 3 });
  expect((await events.ended).stdout.match(/\tstanding\t/g)).toHaveLength(2);
});

function put(value: string): readonly string[] {
  return ['sh', '-c', `cd /; "$0" "$1" put b ${value}`, process.execPath, MAIN];
}

test('certificates reach an inner command, and a watch continues with those of a new CA', async () => {
  const folder = makeFolder();
  const fileOf = (name: string): string => path.join(folder, name);
  const install = async (name: string): Promise<void> => {
    const made = await (await TestCa.create(name)).certify();
    for (const [to, from] of Object.entries(made)) copyFileSync(from, fileOf(to));
  };
  await install('Old');
  const files = {
    caFile: fileOf('caFile'),
    certFile: fileOf('certFile'),
    keyFile: fileOf('keyFile'),
  };
  const client = { ...files, requireCertificate: true, allowPlainText: true };
  const cluster = await startCluster({ replicas: 1, settings: { tls: { client } } });
  const synod = new SynodCommand([cluster.replica(1).clientUrl.replace('http:', 'https:')]);
  const tls = ['--cacert', 'caFile', '--cert', 'certFile', '--key', 'keyFile'];
  const inFolder = { cwd: folder };
  expect(await synod.run([...tls, 'lock', 'job', ...put('locked')], inFolder)).toMatchObject({
    status: 0,
  });
  await synod.run([...tls, 'put', 'a', '1'], inFolder);
  const watch = synod.start(
    [...tls, 'watch', 'a', '--initial', '--count', '2', '--', ...put('"$SYNOD_VALUE"')],
    inFolder,
  );
  await watch.printed('ok');

  await cluster.kill();
  await install('New');
  await cluster.start();
  const env = {
    SYNOD_CACERT: files.caFile,
    SYNOD_CERT: files.certFile,
    SYNOD_CERT_KEY: files.keyFile,
  };
  expect(await synod.run(['put', 'a', '2'], { env })).toMatchObject({ status: 0 });
  expect(await watch.ended).toMatchObject({ status: 0 });
  expect(await synod.run(['get', 'b'], { env })).toMatchObject({ stdout: '2' });
});
