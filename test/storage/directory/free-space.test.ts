/**
 * Free space must be counted in the blocks that `statfs` means, whatever Node reports about their
 * size.
 */
import { spawnSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { type BlockCounts, freeSpaceOf } from '../../../src/storage/directory/free-space.ts';

/** A bind mount of Docker Desktop: 460 GiB, of which 100 GiB are free. */
const VIRTIOFS = { bsize: 1_048_576, blocks: 120_586_240, bavail: 26_214_400, files: 0, ffree: 0 };
const FREE = 100 * 1024 ** 3;
const HEAD = 'Filesystem     1024-blocks      Used Available Capacity Mounted on\n';

function space(counts: BlockCounts, df: string | Error) {
  const asked: string[] = [];
  const free = freeSpaceOf('/data', {
    countBlocks: () => Promise.resolve(counts),
    askDf(path) {
      asked.push(path);
      return df instanceof Error ? Promise.reject(df) : Promise.resolve(df);
    },
  });
  return { free, asked };
}

test('does not ask df if Node reports the block size', async () => {
  const { asked, free } = space({ ...VIRTIOFS, frsize: 4096 }, new Error('not to be asked'));
  expect(await free()).toBe(FREE);
  expect(asked).toEqual([]);
});

test.each([
  [0, 0],
  [4, 64 * 1024 ** 2],
  [1_000_000, FREE],
])('%i free inodes leave %i bytes', async (ffree, bytes) => {
  const counts = { ...VIRTIOFS, frsize: 4096, files: 2_000_000, ffree };
  expect(await space(counts, '').free()).toBe(bytes);
});

test.each([
  ['virtiofs', `${HEAD}run/host_mark       482344960 377487360 104857600      79% /data\n`],
  ['a name with spaces', `${HEAD}//nas/My Share 2 482344960 377487360 104857600 79% /data\n`],
  ['a long name', `${HEAD}nas.example.com:/export\n   482344960 377487360 104857600 79% /data\n`],
  ['more used than there is', `${HEAD}pool 482344960 582344960 -1 100% /data 7\n`],
])('asks df once if Node does not report it: %s', async (_name, df) => {
  const { asked, free } = space(VIRTIOFS, df);
  expect([await free(), await free()]).toEqual([FREE, FREE]);
  expect(asked).toEqual(['/data']);
});

test('falls back to f_bsize without df, or if df does not know the size', async () => {
  const none = space({ ...VIRTIOFS, bsize: 4096 }, new Error('spawn df ENOENT'));
  expect(await none.free()).toBe(FREE);
  const silent = space({ ...VIRTIOFS, bsize: 4096 }, `${HEAD}fuse - - - - /data\n`);
  expect(await silent.free()).toBe(FREE);
  const empty = space(
    { ...VIRTIOFS, bsize: 4096, blocks: 0, bavail: 0 },
    `${HEAD}fuse 0 0 0 - /data\n`,
  );
  expect(await empty.free()).toBe(0);
});

test('agrees with df on this machine', async () => {
  const df = spawnSync('df', ['-Pk', tmpdir()], { encoding: 'utf8' }).stdout;
  const available = Number(/(\d+)\s+\d+%/.exec(df)?.[1]) * 1024;
  const { bavail, blocks } = statfsSync(tmpdir());
  expect(bavail).toBeLessThanOrEqual(blocks);
  const found = await freeSpaceOf(tmpdir())();
  expect(Math.abs(found - available)).toBeLessThan(0.05 * available);
});
