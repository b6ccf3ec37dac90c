/** Members as a leader sees them, and memberships, for tables of cases. */
import { ZERO_BALLOT } from '../../../src/paxos/ballot.ts';
import { majorities, type MemberRole, type Membership } from '../../../src/paxos/membership.ts';
import type { MemberStatus } from '../../../src/replica/peers/peers.ts';
import { memberOf } from '../calm-world.ts';

/** A healthy voter that has applied slot 100. */
export function statusOf(id: number, fields: Partial<MemberStatus> = {}): MemberStatus {
  return {
    ...memberOf(id),
    role: 'voter',
    reachable: true,
    ballot: ZERO_BALLOT,
    chosenUpTo: 100,
    appliedUpTo: 100,
    floor: 0,
    lag: 0,
    stateHash: null,
    disk: 'ok',
    memory: 'ok',
    version: '0.9.0',
    readLeaseMs: 0,
    holdsReadLease: false,
    priority: 0,
    ...fields,
  };
}

const ROLES: Record<string, MemberRole> = { v: 'voter', n: 'nonVoting', j: 'joining' };

/** `vv-n` has the voters 1 and 2, and replica 4 without a vote. `vvvv 3 2` sets the quorums. */
export function membershipOf(text: string, fields: Partial<Membership> = {}): Membership {
  const [letters = '', phase1, phase2] = text.split(' ');
  const members = letters.split('').flatMap((letter, at) => {
    const role = ROLES[letter];
    return role ? [{ ...memberOf(at + 1), incarnation: `disk ${at + 1}`, role }] : [];
  });
  const voters = members.filter(({ role }) => role === 'voter').length;
  const quorums = phase1 ? { phase1: Number(phase1), phase2: Number(phase2) } : majorities(voters);
  return { clusterId: 'ours', epoch: 5, members, quorums, ...fields };
}
