/** Restores a backup as a new cluster (new-cluster.ts). */
import { existsSync, rmdirSync } from 'node:fs';
import { StorageError } from '../database/storage-error.ts';
import { type ByteStream, type CheckedBackup, withBackup } from '../state/backup-streams.ts';
import {
  emptyAgain,
  makeNewCluster,
  type NewCluster,
  type NewClusterOptions,
  refuseNonEmpty,
} from './new-cluster.ts';
import { fillState } from './new-state.ts';

export interface RestoreOptions extends Omit<NewClusterOptions, 'epoch' | 'nowMs'> {
  /** Opens the backup. Called once for each replica. */
  readonly open: () => ByteStream;
}

export const NEEDS_EMPTY = 'a backup can only be restored into an empty directory';

/** The backup is verified as it is read. On failure, what was written is removed. */
export function restoreBackup({
  open,
  ...options
}: RestoreOptions): Promise<NewCluster & CheckedBackup> {
  const directories = [options, ...(options.others ?? [])].map(({ dataDir }) => dataDir);
  return withBackup(open(), async ({ content, head }) => {
    for (const dataDir of directories) refuseNonEmpty(dataDir, NEEDS_EMPTY);
    const created = directories.filter((dataDir) => !existsSync(dataDir));
    let filled = 0;
    try {
      const place = { ...options, epoch: head.epoch + 1, nowMs: Date.now() };
      const made = await makeNewCluster(place, (database, identity) => {
        filled += 1;
        if (filled === 1) return fillState(database, identity, content);
        return withBackup(open(), (again) => {
          const isSame = again.head.slot === head.slot && again.head.clusterId === head.clusterId;
          if (!isSame) throw new StorageError('the backup was replaced while it was being read');
          return fillState(database, identity, again.content);
        });
      });
      return { ...made, head, keys: content.keys };
    } catch (error) {
      // Clean up only if we locked the directories. Before that, another process may own them.
      if (filled === 0) throw error;
      for (const dataDir of directories) emptyAgain(dataDir);
      for (const dataDir of created) rmdirSync(dataDir);
      throw error;
    }
  });
}
