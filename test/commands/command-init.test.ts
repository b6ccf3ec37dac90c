/** `synod init`, contexts, and the commands that an operator uses on such a cluster. */
import { X509Certificate } from 'node:crypto';
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { freeBasePort } from '../processes/launcher.ts';
import { type Running, SynodCommand } from '../processes/synod-command.ts';
import { WITH_ONE_LOOPBACK } from '../support/platform.ts';

function operator() {
  const cwd = mkdtempSync(path.join(tmpdir(), 'synod-init-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true, maxRetries: 5 }));
  const synod = new SynodCommand([], { XDG_CONFIG_HOME: cwd });
  const run = (line: string, env = {}) => synod.run(line.split(' '), { cwd, env });
  const output = async (line: string) => {
    const { status, stderr, stdout } = await run(line);
    if (status !== 0) throw new Error(`synod ${line}: status ${status}: ${stderr}`);
    return stdout;
  };
  /** From another folder than the one of `init`. */
  const serve = (said: string, ...flags: readonly string[]) =>
    Promise.all(
      [...said.matchAll(/serve --config (.*)/g)].map(async ([, file = '']) => {
        const args = ['serve', '--config', path.join(cwd, file), ...flags];
        const replica = synod.start(args, { cwd: tmpdir() });
        await replica.printed('serving clients');
        return replica;
      }),
    );
  const start = (line: string) => synod.start(line.split(' '), { cwd });
  return { cwd, output, run, serve, start };
}

test('three addresses become a secured cluster that needs no flag, and a fourth joins', async ({
  skip,
}) => {
  skip(...WITH_ONE_LOOPBACK);
  const { cwd, output, run, serve } = operator();
  const port = await freeBasePort();
  await serve(await output(`init 127.0.0.1:${port} 127.0.0.2:${port} 127.0.0.3:${port}`));
  await output('set app/a 1');
  await output('put app/b two\nlines');
  expect(await output('get --prefix app/')).toBe('app/a\t1\napp/b\ttwo\\nlines\n');
  await output('rm app/a');
  expect([await output('ls --prefix app/'), await output('ls app/ --prefix')]).toEqual([
    'app/b\n',
    'app/b\n',
  ]);
  expect(await output(`metrics --endpoints 127.0.0.2:${port}`)).toContain('synod_ready');
  expect(await output(`lock job -- ${path.resolve('dist/src/cli/main.js')} locks`)).toMatch(
    /\njob\t\d+\t/,
  );
  expect(await output('upgrade')).toMatch(/^level\t10 of 10\nreplica 1\t/);
  expect((await run('upgrade finish')).stderr).toContain('Confirm it with --yes');
  expect(await output('quorums set 3 2')).toBe(await output('quorums'));

  const file = (name: string) => path.join(cwd, 'synod-cluster', name);
  const ca = `--endpoints 127.0.0.1:${port} --cacert ${file('operator/ca.crt')}`;
  expect(await run(`get app/b --context local ${ca}`)).toMatchObject({ status: 7 });
  // The token of a context does not go to an address that it lacks.
  expect(await run(`get app/b ${ca.replace('127.0.0.1', 'localhost')}`)).toMatchObject({
    status: 7,
  });
  const keys = [1, 2].map((id) => file(`127.0.0.${id}-${port}/replica.key`));
  expect(new Set(keys.map((key) => readFileSync(key, 'utf8'))).size).toBe(2);
  for (const name of [...keys, file('operator'), file('operator/admin-token')]) {
    expect(statSync(name).mode & 0o077).toBe(0);
  }
  expect(existsSync(file(`127.0.0.1-${port}/ca.key`))).toBe(false);

  const edit = (text: string, replacement: string) => {
    const config = file(`127.0.0.2-${port}/config.json`);
    writeFileSync(config, readFileSync(config, 'utf8').replaceAll(text, replacement));
  };
  edit('"info"', '"warn"');
  const { status, stderr, stdout: said } = await run(`init --add 127.0.0.4:${port}`);
  expect(status).toBe(0);
  expect(stderr).toContain('lacks your changes to these settings: log.');
  await serve(said);
  await output(/synod (members add .*)/.exec(said)?.[1] ?? '');
  const isVoter = async () => /\n4\tfollower/.exec(await output('member list')) ?? undefined;
  await waitFor(isVoter, { what: 'fourth voter', limitMs: 60_000 });
  expect((await output('context sync')).split(',')).toHaveLength(4);

  await output('members remove 1 --yes');
  await output(`get app/b --endpoints 127.0.0.4:${port}`);
  const secrets = () =>
    [1, 2, 4].map((id) => readFileSync(file(`127.0.0.${id}-${port}/secret`), 'utf8'));
  const [old] = secrets();
  expect((await run('init --renew secret')).stderr).toContain('replica 1 is not a member');
  expect(secrets().map((secret) => secret === old)).toEqual([true, false, false]);

  // As after `members move`: the folder and the cluster have different addresses.
  edit('//127.0.0.2:', '//127.0.0.5:');
  const renewed = await run('init --renew certificates');
  expect(renewed.stderr.match(/replica \d has moved to [^,]+/g)).toEqual([
    `replica 2 has moved to https://127.0.0.2:${port + 1}`,
  ]);
});

async function stop(replicas: readonly Running[]): Promise<void> {
  for (const replica of replicas) replica.signal('SIGTERM');
  await Promise.all(replicas.map(({ ended }) => ended));
}

test('a cluster is founded once: one replica rejoins, but none starts empty unless told to', async () => {
  const { cwd, output, run, serve } = operator();
  const port = await freeBasePort();
  const hosts = [0, 10, 20].map((offset) => `127.0.0.1:${port + offset}`);
  const said = await output(`init ${hosts.join(' ')}`);
  const remove = (name: string, ...ids: readonly number[]) => {
    for (const id of ids) {
      const folder = `synod-cluster/127.0.0.1-${port + 10 * (id - 1)}`;
      rmSync(path.join(cwd, folder, name), { recursive: true });
    }
  };
  const first = await serve(said);
  await output('put kept 1 --timeout 60s');
  await waitFor(async () => (await run('health')).status === 0 || undefined, {
    what: 'health',
    limitMs: 60_000,
  });
  await stop(first);

  // As after an upgrade from a version that wrote no record, except on the replica without data.
  remove('founded', 2, 3);
  remove('data', 1);
  const second = await serve(said, '--auto-rejoin', 'true');
  expect(await output(`get kept --timeout 60s --endpoints ${hosts[0]}`)).toBe('1');
  await stop(second);

  remove('data', 1, 2, 3);
  remove('founded', 1, 2);
  const empty = await serve(said);
  await empty[2]?.printed(`127.0.0.1-${port + 20}/founded/config.id on every machine`);
  expect(await run(`put other 1 --timeout 3s --endpoints ${hosts[2]}`)).toMatchObject({
    status: 5,
    stderr: expect.stringContaining('this replica has no data'),
  });
  await stop(empty);

  remove('founded', 3);
  await serve(said);
  expect(await run('get kept --timeout 60s')).toMatchObject({ status: 3 });
});

test('the data of a cluster that a restore has replaced serves only on purpose', async () => {
  const { cwd, output, run, serve } = operator();
  const port = await freeBasePort();
  const said = await output(`init 127.0.0.1:${port}`);
  const file = (name: string) => path.join(cwd, `synod-cluster/127.0.0.1-${port}`, name);
  const record = file('founded/config.id');
  const first = await serve(said);
  await output('put kept old --timeout 60s');
  await output('backup one.backup');
  await stop(first);
  // As with data of a version that wrote no record.
  rmSync(record);
  await output('init --restore one.backup');
  const [oldest = ''] = readdirSync(file('data')).filter((name) => name.includes('-before-'));
  await output('init --restore one.backup');
  const restored = await serve(said);
  await output('put kept new --timeout 60s');
  await stop(restored);

  rmSync(file('data/replica'), { recursive: true });
  renameSync(file(`data/${oldest}`), file('data/replica'));
  const before = readFileSync(record, 'utf8');
  for (const flag of [' --check', '']) {
    expect(await run(`serve --config ${file('config.json')}${flag}`)).toMatchObject({
      status: 2,
      stderr: expect.stringMatching(/has replaced.*delete \S+config.id on every machine/),
    });
  }
  expect(readFileSync(record, 'utf8')).toBe(before);
  rmSync(record);
  await serve(said);
  expect(await output('get kept --timeout 60s')).toBe('old');
});

test('a founding record that is empty, or cannot be read, is explained', async () => {
  const { cwd, output, run, serve } = operator();
  const port = await freeBasePort();
  const said = await output(`init 127.0.0.1:${port}`);
  const file = (name: string) => path.join(cwd, `synod-cluster/127.0.0.1-${port}`, name);
  writeFileSync(file('founded'), '');
  expect(await run(`serve --config ${file('config.json')}`)).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(/^configuration: foundedFile: cannot read .*\n$/),
  });
  writeFileSync(file('empty.id'), '');
  const [replica] = await serve(said, '--founded-file', file('empty.id'));
  await replica?.printed('belongs to cluster (id unknown), so');
});

