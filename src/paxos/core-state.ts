/**
 * Everything that the core knows, as plain data that can be copied, hashed and printed. The state
 * of the paper's three roles comes first. Each addition defines its own in its folder's `state.ts`.
 */
import { type Ballot, type ReplicaId, ZERO_BALLOT } from './ballot.ts';
import { type CatchUpState, newCatchUp } from './catch-up/state.ts';
import {
  type Command,
  commandBytes,
  type EpochProposal,
  type Proposal,
  type Slot,
} from './command.ts';
import type { CoreLimits } from './core-limits.ts';
import type { GrantedLeaderLease, LeaderLease } from './leader-lease/state.ts';
import {
  type Checking,
  type ElectionState,
  type Leadership,
  newElection,
} from './leadership/state.ts';
import type { VotingRight } from './lost-votes/state.ts';
import { type MemberLease, type MemberLeaseHolder, noMemberLease } from './member-leases/state.ts';
import { type Epoch, type Incarnation, memberOf, type Membership } from './membership.ts';
import type { FollowerReads, LeaderReads } from './reads/state.ts';
import type { EpochBounds } from './reconfiguration/state.ts';
import { newTally, type SharedVotes, type Tally } from './shared-votes/state.ts';

export interface CoreState extends CoreAdditions {
  readonly self: ReplicaId;
  readonly membership: Membership;
  readonly limits: CoreLimits;
  readonly acceptor: AcceptorState;
  readonly learner: LearnerState;
  /** The proposer. Its state lives in the role's variant, so only a leader has proposals. */
  role: Role;
  /** Number of disk writes requested so far. */
  writes: number;
}

export interface AcceptorState {
  promised: Ballot;
  /** Number of the write that makes `promised` durable. */
  promisedWrite: number;
  /** Accepted slots that the store has not applied, which include every slot above `chosenUpTo`.
   * Slots of earlier epochs are chosen. */
  readonly accepted: Map<Slot, AcceptedEntry>;
  /** Total size of the commands in `accepted`. */
  openBytes: number;
  /** The highest slot ever accepted or learned. */
  highestSlot: Slot;
  /** The trim floor: slots up to this one are deleted from the log, as the state has them (I19). */
  floor: Slot;
}

interface AcceptedEntry {
  readonly epoch: Epoch;
  readonly ballot: Ballot;
  /** The accepted command. Replaced by `FORGOTTEN` when the entry is removed, to free memory. */
  command: Command;
}

export interface LearnerState {
  /**
   * All slots up to this one are chosen, and this replica has delivered them. Later ones may be
   * chosen too: unknown to this replica, behind a gap, or waiting for the holder of a member lease.
   */
  chosenUpTo: Slot;
  /** The state machine has executed all slots up to this one. */
  appliedUpTo: Slot;
  /** The last slot that a leader says it has delivered, and the ballot of that leader. */
  announced: { readonly ballot: Ballot; readonly upTo: Slot };
}

export type Role = { readonly name: 'follower' } | Checking | Candidate | Leader;

/** A proposer in phase 1. */
export interface Candidate {
  readonly name: 'candidate';
  readonly ballot: Ballot;
  /** The first slot that the `prepare` asks about. */
  readonly from: Slot;
  /** The ballot of the leader that has asked this candidate to take over. */
  readonly succeeds: Ballot | undefined;
  readonly reports: Map<ReplicaId, PromiseReport>;
  ticks: number;
  /** The campaign's progress at the last check. A stalled campaign is abandoned. */
  progress: Slot;
}

/** What one acceptor reported in phase 1. The report may arrive in several parts. */
export interface PromiseReport {
  readonly parts: number;
  readonly chosenUpTo: Slot;
  readonly received: Map<number, readonly Proposal[]>;
}

/** A proposer in phase 2. */
export interface Leader extends LeaderAdditions {
  readonly name: 'leader';
  readonly ballot: Ballot;
  nextSlot: Slot;
  readonly inFlight: Map<Slot, InFlight>;
  /** The slot of the leader's own `NOOP`. The leader serves no read index until it is chosen. */
  readonly firstOwnSlot: Slot;
}

/** A proposal that the leader has not delivered yet. */
export interface InFlight {
  command: Command;
  readonly votes: Set<ReplicaId>;
  /** Whether `votes` are a quorum. */
  chosen: boolean;
  /** Ticks since its `accept` was last sent. */
  ticks: number;
  wasRepeated: boolean;
  /** The followers whose clients wait for this slot (shared-votes/). */
  readonly awaitedBy: readonly ReplicaId[];
}

/** What a leader keeps beyond the paper. */
export interface LeaderAdditions extends Leadership, SharedVotes {
  readonly reads: LeaderReads;
  /** `undefined` if the leader's lease is off, or the leader gave it up for this ballot. */
  leaderLease: LeaderLease | undefined;
  readonly holders: ReadonlyMap<ReplicaId, MemberLeaseHolder>;
  /** Slot of this leader's stop (reconfiguration) command. Once set, no proposal or read starts. */
  stop: Slot | undefined;
}

