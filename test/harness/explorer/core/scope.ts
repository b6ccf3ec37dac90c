/** The scope of an exploration: what may happen, how often, and which states count as equal. */
import { type CoreLimits, DEFAULT_CORE_LIMITS } from '../../../../src/paxos/core-limits.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import { majorities, type Member, type Membership } from '../../../../src/paxos/membership.ts';
import { NEWEST_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import { LEASE_MS } from './lease-clock.ts';

export interface CoreScope {
  readonly replicas: number;
  /** Replicas 1 to this number may campaign and have one command each. */
  readonly proposers: number;
  /** How often each proposer may campaign. */
  readonly campaigns: number;
  /** Number of slots in the log. Nothing is proposed or accepted above them. */
  readonly slots: number;
  /** Replicas without a vote in the first epoch. */
  readonly nonVoting: readonly ReplicaId[];
  /**
   * Size of a phase 2 quorum in the first epoch, or 0 for majorities. A phase 1 quorum is then the
   * smallest that overlaps every such quorum.
   */
  readonly phase2: number;
  /**
   * Voters of the second epoch. If given, replica 1 ends the first epoch instead of proposing a
   * command.
   */
  readonly nextVoters: readonly ReplicaId[];
  /** Total number of crashes, each followed by a restart. */
  readonly crashes: number;
  /** How many messages may be lost. A message that never arrives has the same effect. */
  readonly losses: number;
  /** How many messages may arrive twice. */
  readonly duplicates: number;
  /** Whether the heartbeats that a new leader sends at once are delivered. */
  readonly heartbeats: boolean;
  /**
   * The replica that makes one linearizable read, or 0 for none. With a reader, leaders
   * share their votes with all followers.
   */
  readonly reader: ReplicaId;
  /** Whether leaders share their votes also without a reader, which takes far fewer states. */
  readonly sharedVotes: boolean;
  /** The followers that learn from votes. If none is named, all do wherever votes are shared. */
  readonly learners: readonly ReplicaId[];
  /** Whether the reader collects its own quorum of confirmations. */
  readonly collects: boolean;
  /** Whether proposers have their command. Without it, a leader writes only its `NOOP`. */
  readonly commands: boolean;
  /**
   * Whether runs begin after the first campaign of replica 1: it leads, all have delivered its
   * `NOOP`, the holders have their leases, and no message is in transit.
   */
  readonly settled: boolean;
  /**
   * Steps that follow the settled start, each as the beginning of its line in a printed path. Their
   * writes are durable at once, and their heartbeats do not count (prepared-states.ts).
   */
  readonly prepared: readonly string[];
  /** The replicas that may hold a read lease in the first epoch. */
  readonly holders: readonly ReplicaId[];
  /** Total number of further heartbeats, which leaders send at any moment. */
  readonly beats: number;
  /** Whether leases may end (lease-clock.ts). */
  readonly expiry: boolean;
  /** Whether holders may give their leases back. */
  readonly returns: boolean;
  readonly reductions: Reductions;
}

/**
 * Shortcuts that make the exploration smaller and hide nothing. Each has a test that explores the
 * same scope with and without it (test/search/thorough/explorer-reductions.test.ts). They rely on what
 * the core does, so a bug in the core could hide behind one; `--no-reductions` does without them.
 *
 * Besides, two states of a replica count as one if they behave alike: their names leave out ticks
 * and random numbers, and count writes from the last durable one.
 */
export interface Reductions {
  /**
   * The replica that crashes is chosen at the beginning, and the disks of the others write at once.
   * For everybody else, a write that no crash loses only delays a message, and messages are delayed
   * anyway. Until it crashes, the chosen replica behaves like any replica with a slow disk.
   */
  readonly chosenVictim: boolean;
  /**
   * A message of a replica to itself arrives as soon as it may leave, as in the replica's loop.
   * Without this, a candidate can lead without its own report, which is safe too.
   */
  readonly selfAtOnce: boolean;
  /**
   * A message that can never again change anything is removed from the network, such as a vote for
   * a slot that is chosen.
   */
  readonly deadMessages: boolean;
}

export const ALL_REDUCTIONS: Reductions = {
  chosenVictim: true,
  selfAtOnce: true,
  deadMessages: true,
};

export const NO_REDUCTIONS: Reductions = {
  chosenVictim: false,
  selfAtOnce: false,
  deadMessages: false,
};

export const DEFAULT_CORE_SCOPE: CoreScope = {
  replicas: 3,
  proposers: 2,
  campaigns: 1,
  slots: 2,
  nonVoting: [],
  phase2: 0,
  nextVoters: [],
  crashes: 1,
  losses: 0,
  duplicates: 0,
  heartbeats: false,
  reader: 0,
  sharedVotes: false,
  learners: [],
  collects: false,
  commands: true,
  settled: false,
  prepared: [],
  holders: [],
  beats: 0,
  expiry: false,
  returns: false,
  reductions: ALL_REDUCTIONS,
};

/** There are no ticks, so followers must not wait for a leader to time out. */
export function limitsOf({ slots }: CoreScope): CoreLimits {
  return { ...DEFAULT_CORE_LIMITS, leaderTimeoutTicks: 0, openSlots: slots };
}

export function sharesVotes({ learners, reader, sharedVotes }: CoreScope): boolean {
  return sharedVotes || reader !== 0 || learners.length > 0;
}

export function membershipOf(scope: CoreScope): Membership {
  const { replicas, nonVoting, phase2, holders } = scope;
  const ids = Array.from({ length: replicas }, (_, index) => index + 1);
  const members = ids.map((id) => ({
    ...memberOf(id, nonVoting.includes(id) ? 'nonVoting' : 'voter'),
    ...(holders.includes(id) && { readLeaseMs: LEASE_MS }),
  }));
  const voters = replicas - nonVoting.length;
  const quorums = phase2 === 0 ? majorities(voters) : { phase1: voters - phase2 + 1, phase2 };
  return { clusterId: '0'.repeat(32), epoch: 1, members, quorums, level: NEWEST_LEVEL };
}

function memberOf(id: ReplicaId, role: Member['role']): Member {
  const incarnation = String(id).padStart(32, '0');
  return { id, incarnation, role, peerUrl: `http://${id}`, clientUrl: '' };
}

/** The membership of each epoch, from 1. */
export function membershipsOf(scope: CoreScope): readonly Membership[] {
  const first = membershipOf(scope);
  const { nextVoters } = scope;
  if (nextVoters.length === 0) return [first];
  const members = nextVoters.map((id) => memberOf(id, 'voter'));
  return [first, { ...first, epoch: 2, members, quorums: majorities(members.length) }];
}

/** Only possible if there is at most one crash. */
export function isVictimChosen({ crashes, reductions }: CoreScope): boolean {
  return reductions.chosenVictim && crashes <= 1;
}
