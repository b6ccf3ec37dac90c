/**
 * Tells whether a disk that was full has room for a start again. It writes instead of asking
 * `statfs`, which knows neither this user's quota nor whether it may use the reserved blocks.
 */
import { randomBytes } from 'node:crypto';
import { type FileHandle, open, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { makeDurableDirectory } from '../../runtime/durable-directory.ts';
import { isDiskFullError } from '../database/storage-error.ts';

/** A start creates a few files for each database, so it needs inodes as well as bytes. */
const FILES = 16;
/** Room for the first writes, until the disk monitor has been heard. */
const MARGIN_BYTES = 1024 * 1024;
const OWNER_ONLY = 0o600;

/** Rejects if the disk fails for another reason than a lack of room. */
export async function hasRoomForStart(root: string): Promise<boolean> {
  const path = join(root, 'room');
  const files: FileHandle[] = [];
  try {
    makeDurableDirectory(root);
    const piece = randomBytes(Math.ceil(((await journalBytes(root)) + MARGIN_BYTES) / FILES));
    while (files.length < FILES) {
      const file = await open(path, 'w', OWNER_ONLY);
      files.push(file);
      // Without a name, the file takes its room only for as long as it is open.
      await rm(path);
      await file.writeFile(piece);
      await file.datasync();
    }
    return true;
  } catch (error) {
    if (isDiskFullError(error)) return false;
    throw error;
  } finally {
    await Promise.allSettled(files.map((file) => file.close()));
  }
}

/** LevelDB copies its journals into SSTables when it opens, one database after the other. */
async function journalBytes(root: string): Promise<number> {
  let most = 0;
  for (const database of await readdir(root)) {
    if (!/^(?:log|state(?:-\d+)?)$/.test(database)) continue;
    let bytes = 0;
    for (const name of await readdir(join(root, database)))
      if (name.endsWith('.log')) bytes += (await stat(join(root, database, name))).size;
    most = Math.max(most, bytes);
  }
  return most;
}
