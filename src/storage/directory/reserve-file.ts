/**
 * Reserve (ballast) files hold disk space that can be released in an emergency. They contain random
 * bytes, because zeros take almost no space on a compressing or deduplicating file system.
 */
import { randomFill } from 'node:crypto';
import { existsSync } from 'node:fs';
import { open, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freeSpaceOf } from './free-space.ts';

/** Reserve file that is released when the disk counts as full, so that deletes have space. */
export const DELETE_RESERVE = 'reserve';
/** Reserve file for the next startup. Kept on a full disk, so nothing else can take its space. */
export const START_RESERVE = 'start-reserve';

/** Disk space for flushing two of LevelDB's journals at startup. Those of 0.8.0 have 16 MiB. */
const START_BYTES = 32 * 1024 * 1024;
const OWNER_ONLY = 0o600;
const PIECE_BYTES = 1024 * 1024;
/** Bytes to sample to detect a zero-filled reserve file, which earlier versions wrote. */
const SAMPLE_BYTES = 64;

const fillAtRandom = promisify<Uint8Array, Uint8Array>(randomFill);

/** Deletes the reserve files if there is too little space to start. Returns whether it did. */
export async function releaseReservesForStart(root: string): Promise<boolean> {
  const paths = [DELETE_RESERVE, START_RESERVE].map((name) => join(root, name)).filter(existsSync);
  if (paths.length === 0) return false;
  // Ignore a failed `statfs` here; the disk monitor reports it.
  const freeBytes = await freeSpaceOf(root)().catch(() => Infinity);
  if (freeBytes >= START_BYTES) return false;
  for (const path of paths) await rm(path, { force: true });
  return true;
}

export class ReserveFile {
  /** Current size of the reserve file. */
  bytes = 0;
  readonly #path: string;

  constructor(root: string, name: string) {
    this.#path = join(root, name);
  }

  /** Reuses the reserve file that an earlier process left, unless it is zero-filled. */
  async adopt(): Promise<void> {
    if (await isOfZeros(this.#path)) await rm(this.#path);
    this.bytes = await sizeOf(this.#path);
  }

  async release(): Promise<void> {
    if (this.bytes === 0) return;
    await rm(this.#path, { force: true });
    this.bytes = 0;
  }

  /** Grows the file to this size. It writes real data, because a sparse file occupies no space. */
  async take(bytes: number, isCancelled: () => boolean): Promise<void> {
    if (this.bytes >= bytes) return;
    const file = await open(this.#path, 'a', OWNER_ONLY);
    try {
      const piece = new Uint8Array(PIECE_BYTES);
      for (let left = bytes - this.bytes; left > 0 && !isCancelled(); left -= piece.length) {
        await fillAtRandom(piece);
        await file.write(piece, 0, Math.min(left, piece.length));
      }
      await file.sync();
    } finally {
      await file.close();
      this.bytes = await sizeOf(this.#path);
    }
  }
}

async function sizeOf(path: string): Promise<number> {
  try {
    return (await stat(path)).size;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return 0;
    throw error;
  }
}

/** Whether the file's first bytes are all zeros. False if it is missing or empty. */
async function isOfZeros(path: string): Promise<boolean> {
  if ((await sizeOf(path)) === 0) return false;
  const file = await open(path, 'r');
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(SAMPLE_BYTES), 0, SAMPLE_BYTES, 0);
    return buffer.subarray(0, bytesRead).every((byte) => byte === 0);
  } finally {
    await file.close();
  }
}
