/**
 * Writes small files atomically: either the whole file exists or none of it, even after a power
 * failure.
 */
import {
  closeSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isMediaError } from '../database/storage-error.ts';

const OWNER_ONLY = 0o600;
const OWNER_ONLY_DIRECTORY = 0o700;

/** Atomically creates or replaces a file and fsyncs it, so that it survives a power failure. */
export function writeDurableFile(path: string, text: string): void {
  const temporary = `${path}.tmp`;
  const file = openSync(temporary, 'w', OWNER_ONLY);
  try {
    writeFileSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
  renameSync(temporary, path);
  syncDirectory(dirname(path));
}

/**
 * Replaces a file by rename, without fsync. After a power failure it may contain anything, so use
 * this only for files that the replica can do without.
 */
export function writeWholeFile(path: string, text: string): void {
  const temporary = `${path}.tmp`;
  writeFileSync(temporary, text, { mode: OWNER_ONLY });
  renameSync(temporary, path);
}

/** Returns `undefined` for a missing file, and '' on a media error so that it counts as damaged. */
export function readFileIfThere(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    if (isMediaError(error)) return '';
    throw error;
  }
}

/** Creates a directory and any missing parents, and fsyncs their directory entries. */
export function makeDurableDirectory(path: string, sync = syncDirectory): void {
  const highest = mkdirSync(path, { recursive: true, mode: OWNER_ONLY_DIRECTORY });
  if (highest === undefined) return;
  const end = dirname(resolve(highest));
  let above = dirname(resolve(path));
  for (; above !== end && above !== dirname(above); above = dirname(above)) sync(above);
  sync(end);
}

/** Fsyncs a directory, which makes its entries durable. */
export function syncDirectory(path: string): void {
  const directory = openSync(path, 'r');
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}
