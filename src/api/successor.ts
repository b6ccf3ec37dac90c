/** Whether a replica can take over the leadership, as far as this replica knows. */
import type { ReplicaStatus } from '../host/api.ts';
import { type Notice, notice } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';

/**
 * Why leadership cannot be transferred to replica `to`; `undefined` if it can. A transfer to a
 * replica that cannot campaign pauses writes until it times out, and may force an election.
 */
export function successorRefusal(
  to: ReplicaId,
  { leader, members }: ReplicaStatus,
): Notice | undefined {
  if (members.length === 0) return notice('not_joined');
  const successor = members.find(({ id }) => id === to);
  if (successor === undefined) return notice('not_a_member', { replica: to });
  const { chosenUpTo, reachable, role, version } = successor;
  if (role === 'suspect') {
    return notice('successor_suspect', { replica: to });
  }
  if (role !== 'voter') return notice('not_a_voter', { replica: to });
  // Until a peer first reports its status, its version is unknown and its log appears empty.
  const hasReported = reachable && version !== '';
  const floor = members.find(({ id }) => id === leader)?.floor ?? 0;
  if (!hasReported || chosenUpTo >= floor) return undefined;
  return notice('successor_behind', { replica: to });
}

/** Warns if a voter with a higher priority will undo a transfer to replica `to`. */
export function successorWarnings(to: ReplicaId, { members }: ReplicaStatus): readonly Notice[] {
  const own = members.find(({ id }) => id === to)?.priority ?? 0;
  const [preferred] = members
    .filter(({ priority, role }) => role !== 'nonVoting' && priority > own)
    .toSorted((a, b) => b.priority - a.priority);
  if (preferred === undefined) return [];
  const { id, priority } = preferred;
  return [notice('priority_undoes_transfer', { preferred: id, replica: to, priority })];
}
