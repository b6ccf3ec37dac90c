/** What was revoked or has expired after the restored moment stays so, in a cluster that serves it. */
import { fail } from 'node:assert';
import { copyFileSync, readFileSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { openArchive } from '../../src/backup/archive-manifest.ts';
import { openWriter } from '../../src/backup/archive-writer.ts';
import { ClusterFeed } from '../../src/backup/cluster-feed.ts';
import { encryptionTo } from '../../src/backup/encryption.ts';
import { THIS_MACHINE } from '../../src/backup/machine.ts';
import { FolderStore } from '../../src/backup/stores/folder-store.ts';
import { collect } from '../../src/backup/stores/object-store.ts';
import { connect } from '../../src/client/client.ts';
import { durationMs } from '../../src/client/duration.ts';
import type { Rule } from '../../src/client/routes/auth.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { layOutCluster } from '../support/cluster.ts';
import { clockAheadFlag } from '../support/later-clock.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';
import { ADMIN_TOKEN, bearer } from '../released/contents.ts';
import { start } from '../released/replicas.ts';
import { freeBasePort } from './launcher.ts';
import { type RunOptions, SynodCommand } from './synod-command.ts';

const HOUR_MS = 3_600_000;
const ALL: readonly Rule[] = [{ allow: 'write', keys: '' }];
const GUARDED = { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN };

function handle(replica: ReplicaProcess) {
  const { clientUrl, etcdUrl } = replica;
  const admin = connect(clientUrl, { token: ADMIN_TOKEN });
  const etcd = (route: string, body: object, token = ADMIN_TOKEN) =>
    fetch(`${etcdUrl}/v3/${route}`, {
      method: 'POST',
      body: JSON.stringify(body),
      headers: token === '' ? {} : { Authorization: token },
    });
  const signIn = async (name: string, password: string): Promise<string | undefined> =>
    JSON.parse(await (await etcd('auth/authenticate', { name, password }, '')).text()).token;
  return {
    admin,
    signIn,
    add: async (name: string, more = {}) =>
      (await admin.auth.tokenAdd({ name, rules: ALL, ...more })).token,
    mark: async () => `${(await admin.kv.put('mark', 'here')).revision}`,
    reads: async (token: string) =>
      (await fetch(`${clientUrl}/v1/kv/app/name`, { headers: bearer(token) })).ok,
    writes: async (token: string | undefined, key = 'a/k'): Promise<boolean> => {
      const headers = token === undefined ? {} : bearer(token);
      return (await fetch(`${clientUrl}/v1/kv/${key}`, { method: 'PUT', body: 'x', headers })).ok;
    },
    async auth(route: string, body: object, token?: string): Promise<void> {
      const response = await etcd(`auth/${route}`, body, token);
      if (!response.ok) fail(await response.text());
    },
    async userWrites(name: string, password: string, key = 'a/k'): Promise<boolean> {
      const token = await signIn(name, password);
      return token !== undefined && (await etcd('kv/put', { key: btoa(key) }, token)).ok;
    },
    async backUp(to: string, token = ADMIN_TOKEN): Promise<string> {
      const file = path.join(temporaryFolder(), 'token');
      writeFileSync(file, token, { mode: 0o600 });
      const synod = new SynodCommand([clientUrl], token === '' ? {} : { SYNOD_TOKEN_FILE: file });
      return (await synod.output('backup', to)).split('\t')[0] ?? '';
    },
    /** Returns a function that archives what has happened, in a new log file. */
    async archiveTo(folder: string) {
      const writer = await openWriter({
        feed: new ClusterFeed([clientUrl], (endpoints) =>
          connect(endpoints, { token: ADMIN_TOKEN }),
        ),
        store: new FolderStore(folder),
        reporter: { note() {}, meter: () => ({ at() {}, end() {} }) },
        machine: THIS_MACHINE,
        encryption: await encryptionTo(),
        baseEveryMs: HOUR_MS,
        retainMs: HOUR_MS,
      });
      await writer.finish();
      return () => writer.finish();
    },
  };
}

async function started(
  environment: Record<string, string> = GUARDED,
  prepare?: (config: string) => Promise<void>,
) {
  const cluster = await layOutCluster({ replicas: 1, etcd: true });
  const replica = cluster.replica(1);
  replica.environment = environment;
  await prepare?.(replica.plan.configFile);
  await start(replica);
  return handle(replica);
}

async function restored(
  args: readonly string[],
  options: RunOptions = {},
  environment: Record<string, string> = GUARDED,
) {
  let said = '';
  const cluster = await started(environment, async (config) => {
    const ended = await new SynodCommand([]).run(['restore', ...args, '--config', config], options);
    expect(ended).toMatchObject({ status: 0 });
    said = ended.stderr;
  });
  return { said, ...cluster };
}

function perm(key: string, end: string): object {
  return { permType: 'READWRITE', key: btoa(key), range_end: btoa(end) };
}

async function logFiles(folder: string): Promise<readonly string[]> {
  const archive = (await openArchive(new FolderStore(folder))) ?? fail('no archive');
  return (await collect(archive.logAfter(0))).map(({ name }) => path.join(folder, name));
}

test('tokens keep only what the end of the archive gives them, unless the old rights are asked for', async () => {
  const [old, folder] = [await started(), temporaryFolder()];
  const archive = await old.archiveTo(folder);
  const [kept, leaked, again, renewed, narrowed] = await Promise.all(
    ['kept', 'leaked', 'again', 'renewed', 'narrowed'].map((name) => old.add(name)),
  );
  const widened = await old.add('widened', { rules: [{ allow: 'write', keys: 'a/' }] });
  const before = await old.mark();
  await old.admin.kv.put('mark', 'damaged');
  const { auth, quotas } = old.admin;
  for (const name of ['leaked', 'again']) await auth.tokenDelete(name);
  const newer = [await old.add('again'), (await auth.tokenRenew('renewed')).token];
  const rules = [{ allow: 'write', keys: 'a/' }] as const;
  await auth.tokenUpdate('narrowed', { rules, ratePerSecond: 50 });
  await auth.tokenUpdate('widened', { rules: ALL });
  await quotas.set('m', { maxKeys: 1 });
  await archive();

  const { admin, said, writes } = await restored([folder, '--to', before]);
  expect(await admin.get('mark')).toMatchObject({ text: 'here' });
  for (const token of [leaked, again, renewed, ...newer]) expect(await writes(token)).toBe(false);
  for (const token of [kept, narrowed, widened]) expect(await writes(token)).toBe(true);
  for (const token of [narrowed, widened]) expect(await writes(token, 'b')).toBe(false);
  expect(await writes(kept, 'more')).toBe(false);
  const { tokens } = await admin.auth.status();
  expect(tokens.find(({ name }) => name === 'narrowed')).toMatchObject({ ratePerSecond: 50 });
  expect(await writes((await admin.auth.tokenRenew('renewed')).token)).toBe(true);
  for (const name of ['leaked', 'again', 'renewed', 'narrowed', 'm'])
    expect(said).toContain(`"${name}"`);
  expect(said).not.toMatch(/"kept"|"widened"/);
  expect(said).toContain('--old-rights');

  const asked = await restored([folder, '--to', before, '--old-rights']);
  for (const token of [leaked, renewed, narrowed])
    expect(await asked.writes(token, 'more')).toBe(true);
});

test('so do users and roles, access control stays on, and the admin token gets in', async () => {
  const [old, folder] = [await started({}), temporaryFolder()];
  const auth = (route: string, body: object) => old.auth(route, body, '');
  await auth('role/add', { name: 'app' });
  await auth('role/grant', { name: 'app', perm: perm('a', 'z') });
  for (const [name, role] of Object.entries({
    root: 'root',
    kept: 'app',
    gone: 'app',
    revoked: 'app',
  })) {
    await auth('user/add', { name, password: 'old' });
    await auth('user/grant', { user: name, role });
  }
  const before = await old.backUp(`${folder}/`, '');
  await auth('user/delete', { name: 'gone' });
  await auth('user/revoke', { name: 'revoked', role: 'app' });
  await auth('user/changepw', { name: 'root', password: 'new' });
  await auth('role/revoke', { role: 'app', key: btoa('a'), range_end: btoa('z') });
  await auth('role/grant', { name: 'app', perm: perm('a', 'b') });
  await auth('enable', {});
  await old.backUp(`${folder}/`, await old.signIn('root', 'new'));

  const now = await restored([before], {}, {});
  expect(now.said).toMatch(/access control was turned on later[^]*SYNOD_ADMIN_TOKEN/);
  expect(await now.writes(undefined)).toBe(false);
  expect([await now.userWrites('kept', 'old'), await now.userWrites('kept', 'old', 'c')]).toEqual([
    true,
    false,
  ]);
  for (const name of ['root', 'gone', 'revoked'])
    expect(await now.userWrites(name, 'old')).toBe(false);
  expect(await now.userWrites('root', 'new')).toBe(false);

  const managed = await restored([before]);
  await managed.auth('user/changepw', { name: 'root', password: 'third' });
  expect(await managed.userWrites('root', 'third')).toBe(true);
});

test('damage after the moment puts every right in doubt, unless a later base bridges it', async () => {
  const [old, folder] = [await started(), temporaryFolder()];
  const archive = await old.archiveTo(folder);
  const [kept, leaked] = [await old.add('kept'), await old.add('leaked')];
  const before = await old.mark();
  await archive();
  await old.admin.auth.tokenDelete('leaked');
  await archive();
  truncateSync((await logFiles(folder)).at(-1) ?? '', 100);
  const blind = await restored([folder, '--to', before]);
  expect([await blind.writes(kept), await blind.writes(leaked)]).toEqual([false, false]);
  expect(blind.said).toMatch(/cannot be used[^]*may have revoked or narrowed the token "kept"/);
  expect(await blind.writes(await blind.add('kept'))).toBe(true);

  await (
    await old.archiveTo(folder)
  )();
  const bridged = await restored([folder, '--to', before]);
  expect([await bridged.writes(kept), await bridged.writes(leaked)]).toEqual([true, false]);
});

test('tokens age by the time since an archive or a single backup, and leases do not', async () => {
  const [old, folder, elsewhere] = [await started(), temporaryFolder(), temporaryFolder()];
  const archive = await old.archiveTo(folder);
  const [short, long] = [
    await old.add('short', { ttl: '1h' }),
    await old.add('long', { ttl: '5h' }),
  ];
  await old.admin.kv.put('timed', 'x', { ttl: '1h' });
  await archive();
  const input = readFileSync(await old.backUp(path.join(elsewhere, 'today.backup')));
  for (const source of [folder, '-']) {
    const now = await restored([source], {
      env: { NODE_OPTIONS: clockAheadFlag(2 * HOUR_MS) },
      ...(source === '-' && { input }),
    });
    expect([await now.writes(short), await now.writes(long)]).toEqual([false, true]);
    expect(now.said).toContain('the token "short" has expired since');
    const { remaining = '' } = (await now.admin.auth.status()).tokens[0] ?? {};
    expect(durationMs(remaining) / HOUR_MS).toBeCloseTo(3, 1);
    expect(await now.admin.get('timed')).toMatchObject({ text: 'x' });
  }
});

test('a backup of an earlier version is as old as its file', async () => {
  const file = path.join(temporaryFolder(), 'old.backup');
  copyFileSync('test/released/587d6594/release.backup', file);
  const { expiring } = JSON.parse(readFileSync('test/released/587d6594/tokens.json', 'utf8'));
  expect(await (await restored([file])).reads(expiring)).toBe(true);
  utimesSync(file, 1, 1);
  const { reads, said } = await restored([file]);
  expect(said).toContain('has expired since');
  expect(await reads(expiring)).toBe(false);
});

test('a second restore keeps what the first restored cluster has revoked', async () => {
  const [old, parent] = [await started(), temporaryFolder()];
  const folderOf = async ({ admin }: Pick<typeof old, 'admin'>) =>
    path.join(parent, `${(await admin.cluster.status()).clusterId}`);
  const folder = await folderOf(old);
  const archive = await old.archiveTo(folder);
  const [kept, leaked] = [await old.add('kept'), await old.add('leaked')];
  const early = await old.mark();
  const late = await old.add('late');
  await archive();
  const first = await restored([folder, '--to', early]);
  const archiveFirst = await first.archiveTo(await folderOf(first));
  await first.admin.auth.tokenDelete('leaked');
  await archiveFirst();
  const { writes } = await restored([folder]);
  expect([await writes(kept), await writes(leaked), await writes(late)]).toEqual([
    true,
    false,
    true,
  ]);
});

test('all replicas of dev --restore get the same aged and narrowed state', async () => {
  const [old, folder, cwd] = [await started(), temporaryFolder(), temporaryFolder()];
  const archive = await old.archiveTo(folder);
  const [timed, leaked] = [await old.add('timed', { ttl: '1h' }), await old.add('leaked')];
  const before = await old.mark();
  await old.admin.auth.tokenDelete('leaked');
  await archive();
  const port = await freeBasePort();
  const synod = new SynodCommand([], { XDG_CONFIG_HOME: cwd, SYNOD_ENDPOINTS: undefined });
  const args = ['dev', '--replicas', '2', '--port', `${port}`, '--restore', folder, '--to', before];
  const dev = synod.start(args, { cwd });
  try {
    await dev.printed('Ctrl-C stops');
    const token = readFileSync(path.join(cwd, 'data', 'dev-admin-token'), 'utf8').trim();
    const urls = [port, port + 10].map((one) => `http://127.0.0.1:${one}`);
    for (const url of urls) {
      const statusOf = async (secret: string) =>
        (await fetch(`${url}/v1/kv/mark`, { headers: bearer(secret) })).status;
      expect([await statusOf(timed), await statusOf(leaked)]).toEqual([200, 401]);
    }
    await eventually(async () => {
      const [one, other] = (await connect(urls, { token }).cluster.status()).members;
      return typeof one?.stateHash === 'string' && one.stateHash === other?.stateHash;
    });
  } finally {
    dev.signal('SIGTERM');
    await dev.ended;
  }
});

test.each([
  ['monday.backup', 'a-tuesday.backup'],
  ['monday.snap', 'a-tuesday.snap.gz'],
])('a restore of %s sees the revocations in %s', async (restoredName, laterName) => {
  const folder = temporaryFolder();
  const file = (name: string) => path.join(folder, name);
  const old = await started();
  const [leaked, kept] = [await old.add('leaked'), await old.add('kept')];
  await old.backUp(file(restoredName));
  await old.mark();
  await old.backUp(file('z-between.backup'));
  await old.admin.auth.tokenDelete('leaked');
  const later = readFileSync(await old.backUp(path.join(temporaryFolder(), 'later')));
  writeFileSync(file(laterName), laterName.endsWith('.gz') ? gzipSync(later) : later);
  writeFileSync(file('notes.backup'), 'no backup');
  writeFileSync(file('a.backup.partial'), later.subarray(0, -1));

  const { said, writes } = await restored([file(restoredName)]);
  expect(said).toContain('the token "leaked" was removed later');
  expect(said).not.toMatch(/notes|partial/);
  expect([await writes(leaked), await writes(kept)]).toEqual([false, true]);
});
