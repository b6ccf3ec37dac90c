/** `synod register` with real services, checks and replicas. */
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { RELEASE_MS } from '../../src/client/debts.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { layOutCluster, sharedCluster, startCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const ADMIN = 'a'.repeat(43);
/** Prints "started", and "stopping" at SIGTERM. It ends with status 7 once the file `end` exists. */
const SERVICE = [
  process.execPath,
  '-e',
  `process.on('SIGTERM', () => { console.log('stopping'); process.exit(0); });
   setInterval(() => fs.existsSync('end') && process.exit(7), 20);
   console.log('started');`,
];

function open(cluster: ReplicaCluster, token?: string) {
  const [cwd, urls] = [temporaryFolder(), cluster.replicas.map((one) => one.clientUrl)];
  const [store, synod] = [connect(urls, { token }), new SynodCommand(urls)];
  onTestFinished(() => store.close());
  return {
    store,
    synod,
    file: (name: string) => path.join(cwd, name),
    has: async (key: string) => (await store.get(key)) !== undefined,
    register: (line: string, ...more: readonly string[]) =>
      synod.start(['register', ...line.split(' '), ...more], { cwd }),
  };
}

describe('with a cluster that serves', () => {
  const cluster = sharedCluster({ replicas: 1 });

  test('the key lasts as long as the program, whose status is passed on', async () => {
    const { file, has, register, store } = open(cluster());
    const running = register('own host:80 --', ...SERVICE);
    await running.printed('registered "own"');
    const first = await store.get('own');
    expect(first).toMatchObject({ text: 'host:80', lease: expect.any(String) });
    await store.leases.revoke(first?.lease ?? '');
    await eventually(() => has('own'));
    writeFileSync(file('end'), '');
    expect([(await running.ended).status, await has('own')]).toEqual([7, false]);
  });

  test('at a stop, the key goes first, and the program gets its signal after --drain', async () => {
    const { has, register } = open(cluster());
    const running = register('drained v --drain 1500ms --', ...SERVICE);
    await Promise.all([running.printed('registered'), running.printed('started')]);
    const fromMs = performance.now();
    running.signal('SIGTERM');
    await eventually(async () => !(await has('drained')));
    expect(running.hasPrinted('stopping')).toBe(false);
    expect(await running.ended).toMatchObject({ status: 0, stdout: 'started\nstopping\n' });
    expect(performance.now() - fromMs).toBeGreaterThan(1_500);
  });

  test('after a crash, the next run takes the key over without a gap', async () => {
    const { has, register, store } = open(cluster());
    const crashed = register('crash v --ttl 6s');
    await crashed.printed('registered');
    const before = await store.get('crash');
    crashed.signal('SIGKILL');
    const next = register('crash v --ttl 6s');
    await next.printed('registered "crash"');
    expect(await store.get('crash')).toMatchObject({
      createRevision: before?.createRevision,
      version: 2,
    });
    next.signal('SIGINT');
    expect([(await next.ended).status, await has('crash')]).toEqual([0, false]);
  });

  test("somebody else's key is left alone, and the program runs meanwhile", async () => {
    const { register, store } = open(cluster());
    await store.put('taken', 'by hand');
    const running = register('taken v --drain 0 --', ...SERVICE);
    await Promise.all([running.printed('exists and has no lease'), running.printed('started')]);
    expect((await store.delete('taken', { prev: true })).prev?.text).toBe('by hand');
    await running.printed('registered "taken"');
  });

  test.each([
    ['http', 'an error', 'status 503'],
    ['http', 'silence', 'no response within 1 s'],
    ['tcp', 'a closed port', 'ECONNREFUSED'],
    ['command', 'an error', 'synod: the check failed with status 1'],
    ['command', 'silence', 'did not end within'],
  ])('the key follows a check by %s through %s', async (kind, fault, reason) => {
    const { file, has, register } = open(cluster());
    const [key, [port = 0]] = [`${kind}-${fault.at(-1)}`, await freePorts(1)];
    const server = createServer((_, response) => {
      if (existsSync(file('up'))) response.end();
      else if (fault !== 'silence') response.writeHead(503).end();
    });
    onTestFinished(() => void server.close());
    const setUp = async (isUp: boolean): Promise<void> => {
      if (isUp) writeFileSync(file('up'), '');
      else rmSync(file('up'), { force: true });
      if (kind === 'tcp' && !isUp) server.close();
      else if (!server.listening) await once(server.listen(port, '127.0.0.1'), 'listening');
    };
    const check = {
      http: ['--check-http', `http://127.0.0.1:${port}/`],
      tcp: ['--check-tcp', `127.0.0.1:${port}`],
      command: ['--check', fault === 'silence' ? 'test -e up || sleep 60' : 'test -e up'],
    }[kind];
    await setUp(false);
    const limits = '--check-interval 100ms --check-timeout 1s --check-failures 2';
    const running = register(`${key} v ${limits}`, ...(check ?? []));
    await running.printed(reason);
    expect(await has(key)).toBe(false);
    for (const isUp of [true, false, true]) {
      await setUp(isUp);
      await eventually(async () => (await has(key)) === isUp);
    }
  });

  test.each([
    ['k', 'the value is missing'],
    ['k v --ttl 10ms', 'at least 1s'],
    ['k v --check-http localhost:80', 'is not a URL'],
    ['k v --check-tcp localhost', 'is not a host and a port'],
    ['k v --check true --check-tcp localhost:80', 'leave out one'],
    ['k v --check true --check-failures 0', 'at least 1'],
    ['k v --check-interval 1s', 'needs --check-http'],
    [`${'k'.repeat(5_000)} v`, 'the key must have'],
  ])('bad input %# is refused before the program starts', async (line, message) => {
    expect(await open(cluster()).register(line, '--', ...SERVICE).ended).toEqual({
      status: 2,
      stdout: '',
      stderr: expect.stringContaining(message),
    });
  });
});

