/** Whether a change of the members is safe. membership-requests.ts finds out what these ask for. */
import { type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { isVoter, type Membership, votersOf } from '../../paxos/membership.ts';
import type { QuorumReport } from '../../transport/membership-request.ts';
import type { MemberStatus } from '../peers/peers.ts';
import type { Slot } from '../../paxos/command.ts';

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

/** Whether the next epoch has a new voter, or needs more than the votes for its stop would show. */
export function needsRollCall(present: Membership, next: Membership): boolean {
  const voters = votersOf(next);
  if (voters.some(({ id }) => !isVoter(present, id))) return true;
  const mayMissStop = votersOf(present).length - present.quorums.phase2;
  return Math.min(mayMissStop, voters.length) > toleratedBy(next);
}

export interface Roll {
  /** The members that have accepted a proposal since the roll call began. */
  readonly voted: ReadonlySet<ReplicaId>;
  /** The last chosen slot when it began. */
  readonly chosenUpTo: Slot;
  readonly members: readonly Pick<MemberStatus, 'id' | 'chosenUpTo'>[];
}

/**
 * The next epoch's voters that cannot be counted on. One that votes must also have caught up: until
 * then, its older votes may belong to another timeline, and the change could leave a tie.
 */
export function absentVoters(next: Membership, { chosenUpTo, members, voted }: Roll): ReplicaId[] {
  const present = members.filter((one) => voted.has(one.id) && one.chosenUpTo >= chosenUpTo);
  return votersOf(next)
    .map(({ id }) => id)
    .filter((id) => !present.some((one) => one.id === id));
}

/** A change may go ahead without these voters if the quorums allow it, and none of them is new. */
export function mayLack(
  present: Membership,
  next: Membership,
  absent: readonly ReplicaId[],
): boolean {
  return absent.length <= toleratedBy(next) && absent.every((id) => isVoter(present, id));
}
