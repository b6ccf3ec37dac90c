/** Distinguishes current cluster members from removed replicas that are still running. */
import { hasCode } from '../../notices/notice.ts';
import type { RunningCluster, RunningReplica } from '../local-cluster/running-cluster.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { clusterStatus } from '../processes/replica-status.ts';

export interface Member extends RunningReplica {
  /** The member's role in the newest known cluster configuration. Absent if no replica responds. */
  readonly role?: string;
  /** The status that the replica reports; missing if it does not respond. */
  readonly status?: ClusterStatus;
}

export interface FoundMembers {
  readonly members: readonly Member[];
  readonly removed: readonly number[];
}

export async function findMembers(cluster: RunningCluster): Promise<FoundMembers> {
  const replicas = await cluster.replicas();
  const statuses = await Promise.all(replicas.map(({ clientUrl }) => clusterStatus(clientUrl)));
  return membersAmong(replicas, statuses);
}

/**
 * If no replica knows the members, for instance because all are down, all replicas count as
 * members.
 */
export function membersAmong(
  replicas: readonly RunningReplica[],
  statuses: readonly (ClusterStatus | undefined)[],
): FoundMembers {
  const [latest] = statuses
    .flatMap((status) => (status === undefined || status.members.length === 0 ? [] : [status]))
    .toSorted((a, b) => b.epoch - a.epoch);
  const roleOf = (id: number) => latest?.members.find((member) => member.id === id)?.role;
  const isMember = (id: number) => latest === undefined || roleOf(id) !== undefined;
  const members = replicas.flatMap((replica, index) => {
    if (!isMember(replica.id)) return [];
    const [status, role] = [statuses[index], roleOf(replica.id)];
    return [{ ...replica, ...(status && { status }), ...(role !== undefined && { role }) }];
  });
  return { members, removed: replicas.map(({ id }) => id).filter((id) => !isMember(id)) };
}

/** Whether a replica may have lost Paxos votes, as it reports or, if unreachable, its peers do. */
export function isSuspect({ role, status }: Member): boolean {
  if (status === undefined) return role === 'suspect';
  return hasCode(status.reasonCodes, 'suspect');
}

/** Formats replica ids for a message: `replica 3`, or `replicas 1, 2`. */
export function namesOf(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'replica' : 'replicas'} ${ids.join(', ')}`;
}
