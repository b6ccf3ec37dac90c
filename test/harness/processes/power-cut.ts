/**
 * Simulates a power cut. Each file loses unsynced data, and keeps synced data. Creates, renames and
 * unlinks since the last fsync may be rolled back. As on ext4, an fsync of any file makes all
 * earlier directory operations durable.
 */
import {
  closeSync,
  existsSync,
  linkSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { unreachable } from '../../../src/runtime/assert.ts';
import {
  FILE_BYTES,
  FILE_PATH_AT,
  FILES,
  PAGE_BYTES,
  SAVED_PAGES,
} from '../../../src/dev/shim/layout.ts';
import { type NameChange, unsyncedNames } from './unsynced-names.ts';
import type { Shim, ShimState } from '../../../src/dev/shim/shim.ts';

export interface CutOptions {
  /**
   * How much unsynced data the power cut loses. `all` loses everything, and `random` a random part,
   * including single sectors. `torn` truncates each file's last write at a sector boundary.
   */
  readonly mode: 'all' | 'random' | 'torn';
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
}

interface FileState {
  readonly index: number;
  readonly path: string;
  readonly synced: number;
  readonly lastAt: number;
  readonly savedPages: bigint;
}

/** The units that a disk writes atomically: a sector or a page. */
const SECTORS = [512, 4096] as const;
const LOST_SECTOR_CHANCE = 0.3;

/** Call it after the process was killed. Returns a description of the loss. */
export function cutPowerOf(shim: Shim, options: CutOptions): string {
  const { state } = shim;
  let lost = 0;
  let touched = 0;
  for (const file of filesOf(state.table)) {
    const bytes = cutFile(state, file, options);
    lost += bytes;
    if (bytes > 0) touched += 1;
  }
  const names = undoNames(state, options);
  shim.forget();
  return `${lost} bytes of ${touched} files and ${names} changes of names were lost`;
}

function filesOf(table: Buffer): readonly FileState[] {
  return Array.from({ length: FILES }, (_, index) => index)
    .filter((index) => table.readUInt32LE(index * FILE_BYTES) !== 0)
    .map((index) => {
      const entry = table.subarray(index * FILE_BYTES, (index + 1) * FILE_BYTES);
      const path = entry.subarray(FILE_PATH_AT);
      return {
        index,
        path: path.subarray(0, path.indexOf(0)).toString(),
        synced: Number(entry.readBigUInt64LE(16)),
        lastAt: Number(entry.readBigUInt64LE(24)),
        savedPages: entry.readBigUInt64LE(40),
      };
    });
}

/** Discards unsynced data from one file, and returns how many bytes were lost. */
function cutFile(state: ShimState, file: FileState, options: CutOptions): number {
  const path = join(state.directory, file.path);
  const status = statSync(path, { throwIfNoEntry: false });
  if (status === undefined || !status.isFile()) return 0;
  const restored = restorePages(state, file, options);
  const { size } = status;
  if (size <= file.synced) return restored;
  const left = lengthLeft(file, size, options);
  if (options.mode === 'random') loseSectors(path, file.synced, left, options.random);
  truncateSync(path, left);
  return restored + size - left;
}

function lengthLeft(file: FileState, size: number, { mode, random }: CutOptions): number {
  switch (mode) {
    case 'all':
      return file.synced;
    case 'random':
      return file.synced + Math.floor(random() * (size - file.synced + 1));
    case 'torn':
      return tornLength(Math.max(file.synced, Math.min(file.lastAt, size)), size, random);
    default:
      return unreachable(mode);
  }
}

function tornLength(from: number, size: number, random: () => number): number {
  const sector = SECTORS[random() < 0.5 ? 0 : 1];
  const border = Math.floor((from + random() * (size - from)) / sector) * sector;
  return Math.max(from, border);
}

/** Zeroes random sectors, as if the file's new length had reached the disk but its data had not. */
function loseSectors(path: string, from: number, to: number, random: () => number): void {
  const [sector] = SECTORS;
  const file = openSync(path, 'r+');
  try {
    for (let at = Math.ceil(from / sector) * sector; at + sector <= to; at += sector) {
      if (random() < LOST_SECTOR_CHANCE) writeSync(file, Buffer.alloc(sector), 0, sector, at);
    }
  } finally {
    closeSync(file);
  }
}

/** Rolls back a file's unsynced page overwrites: all, some or none, depending on `mode`. */
function restorePages(state: ShimState, file: FileState, { mode, random }: CutOptions): number {
  if (mode === 'torn') return 0;
  let restored = 0;
  for (let page = 0; page < SAVED_PAGES; page += 1) {
    if ((file.savedPages & (1n << BigInt(page))) === 0n) continue;
    if (mode === 'random' && random() < 0.5) continue;
    const saved = readFileSync(join(state.folder, 'pages', `${file.index}-${page}`));
    const open = openSync(join(state.directory, file.path), 'r+');
    writeSync(open, saved, 0, saved.length, page * PAGE_BYTES);
    closeSync(open);
    restored += saved.length;
  }
  return restored;
}

/**
 * Undoes unsynced creates, renames and unlinks, newest first, for as long as the old files are
 * available. Returns how many were undone.
 */
function undoNames(state: ShimState, { mode, random }: CutOptions): number {
  const changes = state.isJournalBroken ? [] : unsyncedNames(state.folder);
  const counts = { all: changes.length, torn: 0, random: below(changes.length + 1, random) };
  const last = changes.toReversed().slice(0, counts[mode]);
  const stop = last.findIndex((change) => !canBeUndone(change));
  const undone = stop === -1 ? last : last.slice(0, stop);
  for (const change of undone) undoName(state, change);
  return undone.length;
}

function below(limit: number, random: () => number): number {
  return Math.floor(random() * limit);
}

/** Whether a directory operation can be undone: any file it removed must have been preserved. */
function canBeUndone(change: NameChange): boolean {
  switch (change.type) {
    case 'create':
      return true;
    case 'rename':
      return change.kept !== undefined || change.synced === undefined;
    case 'unlink':
      return change.kept !== undefined;
    default:
      return unreachable(change);
  }
}

/** Undoes a create, rename or unlink. Recreates a deleted (thus empty) parent directory. */
function undoName(state: ShimState, change: NameChange): void {
  const path = join(state.directory, change.path);
  if (change.type === 'create') return rmSync(path, { force: true });
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  if (change.type === 'rename' && existsSync(path)) {
    renameSync(path, join(state.directory, change.from));
  }
  if (change.kept === undefined) return;
  const kept = join(state.folder, 'kept', String(change.kept));
  if (!existsSync(kept) || existsSync(path)) return;
  if (change.synced !== undefined && statSync(kept).size > change.synced) {
    truncateSync(kept, change.synced);
  }
  linkSync(kept, path);
}
