/**
 * The membership of an epoch: which replicas decide it, in which incarnations, and how many of them
 * each phase needs. Quorums are computed from this record, never from which replicas are reachable.
 * Votes are sets of replica ids. Every phase 1 quorum overlaps every phase 2 quorum (Flexible
 * Paxos), so phase1 + phase2 > number of voters.
 */
import type { ReplicaId } from './ballot.ts';
import { type Level, levelOf } from './cluster-level.ts';

/** The id of a data directory: 32 hexadecimal digits, drawn at random when it is created. */
export type Incarnation = string;

/** An epoch number, counted from 1. Each epoch has one membership. */
export type Epoch = number;
export const FIRST_EPOCH: Epoch = 1;

/** A `joining` member has no vote yet. The leader makes it a voter once it has caught up. */
export type MemberRole = 'voter' | 'nonVoting' | 'joining';

/** A replica's URLs, such as `http://127.0.0.1:7601`. They are not part of its identity. */
export interface Address {
  readonly peerUrl: string;
  readonly clientUrl: string;
}

export interface Member extends Address {
  readonly id: ReplicaId;
  readonly incarnation: Incarnation;
  readonly role: MemberRole;
  /** For a joining member: the member that leaves when this one becomes a voter. */
  readonly replaces?: ReplicaId;
  /** Lets this member hold a read lease of this length. Writes wait for it while it does. */
  readonly readLeaseMs?: number;
  /** A leader hands over to a healthy voter with a higher priority. Elections ignore it. */
  readonly priority?: number;
}

export interface QuorumSizes {
  /** Number of promises or pre-votes that a campaign needs. */
  readonly phase1: number;
  /** Number of voters that must accept a proposal, confirm a read, or be reachable for a leader. */
  readonly phase2: number;
}

/** Quorum sizes, and the number of voters that they are meant for. */
export interface IntendedQuorums extends QuorumSizes {
  readonly voters: number;
}

export interface Membership {
  /** The cluster's id: 32 hexadecimal digits, drawn at random when it was founded. */
  readonly clusterId: string;
  readonly epoch: Epoch;
  readonly members: readonly Member[];
  readonly quorums: QuorumSizes;
  /** The sizes to return to once the joining members have their votes. No quorum depends on it. */
  readonly intendedQuorums?: IntendedQuorums;
  /** The cluster level. Read it with `levelOf`. */
  readonly level?: Level;
}

/** Maximum cluster size, including members without a vote. */
export const MAX_MEMBERS = 64;

/** Majorities for both phases, which is the default. */
export function majorities(voters: number): QuorumSizes {
  const majority = Math.floor(voters / 2) + 1;
  return { phase1: majority, phase2: majority };
}

export function latestOf(memberships: readonly (Membership | undefined)[]): Membership | undefined {
  return memberships.flatMap((one) => one ?? []).toSorted((a, b) => b.epoch - a.epoch)[0];
}

export function votersOf(membership: Membership): readonly Member[] {
  return membership.members.filter((member) => member.role === 'voter');
}

export function isVoter(membership: Membership, id: ReplicaId): boolean {
  return membership.members.some((member) => member.id === id && member.role === 'voter');
}

export function memberOf(membership: Membership, id: ReplicaId): Member | undefined {
  return membership.members.find((member) => member.id === id);
}

/** The length of this member's read lease; 0 if it may hold none. */
export function readLeaseMsOf(membership: Membership, id: ReplicaId): number {
  return memberOf(membership, id)?.readLeaseMs ?? 0;
}

/** Whether any member may hold a read lease. */
export function namesHolders(membership: Membership): boolean {
  return membership.members.some((member) => member.readLeaseMs !== undefined);
}

export function isPhase1Quorum(membership: Membership, ids: ReadonlySet<ReplicaId>): boolean {
  return countVoters(membership, ids) >= membership.quorums.phase1;
}

export function isPhase2Quorum(membership: Membership, ids: ReadonlySet<ReplicaId>): boolean {
  return countVoters(membership, ids) >= membership.quorums.phase2;
}

/** Whether a leader may be able to write while too few voters are left for an election. */
export function isHarderToElect({ quorums }: Pick<Membership, 'quorums'>): boolean {
  return quorums.phase1 > quorums.phase2;
}

/** Validates a membership. Returns the problem, or `undefined` if it is valid. */
export function membershipProblem(membership: Membership): string | undefined {
  const { members, quorums } = membership;
  const voters = votersOf(membership).length;
  const { phase1, phase2 } = quorums;
  if (members.length > MAX_MEMBERS) return `it has more than ${MAX_MEMBERS} members`;
  if (new Set(members.map(({ id }) => id)).size !== members.length)
    return 'two members have the same id';
  if (new Set(members.map(({ peerUrl }) => peerUrl)).size !== members.length) {
    return 'two members have the same peerUrl';
  }
  if (voters === 0) return 'it has no voter';
  if (members.some((member) => !mayReplace(member, members)))
    return 'only a joining member can replace another member';
  if (Math.min(phase1, phase2) < 1) return 'a quorum size is below 1';
  if (Math.max(phase1, phase2) > voters) return 'a quorum size exceeds the number of voters';
  // Flexible Paxos: every phase 1 quorum must overlap every phase 2 quorum.
  return phase1 + phase2 > voters ? undefined : 'phase1 + phase2 must exceed the number of voters';
}

function mayReplace({ id, replaces, role }: Member, members: readonly Member[]): boolean {
  if (replaces === undefined) return true;
  return role === 'joining' && replaces !== id && members.some((one) => one.id === replaces);
}

/** Why `next` cannot follow `current`; `undefined` if it can. */
export function successorProblem(current: Membership, next: Membership): string | undefined {
  if (next.clusterId !== current.clusterId) return 'it belongs to another cluster';
  if (next.epoch !== current.epoch + 1) return 'not the next epoch';
  if (levelOf(next) < levelOf(current)) return 'its level is lower than that of the cluster';
  return membershipProblem(next);
}

/** Whether two memberships are equal, including the order of members. */
export function isSameMembership(a: Membership, b: Membership): boolean {
  return (
    a.clusterId === b.clusterId &&
    a.epoch === b.epoch &&
    levelOf(a) === levelOf(b) &&
    a.quorums.phase1 === b.quorums.phase1 &&
    a.quorums.phase2 === b.quorums.phase2 &&
    a.intendedQuorums?.voters === b.intendedQuorums?.voters &&
    a.intendedQuorums?.phase1 === b.intendedQuorums?.phase1 &&
    a.intendedQuorums?.phase2 === b.intendedQuorums?.phase2 &&
    a.members.length === b.members.length &&
    a.members.every((member, index) => isSameMember(member, b.members[index]))
  );
}

function isSameMember(a: Member, b: Member | undefined): boolean {
  return (
    a.id === b?.id &&
    a.incarnation === b.incarnation &&
    a.role === b.role &&
    a.peerUrl === b.peerUrl &&
    a.clientUrl === b.clientUrl &&
    a.replaces === b.replaces &&
    a.readLeaseMs === b.readLeaseMs &&
    a.priority === b.priority
  );
}

function countVoters(membership: Membership, ids: ReadonlySet<ReplicaId>): number {
  let count = 0;
  for (const member of membership.members) {
    if (member.role === 'voter' && ids.has(member.id)) count += 1;
  }
  return count;
}
