/**
 * Plans the next membership from the current one and an operator's request, or says why the request
 * is not possible. At most one voter changes at a time.
 */
import { isNotice, type Notice, notice } from '../../notices/notice.ts';
import { unreachable } from '../../runtime/assert.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { type Level, levelOf } from '../../paxos/cluster-level.ts';
import {
  type Address,
  type Incarnation,
  type Member,
  memberOf,
  type Membership,
  membershipProblem,
} from '../../paxos/membership.ts';
import type { RequestedChange } from '../../transport/membership-request.ts';
import { planQuorums } from './quorum-plan.ts';

/** Plans the next membership. `incarnation` is the joining replica's data directory id, if any. */
export function planChange(
  membership: Membership,
  order: RequestedChange,
  incarnation: Incarnation | undefined,
): Membership | Notice {
  const changed = changeOf(membership, order, incarnation);
  if (isNotice(changed)) return changed;
  const { members } = changed;
  const { intendedQuorums: _, ...kept } = membership;
  const sizes =
    order.type === 'quorums' ? { quorums: order.quorums } : planQuorums(membership, members);
  const next = { ...kept, epoch: membership.epoch + 1, ...changed, ...sizes };
  const problem = membershipProblem(next);
  if (problem !== undefined) return notice('membership_invalid', { detail: problem });
  return ('address' in order ? sharedClientUrl(members, order.address) : undefined) ?? next;
}

/** Refuses a duplicate client URL, because a redirect to it could reach the wrong replica. */
function sharedClientUrl(members: readonly Member[], { clientUrl }: Address): Notice | undefined {
  const ids = members.filter((one) => one.clientUrl === clientUrl).map(({ id }) => id);
  return ids.length < 2
    ? undefined
    : notice(
        'client_url_shared',
        { replicas: ids },
        `replicas ${ids.join(' and ')} would have the same clientUrl; give each replica its own`,
      );
}

type Changed = Pick<Membership, 'members' | 'level'>;

function changeOf(
  membership: Membership,
  order: RequestedChange,
  incarnation: Incarnation | undefined,
): Changed | Notice {
  switch (order.type) {
    case 'add':
      return add(membership, order, incarnation);
    case 'remove':
      return remove(membership, order.id);
    case 'promote':
      return promote(membership, order.id);
    case 'replace':
      return replace(membership, order, incarnation);
    case 'readmit':
      return readmit(membership, order);
    case 'move':
      return move(membership, order.id, order.address);
    case 'quorums':
      return { members: membership.members };
    case 'readLease':
      return setOptions(membership, order.id, { readLeaseMs: order.readLeaseMs });
    case 'priority':
      return setOptions(membership, order.id, { priority: order.priority });
    case 'level':
      return raise(membership, order.level);
    default:
      return unreachable(order);
  }
}

function add(
  membership: Membership,
  { address, id, role }: Extract<RequestedChange, { type: 'add' }>,
  incarnation: Incarnation | undefined,
): Changed | Notice {
  if (memberOf(membership, id) !== undefined) return notice('already_member', { replica: id });
  if (incarnation === undefined) return didNotAnswer(id);
  const { members } = membership;
  return { members: [...members, { id, incarnation, role, ...address }] };
}

function remove(membership: Membership, id: ReplicaId): Changed | Notice {
  if (memberOf(membership, id) === undefined) return noMember(id);
  const members = without(membership.members, id);
  return { members };
}

function promote(membership: Membership, id: ReplicaId): Changed | Notice {
  const member = memberOf(membership, id);
  if (member === undefined) return noMember(id);
  if (member.role === 'voter') return notice('already_voter', { replica: id });
  const { replaces, ...rest } = member;
  const left = replaces === undefined ? membership.members : without(membership.members, replaces);
  const members = left.map((one) => (one.id === id ? { ...rest, role: 'voter' as const } : one));
  return { members };
}

/**
 * Plans the replacement of a member. The old replica normally stays until the new one becomes a
 * voter. If both have the same id, the old one is removed at once, since ids must be unique. The
 * new replica will serve the same clients, so it inherits the read lease and the priority.
 */
