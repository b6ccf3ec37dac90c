/** The members of a simulated cluster, and the one change of them that a run can make. */
import type { CoreState } from '../../paxos/core-state.ts';
import { majorities, type Member, type Membership, votersOf } from '../../paxos/membership.ts';
import type { Setting, Standing } from './run.ts';

export function idOf(name: string): number {
  return Number(name.slice(1));
}

function voter(id: number): Member {
  const incarnation = String(id).padStart(32, '0');
  return { id, incarnation, role: 'voter', peerUrl: `R${id}`, clientUrl: '' };
}

export function firstMembership({ actors, hasNewcomer }: Setting): Membership {
  const [first = 0, ...others] = actors.map(idOf);
  const newcomer = hasNewcomer === true ? others.at(-1) : undefined;
  const members = [first, ...others].map((id): Member => {
    return id === newcomer ? { ...voter(id), role: 'joining', replaces: first } : voter(id);
  });
  const voters = members.filter(({ role }) => role === 'voter');
  return { clusterId: '0'.repeat(32), epoch: 1, members, quorums: majorities(voters.length) };
}

/** The membership in which the newcomer has taken its place; `undefined` without a newcomer. */
export function nextMembership(membership: Membership): Membership | undefined {
  const leaving = membership.members.find(({ role }) => role === 'joining')?.replaces;
  if (leaving === undefined) return undefined;
  const members = membership.members.filter(({ id }) => id !== leaving).map(({ id }) => voter(id));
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
