/** A replica copes with a full log disk, a blocked log reader, signals, and npm. */
import { spawn } from 'node:child_process';
import { copyFileSync, symlinkSync, writeFileSync, writeSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { passesProbe } from '../../src/dev/processes/replica-status.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { makeFolder as makePlace, openPipe } from '../support/pipe.ts';
import { freeBasePort, makeFolder } from '../processes/launcher.ts';
import { LIMIT_MS, SingleReplica } from '../processes/single-replica.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { WITHOUT_DEV_FULL } from '../support/platform.ts';

test('a replica with a full log disk serves, counts dropped lines, and ends normally', async ({
  skip,
}) => {
  skip(...WITHOUT_DEV_FULL);
  const options = { logFile: '/dev/full' };
  const replica = new SingleReplica(makeFolder(), await freeBasePort(), options);
  await replica.ready();
  const isCounted = async (): Promise<true | undefined> => {
    const metrics = await (await fetch(`${replica.clientUrl}/metrics`)).text();
    return /^synod_log_dropped_lines_total [1-9]/m.test(metrics) || undefined;
  };
  await waitFor(isCounted, { what: 'count of dropped lines', limitMs: LIMIT_MS });
  replica.signal('SIGTERM');
  expect(await replica.child.ended).toBe(0);
});

test('a replica whose log is not read serves, and ends normally', async () => {
  const pipe = openPipe();
  fill(pipe.writer);
  const replica = new SingleReplica(makeFolder(), await freeBasePort(), {
    flags: ['--log-format', 'pretty'],
    logFile: pipe.path,
  });
  await replica.ready();
  replica.signal('SIGTERM');
  expect(await replica.child.ended).toBe(0);
});

test('the audit reaches a reader that only begins to read during the shutdown', async () => {
  const [pipe, token, count] = [openPipe(), 'the-admin-token-of-this-test', 400];
  const options = { logFile: pipe.path, env: { SYNOD_ADMIN_TOKEN: token } };
  const replica = new SingleReplica(makeFolder(), await freeBasePort(), options);
  const { clientUrl } = replica;
  await waitFor(() => passesProbe(clientUrl), { what: 'ready replica', limitMs: LIMIT_MS });
  const put = async (authorization: string): Promise<unknown> =>
    (await fetch(`${clientUrl}/v1/kv/a`, { method: 'PUT', headers: { authorization } })).text();
  for (let at = 0; at < count; at += 20) {
    await Promise.all(Array.from({ length: 20 }, () => put(`Bearer ${token}`)));
  }
  for (let at = 0; at < 15; at += 1) await put('');
  replica.signal('SIGTERM');
  let text = '';
  const isOver = (): boolean => (text += pipe.read()).includes('"shut down"');
  await waitFor(isOver, { what: 'end of the log', limitMs: LIMIT_MS });
  const lines = text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  const refused = lines.filter(({ outcome }) => outcome === 'refused');
  expect(lines.filter(({ outcome }) => outcome === 'done')).toHaveLength(count);
  expect(refused.reduce((sum, { omitted = 0 }) => sum + 1 + omitted, 0)).toBe(15);
  expect(await replica.child.ended).toBe(0);
});

test('SIGHUP reloads the log level, unless the configuration is wrong', async () => {
  const file = path.join(makePlace(), 'config.json');
  const configure = (log: unknown): void => writeFileSync(file, JSON.stringify({ log }));
  configure({ level: 'error' });
  const flags = ['--config', file];
  const replica = await new SingleReplica(makeFolder(), await freeBasePort(), { flags }).ready();
  expect(replica.wholeLog()).toBe('');
  configure({ level: 'info' });
  replica.signal('SIGHUP');
  await replica.says('SIGHUP: the log level is now info');
  configure({ level: 'loud' });
  replica.signal('SIGHUP');
  await replica.says('SIGHUP: nothing was changed');
  await replica.says('this replica would not start again');
  replica.signal('SIGTERM');
  expect(await replica.child.ended).toBe(0);
  expect(replica.lines.map(({ msg }) => msg)).toContain('shut down');
});

test('SIGHUP does not end a replica that is still loading', async () => {
  // Sends the signal once the server's bundle is about to be loaded, and then every few milliseconds.
  const code = `import Module from "node:module";
    const load = Module._load;
    const hangUp = () => process.kill(process.pid, "SIGHUP");
    Module._load = function (name, ...rest) {
      if (name.endsWith("replica-process.js")) hangUp(), setInterval(hangUp, 20).unref();
      return load.call(this, name, ...rest);
    };`;
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(code)}` };
  const replica = await new SingleReplica(makeFolder(), await freeBasePort(), { env }).ready();
  await replica.says('SIGHUP');
  replica.signal('SIGTERM');
  expect(await replica.child.ended).toBe(0);
});

test('`synod log-level` changes the level at each endpoint, but never silences the audit', async () => {
  const token = 'the-admin-token-of-this-test';
  const tokenFile = path.join(makePlace(), 'token');
  writeFileSync(tokenFile, token);
  const options = { env: { SYNOD_ADMIN_TOKEN: token } };
  const replica = new SingleReplica(makeFolder(), await freeBasePort(), options);
  const { clientUrl } = replica;
  await waitFor(() => passesProbe(clientUrl), { what: 'ready replica', limitMs: LIMIT_MS });
  const synod = new SynodCommand([clientUrl], { SYNOD_TOKEN_FILE: tokenFile });
  expect(await synod.output('log-level')).toBe('replica 1\tinfo\n');
  expect(await synod.output('log-level', 'SILENT')).toBe('replica 1\tsilent\n');
  await replica.says('by request: the log level is now silent');
  await synod.output('put', 'a', 'b');
  await replica.says('audit: putKey');

  expect(await synod.run(['log-level', 'debg'])).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('did you mean debug?'),
  });
  const nobody = `http://127.0.0.1:${await freeBasePort()}`;
  const both = ['--endpoints', `${nobody},${clientUrl}`, '--timeout', '1s'];
  const partly = await synod.run(['log-level', 'warn', ...both]);
  expect(partly.stdout).toBe('replica 1\twarn\n');
  expect(partly.stderr).toContain(`${nobody} is not changed`);
  expect(partly.status).not.toBe(0);
});

