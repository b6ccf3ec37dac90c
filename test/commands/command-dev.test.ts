/** The story of a new user: a cluster in an empty folder, keys, a lock, a backup, and its restore. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { freeBasePort, makeFolder } from '../processes/launcher.ts';
import { type Running, SynodCommand } from '../processes/synod-command.ts';

const LIMIT_MS = 30_000;

/** Runs `synod dev` in an empty folder, and writes one key. */
async function startDev() {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-dev-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  const port = await freeBasePort();
  const endpoints = [0, 10, 20].map((apart) => `http://127.0.0.1:${port + apart}`);
  const synod = new SynodCommand(endpoints);
  const start = (...args: readonly string[]) => synod.start(args, { cwd: folder });
  const run = (...args: readonly string[]) => start(...args).ended;
  const dev = start('dev', '--port', String(port));
  await dev.printed('Ready.');
  expect(await run('put', 'greeting', 'hello 世界')).toMatchObject({ status: 0 });
  return { dev, endpoints, folder, port, run, start };
}

async function stop(running: Running): Promise<void> {
  running.signal('SIGTERM');
  expect(await running.ended).toMatchObject({ status: 0 });
}

/** Leaves `today.backup` in the folder, and no cluster running. */
async function backUpDev() {
  const place = await startDev();
  expect(await place.run('lock', 'job', '--', 'true')).toMatchObject({ status: 0 });
  expect(await place.run('backup', 'today.backup')).toMatchObject({ status: 0 });
  await stop(place.dev);
  return place;
}

test('a cluster in an empty folder outlasts a fault, and a demo runs after it', async () => {
  const { dev, endpoints, folder, run } = await startDev();
  await dev.printed('/ui/');
  await dev.printed(`export SYNOD_ENDPOINTS=${endpoints.join(',')}`);
  await dev.printed('synod put greeting hello');
  expect(existsSync(path.join(folder, 'data', 'replica-1'))).toBe(true);

  expect(await run('fault', 'kill', '1')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('undo: synod fault restart 1\n'),
  });
  expect(await run('get', 'greeting')).toMatchObject({ stdout: 'hello 世界' });
  expect(await run('fault', 'heal')).toMatchObject({ status: 0 });
  expect(await run('learn', '--help')).toMatchObject({
    stdout: expect.stringContaining('lost-leader'),
  });
  expect(await run('learn', 'lost-leader')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('No acknowledged write was lost.'),
  });
  await stop(dev);
});

test('a demo that is a shell script runs on that cluster', async () => {
  const { dev, run } = await startDev();
  expect(await run('learn', 'old-leader')).toMatchObject({ status: 0 });
  await stop(dev);
});

test('its backup is restored for a single replica', async () => {
  const { endpoints, folder, port, run, start } = await backUpDev();
  const [clientUrl = ''] = endpoints;
  const config = {
    replicaId: 1,
    dataDir: 'alone',
    listen: { client: { port }, peer: { port: port + 1 } },
    members: [{ id: 1, clientUrl, peerUrl: `http://127.0.0.1:${port + 1}` }],
  };
  writeFileSync(path.join(folder, 'new-1.json'), JSON.stringify(config));
  expect(await run('restore', 'today.backup', '--config', 'new-1.json')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('restored'),
  });
  const alone = start('serve', '--config', 'new-1.json');
  const isServing = async () => (await run('get', 'greeting')).status === 0 || undefined;
  await waitFor(isServing, { what: 'restored replica', limitMs: LIMIT_MS });
  expect(await run('get', 'greeting')).toMatchObject({ stdout: 'hello 世界' });
  await stop(alone);
});

test('a new cluster starts from its backup', async () => {
  const { port, run, start } = await backUpDev();
  const options = ['--data', 'restored', '--port', String(port)];
  const restored = start('dev', ...options, '--restore', 'today.backup');
  await restored.printed('Ready.');
  expect(await run('get', 'greeting')).toMatchObject({ stdout: 'hello 世界' });
  expect((await run('status')).stderr).toContain('3 of 3 voters answer');
  await stop(restored);
});

test('on other ports, it does not advise the context "local"', async () => {
  const folder = path.dirname(makeFolder());
  const synod = new SynodCommand([], { XDG_CONFIG_HOME: folder });
  const port = await freeBasePort();
  await synod.output('context', 'add', 'prod', '--endpoints', `http://127.0.0.1:${port + 90}`);
  const dev = synod.start(['dev', '--replicas', '1', '--port', String(port)], { cwd: folder });
  await dev.printed('export SYNOD_ENDPOINTS=');
  await dev.printed('The current context is "prod". To send commands to this cluster, set');
  expect(dev.hasPrinted('context use local')).toBe(false);
  await stop(dev);
});

test('the programs for servers take the options of their npm scripts', async () => {
  const synod = new SynodCommand([]);
  expect(await synod.run(['serve', '--check', '--replica-id', '0'])).toMatchObject({ status: 2 });
  expect(await synod.run(['restore', 'none', '--config', 'none'])).toMatchObject({ status: 2 });
  for (const name of ['serve', 'dev', 'restore', 'recover', 'fault', 'learn']) {
    const help = await synod.run([name, '--help']);
    expect(help).toMatchObject({ status: 0, stdout: expect.stringContaining(`synod ${name}`) });
  }
});
