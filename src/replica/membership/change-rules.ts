/** Whether a change of the members is safe. membership-requests.ts finds out what these ask for. */
import { type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { isVoter, type Membership, votersOf } from '../../paxos/membership.ts';
import type { QuorumReport } from '../../transport/membership-request.ts';
import type { MemberStatus } from '../peers/peers.ts';

/** The voters and quorums of this membership, and which voters are reachable. */
export function reportOf(
  membership: Membership,
  members: readonly Pick<MemberStatus, 'id' | 'reachable' | 'role'>[],
): QuorumReport {
  const voters = votersOf(membership).map(({ id }) => id);
  const others = membership.members.filter(({ role }) => role !== 'voter');
  const { phase1, phase2 } = membership.quorums;
  const isHeard = (id: ReplicaId): boolean =>
    members.some((one) => one.id === id && one.reachable && one.role !== 'suspect');
  return {
    voters,
    nonVoting: others.map(({ id }) => id),
    quorums: { phase1, phase2 },
    reachable: voters.filter(isHeard),
    tolerates: toleratedBy(membership),
  };
}

/** How many voters may fail while the others can still elect a leader and write. */
export function toleratedBy(membership: Membership): number {
  const { phase1, phase2 } = membership.quorums;
  return votersOf(membership).length - Math.max(phase1, phase2);
}

/** The next epoch must be able to elect a leader, and to write. */
export function quorumRefusal({ quorums, reachable, voters }: QuorumReport): Notice | undefined {
  const needed = Math.max(quorums.phase1, quorums.phase2);
  if (reachable.length >= needed) return undefined;
  return notice('cluster_would_stop', { voters, reachable, needed });
}

/** A member gets a vote only if it may vote, answers, and has nearly caught up. */
export function promotionRefusal(
  { id, lag, reachable, role }: Pick<MemberStatus, 'id' | 'lag' | 'reachable' | 'role'>,
  maxLag: number,
): Notice | undefined {
  if (role === 'suspect') return notice('member_suspect', { replica: id });
  if (!reachable) return notice('member_unreachable', { replica: id });
  return lag <= maxLag ? undefined : notice('member_behind', { replica: id, lag, maxLag });
}

/** Whether the next epoch needs voters beyond those that choosing its stop shows to be there. */
export function needsRollCall(present: Membership, next: Membership): boolean {
  const mayMissStop = votersOf(present).length - present.quorums.phase2;
  return Math.min(mayMissStop, stayingVoters(present, next).length) > toleratedBy(next);
}

export function stayingVoters(present: Membership, next: Membership): readonly ReplicaId[] {
  return votersOf(next)
    .map(({ id }) => id)
    .filter((id) => isVoter(present, id));
}