test('status and health name a missing founder, and a change that waits for a restart', async () => {
  const { cwd, output, run, serve } = operator();
  const port = await freeBasePort();
  const said = await output(`init 127.0.0.1:${port} 127.0.0.1:${port + 10}`);
  await serve(/serve --config .*/.exec(said)?.[0] ?? '');
  expect((await run('status')).stderr).toContain('waiting for replica 2');
  const file = (name: string) => path.join(cwd, `synod-cluster/127.0.0.1-${port}`, name);
  const config = JSON.parse(readFileSync(file('config.json'), 'utf8'));
  config.tls.client.requireCertificate = true;
  writeFileSync(file('config.json'), JSON.stringify(config));
  writeFileSync(file('admin-token'), 'b'.repeat(64));
  const warned = async () => {
    const ran = await run(`health --json --endpoints 127.0.0.1:${port}`);
    return ran.stdout.includes('restart this replica') ? JSON.parse(ran.stdout) : undefined;
  };
  const { checks, warnings } = await waitFor(warned, {
    what: 'warning',
    limitMs: 60_000,
    everyMs: 1_000,
  });
  expect(checks[0]).toMatchObject({ ok: false, detail: expect.stringContaining('is not ready') });
  expect(warnings.join()).toContain('change of tls.client.requireCertificate, the admin token');
});

