/** What every kind of restore does about signals, revisions, and the tokens in the data. */
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import path from 'node:path';
import { expect, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { inputStream } from '../../src/recovery/input-stream.ts';
import { restoreBackup } from '../../src/recovery/restore-backup.ts';
import { prepareFolder } from '../../src/dev/local-cluster/data-folder.ts';
import { holdNewLock } from '../../src/storage/database/closed-database.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';
import { freeBasePort } from './launcher.ts';
import { SynodCommand } from './synod-command.ts';
import { startCluster } from '../support/cluster.ts';

/** It has tokens and etcd users. */
const BACKUP = path.resolve('test/released/ed42f289/release.backup');
const REVOKED = 'revoked after the end of this archive, backup or log are valid again';
const VOID = 'that were made after this data do not work';

const refused = (why: string) => ({ status: 1, stderr: expect.stringContaining(why) });

/** Sends the signal once a new data directory has its first files, or a new backup its content. */
function signalledMidway(signal: NodeJS.Signals): NodeJS.ProcessEnv {
  const code = `import fs from "node:fs";
    import { syncBuiltinESMExports } from "node:module";
    const { renameSync } = fs;
    const send = () => process.kill(process.pid, "${signal}");
    fs.renameSync = (from, to) => {
      renameSync(from, to);
      if (to.endsWith("identity.json")) send();
    };
    const { rename } = fs.promises;
    fs.promises.rename = (from, to) =>
      from.endsWith(".partial") ? new Promise(() => setInterval(send, 10)) : rename(from, to);
    syncBuiltinESMExports();`;
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(code)}` };
}

async function openFolder() {
  const [cwd, TMPDIR, port] = [temporaryFolder(), temporaryFolder(), await freeBasePort()];
  const synod = new SynodCommand([], { TMPDIR, XDG_CONFIG_HOME: cwd, SYNOD_ENDPOINTS: undefined });
  const files = (): string[] =>
    [cwd, TMPDIR]
      .flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }))
      .flatMap((entry) => (entry.isFile() ? path.join(entry.parentPath, entry.name) : []))
      .filter((file) => !file.includes('compile-cache'))
      .toSorted();
  const interrupt = async (args: readonly string[], signal: NodeJS.Signals): Promise<void> => {
    const before = files();
    expect(await synod.run(args, { cwd, env: signalledMidway(signal) })).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('interrupted'),
    });
    expect(files()).toEqual(before);
  };
  return { cwd, files, interrupt, port, synod };
}

test.each([
  ['restore BACKUP --config new.json', 'SIGINT'],
  ['init --restore BACKUP', 'SIGTERM'],
  ['recover --dir old --write --config new.json', 'SIGTERM'],
  ['recover --dir old --backup new.backup', 'SIGINT'],
] as const)('%s leaves nothing after %s, and can be run again', async (line, signal) => {
  const { cwd, interrupt, port, synod } = await openFolder();
  const address = {
    clientUrl: `http://127.0.0.1:${port}`,
    peerUrl: `http://127.0.0.1:${port + 1}`,
  };
  const config = { replicaId: 1, dataDir: 'new', members: [{ id: 1, ...address }] };
  writeFileSync(path.join(cwd, 'new.json'), JSON.stringify(config));
  const args = line.split(' ').map((word) => (word === 'BACKUP' ? BACKUP : word));
  if (args[0] === 'init') await synod.run(['init', `127.0.0.1:${port}`], { cwd });
  if (args[0] === 'recover') {
    const old = { dataDir: path.join(cwd, 'old'), replicaId: 1, clusterId: 'c'.repeat(32) };
    await restoreBackup({ ...old, address, open: () => inputStream(BACKUP) });
  }
  await interrupt(args, signal);
  const { status, stderr } = await synod.run(args, { cwd });
  expect({ status, stderr }).toMatchObject({ status: 0 });
  // Of a backup, it is the restore that warns.
  for (const warning of [REVOKED, VOID])
    expect(stderr.includes(warning)).toBe(!args.includes('--backup'));
});

