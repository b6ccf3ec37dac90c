/**
 * A single replica as a process: how it starts and ends, what it refuses, and what it must not log.
 */
import { readdirSync, statSync, writeFileSync } from 'node:fs';
import nodeModule from 'node:module';
import net from 'node:net';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { commandOf } from '../../src/dev/local-cluster/orphans.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { buildMutant } from '../support/mutant-build.ts';
import { freeBasePort, makeFolder, runProgram } from '../processes/launcher.ts';
import { CANARY, LIMIT_MS, SingleReplica } from '../processes/single-replica.ts';
import { WRITES_FAIL } from '../support/mutations.ts';

const MAIN = ['--disable-proto=delete', 'dist/src/main.js'];
const OPEN_FILES = 400;

async function startReplica(...flags: string[]): Promise<SingleReplica> {
  return new SingleReplica(makeFolder(), await freeBasePort(), { flags });
}

test('a single replica serves, logs its role, and ends with status 0', async () => {
  const replica = await (await startReplica()).ready();
  const put = await fetch(`${replica.clientUrl}/v1/kv/a`, { method: 'PUT', body: 'b' });
  expect(put.status).toBe(201);
  replica.signal('SIGTERM');
  expect(await replica.child.ended).toBe(0);
  const texts = replica.lines.map(({ msg }) => msg);
  expect(texts).toContainEqual(expect.stringMatching(/^became a member of the cluster$/));
  expect(texts).toContainEqual(expect.stringMatching(/^leads in ballot \d+\.1$/));
  expect(texts.at(-1)).toBe('shut down');
  for (const line of replica.lines) expect(line).toMatchObject({ replica: 1, level: 30 });
});

test('a replica that cannot run WebAssembly says so, and does not start', async () => {
  const env = { NODE_OPTIONS: '--jitless' };
  const replica = new SingleReplica(makeFolder(), await freeBasePort(), { env });
  expect(await replica.child.ended).toBe(2);
  expect(replica.wholeLog()).toMatch(/need WebAssembly.*without --jitless/);
});

test('a replica keeps its data after SIGKILL', async () => {
  const folder = makeFolder();
  const port = await freeBasePort();
  const first = await new SingleReplica(folder, port).ready();
  await fetch(`${first.clientUrl}/v1/kv/a`, { method: 'PUT', body: 'b' });
  first.signal('SIGKILL');
  await first.child.ended;
  const second = await new SingleReplica(folder, port).ready();
  expect(await (await fetch(`${second.clientUrl}/v1/kv/a`)).text()).toBe('b');
});

// oxlint-disable-next-line vitest/no-conditional-tests -- Node 20 has no compile cache, so nothing is skipped.
if ('flushCompileCache' in nodeModule) {
  test('a killed replica has stored its compiled code for the next start', async () => {
    const cache = makeFolder();
    const options = { env: { NODE_COMPILE_CACHE: cache } };
    const replica = await new SingleReplica(makeFolder(), await freeBasePort(), options).ready();
    const sizes = (): readonly number[] =>
      readdirSync(cache, { recursive: true, encoding: 'utf8' }).map(
        (name) => statSync(path.join(cache, name)).size,
      );
    const found = (): number | undefined => sizes().find((size) => size > 500_000);
    await waitFor(found, { what: 'compiled code of the whole server', limitMs: LIMIT_MS });
    replica.signal('SIGKILL');
    await replica.child.ended;
    expect(found()).toBeDefined();
  });
}

test('values and secrets appear neither in the log nor in the command line', async () => {
  const replica = await (await startReplica('--log-level', 'trace')).ready();
  const key = `${replica.clientUrl}/v1/kv/key`;
  const value = 'value-canary';
  const headers = { authorization: `Bearer ${value}`, cookie: value };
  await fetch(key, { method: 'PUT', body: value, headers });
  await fetch(key, { method: 'PUT', body: value, headers: { 'if-match': '"9"' } });
  await fetch(`${key}?meta`);
  await fetch(`${key}?${value}=1`);
  const raw = net.connect(Number(new URL(key).port), '127.0.0.1');
  raw.end(`PUT /v1/kv/${value} HTTP/1.1\r\nHost: a\r\nContent-Length: +5\r\n\r\n${value}`);
  await new Promise((resolve) => raw.resume().once('close', resolve));
  expect(commandOf(replica.child.pid)).not.toContain(CANARY);
  replica.signal('SIGTERM');
  expect(await replica.child.ended).toBe(0);
  expect(replica.wholeLog()).toContain('leads in ballot');
  expect(replica.wholeLog()).not.toContain(value);
  expect(replica.wholeLog()).not.toContain(CANARY);
});

test('a wrong configuration is refused with the name of the setting and status 2', async () => {
  const file = path.join(makeFolder(), '..', 'config.json');
  writeFileSync(file, JSON.stringify({ replicaId: 1, tickMs: 5 }));
  const env = { ...process.env, SYNOD_SECRET: CANARY, SYNOD_REQUEST_MS: '1' };
  const refused = await runProgram(process.execPath, [...MAIN, '--config', file, '--port=1'], env);
  expect(refused.status).toBe(2);
  expect(refused.output).toBe(
    'configuration: --port: unknown flag; did you mean --listen-client-port? (--help lists all flags)\n' +
      'configuration: SYNOD_REQUEST_MS: unknown setting; did you mean SYNOD_TIMING_REQUEST_MS?\n',
  );
  const second = await runProgram(process.execPath, [...MAIN, '--config', file]);
  expect(second.status).toBe(2);
  expect(second.output).toContain('dataDir');
  expect(second.output).toContain('tickMs');
  expect(second.output).not.toContain('    at ');
});

