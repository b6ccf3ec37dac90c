/** The size of the state on the disk, which etcd's clients know as the size of the database. */
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../runtime/clock.ts';
import { stateNumberOf } from '../../storage/state/state-directories.ts';

/** How long a measured size is cached. */
const FRESH_MS = 1000;

export function stateSizeIn(dataDir: string, clock: Clock): () => Promise<number> {
  let last: { readonly atMs: number; readonly bytes: Promise<number> } | undefined;
  return () => {
    const atMs = clock.nowMs();
    if (last === undefined || atMs - last.atMs > FRESH_MS) last = { atMs, bytes: measure(dataDir) };
    return last.bytes;
  };
}

/** Sums the sizes of the state files. A file that has vanished or is unreadable counts as 0. */
async function measure(dataDir: string): Promise<number> {
  let bytes = 0;
  for (const name of await namesIn(dataDir)) {
    if (stateNumberOf(name) === undefined) continue;
    bytes += await bytesIn(join(dataDir, name));
  }
  return bytes;
}

async function bytesIn(folder: string): Promise<number> {
  let bytes = 0;
  for (const name of await namesIn(folder)) {
    const found = await stat(join(folder, name)).catch(() => undefined);
    bytes += found?.isDirectory() === true ? await bytesIn(join(folder, name)) : (found?.size ?? 0);
  }
  return bytes;
}

function namesIn(folder: string): Promise<readonly string[]> {
  return readdir(folder).catch(() => []);
}
