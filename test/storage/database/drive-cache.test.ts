/** On macOS, a synced write is done only once a sync of Node's has followed that of LevelDB. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openLevelDatabase } from '../../../src/storage/database/level-database.ts';
import { DiskFullError, StorageError } from '../../../src/storage/database/storage-error.ts';
import { until } from '../../support/until.ts';

async function openOn(platform: NodeJS.Platform) {
  const folder = mkdtempSync(join(tmpdir(), 'synod-drive-cache-'));
  const handle = await open(folder, 'r');
  const prototype: typeof handle = Object.getPrototypeOf(handle);
  await handle.close();
  const nodeSync = vi.spyOn(prototype, 'sync');
  const pretence = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
  const database = await openLevelDatabase(folder);
  pretence.mockRestore();
  onTestFinished(async () => {
    nodeSync.mockRestore();
    await database.close();
    rmSync(folder, { recursive: true });
  });
  const write = (text: string, sync = true) =>
    new Promise<Error | undefined>((done) =>
      database.write([{ key: Buffer.from(text), value: Buffer.of(1) }], { sync }, done),
    );
  const journal = () =>
    readFileSync(join(folder, `${readdirSync(folder).find((name) => name.endsWith('.log'))}`));
  return { journal, nodeSync, write };
}

test('a write is done after the sync of Node, which begins after that of LevelDB', async () => {
  const { journal, nodeSync, write } = await openOn('darwin');
  expect(nodeSync).toHaveBeenCalledTimes(1);
  const steps: string[] = [];
  let finish: (() => void) | undefined;
  nodeSync.mockImplementationOnce(() => {
    steps.push(journal().includes('a vote') ? 'sync after the write' : 'sync too early');
    return new Promise((resolve) => (finish = resolve));
  });
  const written = write('a vote').then((error) => steps.push(`done: ${error}`));
  await until(() => finish !== undefined);
  await write('needs no sync', false);
  steps.push('sync returns');
  finish?.();
  await written;
  expect(steps).toEqual(['sync after the write', 'sync returns', 'done: undefined']);
  expect(nodeSync).toHaveBeenCalledTimes(2);
});

test('a failed sync is a failed disk, and no later one is trusted', async () => {
  const { nodeSync, write } = await openOn('darwin');
  nodeSync.mockRejectedValueOnce(new Error('EIO: i/o error, fsync'));
  for (const error of [await write('first'), await write('second')]) {
    expect(error).toBeInstanceOf(StorageError);
    expect(error).not.toBeInstanceOf(DiskFullError);
    expect(error?.message).toContain('EIO');
  }
});

test('Linux needs no second sync', async () => {
  const { nodeSync, write } = await openOn('linux');
  expect(await write('a vote')).toBe(undefined);
  expect(nodeSync).not.toHaveBeenCalled();
});