test('the certificates of users are renewed too, even while the cluster is down', async () => {
  const { cwd, output, run } = operator();
  await output(`init 127.0.0.1:${await freeBasePort()}`);
  await output('certs synod-cluster/operator --user alice@example.com --days 1');
  const file = 'synod-cluster/operator/alice@example.com.crt';
  expect(await run('init --renew certificates')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining(file),
    stderr: expect.stringContaining('did not name its members'),
  });
  const { subject, validTo } = new X509Certificate(readFileSync(path.join(cwd, file)));
  expect(subject).toBe('CN=alice@example.com');
  expect(Date.parse(validTo) - Date.now()).toBeGreaterThan(360 * 86_400_000);
});

test.for([
  ['init', 'give the hosts'],
  ['init https://db1', 'is not a host'],
  ['init 10.0.0.256', 'is not a host'],
  ['init 0.0.0.0', 'is not a host'],
  ['init db1 DB1 db2', 'the same ports'],
  ['init localhost db1 db2', 'cannot reach localhost'],
  ['init db1 --add db2', 'give the hosts'],
  ['init --add db4', 'was not created by "synod init"'],
  ['context add prod', 'give --endpoints'],
  ['context add prod --endpoints db1 --token-file none', '--token-file'],
  ['context use prod', 'there is no context "prod"'],
])('synod %s is refused, and writes nothing', async ([line = '', why = '']) => {
  const { cwd, run } = operator();
  expect(await run(line)).toMatchObject({ status: 2, stderr: expect.stringContaining(why) });
  expect(['synod', 'synod-cluster'].filter((name) => existsSync(path.join(cwd, name)))).toEqual([]);
});

