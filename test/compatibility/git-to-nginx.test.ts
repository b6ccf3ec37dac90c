/** Follows docs/guide/git-to-nginx.md with a real nginx, under requests and through failures. */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { findProgram } from '../harness/compatibility/programs.ts';
import { MAIN } from '../processes/synod-command.ts';
import { startCluster } from '../support/cluster.ts';
import { blocksOf } from '../support/machines.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually, until } from '../support/until.ts';

const LIMIT_MS = 60_000;

test('both languages have the same commands', () => {
  expect(blocksOf('git-to-nginx.zh-CN', '')).toEqual(blocksOf('git-to-nginx', ''));
});

const applies = (release: string) =>
  `printf 'release: ${release}\\ntheme: of ${release}\\n' | synod apply - --format yaml --prefix site/settings/`;

test('nginx answers every request, and never with half of a change', async ({ skip }) => {
  skip(
    ['nginx', 'python3', 'git', 'curl'].some((name) => !findProgram(name)),
    'nginx, python3, git or curl is not installed',
  );
  const [cwd, cluster, ports] = [
    temporaryFolder(),
    await startCluster({ replicas: 3 }),
    await freePorts(3),
  ];
  writeFileSync(path.join(cwd, 'synod'), `#!/bin/sh\nexec '${process.execPath}' '${MAIN}' "$@"\n`, {
    mode: 0o755,
  });
  const env = {
    ...process.env,
    PATH: `${cwd}:${process.env['PATH']}:/usr/sbin`,
    SYNOD_ENDPOINTS: cluster.replicas.map((one) => one.clientUrl).join(),
  };
  const shell = spawn('bash', ['-e'], { cwd, env, detached: true });
  let output = '';
  for (const stream of [shell.stdout, shell.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  onTestFinished(() => {
    const pidFile = path.join(cwd, 'nginx.pid');
    const pids = [
      -(shell.pid ?? NaN),
      existsSync(pidFile) ? Number(readFileSync(pidFile, 'utf8')) : NaN,
    ];
    for (const pid of pids.filter(Number.isInteger)) spawn('bash', ['-c', `kill -- ${pid}`]);
  });
  const printed = (text: string) =>
    until(() => output.includes(text), LIMIT_MS).catch(() =>
      Promise.reject(new Error(`no "${text}" in: ${output}`)),
    );
  let steps = 0;
  const run = async (commands = ''): Promise<void> => {
    const local = commands.replaceAll(/\b808([012])\b/g, (_, at: string) => `${ports[Number(at)]}`);
    shell.stdin.write(`{ ${local}\n} < /dev/null\necho "step ${(steps += 1)} done"\n`);
    await printed(`step ${steps} done`);
  };
  const [settings, servers, template, render, change, bad, undo, stop] = blocksOf(
    'git-to-nginx',
    '',
  );
  for (const block of [settings, servers, template, render]) await run(block);

  const [seen, bodies] = [new Set<string>(), new Set<string>()];
  const asking = new AbortController();
  const ask = () =>
    new Promise<void>((resolve) => {
      get({ port: ports[0], host: '127.0.0.1', agent: false }, (response) => {
        seen.add(
          [response.statusCode, response.headers['release'], response.headers['theme']].join(' '),
        );
        response.on('data', (chunk: Buffer) => bodies.add(chunk.toString())).on('close', resolve);
      }).on('error', (error) => resolve(void seen.add(error.message)));
    });
  let answered = 0;
  const load = (async () => {
    for (; !asking.signal.aborted; answered += 1) await ask();
  })();
  const moreRequests = (wanted = answered + 20) => until(() => answered >= wanted, LIMIT_MS);
  onTestFinished(() => asking.abort());

  const releases = [1, 2, 3, 4, 5, 6].map((at) => `1.1${at}`);
  const changing = run(releases.map(applies).join('\n'));
  await until(() => [...seen].some((one) => one.includes('of 1.1')), LIMIT_MS);
  await (await cluster.leader()).kill();
  await changing;
  await run(change);
  await run(bad);
  await printed('the check failed with status 1; nginx.conf stays as it is');
  await run(undo);
  await printed('it works again');

  const read = (name: string) => readFileSync(path.join(cwd, name), 'utf8');
  const store = connect(env.SYNOD_ENDPOINTS.split(','));
  onTestFinished(() => store.close());
  const registered = () =>
    Promise.all(ports.slice(1).map((port) => store.get(`site/servers/${port}`)));
  const listed = (isSo: boolean) =>
    eventually(() => read('nginx.conf').includes(`:${ports[2]};`) === isSo);

  // All replicas are down for longer than the TTL. A key that was gone would be created anew.
  const before = await registered();
  await cluster.kill();
  for (const port of ports.slice(1))
    await eventually(() => read(`web-${port}.log`).includes('could not be renewed in time'));
  await moreRequests();
  await cluster.start();
  await eventually(async () => {
    const { items } = await store.leases.list();
    return !items.some(({ id }) => before.some((item) => item?.lease === id));
  });
  expect(await registered()).toMatchObject(
    before.map((item) => ({ createRevision: item?.createRevision ?? NaN })),
  );

  // A request that has reached the frozen server waits for it, so others show that nginx serves.
  await run('frozen=$(pgrep -P "$(jobs -p %2)" -f "^[^ ]*python3 -m"); kill -STOP $frozen');
  await listed(false);
  await run('until curl --fail --silent --max-time 1 http://127.0.0.1:8080; do :; done');
  await run('kill -CONT $frozen');
  await listed(true);
  bodies.clear();
  await until(() => bodies.size === 2, LIMIT_MS);

  await run('second=$(jobs -p %2); kill $second; wait $second || test $? = 143');
  await listed(false);
  await moreRequests();
  // nginx would hide a server that ended too early by trying the other, but it would log that.
  expect(read('error.log')).not.toContain('upstream');
  asking.abort();
  await load;
  await run(stop);

  const whole = ['1.10 light', '2.0 dark', ...releases.map((one) => `${one} of ${one}`)].map(
    (one) => `200 ${one}`,
  );
  expect([...seen].filter((one) => !whole.includes(one))).toEqual([]);
  expect(seen).toContain('200 2.0 dark');
  expect(bodies.size).toBe(2);
}, 240_000);
