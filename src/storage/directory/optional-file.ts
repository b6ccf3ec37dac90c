/** Reads a small file of the data directory that may be missing. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { isMediaError } from '../database/storage-error.ts';

/** Returns `undefined` for a missing file, and '' on a media error so that it counts as damaged. */
export function readFileIfThere(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    if (!isMediaError(error)) throw error;
    // The error may be that of the lookup. A listing needs only the directory, unlike `stat`.
    return readdirSync(dirname(path)).includes(basename(path)) ? '' : undefined;
  }
}
