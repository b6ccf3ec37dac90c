/** `synod dev --restore`: restores a backup into one replica, then adds the others one by one. */
import { CLUSTER, type NewMember } from '../../client/routes/cluster.ts';
import type { NewReplica } from '../../storage/directory/new-cluster.ts';
import { sendOnce } from '../processes/replica-requests.ts';
import { clusterStatus } from '../processes/replica-status.ts';
import { poll } from '../processes/wait.ts';
import { planOf, type ReplicaAddress } from './data-folder.ts';

const JOIN_MS = 60_000;
const UNAUTHORIZED = 401;

/** Restores a backup into the first replica, which must not be running yet. Returns a summary. */
export async function restoreInto(
  folder: string,
  fill: (replica: NewReplica) => Promise<string>,
  [first]: readonly ReplicaAddress[],
): Promise<string> {
  if (first === undefined) throw new Error('a cluster needs a replica');
  const { clientUrl, id, peerUrl } = first;
  const dataDir = planOf(folder, first).directory;
  const moment = await fill({ dataDir, replicaId: id, address: { peerUrl, clientUrl } });
  return `the backup was restored, as of ${moment}`;
}

/** Adds the remaining replicas one by one. Resolves when all of them are voters. */
export async function joinOthers([first, ...others]: readonly ReplicaAddress[]): Promise<void> {
  for (const { clientUrl, id, peerUrl } of others) {
    const joined = await poll(JOIN_MS, async () => {
      const members = (await clusterStatus(first?.clientUrl ?? ''))?.members ?? [];
      const role = members.find((member) => member.id === id)?.role;
      if (role === undefined) await add(first?.clientUrl ?? '', { id, peerUrl, clientUrl });
      return role === 'voter' || undefined;
    });
    if (joined !== true) throw new Error(`replica ${id} did not join the restored cluster`);
  }
}

/** Asks the cluster to add a member. The caller retries, as the replicas may still be starting. */
async function add(clientUrl: string, member: NewMember): Promise<void> {
  const response = await sendOnce(clientUrl, CLUSTER.memberAdd(member)).catch(() => undefined);
  if (response?.status === UNAUTHORIZED) {
    throw new Error(
      'the backup is of a cluster with tokens: add --fresh and --admin-token-file FILE',
    );
  }
}
