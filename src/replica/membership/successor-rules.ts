/** Who may be handed the leadership, and when. */
import { type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { CoreState } from '../../paxos/core-state.ts';
import { isHarderToElect } from '../../paxos/membership.ts';
import type { QuorumReport } from '../../transport/membership-request.ts';
import type { MemberStatus } from '../peers/peers.ts';

/**
 * Picks the best successor among the reachable voters of these members. In this order,
 * it prefers voters that need no snapshot, that accepted the last chosen slot (so their
 * disk is responsive), that have free disk space, that have a high priority and are not far
 * behind, and that have applied the most slots.
 */
export function bestSuccessor(
  core: CoreState,
  members: readonly MemberStatus[],
): ReplicaId | undefined {
  if (core.role.name !== 'leader') return undefined;
  const able = members.filter(
    ({ id, role, reachable }) => id !== core.self && role === 'voter' && reachable,
  );
  const rank = ({ lag, priority }: MemberStatus): number =>
    lag <= core.limits.openSlots ? priority : 0;
  const order = (a: MemberStatus, b: MemberStatus): number =>
    Number(needsSnapshot(core, a)) - Number(needsSnapshot(core, b)) ||
    Number(hasVoted(core, b)) - Number(hasVoted(core, a)) ||
    Number(b.disk !== 'full') - Number(a.disk !== 'full') ||
    rank(b) - rank(a) ||
    b.appliedUpTo - a.appliedUpTo;
  return able.toSorted(order)[0]?.id;
}

/** Whether this leader has received the member's vote for the last chosen slot. */
export function hasVoted({ learner, role }: CoreState, { id }: MemberStatus): boolean {
  return role.name === 'leader' && role.recentVotes.get(learner.chosenUpTo)?.has(id) === true;
}

/** Whether the member is behind the trimmed log. It still votes, but does not campaign. */
export function needsSnapshot({ acceptor }: CoreState, { chosenUpTo }: MemberStatus): boolean {
  return chosenUpTo < acceptor.floor;
}

/** Whether a priority may make this member leader. It must have applied the log up to `slot`. */
export function isFitToLead(member: MemberStatus, slot: Slot, hasFastDisk: boolean): boolean {
  const { appliedUpTo, disk, memory, reachable, role } = member;
  const hasRoom = disk !== 'full' && memory !== 'full';
  return role === 'voter' && reachable && hasRoom && hasFastDisk && appliedUpTo >= slot;
}

/** Why a handover would leave a working cluster without a leader, if it would. */
export function electionRefusal(report: QuorumReport): Notice | undefined {
  const { quorums, reachable } = report;
  if (!isHarderToElect(report) || reachable.length >= quorums.phase1) return undefined;
  return notice('election_impossible', { needed: quorums.phase1, able: reachable.length });
}

interface KnownCluster {
  readonly leader?: ReplicaId;
  readonly members: readonly MemberStatus[];
  readonly stalled?: readonly ReplicaId[];
}

/**
 * Why leadership cannot be transferred to replica `to`; `undefined` if it can. A transfer to a
 * replica that cannot campaign pauses writes until it times out, and may force an election.
 */
export function successorRefusal(
  to: ReplicaId,
  { leader, members, stalled = [] }: KnownCluster,
): Notice | undefined {
  if (members.length === 0) return notice('not_joined');
  const successor = members.find(({ id }) => id === to);
  if (successor === undefined) return notice('not_a_member', { replica: to });
  const { chosenUpTo, reachable, role, version } = successor;
  if (role === 'suspect') {
    return notice('successor_suspect', { replica: to });
  }
  if (role !== 'voter') return notice('not_a_voter', { replica: to });
  if (to !== leader && stalled.includes(to)) return notice('successor_disk_hung', { replica: to });
  // Until a peer first reports its status, its version is unknown and its log appears empty.
  const hasReported = reachable && version !== '';
  const floor = members.find(({ id }) => id === leader)?.floor ?? 0;
  if (!hasReported || chosenUpTo >= floor) return undefined;
  return notice('successor_behind', { replica: to });
}

/** Warns if a voter with a higher priority will undo a transfer to replica `to`. */
export function successorWarnings(to: ReplicaId, { members }: KnownCluster): readonly Notice[] {
  const own = members.find(({ id }) => id === to)?.priority ?? 0;
  const [preferred] = members
    .filter(({ priority, role }) => role !== 'nonVoting' && priority > own)
    .toSorted((a, b) => b.priority - a.priority);
  if (preferred === undefined) return [];
  const { id, priority } = preferred;
  return [notice('priority_undoes_transfer', { preferred: id, replica: to, priority })];
}
