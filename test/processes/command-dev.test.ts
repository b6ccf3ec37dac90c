/** The story of a new user: a cluster in an empty folder, keys, a lock, a backup, and its restore. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { freeBasePort } from './launcher.ts';
import { SynodCommand } from './synod-command.ts';

const LIMIT_MS = 30_000;

test('a cluster in an empty folder, a fault, a backup, and a new cluster from it', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-dev-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  const port = await freeBasePort();
  const endpoints = [0, 10, 20].map((apart) => `http://127.0.0.1:${port + apart}`);
  const synod = new SynodCommand(endpoints);
  const run = (...args: readonly string[]) => synod.run(args, { cwd: folder });

  const dev = synod.start(['dev', '--port', String(port)], { cwd: folder });
  await dev.printed('Ready.');
  await dev.printed('/ui/');
  await dev.printed(`export SYNOD_ENDPOINTS=${endpoints.join(',')}`);
  await dev.printed('synod put greeting hello');
  expect(existsSync(path.join(folder, 'data', 'replica-1'))).toBe(true);
  expect(await run('put', 'greeting', 'hello 世界')).toMatchObject({ status: 0 });
  expect(await run('lock', 'job', '--', 'true')).toMatchObject({ status: 0 });
  expect(await run('backup', 'today.backup')).toMatchObject({ status: 0 });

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
  expect(await run('learn', 'old-leader')).toMatchObject({ status: 0 });
  dev.signal('SIGTERM');
  expect(await dev.ended).toMatchObject({ status: 0 });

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
  const alone = synod.start(['serve', '--config', 'new-1.json'], { cwd: folder });
  const isServing = async () => (await run('get', 'greeting')).status === 0 || undefined;
  await waitFor(isServing, { what: 'restored replica', limitMs: LIMIT_MS });
  expect(await run('get', 'greeting')).toMatchObject({ stdout: 'hello 世界' });
  alone.signal('SIGTERM');
  expect(await alone.ended).toMatchObject({ status: 0 });

  const options = ['--data', 'restored', '--port', String(port)];
  const restored = synod.start(['dev', ...options, '--restore', 'today.backup'], { cwd: folder });
  await restored.printed('Ready.');
  expect(await run('get', 'greeting')).toMatchObject({ stdout: 'hello 世界' });
  expect((await run('status')).stderr).toContain('3 of 3 voters answer');
  restored.signal('SIGTERM');
  await restored.ended;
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
