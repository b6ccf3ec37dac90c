/** Which destinations the cluster watches after a schedule has been refused. */
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { backup, type BackupOptions } from '../../src/cli/backup/backup.ts';
import { retire } from '../../src/cli/backup/destinations.ts';
import { startStore } from '../client/store.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { run } from './undo-commands.ts';

afterEach(() => void vi.unstubAllEnvs());

const BAD_KEY = { every: '1h', encryptTo: ['typo'] };

async function start() {
  const { store, url } = await startStore();
  const [user, folder] = [{ endpoints: url }, path.join(temporaryFolder(), 'backups')];
  const watched = async () => (await store.cluster.status()).backupDestinations ?? [];
  const names = async () => (await watched()).map(({ name }) => name);
  return { folder, names, store, user, watched };
}

test.for<BackupOptions>([
  BAD_KEY,
  { every: 'hourly' },
  { every: '1h', keep: '0' },
  { every: '1h', retain: '7d' },
  { follow: true, encryptTo: ['typo'] },
  { follow: true, retain: 'long' },
  { follow: true, keep: '3' },
  { follow: true, force: true },
])('a schedule that is refused for %j is watched', async (options) => {
  const { folder, user, watched } = await start();
  expect(await run(user, backup, folder, options)).toMatch(/^2: The cluster expects backups at/);
  expect(await watched()).toMatchObject([{ hasBackup: false }]);
});

test('a refused command leaves the record of a working schedule as it is', async () => {
  const { folder, store, user, watched } = await start();
  await store.maintenance.recordBackup({ everyMs: 86_400_000, destination: 'daily' });
  expect(await run(user, backup, folder, { name: 'daily', ...BAD_KEY })).toMatch(/^2: /);
  expect(await watched()).toMatchObject([{ hasBackup: true, everyMs: 86_400_000 }]);
});

test('a single backup, or a schedule without a valid name, is not watched', async () => {
  const { folder, user, watched } = await start();
  expect(await run(user, backup, folder, { encryptTo: ['typo'] })).toMatch(/^2: /);
  expect(await run(user, backup, '', BAD_KEY)).toMatch(/^2: /);
  expect(await run(user, backup, folder, { every: '1h', name: '' })).toMatch(/^2: .*--name/);
  expect(await watched()).toEqual([]);
});

test('in a container, each volume at a path has one record, from before it is writable', async () => {
  vi.stubEnv('KUBERNETES_SERVICE_HOST', '127.0.0.1');
  const { folder, names, user } = await start();
  const namesAfterStart = () => run(user, backup, folder, BAD_KEY).then(names);
  writeFileSync(folder, 'not a folder');
  expect(await namesAfterStart()).toEqual([`${folder}/`]);
  rmSync(folder);
  const first = await namesAfterStart();
  expect(first).toEqual([expect.stringMatching(/^volume-\w+:\/.*backups\/$/)]);
  expect(await namesAfterStart()).toEqual(first);
  renameSync(folder, `${folder}-of-another-machine`);
  expect(await namesAfterStart()).toHaveLength(2);
  await run(user, retire, folder, {});
  expect(await names()).toEqual(first);
});
