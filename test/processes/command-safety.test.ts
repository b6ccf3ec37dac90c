/** A command does what it says, or fails: it does not widen, skip or expose anything by itself. */
/* oxlint-disable no-thenable -- the name is the API's */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { startStore } from '../client/store.ts';
import { addToken, textOf, turnOn } from '../http/access/tokens.ts';
import { beforeFirst, interpose, textsOf } from '../support/copy.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { MAIN, SynodCommand } from './synod-command.ts';

const ADMIN = 'the-secret-of-the-admin';
const FAILED = 'synod export failed here, so this file is incomplete\n';
const KEYS = { 'billing/rate': '19', 'shop/theme': 'dark' };

/** `run` splits its line at spaces, and `""` is an empty word. */
async function setUp() {
  const { replica, store, url } = await startStore({ token: ADMIN }, { adminToken: ADMIN });
  for (const [key, value] of Object.entries(KEYS)) await store.put(key, value);
  const cwd = temporaryFolder();
  writeFileSync(path.join(cwd, 'a.yaml'), 'theme: light\n');
  const write = (name: string, text: string) =>
    writeFileSync(path.join(cwd, name), text, { mode: 0o600 });
  write('admin', ADMIN);
  const env = { SYNOD_ENDPOINTS: url, SYNOD_TOKEN_FILE: 'admin' };
  const synod = new SynodCommand([url], env);
  const run = (line: string, ...more: readonly string[]) =>
    synod.run([...line.split(' ').map((word) => word.replace('""', '')), ...more], { cwd });
  const shell = async (script: string): Promise<string> => {
    const words = ['-c', `synod() { "${process.execPath}" "${MAIN}" "$@"; }; ${script}`];
    return (await promisify(execFile)('sh', words, { cwd, env: { ...process.env, ...env } }))
      .stdout;
  };
  return { cwd, replica, run, shell, store, url, write };
}

test.each([
  'del --prefix "" --yes',
  'del --prefix= --end z --yes',
  'del --start "" --yes',
  'apply a.yaml --prefix "" --prune',
  'apply a.yaml --prefix ""',
  'diff a.yaml --prefix "" --prune',
  'undo 1..2 --prefix "" --yes',
  'undo 1..2 --start "" --yes',
  'rollback "" --to 1 --yes',
  'import --from-etcd http://127.0.0.1:1 --prefix ""',
  'export ""',
  'render --prefix "" --format json',
  'exec --prefix shop/ --prefix "" -- env',
  'watch --prefix "" --initial --count 1 -- env',
  'watch --start "" --initial --count 1 -- env',
  'access add web --write keys:',
  'access change web --read locks:',
  'quota set "" --keys 1',
  'del --all --prefix shop/ --yes',
  'del --all shop/theme --yes',
  'apply a.yaml --all --prefix shop/ --prune',
  'exec --all --prefix shop/ -- env',
])('%s is refused', async (line) => {
  const { run, store } = await setUp();
  const stderr = expect.stringMatching(/^synod: .*(is empty|--all)/);
  expect(await run(line)).toEqual({ status: 2, stdout: '', stderr });
  expect(await textsOf(store, '')).toEqual(KEYS);
});

test('a bound that is left out of a delete is open', async () => {
  const { run, store } = await setUp();
  await run('del --end c --yes');
  expect(await textsOf(store, '')).toEqual({ 'shop/theme': 'dark' });
});

test('--all stands for every key', async () => {
  const { run, store } = await setUp();
  expect((await run('del --prefix ""')).stderr).toContain('every key of the cluster:  --all');
  expect((await run('exec --all -- printenv billing_rate')).stdout).toBe('19\n');
  expect((await run('watch --all --initial --count 2 -- cat')).stdout).toBe('19dark');
  await run('apply a.yaml --all --prune');
  expect(await textsOf(store, '')).toEqual({ theme: 'light' });
  await run('rollback --all --to 2 --yes');
  expect(await textsOf(store, '')).toEqual(KEYS);
  expect(await run('del --all')).toMatchObject({ status: 2 });
  await run('del --all --yes');
  expect(await store.count()).toBe(0);
});

test.each([
  ['then', true],
  ['else', false],
])('txn names the branch %s after a retry whose results were not kept', async (branch, exists) => {
  const { run, store, write } = await setUp();
  await store.put('large', 'x'.repeat(70_000));
  const actions = [
    { op: 'incr', key: 'n', incr: 1 },
    { op: 'get', key: 'large' },
  ];
  write('txn', JSON.stringify({ if: [{ key: 'large', exists }], then: actions, else: actions }));
  const line = 'txn txn --idempotency-key k';
  expect((await run(line)).stdout).toMatch(new RegExp(`^ok\\t${branch}\\t`));
  const stderr = expect.stringContaining(`the branch "${branch}" was applied in revision 4`);
  expect(await run(line)).toEqual({ status: 1, stdout: '', stderr });
  expect(JSON.parse((await run(`${line} --json`)).stdout)).toEqual({
    succeeded: exists,
    revision: 4,
    truncated: true,
  });
  expect((await store.get('n'))?.text).toBe('1');
});