function replace(
  membership: Membership,
  { address, by, id }: Extract<RequestedChange, { type: 'replace' }>,
  incarnation: Incarnation | undefined,
): Changed | Notice {
  const { members } = membership;
  const old = memberOf(membership, id);
  if (old === undefined) return noMember(id);
  if (incarnation === undefined) return didNotAnswer(by);
  const role = old.role === 'voter' ? ('joining' as const) : old.role;
  // If the old replica was itself about to replace a third one, the new replica does that instead.
  const heir = old.replaces === undefined ? {} : { replaces: old.replaces };
  const joining = withOptions({ id: by, incarnation, role, ...address, ...heir }, old);
  if (by === id) {
    if (old.incarnation === incarnation) {
      return notice('nothing_to_replace', { replica: id });
    }
    return withMember(membership, joining);
  }
  if (memberOf(membership, by) !== undefined) return notice('already_member', { replica: by });
  const pending = members.find(({ replaces }) => replaces === id);
  if (pending !== undefined) return notice('already_replacing', { replica: id, by: pending.id });
  if (old.role !== 'voter') {
    return { members: [...without(members, id), joining] };
  }
  return { members: [...members, { ...joining, replaces: id }] };
}

/** Readmits a member with a new data directory. A voter must catch up before it votes again. */
function readmit(
  membership: Membership,
  { from, id, to }: Extract<RequestedChange, { type: 'readmit' }>,
): Changed | Notice {
  const old = memberOf(membership, id);
  if (old === undefined) return noMember(id);
  if (old.incarnation !== from) {
    return notice('directory_superseded', { replica: id, incarnation: old.incarnation });
  }
  const role = old.role === 'voter' ? ('joining' as const) : old.role;
  return withMember(membership, { ...old, incarnation: to, role });
}

/** Replaces the member that has the same id. */
function withMember(membership: Membership, member: Member): Changed {
  const members = membership.members.map((one) => (one.id === member.id ? member : one));
  return { members };
}

function move(membership: Membership, id: ReplicaId, address: Address): Changed | Notice {
  const member = memberOf(membership, id);
  if (member === undefined) return noMember(id);
  const { members } = membership;
  if (member.peerUrl === address.peerUrl && member.clientUrl === address.clientUrl) {
    return notice('already_at_address', { replica: id });
  }
  return {
    members: members.map((one) => (one.id === id ? { ...one, ...address } : one)),
  };
}

type MemberOptions = Pick<Member, 'readLeaseMs' | 'priority'>;

function setOptions(
  membership: Membership,
  id: ReplicaId,
  options: MemberOptions,
): Changed | Notice {
  const member = memberOf(membership, id);
  if (member === undefined) return noMember(id);
  return withMember(membership, withOptions(member, { ...member, ...options }));
}

/** The record omits an option that is 0. */
function withOptions(member: Member, { readLeaseMs = 0, priority = 0 }: MemberOptions): Member {
  const { readLeaseMs: _lease, priority: _priority, ...rest } = member;
  return {
    ...rest,
    ...(readLeaseMs === 0 ? {} : { readLeaseMs }),
    ...(priority === 0 ? {} : { priority }),
  };
}

function raise(membership: Membership, level: Level): Changed | Notice {
  const { members } = membership;
  if (level > levelOf(membership)) return { members, level };
  return notice('already_at_level', { level: levelOf(membership) });
}

/** Removes a member. One that was about to replace it becomes an ordinary joining member. */
function without(members: readonly Member[], id: ReplicaId): readonly Member[] {
  return members
    .filter((one) => one.id !== id)
    .map((one) => {
      if (one.replaces !== id) return one;
      const { replaces: _, ...rest } = one;
      return rest;
    });
}

function noMember(id: ReplicaId): Notice {
  return notice('not_a_member', { replica: id });
}

function didNotAnswer(id: ReplicaId): Notice {
  return notice('directory_unknown', { replica: id });
}
