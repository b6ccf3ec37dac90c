/**
 * A partly fetched state of a peer can be fetched again, so it is the first thing to delete on a
 * full disk.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { canMount, SmallDisk } from '../../harness/torture/small-disk.ts';
import {
  type DirectoryOptions,
  openDataDirectory,
} from '../../../src/storage/directory/data-directory.ts';
import type { Database } from '../../../src/storage/database/database.ts';
import { write } from '../calls.ts';

const MIB = 1024 * 1024;
const LIMIT_MS = 10_000;
const STAGED = 'state-1';

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), 'synod-no-room-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

async function openAndClose(root: string, more: Partial<DirectoryOptions> = {}): Promise<void> {
  const directory = await openDataDirectory(root, { replicaId: 1, ...more });
  await directory.close();
}

async function pullSome(root: string): Promise<void> {
  const directory = await openDataDirectory(root, { replicaId: 1 });
  const staged = await new Promise<Database>((resolve, reject) => {
    directory.states.open(true, (error, database) => {
      if (database === undefined) reject(error ?? new Error('nothing opened'));
      else resolve(database);
    });
  });
  await write(staged, [{ key: Buffer.from('k'), value: Buffer.alloc(2 * MIB) }]);
  await directory.close();
}

it('a partly fetched state is kept between starts if there is space, and deleted if there is little', async () => {
  const root = join(folder(), 'data');
  await pullSome(root);
  await openAndClose(root, { minFreeBytes: 1 });
  expect(existsSync(join(root, STAGED))).toBe(true);
  await openAndClose(root, { minFreeBytes: Number.MAX_SAFE_INTEGER });
  expect(existsSync(join(root, STAGED))).toBe(false);
});

it('a partly fetched state is deleted before the log fails to open on a full disk', async ({
  skip,
}) => {
  skip(!canMount(), 'this host cannot mount a tmpfs');
  const root = join(folder(), 'data');
  const disk = new SmallDisk(root, 64 * MIB);
  onTestFinished(() => disk.remove());
  await pullSome(root);
  await disk.fill(LIMIT_MS);
  await openAndClose(root);
  expect(existsSync(join(root, STAGED))).toBe(false);
});
