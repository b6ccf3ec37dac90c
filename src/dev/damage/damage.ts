/**
 * Corrupts one file in a replica's data directory, as a bad disk would. Corruption that preserves
 * the file size may be applied to a running replica. For any other kind, stop the replica first,
 * because a memory-mapped file must not shrink.
 */
import {
  closeSync,
  existsSync,
  openSync,
  readSync,
  rmSync,
  truncateSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { unreachable } from '../../runtime/assert.ts';
import {
  type FileKind,
  type DatabaseName,
  databaseOf,
  type VictimFile,
  victimFiles,
} from './victim-file.ts';

export const LIVE_DAMAGES = ['flip', 'zero', 'copy'] as const;
export const DAMAGES = [...LIVE_DAMAGES, 'old', 'truncate', 'delete'] as const;

/**
 * `flip` flips some bits. `zero` clears a block of 4 KiB. `copy` copies a chunk of the file over
 * another one. `old` restores a chunk from an older copy of the directory. `truncate` removes some
 * bytes at the end. `delete` deletes the file.
 */
export type DamageKind = (typeof DAMAGES)[number];

export interface DamageOptions {
  readonly what: DamageKind;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  /** The kinds of file to choose from. Defaults to all. */
  readonly files?: readonly FileKind[];
  readonly database?: DatabaseName;
  /** The fraction of bits to flip (at least one bit). By default, random between 1e-5 and 1e-3. */
  readonly flips?: number;
  /** An older copy of the data directory, used to overwrite part of a file with stale data. */
  readonly olderCopy?: string;
}

const FLIPS = [1e-3, 1e-4, 1e-5] as const;
const BLOCK_BYTES = 4096;
const CHUNK_BYTES = 64 * 1024;
const BITS = 8;

/** Damages a random file and describes the damage. Throws if no file matches the options. */
export function damage(dataDir: string, options: DamageOptions): string {
  const file = drawFile(dataDir, options);
  const path = join(dataDir, file.path);
  return `${damageFile(path, file, options)} ${file.path} (${file.bytes} bytes)`;
}

function drawFile(dataDir: string, options: DamageOptions): VictimFile {
  const { files, database, olderCopy, random, what } = options;
  const fitting = victimFiles(dataDir).filter(
    (file) =>
      (files === undefined || files.includes(file.kind)) &&
      (database === undefined || databaseOf(file) === database) &&
      (what !== 'old' || (olderCopy !== undefined && existsSync(join(olderCopy, file.path)))),
  );
  // Pick the file kind first, so that a hundred SSTables do not crowd out the other kinds.
  const kinds = [...new Set(fitting.map(({ kind }) => kind))];
  const kind = kinds[below(kinds.length, random)];
  const ofKind = fitting.filter((file) => file.kind === kind);
  const file = ofKind[below(ofKind.length, random)];
  if (file === undefined)
    throw new Error(`${dataDir} does not have a file for this damage: ${what}`);
  return file;
}

/** Damages the file, and returns a description to which the caller appends the file name. */
function damageFile(path: string, file: VictimFile, options: DamageOptions): string {
  const { what, random } = options;
  switch (what) {
    case 'flip':
      return flipBits(path, file.bytes, options);
    case 'zero': {
      const at = below(Math.ceil(file.bytes / BLOCK_BYTES), random) * BLOCK_BYTES;
      const bytes = Math.min(BLOCK_BYTES, file.bytes - at);
      overwrite(path, at, Buffer.alloc(bytes));
      return `${bytes} bytes zeroed at ${at} in`;
    }
    case 'copy': {
      const bytes = 1 + below(Math.min(CHUNK_BYTES, Math.ceil(file.bytes / 2)), random);
      const [from, to] = [below(file.bytes - bytes, random), below(file.bytes - bytes, random)];
      overwrite(path, to, readAt(path, from, bytes));
      return `${bytes} bytes copied from ${from} to ${to} in`;
    }
    case 'old': {
      const at = below(Math.ceil(file.bytes / BLOCK_BYTES), random) * BLOCK_BYTES;
      const old = readAt(join(options.olderCopy ?? '', file.path), at, CHUNK_BYTES);
      overwrite(path, at, old.subarray(0, file.bytes - at));
      return `${old.length} older bytes restored at ${at} in`;
    }
    case 'truncate': {
      const bytes = 1 + below(Math.min(file.bytes, CHUNK_BYTES), random);
      truncateSync(path, file.bytes - bytes);
      return `the last ${bytes} bytes removed from`;
    }
    case 'delete':
      rmSync(path);
      return 'deleted';
    default:
      return unreachable(what);
  }
}

function flipBits(path: string, bytes: number, { random, flips }: DamageOptions): string {
  const rate = flips ?? FLIPS[below(FLIPS.length, random)] ?? 0;
  const count = Math.max(1, Math.round(bytes * BITS * rate));
  for (let flipped = 0; flipped < count; flipped += 1) {
    const at = below(bytes, random);
    const byte = readAt(path, at, 1);
    byte.writeUInt8((byte.at(0) ?? 0) ^ (1 << below(BITS, random)));
    overwrite(path, at, byte);
  }
  return `${count} ${count === 1 ? 'bit' : 'bits'} flipped in`;
}

function readAt(path: string, at: number, bytes: number): Buffer {
  const file = openSync(path, 'r');
  try {
    const read = Buffer.alloc(bytes);
    return read.subarray(0, readSync(file, read, 0, bytes, at));
  } finally {
    closeSync(file);
  }
}

function overwrite(path: string, at: number, bytes: Buffer): void {
  const file = openSync(path, 'r+');
  try {
    writeSync(file, bytes, 0, bytes.length, at);
  } finally {
    closeSync(file);
  }
}

/** Returns a random integer in [0, limit), or 0 if the limit is not positive. */
function below(limit: number, random: () => number): number {
  return Math.max(0, Math.floor(random() * limit));
}
