/** Restores a backup as a new cluster (new-cluster.ts). */
import { StorageError } from '../storage/database/storage-error.ts';
import { type ByteStream, type CheckedBackup, withBackup } from './backup-streams.ts';
import {
  makeNewCluster,
  type NewCluster,
  type NewClusterOptions,
} from '../storage/directory/new-cluster.ts';
import { fillState } from '../storage/directory/new-state.ts';

export interface RestoreOptions extends Omit<NewClusterOptions, 'epoch' | 'nowMs' | 'sourceLevel'> {
  /** Opens the backup. Called once for each replica. */
  readonly open: () => ByteStream;
}

/** The backup is verified as it is read. On failure, what was written is removed. */
export function restoreBackup({
  open,
  ...options
}: RestoreOptions): Promise<NewCluster & CheckedBackup> {
  return withBackup(open(), async ({ content, head, level }) => {
    let filled = 0;
    const place = { ...options, epoch: head.epoch + 1, nowMs: Date.now(), sourceLevel: level };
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
  });
}
