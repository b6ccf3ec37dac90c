/**
 * The quorum sizes after a change of the members. Majorities stay majorities; otherwise phase 2
 * keeps its size. That rule cannot be reversed: 3 and 2 of four voters become majorities of three.
 * So while a voter rejoins, the membership remembers the sizes to return to.
 */
import {
  type IntendedQuorums,
  majorities,
  type Member,
  type Membership,
  type QuorumSizes,
  votersOf,
} from '../../paxos/membership.ts';

export function planQuorums(
  membership: Membership,
  members: readonly Member[],
): Pick<Membership, 'quorums' | 'intendedQuorums'> {
  const present = { voters: votersOf(membership).length, ...membership.quorums };
  const intended = membership.intendedQuorums ?? present;
  const voters = members.filter(({ role }) => role === 'voter').length;
  const quorums = resized(intended, voters);
  const isTemporary = voters < intended.voters && members.some(({ role }) => role === 'joining');
  if (!isTemporary || areSame(intended, majorities(intended.voters))) return { quorums };
  return { quorums, intendedQuorums: intended };
}

function resized(from: IntendedQuorums, voters: number): QuorumSizes {
  if (areSame(from, majorities(from.voters))) return majorities(voters);
  const phase2 = Math.max(1, Math.min(from.phase2, voters));
  const least = voters < from.voters ? 1 : from.phase1;
  return { phase1: Math.max(least, voters + 1 - phase2), phase2 };
}

function areSame(a: QuorumSizes, b: QuorumSizes): boolean {
  return a.phase1 === b.phase1 && a.phase2 === b.phase2;
}
