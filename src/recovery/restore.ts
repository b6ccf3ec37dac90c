/**
 * `synod restore`: restores a backup into the data directory named by the configuration. A replica
 * started on it is a new cluster of its own.
 */
import { randomBytes } from 'node:crypto';
import type { ConfigSources } from '../config/setting-sources.ts';
import { messageOf } from '../config/unknown-values.ts';
import { UsageError } from '../process/exit-status.ts';
import { restoreBackup } from '../storage/directory/restore-backup.ts';
import { loadNewMember, NEXT_STEP, warningsOn } from './new-member.ts';

export interface RestoreOptions {
  readonly file: string | undefined;
  readonly config: string | undefined;
}

const CLUSTER_ID_BYTES = 16;

export async function restore(
  { config, file }: RestoreOptions,
  settings: ConfigSources,
): Promise<void> {
  const own = loadNewMember(config, settings);
  if (file === undefined || file === '')
    throw new UsageError('--file: name the backup (--help explains)');
  const { address, dataDir, replicaId } = own;
  const clusterId = randomBytes(CLUSTER_ID_BYTES).toString('hex');
  const made = await restoreBackup({ file, dataDir, replicaId, address, clusterId }).catch(
    (error: unknown) => {
      throw new Error(`not restored: ${messageOf(error)}`, { cause: error });
    },
  );
  const { head, keys, membership, revision } = made;
  process.stdout.write(
    `restored ${keys.toLocaleString('en')} keys as of slot ${head.slot} of cluster ${head.clusterId}, epoch ${head.epoch}, ` +
      `into ${dataDir}\nnew cluster ${clusterId}, epoch ${membership.epoch}: only replica ${replicaId}; ` +
      `its revisions start above ${revision}\n${NEXT_STEP}\n`,
  );
  process.stderr.write(warningsOn(own, made));
}
