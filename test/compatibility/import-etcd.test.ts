/** `synod import --from-etcd` with a real etcd. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { findProgram, outputOf } from '../harness/compatibility/programs.ts';
import { type EtcdOptions, startSingleEtcd } from '../harness/compatibility/single-etcd.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { leaseIdOf } from '../../src/cli/keys/copy/copied-leases.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { TestCa } from '../support/certificates.ts';
import { startCluster } from '../support/cluster.ts';
import { beforeFirst, EtcdWriter, interpose, storeAt, textsOf } from '../support/copy.ts';
import { makeFolder } from '../support/pipe.ts';
import { useCredentials } from '../../src/dev/processes/replica-requests.ts';

const LIMIT_MS = 60_000;
const LARGE_ID = '7587848943239472133';

beforeEach(({ skip }) => {
  skip(!findProgram('etcd') || !findProgram('etcdctl'), 'etcd or etcdctl is not installed');
});

const at = (url: string, command: string) =>
  outputOf('etcdctl', [`--endpoints=${url}`, ...command.split(' ')]);

function failure(status: number, text: string) {
  return { status, stderr: expect.stringContaining(text) };
}

async function startBoth(options: EtcdOptions = {}, settings = {}) {
  const folder = makeFolder();
  const server = await startSingleEtcd(folder, options);
  onTestFinished(() => server.stop());
  const { clientUrl: url } = (await startCluster({ replicas: 1, settings })).replica(1);
  const copyVia = (endpoint: string, ...args: readonly string[]) =>
    new SynodCommand([endpoint]).run([
      'import',
      '--from-etcd',
      server.url,
      '--timeout=1m',
      ...args,
    ]);
  const copy = (...args: readonly string[]) => copyVia(url, ...args);
  return { etcd: new EtcdWriter(server.url), store: storeAt(url), url, folder, copy, copyVia };
}

test('copies many pages, any bytes, and leases with ids of 63 bits', async () => {
  const { copy, etcd, store } = await startBoth();
  const binary = Uint8Array.of(0, 255, 254, 10);
  await etcd.putMany('many/', 5000);
  await etcd.put(binary, binary);
  await etcd.put(new Uint8Array(1536).fill(255), '');
  for (const ID of [LARGE_ID, '-5', '77']) await etcd.post('lease/grant', { ID, TTL: 600 });
  await etcd.put('held', 'x', LARGE_ID);

  expect(await copy()).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(
      /^5,003 written\t0 deleted\t0 unchanged\t3 leases\tas of revision/,
    ),
  });
  expect(await store.count()).toBe(5003);
  expect((await store.get(binary))?.bytes).toEqual(binary);
  expect((await store.get('many/4999'))?.text).toBe('4999');
  expect((await store.request('GET', '/v1/leases')).json()).toMatchObject({
    items: expect.arrayContaining([
      expect.objectContaining({ id: '77', ttl: '600s', keys: [] }),
      expect.objectContaining({ id: leaseIdOf(LARGE_ID), ttl: '600s', keys: ['held'] }),
    ]),
  });
  expect((await copy()).stdout).toMatch(/^0 written\t0 deleted\t5,003 unchanged/);

  await etcd.post('lease/revoke', { ID: LARGE_ID });
  expect((await copy()).stdout).toMatch(/^0 written\t1 deleted\t5,002 unchanged\t2 leases/);
});

test("revisions continue above etcd's, and others' history goes only with consent", async () => {
  const { copy, etcd, store } = await startBoth();
  const writes = async (count: number): Promise<number> => {
    for (let at = 0; at < count; at += 1) await etcd.put('busy', `${Math.random()}`);
    return Number(/revision (\d+)/.exec((await copy('--dry-run')).stdout)?.[1]);
  };
  const revision = async () => (await store.cluster.status()).revision;
  const watchAfter = async (since: number) =>
    store.request('GET', `/v1/watch?prefix=&since=${since}`).catch((error: unknown) => error);
  const first = await writes(50);
  expect(await revision()).toBe(0);
  expect(await copy()).toMatchObject(failure(0, `continue above ${first + 2}`));
  expect((await store.get('busy'))?.revision).toBe(first + 3);
  expect(await watchAfter(first)).toMatchObject({ status: 410 });

  // Synod is ahead now, but a watch has still missed what etcd did meanwhile.
  for (let at = 0; at < 5; at += 1) await store.leases.grant('1m');
  const second = await writes(3);
  expect(await copy()).toMatchObject({ status: 0, stderr: '' });
  expect(await watchAfter(second)).toMatchObject({ status: 410 });

  // A key that was made again is a new fence, even with its old value.
  await etcd.put('leader', 'me');
  await copy();
  await writes(30);
  await etcd.delete('leader');
  await etcd.put('leader', 'me');
  const made = await writes(0);
  expect(await copy()).toMatchObject(failure(0, 'continue above'));
  expect((await store.get('leader'))?.createRevision).toBeGreaterThan(made);
  expect((await copy()).stdout).toMatch(/^0 written/);

  const own = (await store.put('own', 'first')).revision;
  const third = await writes(50);
  expect((await copy('--dry-run')).stderr).toContain('which others may need');
  expect(await copy()).toMatchObject(failure(2, 'Confirm it with --yes'));
  expect(await revision()).toBe(own);
  expect(await copy('--keep-revision')).toMatchObject({ status: 0 });
  expect(await revision()).toBe(own + 1);
  expect(await copy('--yes')).toMatchObject({ status: 0 });
  expect((await store.get('busy'))?.revision).toBe(third + 3);
});

test('without the right to raise the revision, it copies only with --keep-revision', async () => {
  const adminTokenFile = path.join(makeFolder(), 'admin-token');
  writeFileSync(adminTokenFile, 'an-admin-token-for-this-test', { mode: 0o600 });
  useCredentials({ token: 'an-admin-token-for-this-test' });
  onTestFinished(() => useCredentials({}));
  const { copy, etcd, folder, url } = await startBoth({}, { adminTokenFile });
  const token = path.join(folder, 'token');
  const rights = `--write keys leases:own --read cluster --output ${token} --token-file ${adminTokenFile}`;
  await new SynodCommand([url]).run(`access add copier ${rights}`.split(' '));
  for (let at = 0; at < 20; at += 1) await etcd.put('a', `${at}`);
  for (const more of ['--dry-run', '--yes']) {
    expect(await copy('--token-file', token, more)).toMatchObject({
      status: 7,
      stderr: expect.stringMatching(/lacks "write" on the cluster[^]*--keep-revision/),
    });
  }
  expect(await copy('--token-file', token, '--keep-revision')).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^1 written/),
  });
});

test('copies roles with their permissions, and users with their roles', async () => {
  const server = await startSingleEtcd(makeFolder());
  onTestFinished(() => server.stop());
  const { clientUrl, etcdUrl } = (await startCluster({ replicas: 1, etcd: true })).replica(1);
  const copy = (...args: readonly string[]) =>
    new SynodCommand([clientUrl]).run(['import', '--from-etcd', server.url, ...args]);
  const grants = ['readwrite app/ --prefix', 'read m p', 'write w'].map(
    (grant) => `role grant-permission app ${grant}`,
  );
  for (const command of [
    'role add app',
    ...grants,
    'user add web:secret',
    'user grant-role web app',
  ])
    await at(server.url, command);
  const expectSame = async () =>
    expect(await at(etcdUrl, 'user get web --detail')).toBe(
      await at(server.url, 'user get web --detail'),
    );

  expect((await copy('--dry-run')).stdout).toContain('1 user\t1 role');
  expect(await at(etcdUrl, 'role list')).toBe('');
  expect(await copy()).toMatchObject(failure(0, 'etcdctl user passwd'));
  await expectSame();
  await at(server.url, 'role grant-permission app read w');
  expect(await copy()).toMatchObject(failure(4, 'role app'));
  expect(await copy('--overwrite')).toMatchObject({ status: 0 });
  await expectSame();
  const { clientUrl: plain } = (await startCluster({ replicas: 1 })).replica(1);
  expect(await new SynodCommand([plain]).run(['import', '--from-etcd', server.url])).toMatchObject(
    failure(0, 'set listen.etcd.port'),
  );
});

test('a lease lives while the copy is held up, and ends when nobody renews it', async () => {
  const { copyVia, etcd, store, url } = await startBoth();
  await etcd.post('lease/grant', { ID: LARGE_ID, TTL: 5 });
  await etcd.put('held', 'x', LARGE_ID);
  const renewOriginal = () => etcd.post('lease/keepalive', { ID: LARGE_ID }).catch(() => undefined);
  const timer = setInterval(() => void renewOriginal(), 200);
  onTestFinished(() => clearInterval(timer));
  let renewals = 0;
  const slow = await interpose(url, async (asked) => {
    if (asked.endsWith('/keepalive')) renewals += 1;
    if (asked !== '/v1/txn') return;
    // Each comes after a third of the lease's time.
    await waitFor(() => renewals >= 4 || undefined, { what: 'renewals', limitMs: LIMIT_MS });
  });
  expect(await copyVia(slow)).toMatchObject({ status: 0 });
  expect(await store.count()).toBe(1);
  const isGone = async () => (await store.count()) === 0 || undefined;
  await waitFor(isGone, { what: 'end of the lease', limitMs: LIMIT_MS, everyMs: 200 });
});

test('continues at a newer revision if etcd compacts between two writes', async () => {
  const { copyVia, etcd, store, url } = await startBoth({}, { limits: { valueBytes: 1_572_864 } });
  // Small values first, so that a page of many keys is too large. All is too much to hold.
  await etcd.putMany('a/', 200);
  const large = Buffer.alloc(1_400_000, 200);
  for (let at = 0; at < 60; at += 1) await etcd.put(`large/${at}`, large);
  const compact = async () => {
    await etcd.delete('a/0');
    await etcd.post('kv/compaction', { revision: await etcd.put('z', 'new') });
  };
  const ended = await copyVia(await interpose(url, beforeFirst('/v1/txn', compact)));
  expect(ended).toMatchObject({ status: 0, stderr: expect.stringContaining('etcd has compacted') });
  expect(await store.count()).toBe(260);
  expect(await store.get('a/0')).toBeUndefined();
  expect(large.equals((await store.get('large/59'))?.bytes ?? Buffer.of())).toBe(true);
});

test('gives up if etcd compacts in every round', async () => {
  const { copyVia, etcd, store, url } = await startBoth();
  const compacting = await interpose(url, async (asked) => {
    if (asked !== '/v1/kv') return;
    await etcd.post('kv/compaction', { revision: await etcd.put('a', '1') });
  });
  expect(await copyVia(compacting)).toMatchObject({
    status: 5,
    stderr: expect.stringContaining('gave up after 5 rounds: etcd has compacted'),
  });
  expect(await store.count()).toBe(0);
});

test('names keys and values that are too large, and writes nothing', async () => {
  const { copy, etcd, store } = await startBoth();
  await etcd.put('fits', '1');
  await etcd.put('k'.repeat(1537), '1');
  await etcd.put('large', Buffer.alloc(1_048_577));
  const { status, stderr } = await copy();
  expect(status).toBe(1);
  expect(stderr).toContain('kkk...": the key has 1537 bytes, and 1536 are allowed');
  expect(stderr).toContain('"large": the value has 1048577 bytes');
  expect(await store.count()).toBe(0);
  expect(await copy('--skip-too-large')).toMatchObject({ status: 0 });
  expect(await textsOf(store, '')).toEqual({ fits: '1' });
});

test('signs in over TLS, with a password or a certificate, and says what is missing', async () => {
  const ca = await TestCa.create();
  const [tls, own] = [await ca.certify(), await ca.certify({ name: 'root' })];
  const { copy, etcd, folder, store } = await startBoth({ tls });
  const files = [`cacert=${own.caFile}`, `cert=${own.certFile}`, `key=${own.keyFile}`];
  const etcdctl = (line: string) =>
    outputOf('etcdctl', [
      `--endpoints=${etcd.url}`,
      ...files.map((one) => `--${one}`),
      ...line.split(' '),
    ]);
  for (const line of [
    'put app/a 1',
    'put other 2',
    'user add root:root-word',
    'user grant-role root root',
    'user add anna:anna-word',
    'role add app',
    'role grant-permission app read app/ --prefix',
    'user grant-role anna app',
    'auth enable',
  ]) {
    await etcdctl(line);
  }
  const secure = files.map((one) => `--from-${one}`);
  const asAnna = (password: string) => {
    writeFileSync(path.join(folder, 'password'), `${password}\n`);
    return [...secure, '--from-user=anna', `--from-password-file=${folder}/password`];
  };

  expect(await copy()).toMatchObject(failure(1, '--from-cacert'));
  expect(await copy(...secure.slice(0, 1))).toMatchObject(failure(1, '--from-cert'));
  expect(await copy(...asAnna('wrong'))).toMatchObject(failure(7, 'authentication failed'));
  expect(await copy(...asAnna('anna-word'))).toMatchObject(failure(7, '--prefix'));
  expect(await copy(...asAnna('anna-word'), '--prefix=app/')).toMatchObject({
    status: 0,
    stderr: expect.not.stringContaining('Warning'),
  });
  expect(await textsOf(store, '')).toEqual({ 'app/a': '1' });
  expect(await copy(...secure)).toMatchObject(failure(0, 'users and roles were not copied'));
  expect(await textsOf(store, '')).toEqual({ 'app/a': '1', other: '2' });
});

test('signs in again if its token is no longer valid', async () => {
  const { copyVia, etcd, folder, store, url } = await startBoth();
  const etcdctl = (line: string) =>
    outputOf('etcdctl', [`--endpoints=${etcd.url}`, ...line.split(' ')]);
  for (const line of [
    'put a 1',
    'user add root:word',
    'user grant-role root root',
    'auth enable',
  ]) {
    await etcdctl(line);
  }
  const endTokens = async () => {
    await etcdctl('auth disable --user=root:word');
    await etcdctl('auth enable');
  };
  writeFileSync(path.join(folder, 'password'), 'word');
  const user = ['--from-user=root', `--from-password-file=${folder}/password`];
  expect(await copyVia(url)).toMatchObject({
    status: 7,
    stderr: expect.stringContaining('--from-user'),
  });
  const via = await interpose(url, beforeFirst('/v1/kv', endTokens));
  expect(await copyVia(via, ...user)).toMatchObject({ status: 0 });
  expect(await textsOf(store, '')).toEqual({ a: '1' });
});