test('such a retry succeeds if the transaction only writes', async () => {
  const { run, write } = await setUp();
  const puts = Array.from({ length: 100 }, (_, at) => ({
    op: 'put',
    key: `${at}`.padEnd(1000, 'k'),
    value: '',
  }));
  write('txn', JSON.stringify({ then: puts }));
  await run('txn txn --idempotency-key k');
  expect(await run('txn txn --idempotency-key k')).toEqual({
    status: 0,
    stdout: expect.stringMatching(/^ok\tthen\trevision 3\t/),
    stderr: expect.stringContaining('too large to keep'),
  });
});

test.each([1, 1_040_000])(
  'import leaves a key to a lease that came after its read: %i bytes',
  async (bytes) => {
    const { run, store, url, write } = await setUp();
    const lines = [
      { key: 'live', value: 'x'.repeat(bytes) },
      { key: 'other', value: '1' },
    ];
    write('keys', lines.map((line) => JSON.stringify(line)).join('\n'));
    await store.put('live', 'old');
    let requests = 0;
    // The limits and the stored keys are read first.
    const register = beforeFirst('3', async () =>
      store.put('live', 'here', { lease: (await store.lease()).id }),
    );
    const proxy = await interpose(url, (asked) =>
      register(asked === '/readyz' ? '' : `${(requests += 1)}`),
    );
    const stderr = expect.stringMatching(/has a lease or a TTL: live\n(?:.*\n)?synod: incomplete/);
    expect(await run(`import keys --endpoints ${proxy}`)).toEqual({
      status: 4,
      stdout: '1 key\timported\n',
      stderr,
    });
    expect(await textsOf(store, '')).toEqual({ ...KEYS, live: 'here', other: '1' });
    await store.delete('other');
    expect(await run('import keys --dry-run')).toEqual({
      status: 4,
      stdout: '1 key\tcan be imported\n',
      stderr,
    });
    expect(await store.get('other')).toBeUndefined();
  },
);

test('import replaces a key that has a TTL only by a line with a TTL', async () => {
  const { run, store, url, write } = await setUp();
  write('plain', '{"key":"s","value":"old"}');
  write('timed', '{"key":"s","value":"old","ttl":"60s"}');
  let requests = 0;
  const register = beforeFirst('3', () => store.put('s', 'session', { ttlMs: 3_600_000 }));
  const proxy = await interpose(url, (asked) =>
    register(asked === '/readyz' ? '' : `${(requests += 1)}`),
  );
  // The key gets its TTL after the first import has read it.
  for (const line of [`import plain --endpoints ${proxy}`, 'import plain']) {
    expect(await run(line)).toMatchObject({ status: 4, stderr: expect.stringContaining('TTL: s') });
    expect((await store.get('s'))?.text).toBe('session');
  }
  expect(await run('import timed')).toMatchObject({ status: 0 });
  expect(await run('import plain')).toMatchObject({ status: 0 });
  expect(await store.get('s')).toMatchObject({ text: 'old', ttlMs: expect.any(Number) });
});

test('what a failed or killed export leaves is refused', async () => {
  const { cwd, run, store, url, write } = await setUp();
  for (let at = 0; at < 6; at += 1) await store.put(`e/${at}`, 'x'.repeat(1_000_000));
  const stalling = () => {
    let pages = 0;
    return interpose(url, (asked) =>
      asked === '/v1/kv' && (pages += 1) > 1 ? new Promise(() => undefined) : Promise.resolve(),
    );
  };
  const failed = await run(`export e/ --timeout 2s --endpoints ${await stalling()}`);
  expect([failed.status, failed.stdout.slice(0, 12)]).toEqual([5, '{"key":"e/0"']);
  write('cut.ndjson', failed.stdout);
  write('none.json', (await run('export e/ --revision 99')).stdout);
  for (const line of [
    'import cut.ndjson',
    'apply cut.ndjson --prefix e/ --prune',
    'diff none.json --prefix e/ --format export',
  ])
    expect(await run(line)).toMatchObject({
      stdout: '',
      stderr: expect.stringContaining('the export that wrote this file failed'),
    });

  const words = [MAIN, 'export', 'e/', '--token-file=admin', `--endpoints=${await stalling()}`];
  const child = spawn(process.execPath, words, { cwd });
  let written = '';
  child.stdout.on('data', (chunk: Buffer) => {
    written += chunk.toString();
    if (written.length >= failed.stdout.length - FAILED.length - 2) child.kill('SIGKILL');
  });
  await once(child, 'close');
  write('killed.ndjson', written);
  expect(await run('apply killed.ndjson --prefix e/ --prune')).toMatchObject({
    status: 1,
    stdout: '',
  });
  expect(await store.count('e/')).toBe(6);
});

test('one page of a list is no export', async () => {
  const { run, store, write } = await setUp();
  expect(await run('export --curl')).toMatchObject({ status: 2, stdout: '' });
  write('page.json', JSON.stringify(await store.kv.range({ prefix: '' }, { limit: 1 })));
  const stderr = expect.stringContaining('the list has more keys than the file');
  for (const line of ['import page.json', 'apply page.json --all --prune --format export'])
    expect(await run(line)).toEqual({ status: 1, stdout: '', stderr });
});

