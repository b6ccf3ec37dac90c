/**
 * How much free space a disk has for this user. `statfs` counts blocks of `f_frsize` bytes. On most
 * file systems `f_bsize` has the same value, but not on virtiofs and other FUSE file systems. There
 * it is the preferred transfer size, and using it gives 256 times the actual free space.
 *
 * Node reports `frsize` from 24.16 on. For older versions `df` is asked once for the size of the
 * file system, which gives the block size. No file under /proc has it, and Node has no other call
 * for it.
 */
import { execFile } from 'node:child_process';
import { statfs } from 'node:fs/promises';
import { promisify } from 'node:util';
import { z } from 'zod';

/** The result of `statfs`. Only newer versions of Node include `frsize`. */
export interface BlockCounts {
  readonly bsize: number;
  readonly frsize?: number | undefined;
  readonly blocks: number;
  readonly bavail: number;
  /** Inodes. Both are 0 on a file system that has no limit for them. */
  readonly files: number;
  readonly ffree: number;
}

export interface FreeSpaceSources {
  readonly countBlocks: (path: string) => Promise<BlockCounts>;
  /** Returns the output of `df -Pk PATH`. */
  readonly askDf: (path: string) => Promise<string>;
}

const DF_MS = 5_000;
const BYTES_PER_KIB = 1024;
/** Space without an inode is of no use, so no more than this counts for each free one. */
const BYTES_PER_INODE = 16 * 1024 * 1024;
/** Captures the total size in a line of `df` output. The device name may contain spaces. */
const DF_SIZE = /\s(\d+)\s+\d+\s+-?\d+\s+(?:\d+%|-)\s/;

const countsSchema = z.object({
  bsize: z.number(),
  frsize: z.number().optional(),
  blocks: z.number(),
  bavail: z.number(),
  files: z.number(),
  ffree: z.number(),
});

const SYSTEM: FreeSpaceSources = {
  countBlocks: async (path) => countsSchema.parse(await statfs(path)),
  async askDf(path) {
    const env = { PATH: process.env['PATH'], LC_ALL: 'C' };
    const options = { env, timeout: DF_MS, killSignal: 'SIGKILL' } as const;
    return (await promisify(execFile)('df', ['-Pk', path], options)).stdout;
  },
};

/** Returns a function that measures the disk that holds `path`. */
export function freeSpaceOf(path: string, sources = SYSTEM): () => Promise<number> {
  let blockBytes: number | undefined;
  return async () => {
    const counts = await sources.countBlocks(path);
    blockBytes ??= counts.frsize ?? (await blockBytesByDf(path, counts, sources));
    const inodes = counts.files > 0 ? counts.ffree : Infinity;
    return Math.min(Math.floor(counts.bavail * blockBytes), inodes * BYTES_PER_INODE);
  };
}

/** Falls back to `f_bsize` if there is no `df` or it does not know the size. */
async function blockBytesByDf(
  path: string,
  { blocks, bsize }: BlockCounts,
  { askDf }: FreeSpaceSources,
): Promise<number> {
  try {
    const [, size] = DF_SIZE.exec(await askDf(path)) ?? [];
    const bytes = Number(size) * BYTES_PER_KIB;
    return bytes > 0 && blocks > 0 ? bytes / blocks : bsize;
  } catch {
    return bsize;
  }
}