test('the program starts without a cluster, and the key outlasts an outage without a gap', async () => {
  const cluster = await layOutCluster();
  const { register, store } = open(cluster);
  const running = register('web v --ttl 4s --', ...SERVICE);
  await Promise.all([running.printed('started'), running.printed('trying again')]);
  await cluster.start();
  await running.printed('registered "web"');
  const before = await store.get('web');
  await cluster.kill();
  await running.printed('could not be renewed in time');
  await cluster.start();
  await eventually(async () =>
    (await store.leases.list()).items.every(({ id }) => id !== before?.lease),
  );
  expect(await store.get('web')).toMatchObject({ createRevision: before?.createRevision });
  expect(running.hasPrinted('stopping')).toBe(false);

  await cluster.kill();
  running.signal('SIGTERM');
  expect(await running.ended).toMatchObject({ status: 0, stdout: 'started\nstopping\n' });
}, 90_000);

test('a key whose check has failed in an outage is removed, and does not wait to expire', async () => {
  const cluster = await startCluster({ replicas: 1 });
  const { file, register, store } = open(cluster);
  writeFileSync(file('up'), '');
  const limits = '--ttl 6s --check-interval 100ms --check-failures 1';
  const running = register(`sick v ${limits} --check`, 'echo >> checks; test -e up');
  await running.printed('registered "sick"');
  const since = (await store.get('sick'))?.revision;
  await cluster.kill();
  await running.printed('could not be renewed in time');
  rmSync(file('up'));
  await running.printed('is not registered until it passes');
  const checks = () => readFileSync(file('checks')).length;
  const outlasting = checks() + (2 * RELEASE_MS) / 100;
  await eventually(() => checks() > outlasting, 'an outage that outlasts a release');
  await cluster.start();
  const { value } = await store.watch({ key: 'sick', since })[Symbol.asyncIterator]().next();
  expect(value).toMatchObject({ type: 'delete' });
}, 90_000);

test('a restore brings back one key under an old lease, lacks another, and ends with both', async () => {
  const cluster = await startCluster({ replicas: 1 });
  const { file, has, register, store, synod } = open(cluster);
  await register('early v --ttl 6s').printed('registered');
  await synod.output('backup', file('one.backup'));
  const old = await store.get('early');
  await store.leases.revoke(old?.lease ?? '');
  await register('late v --ttl 6s').printed('registered');
  await eventually(() => has('early'));
  await cluster.kill();
  const { configFile } = cluster.replica(1).plan;
  const { dataDir } = JSON.parse(readFileSync(configFile, 'utf8'));
  rmSync(path.resolve(path.dirname(configFile), dataDir), { recursive: true });
  await synod.output('restore', file('one.backup'), '--config', configFile);
  await cluster.start();
  await eventually(async () => (await store.get('early'))?.lease !== old?.lease && has('late'));
  expect(await store.get('early')).toMatchObject({ createRevision: old?.createRevision });
}, 90_000);

test('a refusal names all missing rights at once, and the key comes once they are given', async () => {
  const adminTokenFile = path.join(temporaryFolder(), 'admin.token');
  writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });
  const cluster = await layOutCluster({ replicas: 1, settings: { adminTokenFile } });
  cluster.replica(1).start();
  const { file, register, store, synod } = open(cluster, ADMIN);
  await eventually(async () => (await store.auth.status()).enabled);
  const access = (line: string) =>
    synod.output('access', ...line.split(' '), '--token-file', adminTokenFile);
  await access(`add web --read keys:other/ --output ${file('web.token')}`);
  const running = register('web/1 v --token-file web.token --drain 0 --', ...SERVICE);
  await running.printed('the token lacks "write keys:web/1" and "write leases:own"');
  await running.printed('started');
  await access('change web --write keys:web/1');
  await running.printed('the token lacks "write leases:own"');
  await access('change web --write keys:web/1 leases:own');
  await running.printed('registered "web/1"');
  expect([(await store.get('web/1'))?.text, running.hasPrinted('stopping')]).toEqual(['v', false]);
}, 90_000);