test('import deletes no copy when Consul says that it has hidden keys, or shows none', async () => {
  const { run, store } = await setUp();
  let hides = false;
  let isEmpty = false;
  const consul = createServer(({ url }, response) => {
    if (isEmpty && url?.startsWith('/v1/kv')) {
      response.writeHead(404, { 'x-consul-index': '8' }).end();
      return;
    }
    const entries = ['c/a', ...(hides ? [] : ['c/b'])].map((Key) => ({
      Key,
      Value: 'MQ==',
      Flags: 0,
    }));
    response.writeHead(200, {
      'x-consul-index': '7',
      ...(hides && { 'x-consul-results-filtered-by-acls': 'true' }),
    });
    response.end(JSON.stringify(url === '/v1/catalog/datacenters' ? ['dc1'] : entries));
  });
  const [port] = await freePorts(1);
  await once(consul.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => consul.close().closeAllConnections());
  const line = `import --from-consul http://127.0.0.1:${port} --yes`;
  expect(await run(line)).toMatchObject({ status: 0 });
  hides = true;
  expect(await run(line)).toMatchObject({ status: 4, stderr: expect.stringContaining('"c/b"') });
  isEmpty = true;
  const stderr = expect.stringContaining('--allow-empty');
  expect(await run(line)).toMatchObject({ status: 4, stderr });
  expect(await textsOf(store, 'c/')).toEqual({ 'c/a': '1', 'c/b': '1' });
  expect(await run(`${line} --allow-empty`)).toMatchObject({ status: 0 });
  expect(await textsOf(store, '')).toEqual(KEYS);
});

test('a token for a part of the keys exports only a prefix that it reads in full', async () => {
  const { replica, run, write } = await setUp();
  await addToken(replica, 'shop', [{ allow: 'read', keys: 'shop/' }]);
  await turnOn(replica);
  write('admin', textOf('shop'));
  const stderr = expect.stringContaining('may read only a part');
  for (const line of ['export', 'export s'])
    expect(await run(line)).toEqual({ status: 7, stdout: FAILED, stderr });
  expect(await run('render --all --format json')).toEqual({ status: 7, stdout: '', stderr });
  expect(await run('export shop/')).toMatchObject({ status: 0 });
  for (const line of ['ls', 'ls --count', 'get --prefix s'])
    expect(await run(line)).toMatchObject({
      status: 0,
      stderr: expect.stringContaining('left out'),
    });
  expect(await run('ls shop/')).toEqual({ status: 0, stdout: 'shop/theme\n', stderr: '' });
});

test.each([
  ['has 150000 bytes', 'x'.repeat(150_000)],
  ['is not text', 'a\0b'],
  ['is not text', Uint8Array.of(255)],
])('watch runs no command without SYNOD_VALUE for a value that %s', async (why, value) => {
  const { run, store } = await setUp();
  await store.put('a', value);
  expect(await run('watch a --initial --count 1 -- sh -c', 'echo "ran $SYNOD_VALUE"')).toEqual({
    status: 1,
    stdout: '',
    stderr: expect.stringMatching(`${why}.*\n.*--stdin`),
  });
  expect(Number((await run('watch a --initial --count 1 -- wc -c')).stdout)).toBe(value.length);
});

test('the longest value of SYNOD_VALUE arrives whole', async () => {
  const { run, store } = await setUp();
  await store.put('a', 'x'.repeat(131_000));
  const { stdout } = await run('watch a --initial --count 1 -- sh -c', 'echo ${#SYNOD_VALUE}');
  expect(stdout).toBe('131000\n');
});

test('the key of an election stays under its lease when its command writes it', async () => {
  const { run, store } = await setUp();
  const synod = `"${process.execPath}" "${MAIN}"`;
  const script = `${synod} put boss busy --fence "$SYNOD_FENCE" >&2 && ${synod} get boss`;
  expect(await run('elect boss -- sh -c', script)).toMatchObject({ status: 0, stdout: 'busy' });
  expect(await store.get('boss')).toBeUndefined();
});

test('a token that the shell writes to a file is readable only by its owner', async () => {
  const { cwd, shell } = await setUp();
  await shell(
    'umask 022; synod access add web --write keys:app/ > a; synod access renew web --json > b',
  );
  for (const file of ['a', 'b'].map((name) => path.join(cwd, name))) {
    expect(readFileSync(file, 'utf8')).toContain('synod_web_');
    expect(statSync(file).mode & 0o777).toBe(0o600);
  }
});

test.each(['text', '\u001B'])(
  'the command of --curl sends the token, but not as an argument: %j',
  async (value) => {
    const { cwd, replica, run, shell, store } = await setUp();
    await turnOn(replica);
    const { stdout } = await run('put a --curl', value);
    await shell(`curl() { echo "$@" > arguments; command curl "$@"; }; ${stdout}`);
    expect((await store.get('a'))?.text).toBe(value);
    expect(readFileSync(path.join(cwd, 'arguments'), 'utf8')).not.toContain(ADMIN);
  },
);