test('SIGUSR1 does not open the debugger', async () => {
  const replica = await new SingleReplica(makeFolder(), await freeBasePort()).ready();
  replica.signal('SIGUSR1');
  await replica.says('SIGUSR1 is ignored');
  replica.signal('SIGTERM');
  expect(await replica.child.ended).toBe(0);
  expect(replica.wholeLog()).not.toMatch(/debugger|inspector/i);
});

test.each(['start', 'cluster'])(
  'after SIGTERM, `npm run %s` waits for a graceful stop',
  async (script) => {
    const place = makePlace();
    for (const name of ['dist', 'node_modules'])
      symlinkSync(path.resolve(name), path.join(place, name));
    copyFileSync('package.json', path.join(place, 'package.json'));
    const port = await freeBasePort();
    const clientUrl = `http://127.0.0.1:${port}`;
    const members = [{ id: 1, peerUrl: `http://127.0.0.1:${port + 1}`, clientUrl }];
    const config = path.join(place, 'config.json');
    const listen = { client: { port }, peer: { port: port + 1 } };
    writeFileSync(config, JSON.stringify({ replicaId: 1, dataDir: makeFolder(), listen, members }));
    const words =
      script === 'start'
        ? ['--config', config]
        : ['--replicas', '1', '--port', `${port}`, '--data', makeFolder()];
    const npm = spawn('npm', ['run', script, '--', ...words], {
      cwd: script === 'start' ? place : '.',
      detached: true,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    npm.stdout.resume();
    const ended = new Promise((resolve) => npm.once('exit', resolve));
    onTestFinished(() => {
      if (npm.exitCode === null && npm.pid !== undefined) process.kill(-npm.pid, 'SIGKILL');
    });
    const isReady = async () => ((await fetch(`${clientUrl}/readyz`)).ok ? true : undefined);
    await waitFor(isReady, { what: 'ready replica', limitMs: LIMIT_MS });
    npm.kill('SIGTERM');
    expect(await ended).toBe(0);
    await expect(fetch(`${clientUrl}/livez`)).rejects.toThrow('fetch failed');
  },
);

function fill(writer: number): void {
  const bytes = Buffer.alloc(4096, 'x');
  try {
    for (;;) writeSync(writer, bytes);
  } catch {
    // The pipe is full.
  }
}