test('init overwrites no cluster, and contexts are added, chosen and removed', async () => {
  const { cwd, output, run } = operator();
  expect(await output('init db1,db2,db3')).toContain('ssh db2 sudo sh db2/install.sh');
  const secret = () => readFileSync(path.join(cwd, 'synod-cluster/db1/secret'), 'utf8');
  const first = secret();
  expect(await run('init db1 db2 db3')).toMatchObject({ status: 1 });
  expect(secret()).toBe(first);
  const { listen } = JSON.parse(
    readFileSync(path.join(cwd, 'synod-cluster/db1/config.json'), 'utf8'),
  );
  expect([listen.client.host, listen.peer.host]).toEqual(['::', '::']);
  const target = async (env = {}) =>
    /https?:\/\/[\w.]+/.exec((await run('get a --curl', env)).stdout)?.[0];
  await output('context add test --endpoints other');
  expect([await target(), await target({ SYNOD_CONTEXT: 'test' })]).toEqual([
    'https://db1',
    'http://other',
  ]);
  await output('context use test');
  expect(await output('context list')).toContain('\n*\ttest\thttp://other:7600');
  await output('context remove test');
  expect(await target()).toBe('http://127.0.0.1');
  writeFileSync(path.join(cwd, 'synod/contexts.json'), '{"current":');
  expect((await run('get a')).stderr).toContain('contexts.json');
});

test('init changes no folder that a newer version has written', async () => {
  const { cwd, output, run } = operator();
  const port = await freeBasePort();
  await output(`init 127.0.0.1:${port}`);
  const file = (name: string) => path.join(cwd, `synod-cluster/127.0.0.1-${port}`, name);
  const read = () => ['install.sh', 'secret'].map((name) => readFileSync(file(name), 'utf8'));
  const [script = ''] = read();
  writeFileSync(
    file('install.sh'),
    script.replace(/^script_version=.*/m, 'script_version=0.100.0'),
  );
  const before = read();
  for (const words of ['--renew secret', `--add 127.0.0.1:${port + 10}`, '--restore none']) {
    expect(await run(`init ${words}`)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('install Synod 0.100.0 or later'),
    });
  }
  expect(read()).toEqual(before);
});

test('a usage error shows the help of its command', async () => {
  const { output, run } = operator();
  const usage = 'Usage: synod members add REPLICA PEER_URL CLIENT_URL';
  expect(await output('help members add')).toContain(usage);
  expect((await run('members add 4')).stderr).toMatch(
    new RegExp(`${usage}\n.*--non-voting[^]*Examples:`),
  );
  expect((await run('members add four a b')).stderr).toContain(usage);
});

test('a token goes to a bare host of another machine only over TLS', async () => {
  const { cwd, output } = operator();
  writeFileSync(path.join(cwd, 'token'), 'secret');
  const target = async (words: string) =>
    /https?:\/\/[\w.]+/.exec(await output(`get a --curl ${words}`))?.[0];
  expect(await target('--endpoints db1 --token-file token')).toBe('https://db1');
  expect(await target('--endpoints http://db1 --token-file token')).toBe('http://db1');
  expect(await target('--endpoints localhost --token-file token')).toBe('http://localhost');
  expect(await target('--endpoints db1')).toBe('http://db1');
  await output('context add prod --endpoints db1 --token-file token');
  expect(await target('--context prod')).toBe('https://db1');
});

test('while `synod dev` runs, commands go to a context only if it was chosen since', async () => {
  const { output, run, start } = operator();
  const port = await freeBasePort();
  const dev = start(`dev --replicas 1 --port ${port}`);
  await dev.printed('Ready.');
  await output('init db1,db2,db3 --name prod');
  const refused = { status: 2, stderr: expect.stringContaining('synod context use prod') };
  expect(await run('put a 1 --curl')).toMatchObject(refused);
  expect(await output('status --curl')).toContain('https://db1');
  expect(await output('put a 1 --curl --context prod')).toContain('https://db1');
  await output(`put a 1 --endpoints 127.0.0.1:${port}`);
  await output('context use prod');
  expect(await output('put a 1 --curl')).toContain('https://db1');
  dev.signal('SIGTERM');
  await dev.ended;

  const again = start(`dev --replicas 1 --port ${port}`);
  await again.printed('Ready.');
  expect(await run('put a 1 --curl')).toMatchObject(refused);
  again.signal('SIGTERM');
  await again.ended;
  expect(await output('put a 1 --curl')).toContain('https://db1');
});
