/** The members of a simulated cluster, and the one change of them that a run can make. */
import type { CoreState } from '../../paxos/core-state.ts';
import { majorities, type Member, type Membership, votersOf } from '../../paxos/membership.ts';
import type { Setting, Standing } from './run.ts';

export function idOf(name: string): number {
  return Number(name.slice(1));
}

export function firstMembership({ actors, hasNewcomer }: Setting): Membership {
  const members = actors.map((name, index): Member => {
    const id = idOf(name);
    const member = { id, incarnation: String(id).padStart(32, '0'), clientUrl: '', peerUrl: name };
    const [first = name] = actors;
    return hasNewcomer === true && index === actors.length - 1
      ? { ...member, role: 'joining', replaces: idOf(first) }
      : { ...member, role: 'voter' };
  });
  const voters = members.filter(({ role }) => role === 'voter');
  return { clusterId: '0'.repeat(32), epoch: 1, members, quorums: majorities(voters.length) };
}

/** The membership in which the newcomer has taken its place; `undefined` without a newcomer. */
export function nextMembership(membership: Membership): Membership | undefined {
  const leaving = membership.members.find(({ role }) => role === 'joining')?.replaces;
  if (leaving === undefined) return undefined;
  const members = membership.members
    .filter(({ id }) => id !== leaving)
    .map(({ replaces: _, ...member }): Member => ({ ...member, role: 'voter' }));
  return { ...membership, epoch: membership.epoch + 1, members };
}

export function showVoters(membership: Membership): string {
  return votersOf(membership)
    .map(({ id }) => `R${id}`)
    .join(' ');
}

/** `undefined` for a replica that has a vote. */
export function standingOf({ isSuspect, membership, self }: CoreState): Standing | undefined {
  if (isSuspect) return 'suspect';
  const role = membership.members.find(({ id }) => id === self)?.role;
  if (role === undefined) return 'removed';
  return role === 'voter' ? undefined : 'joining';
}