test('the next command removes the copies of one that was killed, but not of one that lives', async () => {
  const { cwd, files, port, synod } = await openFolder();
  await synod.run(['init', `127.0.0.1:${port}`], { cwd });
  const copies = () => files().filter((file) => /synod-scratch-.*\/(state|log)\//.test(file));
  const restore = ['init', '--restore', BACKUP];
  const stopped = synod.start(restore, { cwd, env: signalledMidway('SIGSTOP') });
  await eventually(() => files().some((file) => file.endsWith('identity.json')));
  const before = copies();
  expect(before).not.toEqual([]);
  expect(await synod.run(restore, { cwd })).toMatchObject({ status: 0 });
  expect(copies()).toEqual(expect.arrayContaining(before));
  stopped.signal('SIGKILL');
  await stopped.ended;
  expect(await synod.run(restore, { cwd })).toMatchObject({ status: 0 });
  expect(files().filter((file) => file.includes('synod-scratch-'))).toEqual([]);
});

test('init --restore moves nothing while a paused replica has its port or its directory', async () => {
  const { cwd, port, synod } = await openFolder();
  await synod.run(['init', `127.0.0.1:${port}`], { cwd });
  const restore = (...hosts: string[]) =>
    synod.run(['init', '--restore', BACKUP, ...hosts], { cwd });
  const silent = createServer((socket) => socket.on('error', () => undefined).resume());
  await once(silent.listen(port, '127.0.0.1'), 'listening');
  const beside = await restore().finally(() => silent.close());
  expect(beside).toMatchObject(refused('accept connections'));
  const data = path.join(cwd, 'synod-cluster', `127.0.0.1-${port}`, 'data');
  const lock = await holdNewLock(path.join(data, 'replica', 'log'));
  expect(await restore()).toMatchObject(refused('replica is in use'));
  expect(await restore(`127.0.0.1:${port + 10}`)).toMatchObject(refused('replica is in use'));
  expect(readdirSync(data)).toEqual(['replica']);
  await lock.release();
  expect(await restore()).toMatchObject({ status: 0 });
});

test('dev --fresh deletes no directory that is in use', async () => {
  const { cwd, port, synod } = await openFolder();
  prepareFolder(path.join(cwd, 'data'), { replicas: 1, port });
  const log = path.join(cwd, 'data', 'replica-1', 'log');
  const lock = await holdNewLock(log);
  const fresh = await synod.run(['dev', '--fresh', '--port', `${port}`], { cwd });
  await lock.release();
  expect(fresh).toMatchObject(refused('replica-1 is in use'));
  expect(existsSync(log)).toBe(true);
});

test('dev --restore can be interrupted, and serves a cluster with tokens, also after a restart', async () => {
  const { cwd, interrupt, port, synod } = await openFolder();
  const restore = ['dev', '--replicas', '2', '--port', `${port}`, '--restore', BACKUP];
  await interrupt(restore, 'SIGINT');
  const url = `http://127.0.0.1:${port + 10}`;
  for (const args of [restore, ['dev']]) {
    const dev = synod.start(args, { cwd });
    await dev.printed('Ctrl-C stops');
    const tokenFile = path.join(cwd, 'data', 'dev-admin-token');
    await using admin = connect(url, { token: readFileSync(tokenFile, 'utf8').trim() });
    expect(await admin.count()).toBeGreaterThan(0);
    expect((await fetch(`${url}/v1/kv/a`)).status).toBe(401);
    await eventually(async () =>
      /^synod_backup_overdue 1$/m.test(await admin.maintenance.metrics()),
    );
    dev.signal('SIGTERM');
    const { stderr, stdout } = await dev.ended;
    expect(stdout).toContain(`export SYNOD_TOKEN_FILE=${tokenFile}`);
    for (const warning of [REVOKED, VOID]) expect(stderr.includes(warning)).toBe(args === restore);
  }
});

const into = (folder: string) => ['--config', 'new.json', '--data-dir', folder];

test.each([
  { source: 'level 8', flags: [], digits: 14 },
  { source: 'level 5', flags: [], digits: 15 },
  { source: 'level 5', flags: ['--short-revisions'], digits: 14 },
])(
  'restores of $source with $flags give $digits digits, and never go back',
  async ({ digits, flags, source }) => {
    const { cwd, port, synod } = await openFolder();
    const member = {
      id: 1,
      clientUrl: `http://127.0.0.1:${port}`,
      peerUrl: `http://127.0.0.1:${port + 1}`,
    };
    writeFileSync(
      path.join(cwd, 'new.json'),
      JSON.stringify({ replicaId: 1, dataDir: 'new', members: [member] }),
    );
    const first = source === 'level 8' ? path.join(cwd, 'first.backup') : BACKUP;
    if (source === 'level 8') {
      await using store = connect((await startCluster({ replicas: 1 })).replica(1).clientUrl);
      await store.put('a', '1');
      await writeFile(first, await store.maintenance.snapshot());
    }
    let last = 0;
    const restores = async (...args: readonly string[]): Promise<void> => {
      const { stderr, stdout } = await synod.run(args, { cwd });
      const [, revision = stderr] = /revisions start above (\d+)/.exec(stdout) ?? [];
      expect(revision).toMatch(new RegExp(`^\\d{${digits}}$`));
      expect(Number(revision)).toBeGreaterThan(last);
      expect(stderr.includes('Lua')).toBe(digits === 15);
      last = Number(revision);
    };
    await restores('restore', first, ...into('one'), ...flags);
    await restores('restore', first, ...into('two'), ...flags);
    // The restored cluster has level 8, whatever its source had.
    await synod.run(['recover', '--dir', 'two', '--backup', 'two.backup'], { cwd });
    await restores('restore', 'two.backup', ...into('three'));
    await restores('recover', '--dir', 'three', '--write', ...into('four'));
    const short = ['recover', '--dir', 'four', '--write', '--short-revisions', ...into('five')];
    const { stderr } = await synod.run(short, { cwd });
    expect(stderr.includes('never go back')).toBe(digits === 15);
    expect(readdirSync(path.join(cwd, 'four')).includes('fenced.json')).toBe(digits === 14);
  },
);
