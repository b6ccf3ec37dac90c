/**
 * Measures the free space of the disk that holds a data directory. Below the soft watermark the
 * level is `low` and the operator is warned. Below the hard one it is `full`, and the cluster
 * accepts no more writes that need space (replica/disk-pressure.ts).
 *
 * A reserve file occupies some of the disk. It is deleted when the disk is full, so that deletes,
 * and LevelDB's merging afterwards, still have space. It is created again when there is enough. The
 * reserve counts as free space, so deleting it does not change the level. It holds random bytes,
 * because a file system that compresses or deduplicates would hardly store a file of zeros.
 */
import { randomFill } from 'node:crypto';
import { open, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { toError } from '../../config/unknown-values.ts';
import type { RoomLevel } from '../../paxos/messages.ts';
import { roomLevelOf, type Watermarks } from '../watermarks.ts';
import { freeSpaceOf } from './free-space.ts';

export interface DiskMarks extends Watermarks {
  /** Below `hardBytes`. 0 means no reserve. */
  readonly reserveBytes: number;
}

export interface DiskMonitorOptions {
  readonly marks: DiskMarks;
  /** Free bytes for this user. By default those of the disk that holds the path. */
  readonly freeBytes?: () => Promise<number>;
  /** Called if the disk cannot be measured. The level then stays as it was. */
  readonly onFailed: (error: Error) => void;
}

const POLL_MS = 500;
const OWNER_ONLY = 0o600;
const PIECE_BYTES = 1024 * 1024;
/** Enough to recognise a reserve of zeros, which earlier versions wrote. */
const SAMPLE_BYTES = 64;

const fillAtRandom = promisify<Uint8Array, Uint8Array>(randomFill);

/** Takes a first measurement before it resolves. */
export async function openDiskMonitor(
  path: string,
  options: DiskMonitorOptions,
): Promise<DiskMonitor> {
  const monitor = new DiskMonitor(path, options);
  await monitor.start();
  return monitor;
}

export class DiskMonitor {
  /** Space that does not count as free, because it is needed even if no client writes any more. */
  neededBytes = (): number => 0;
  /** As `df` shows it. `undefined` until it could be measured. */
  measuredBytes: number | undefined;
  readonly #path: string;
  readonly #options: DiskMonitorOptions;
  readonly #freeBytes: () => Promise<number>;
  #level: RoomLevel = 'ok';
  #reservedBytes = 0;
  #roomBytes = Number.MAX_SAFE_INTEGER;
  #timer: NodeJS.Timeout | undefined;
  #polling: Promise<void> = Promise.resolve();
  #isClosed = false;

  /** Use `openDiskMonitor`. */
  constructor(path: string, options: DiskMonitorOptions) {
    this.#path = path;
    this.#options = options;
    this.#freeBytes = options.freeBytes ?? freeSpaceOf(path);
  }

  get level(): RoomLevel {
    return this.#level;
  }

  /** How much can be written before the disk is about to count as full. */
  get spareBytes(): number {
    const { hardBytes } = this.#options.marks;
    return Math.max(0, this.#roomBytes - hardBytes - Math.floor(hardBytes / 8));
  }

  async start(): Promise<void> {
    if (await isOfZeros(this.#reserve)) await rm(this.#reserve);
    this.#reservedBytes = await sizeOf(this.#reserve);
    await this.#poll();
    this.#schedule();
  }

  /** Keeps the reserve file. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#polling;
  }

  get #reserve(): string {
    return join(this.#path, 'reserve');
  }

  #schedule(): void {
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => {
      this.#polling = this.#poll().then(() => this.#schedule());
    }, POLL_MS);
    this.#timer.unref();
  }

  async #poll(): Promise<void> {
    const { marks, onFailed } = this.#options;
    try {
      this.measuredBytes = await this.#freeBytes();
      const freeBytes = this.measuredBytes + this.#reservedBytes;
      const roomBytes = Math.max(0, freeBytes - this.neededBytes());
      this.#level = roomLevelOf(roomBytes, this.#level, marks);
      this.#roomBytes = roomBytes;
      if (this.#level === 'full') await this.#releaseReserve();
      else if (this.#reservedBytes < marks.reserveBytes) await this.#takeReserve();
    } catch (error) {
      onFailed(toError(error));
    }
  }

  async #releaseReserve(): Promise<void> {
    if (this.#reservedBytes === 0) return;
    await rm(this.#reserve, { force: true });
    this.#reservedBytes = 0;
  }

  /**
   * Writes real data, because a sparse file would occupy no space. Each piece gets new random
   * bytes.
   */
  async #takeReserve(): Promise<void> {
    const file = await open(this.#reserve, 'w', OWNER_ONLY);
    try {
      const piece = new Uint8Array(PIECE_BYTES);
      let left = this.#options.marks.reserveBytes;
      for (; left > 0 && !this.#isClosed; left -= piece.length) {
        await fillAtRandom(piece);
        await file.write(piece, 0, Math.min(left, piece.length));
      }
      await file.sync();
    } finally {
      await file.close();
      this.#reservedBytes = await sizeOf(this.#reserve);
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

/** Looks only at the start of the file. False if there is none. */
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