/** What every replica keeps beyond the paper. */
interface CoreAdditions extends EpochBounds, VotingRight {
  readonly election: ElectionState;
  readonly catchUp: CatchUpState;
  readonly reads: FollowerReads;
  tally: Tally;
  readonly grantedLeaderLease: GrantedLeaderLease;
  memberLease: MemberLease;
  /** Whether the disk was too slow for this replica to lead, as of the last tick. */
  diskStalled: boolean;
  /** How long the log's current write had taken at the last tick. */
  writingMs: number;
  /** Extra ticks added to timeouts while the machine or network is slow (leadership/timeouts.ts). */
  extraTicks: number;
  readonly firstNonce: number;
  nextNonce: number;
  /** Cluster time: the latest timestamp from the highest ballot with a chosen `NOOP`. */
  stampMs: number;
  stampBallot: Ballot;
  /** The cluster time and the monotonic time at which this replica last became leader. */
  leadingSince: { readonly stampMs: number; readonly atMs: number };
}

/**
 * Replaces the command of an entry that was removed from a map. V8 keeps a busy map's old hash
 * tables, and so the removed entries, until the next full garbage collection. Without this
 * placeholder the commands would stay in memory as long.
 */
export const FORGOTTEN: Command = { type: 'noop', timeMs: 0, ballot: ZERO_BALLOT };

/** The durable state that a replica recovers at startup. */
export interface Recovered {
  /** The promise made in the current epoch. */
  readonly promised: Ballot;
  /** The highest round promised in any epoch. */
  readonly highestRound: number;
  /** The first slot of the current epoch. */
  readonly epochFrom: Slot;
  readonly chosenUpTo: Slot;
  readonly appliedUpTo: Slot;
  /** Trim floor of the log, at most `appliedUpTo`. */
  readonly floor: Slot;
  /** All accepted slots above `appliedUpTo`. Those below `epochFrom` are chosen; the others belong
   * to the current epoch. */
  readonly proposals: readonly EpochProposal[];
  /** Cluster time of the last applied slot. */
  readonly timeMs: number;
  /** The highest ballot of an applied `NOOP` of the current epoch. */
  readonly stampBallot?: Ballot;
}

export const NOTHING_RECOVERED: Recovered = {
  promised: ZERO_BALLOT,
  highestRound: 0,
  epochFrom: 1,
  chosenUpTo: 0,
  appliedUpTo: 0,
  floor: 0,
  proposals: [],
  timeMs: 0,
};

export interface CoreOptions {
  readonly self: ReplicaId;
  readonly membership: Membership;
  readonly limits: CoreLimits;
  readonly recovered: Recovered;
  /** The unique id of this replica's data directory. Defaults to the id in the membership. */
  readonly incarnation?: Incarnation | undefined;
  /** Whether the replica may have forgotten votes (lost-votes/). Defaults to false. */
  readonly isSuspect?: boolean;
  /** Seed for randomizing election timeouts; any integer. */
  readonly seed: number;
  /**
   * The initial nonce. Draw it at random: this replica must never reuse one, even after a restart.
   */
  readonly firstNonce: number;
  readonly nowMs: number;
}

/** The current leader, as far as this replica knows. */
export function leaderOf({ election, role, self }: CoreState): ReplicaId | undefined {
  return role.name === 'leader' ? self : election.leader;
}

/** Whether this replica leads and its own `NOOP`, and thus every inherited slot, is chosen. */
export function isNoopChosen({ learner, role }: CoreState): boolean {
  return role.name === 'leader' && learner.chosenUpTo >= role.firstOwnSlot;
}

export function createCoreState(options: CoreOptions): CoreState {
  const { recovered } = options;
  const named = memberOf(options.membership, options.self)?.incarnation;
  const incarnation = options.incarnation ?? named;
  const accepted = new Map<Slot, AcceptedEntry>();
  let openBytes = 0;
  let highestSlot = recovered.chosenUpTo;
  for (const { epoch, slot, ballot, command } of recovered.proposals) {
    accepted.set(slot, { epoch, ballot, command });
    openBytes += commandBytes(command);
    highestSlot = Math.max(highestSlot, slot);
  }
  return {
    self: options.self,
    membership: options.membership,
    epochFrom: recovered.epochFrom,
    ended: undefined,
    limits: options.limits,
    acceptor: {
      promised: recovered.promised,
      promisedWrite: 0,
      accepted,
      openBytes,
      highestSlot,
      floor: recovered.floor,
    },
    learner: {
      chosenUpTo: recovered.appliedUpTo,
      appliedUpTo: recovered.appliedUpTo,
      announced: { ballot: ZERO_BALLOT, upTo: 0 },
    },
    election: newElection(options.limits, {
      highestRound: Math.max(recovered.highestRound, recovered.promised.round),
      random: options.seed,
    }),
    catchUp: newCatchUp(),
    reads: { quorumRead: undefined, known: undefined },
    tally: newTally(ZERO_BALLOT),
    grantedLeaderLease: { silentUntilMs: 0, last: undefined },
    memberLease: noMemberLease(options.nowMs),
    incarnation,
    isNamed: named !== undefined && named === incarnation,
    isSuspect: options.isSuspect ?? false,
    diskStalled: false,
    writingMs: 0,
    extraTicks: 0,
    role: { name: 'follower' },
    writes: 0,
    firstNonce: options.firstNonce,
    nextNonce: options.firstNonce,
    stampMs: recovered.timeMs,
    stampBallot: recovered.stampBallot ?? ZERO_BALLOT,
    leadingSince: { stampMs: recovered.timeMs, atMs: options.nowMs },
  };
}
