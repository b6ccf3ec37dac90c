/** Reads a small file of the data directory that may be missing. */
import { readFileSync } from 'node:fs';
import { isMediaError } from '../database/storage-error.ts';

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
