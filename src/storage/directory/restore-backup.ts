/** Checks backups, and restores them as a new cluster of one replica (new-cluster.ts). */
import { existsSync, rmdirSync, statSync } from 'node:fs';
import { type BackupHead, readBackup } from '../state/backup-file.ts';
import { ItemStream } from '../state/item-stream.ts';
import { inputStream, isStandardInput } from './input-stream.ts';
import {
  emptyAgain,
  makeNewCluster,
  type NewCluster,
  type NewClusterOptions,
  refuseNonEmpty,
} from './new-cluster.ts';
import { fillState } from './new-state.ts';

export interface RestoreOptions extends Omit<NewClusterOptions, 'epoch' | 'nowMs'> {
  /** Path of the backup, or `-` for standard input. May be gzipped. */
  readonly file: string;
}

export interface CheckedBackup {
  readonly head: BackupHead;
  /** Number of client keys in the backup. */
  readonly keys: number;
}

const NEEDS_EMPTY = 'a backup can only be restored into an empty directory';

/**
 * Restores a backup as a new cluster. A file is verified before anything is written. A pipe can be
 * read only once, so it is verified during the restore, and the output is removed on failure.
 * Rejects with a descriptive error.
 */
export async function restoreBackup({
  file,
  ...options
}: RestoreOptions): Promise<NewCluster & CheckedBackup> {
  const { dataDir } = options;
  refuseNonEmpty(dataDir, NEEDS_EMPTY);
  const isFile = !isStandardInput(file) && statSync(file, { throwIfNoEntry: false })?.isFile();
  if (isFile === true) await checkBackup(inputStream(file));
  const stream = inputStream(file);
  const isNew = !existsSync(dataDir);
  let isBegun = false;
  try {
    const { content, head } = await openBackup(stream);
    // Check the directory again, because reading from a pipe may have blocked for a long time.
    refuseNonEmpty(dataDir, NEEDS_EMPTY);
    const place = { ...options, epoch: head.epoch + 1, nowMs: Date.now() };
    const made = await makeNewCluster(place, (database, identity) => {
      isBegun = true;
      return fillState(database, identity, content);
    });
    return { ...made, head, keys: content.keys };
  } catch (error) {
    // Clean up only if we locked the directory. Before that, it may belong to another process.
    if (isBegun) emptyAgain(dataDir);
    if (isBegun && isNew) rmdirSync(dataDir);
    throw error;
  } finally {
    await stream.return();
  }
}

/** Verifies a whole backup. Rejects with a `StorageError` if it is damaged or incomplete. */
export async function checkBackup(stream: AsyncGenerator<Buffer, void>): Promise<CheckedBackup> {
  try {
    const { content, head } = await openBackup(stream);
    while ((await content.items.next()).done !== true);
    return { head, keys: content.keys };
  } finally {
    await stream.return();
  }
}

async function openBackup(
  stream: AsyncIterable<Buffer>,
): Promise<{ readonly head: BackupHead; readonly content: ItemStream }> {
  const { frames, head } = await readBackup(stream);
  return { head, content: new ItemStream('backup', head.slot, frames) };
}
