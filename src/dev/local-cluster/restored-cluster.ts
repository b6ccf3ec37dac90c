/** `synod dev --restore`: fills the data directories of a new local cluster from a backup. */
import { onInterruption } from '../../process/interruption.ts';
import type { NewReplica } from '../../storage/directory/new-cluster.ts';
import { drawSecret } from '../processes/secret-file.ts';
import {
  addressesOf,
  adminTokenFileOf,
  type ClusterShape,
  deleteCluster,
  planOf,
  prepareFolder,
  readShape,
} from './data-folder.ts';

/** Restores a backup into these replicas. `moment` describes the restore point. */
export type Restore = (
  first: NewReplica,
  ...others: readonly NewReplica[]
) => Promise<{ readonly moment: string; readonly isGuarded: boolean }>;

/** Returns a summary. If it fails or is interrupted, it leaves no cluster in the folder. */
export async function restoreInto(
  folder: string,
  shape: ClusterShape,
  restore: Restore,
): Promise<string> {
  if (readShape(folder) !== undefined) {
    throw new Error(`${folder} has a cluster: use another --data, or delete it with --fresh`);
  }
  const [first, ...others] = addressesOf(shape).map((address) => {
    const { clientUrl, directory, id, peerUrl } = planOf(folder, address);
    return { dataDir: directory, replicaId: id, address: { peerUrl, clientUrl } };
  });
  if (first === undefined) throw new Error('a cluster needs a replica');
  prepareFolder(folder, shape);
  const release = onInterruption(() => deleteCluster(folder));
  try {
    const { isGuarded, moment } = await restore(first, ...others);
    // The admin token is a setting, so no backup has it.
    if (isGuarded) drawSecret(adminTokenFileOf(folder));
    return `the backup was restored, as of ${moment}`;
  } catch (error) {
    deleteCluster(folder);
    throw error;
  } finally {
    release();
  }
}