test('a port in use, or the directory of another replica, is reported in one line', async () => {
  const folder = makeFolder();
  const port = await freeBasePort();
  const first = await new SingleReplica(folder, port).ready();
  const samePort = new SingleReplica(makeFolder(), port);
  expect(await samePort.child.ended).toBe(1);
  expect(samePort.lines.at(-1)).toMatchObject({
    level: 60,
    msg: expect.stringMatching(/^cannot start: .*EADDRINUSE/),
  });
  const sameFolder = new SingleReplica(folder, await freeBasePort());
  expect(await sameFolder.child.ended).toBe(1);
  expect(sameFolder.lines.at(-1)).toMatchObject({
    level: 60,
    msg: expect.stringMatching(/^cannot start: .*in use by another process/),
  });
  first.signal('SIGTERM');
  expect(await first.child.ended).toBe(0);
  const members = [1, 2].map((id) => ({
    id,
    peerUrl: `http://127.0.0.1:${port + id}`,
    clientUrl: `http://127.0.0.1:${port + 10 + id}`,
  }));
  const flags = ['--replica-id', '2', '--data-dir', folder, '--members', JSON.stringify(members)];
  const stranger = await runProgram(process.execPath, [...MAIN, ...flags]);
  expect(stranger.status).toBe(1);
  expect(stranger.output).toContain('belongs to replica 1, but this is replica 2');
});

test('an open request is answered before the process ends', async () => {
  const replica = await (await startReplica()).ready();
  const late = await sendHalf(replica, '/v1/kv/late');
  replica.signal('SIGTERM');
  await replica.says('shutting down gracefully');
  late.socket.write('te');
  await waitFor(() => late.answer.includes('HTTP/1.1 201') || undefined, {
    what: 'answer to the request in flight',
    limitMs: LIMIT_MS,
  });
  expect(await replica.child.ended).toBe(0);
});

test('a second signal ends the process at once', async () => {
  const replica = await (await startReplica()).ready();
  await sendHalf(replica, '/v1/kv/never');
  replica.signal('SIGTERM');
  await replica.says('shutting down gracefully');
  replica.signal('SIGINT');
  expect(await replica.child.ended).toBe(1);
  expect(replica.lines.at(-1)).toMatchObject({
    level: 60,
    msg: expect.stringContaining('while shutting down'),
  });
});

test('a client that never finishes its request cannot keep the process alive', async () => {
  const replica = await (await startReplica('--timing-close-ms', '2000')).ready();
  await sendHalf(replica, '/v1/kv/never');
  replica.signal('SIGTERM');
  expect(await replica.child.ended).toBe(0);
});

test('too many connections leave enough open files for the database and for other clients', async () => {
  const folder = makeFolder();
  const replica = new SingleReplica(folder, await freeBasePort(), { openFiles: OPEN_FILES });
  await replica.ready();
  expect(replica.wholeLog()).toContain(`accepting at most ${OPEN_FILES / 2} client connections`);
  const port = Number(new URL(replica.clientUrl).port);
  const silent = Array.from({ length: 2 * OPEN_FILES }, () => net.connect(port, '127.0.0.1'));
  onTestFinished(() => {
    for (const socket of silent) socket.destroy();
  });
  for (const socket of silent) socket.on('error', () => {});
  // Enough data for a few new files of LevelDB.
  for (let put = 0; put < 16; put += 1) {
    const key = `${replica.clientUrl}/v1/kv/${put}`;
    expect((await fetch(key, { method: 'PUT', body: 'v'.repeat(1_000_000) })).status).toBe(201);
  }
  expect(replica.isRunning()).toBe(true);
});

test('a failed write to disk ends the process with a clear message and status 1', async () => {
  const main = buildMutant(WRITES_FAIL);
  const replica = await new SingleReplica(makeFolder(), await freeBasePort(), { main }).ready();
  let acknowledged = 0;
  const write = async () => {
    const put = await fetch(`${replica.clientUrl}/v1/kv/a`, { method: 'PUT', body: 'b' });
    if (put.ok) acknowledged += 1;
  };
  for (let left = 200; left > 0; left -= 1) await write().catch(() => undefined);
  expect(await replica.child.ended).toBe(1);
  expect(acknowledged).toBeGreaterThan(0);
  expect(acknowledged).toBeLessThan(200);
  expect(replica.lines.at(-1)).toMatchObject({
    level: 60,
    msg: 'fatal error: IO error: planted',
  });
});

/** Sends half of a request, and resolves when the server has accepted its headers. */
async function sendHalf(replica: SingleReplica, target: string) {
  const socket = net.connect(Number(new URL(replica.clientUrl).port), '127.0.0.1');
  const late = { socket, answer: '' };
  socket.setEncoding('utf8').on('data', (text: string) => {
    late.answer += text;
  });
  socket.on('error', () => socket.destroy());
  socket.write(
    `PUT ${target} HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\nExpect: 100-continue\r\n\r\n`,
  );
  const isInvited = () => late.answer.includes('100 Continue') || undefined;
  await waitFor(isInvited, { what: '100 Continue', limitMs: LIMIT_MS });
  socket.write('la');
  return late;
}
