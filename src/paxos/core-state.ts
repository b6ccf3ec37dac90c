/**
 * Everything that the core knows, as plain data that can be copied, hashed and printed. State that
 * belongs to a role lives in that role's variant, so a follower cannot hold votes.
 */
import { type Ballot, type ReplicaId, ZERO_BALLOT } from './ballot.ts';
import {
  commandBytes,
  type Command,
  type EpochProposal,
  type Proposal,
  type Slot,
} from './command.ts';
import type { CoreLimits } from './core-limits.ts';
import { type Epoch, type Incarnation, type Membership, memberOf } from './membership.ts';

interface AcceptedEntry {
  readonly epoch: Epoch;
  readonly ballot: Ballot;
  /** The accepted command. Replaced by `FORGOTTEN` when the entry is removed, to free memory. */
  command: Command;
}

/**
 * Replaces the command of an entry that was removed from a map. V8 keeps a busy map's old hash
 * tables, and so the removed entries, until the next full garbage collection. Without this
 * placeholder the commands would stay in memory as long.
 */
export const FORGOTTEN: Command = { type: 'noop', timeMs: 0, ballot: ZERO_BALLOT };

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

/** A running catch-up fetch. Snapshots do not time out by `ticks`: the driver reports failure. */
export interface Fetching {
  readonly from: ReplicaId;
  readonly what: 'slots' | 'snapshot';
  /** Whether the peer was the leader when the fetch started. */
  readonly fromLeader: boolean;
  /** Whether the response has started to arrive. If so, `ticks` counts from its latest bytes. */
  readonly isArriving?: boolean;
  ticks: number;
}

/** The votes of one ballot that a follower has received for open slots (shared-votes.ts). */
export interface Tally {
  readonly ballot: Ballot;
  /** The leader has voted for all its proposals up to this slot. */
  leaderUpTo: Slot;
  /** The votes of the other followers. */
  readonly votes: Map<Slot, Set<ReplicaId>>;
  /** The lease holders that each `accept` named. Empty if the membership names none. */
  readonly holders: Map<Slot, readonly ReplicaId[]>;
}

export function newTally(ballot: Ballot): Tally {
  return { ballot, leaderUpTo: 0, votes: new Map(), holders: new Map() };
}

export interface LearnerState {
  chosenUpTo: Slot;
  appliedUpTo: Slot;
  /** The highest `chosenUpTo` that a leader has announced, and the ballot of that leader. */
  announced: { readonly ballot: Ballot; readonly upTo: Slot };
  tally: Tally;
  /** The highest `chosenUpTo` reported by each peer. */
  readonly peersChosenUpTo: Map<ReplicaId, Slot>;
  /** Ticks without progress although a slot above `chosenUpTo` is known to be chosen. */
  behindTicks: number;
  fetching: Fetching | undefined;
  /**
   * The trim floor that each peer has reported: its log holds no slot up to and including this one.
   */
  readonly floors: Map<ReplicaId, Slot>;
  /**
   * Peers whose fetches failed during this catch-up, oldest failure first. They are retried only
   * after the other peers.
   */
  failed: readonly ReplicaId[];
  /** Peers that failed to send a snapshot since this replica fell behind. */
  failedSnapshots: readonly ReplicaId[];
  /** The last peer in this catch-up whose response arrived after the fetch had timed out. */
  slowPeer: ReplicaId | undefined;
  /** Whether the next fetch is delayed because the last one returned no slots. */
  isPausing: boolean;
  /** Whether a message from the leader was partly received at the last tick. */
  isLeaderSending: boolean;
}

export interface ElectionState {
  /**
   * The highest ballot of another leader or candidate that this replica has seen and not rejected.
   */
  heard: Ballot;
  /** The replica known to lead in ballot `heard`. */
  leader: ReplicaId | undefined;
  /** Number of the latest heartbeat received in ballot `heard`; 0 if none. */
  beat: number;
  /** The latest staleness bound received from a leader (freshness.ts). */
  known: Known | undefined;
  ticksSinceLeader: number;
  /**
   * Whether there is no leader to wait for: none was seen, it disconnected, or we gave up on it.
   */
  isLeaderGone: boolean;
  /**
   * The election timeout. A pre-vote starts when `ticksSinceLeader` reaches this value plus the
   * grace period (timeouts.ts).
   */
  timeoutTicks: number;
  /** The highest round seen anywhere. The next campaign uses a higher one. */
  highestRound: number;
  failedCampaigns: number;
  /** State of the random generator for election timeouts, seeded by the driver. */
  random: number;
}

/** What one acceptor reported in phase 1. The report may arrive in several parts. */
export interface PromiseReport {
  readonly parts: number;
  readonly chosenUpTo: Slot;
  readonly received: Map<number, readonly Proposal[]>;
}

export interface Checking {
  readonly name: 'checking';
  /** The ballot that the campaign would use. Each pre-vote names it. */
  readonly ballot: Ballot;
  readonly granted: Set<ReplicaId>;
  wasRefused: boolean;
  ticks: number;
}

export interface Candidate {
  readonly name: 'candidate';
  readonly ballot: Ballot;
  /** The first slot that the `prepare` asks about. */
  readonly from: Slot;
  readonly succeeds: Ballot | undefined;
  readonly reports: Map<ReplicaId, PromiseReport>;
  ticks: number;
  /** The campaign's progress at the last check. A stalled campaign is abandoned. */
  progress: Slot;
}

export interface InFlight {
  command: Command;
  readonly votes: Set<ReplicaId>;
  /** The followers whose clients wait for this slot (shared-votes.ts). */
  readonly awaitedBy: readonly ReplicaId[];
  chosen: boolean;
  wasRepeated: boolean;
  ticks: number;
}

export interface ReadWaiter {
  readonly from: ReplicaId;
  readonly nonce: number;
}

export interface ReadRound {
  nonce: number;
  readonly readIndex: Slot;
  confirmed: Set<ReplicaId>;
  /** Whether this leadership check for reads went only to the fastest quorum, not to all peers. */
  isNarrow: boolean;
  readonly waiters: readonly ReadWaiter[];
  /** Ticks since the last `confirmLeader` was sent. */
  ticks: number;
  /** Ticks to wait before the next `confirmLeader`. */
  backoffTicks: number;
}

/** A read for which this follower collects the confirmations (quorum-reads.ts). */
export interface QuorumRead {
  readonly nonce: number;
  readonly ballot: Ballot;
  readonly confirmed: Set<ReplicaId>;
  /** The leader's read bound, once its answer has arrived. */
  readIndex: Slot | undefined;
}

/** The read lease that the membership lets this replica hold (held-lease.ts), by its own clock. */
export interface HeldLease {
  readonly ballot: Ballot;
  untilMs: number;
  /** The highest slot of this ballot that a grant has carried, or that this replica voted for. */
  upTo: Slot;
  /** Whether this replica has voted for a stop in this ballot. */
  hasStop: boolean;
  /** Grants that count from this time or an earlier one are ignored. */
  voidUpToMs: number;
  isReturned: boolean;
}

interface LeaseRequest {
  readonly nonce: number;
  /** The first heartbeat that left after the request had arrived. */
  readonly nextBeat: number;
  /** The last slot that was proposed before the request arrived. */
  readonly proposedUpTo: Slot;
  /** When a lease for this request has surely ended. */
  readonly untilMs: number;
  /** The slot that its grant carries; `undefined` until it is granted. */
  grantedUpTo: Slot | undefined;
}

/** What a leader knows about a follower that may hold a read lease (lease-holders.ts). */
export interface Holder {
  readonly forMs: number;
  /** When any lease from an earlier leader has surely ended. */
  inheritedUntilMs: number;
  requests: LeaseRequest[];
  /** The highest slot that the holder has voted for in this ballot. */
  votedUpTo: Slot;
  /** The last slot whose late vote has led to a pause. That vote may never come. */
  excusedUpTo: Slot;
  /** The slot whose vote is being timed. `dueAtMs` is cleared once the vote has counted as late. */
  timed: { readonly slot: Slot; dueAtMs: number | undefined } | undefined;
  /** How long, and until when, the holder gets no grant after a late vote. */
  pauseMs: number;
  pausedUntilMs: number;
}

/** The leader's read lease (read-lease.ts), timed by its own clock. */
export interface Lease {
  /** For each peer, the time until which the leader may rely on that peer's read lease grant. */
  readonly untilMs: Map<ReplicaId, number>;
  /** Grants that answer a heartbeat sent at or before this time are ignored. */
  voidUpToMs: number;
}

/** The read leases that this acceptor has granted, timed by its own clock. */
export interface Grants {
  /** Set at startup: the time by which every lease granted before the restart has expired. */
  silentUntilMs: number;
  last: { readonly ballot: Ballot; readonly untilMs: number } | undefined;
}

/**
 * A staleness bound: all writes acknowledged before local time `atMs` are in slots up to `upTo`.
 */
export interface Known {
  readonly atMs: number;
  readonly upTo: Slot;
}

/** A follower's latest heartbeat response: the heartbeat number and the follower's nonce. */
interface BeatReply {
  readonly beat: number;
  readonly nonce: number;
}

/** Tracks the heartbeats that a leader has sent in its ballot, and their responses. */
export interface Beats {
  /** Number of heartbeats sent. */
  sent: number;
  /** Send times of recent heartbeats, by heartbeat number. */
  readonly sentAtMs: Map<number, number>;
  /** The leader's read index at the time of each recent heartbeat, by heartbeat number. */
  readonly bounds: Map<number, Slot>;
  readonly answers: Map<ReplicaId, BeatReply>;
}

export interface Leader {
  readonly name: 'leader';
  readonly ballot: Ballot;
  nextSlot: Slot;
  readonly inFlight: Map<Slot, InFlight>;
  /** The slot of the leader's own `NOOP`. The leader serves no read index until it is chosen. */
  readonly firstOwnSlot: Slot;
  /** Slot of this leader's stop (reconfiguration) command. Once set, no proposal or read starts. */
  stop: Slot | undefined;
  /** The highest `chosenUpTo` that was sent to all peers. */
  announcedUpTo: Slot;
  /** The highest slot for which the leader has sent its own vote to a follower. */
  sharedUpTo: Slot;
  /** Ticks since each peer's last non-duplicate response in this ballot. */
  readonly ticksSinceHeard: Map<ReplicaId, number>;
  /** Peers whose connection has closed, until they answer a heartbeat again. */
  readonly unlinked: Set<ReplicaId>;
  readonly beats: Beats;
  heartbeatIn: number;
  round: ReadRound | undefined;
  readQueue: ReadWaiter[];
  /** The quorum that answered the last leadership check first. Cleared on every tick. */
  quickest: ReadonlySet<ReplicaId> | undefined;
  /** The read lease; `undefined` if leases are off or the leader gave them up for this ballot. */
  lease: Lease | undefined;
  readonly holders: ReadonlyMap<ReplicaId, Holder>;
  /** The leadership handover in progress. At most one more batch is proposed (transfer.ts). */
  transfer: { readonly to: ReplicaId; ticks: number; takesLastBatch: boolean } | undefined;
  /** The acceptors of recent slots, for inspecting the log and recognizing duplicate votes. */
  readonly recentVotes: Map<Slot, Set<ReplicaId>>;
}

export type Role = { readonly name: 'follower' } | Checking | Candidate | Leader;

/** The end of an epoch: the slot of its stop command, and the next membership. */
export interface EpochEnd {
  readonly slot: Slot;
  /** The membership of the next epoch. */
  readonly membership: Membership;
}

export interface CoreState {
  readonly self: ReplicaId;
  readonly membership: Membership;
  /** The first slot of this epoch. All earlier slots were chosen in earlier epochs. */
  readonly epochFrom: Slot;
  /** Set when the epoch has ended. This core then no longer takes part in the protocol. */
  ended: EpochEnd | undefined;
  readonly limits: CoreLimits;
  readonly acceptor: AcceptorState;
  readonly learner: LearnerState;
  readonly election: ElectionState;
  readonly grants: Grants;
  held: HeldLease;
  quorumRead: QuorumRead | undefined;
  /** The unique id of this replica's data directory; `undefined` until a membership lists it. */
  readonly incarnation: Incarnation | undefined;
  /** Whether the membership lists this replica with its current data directory. Needed to vote. */
  readonly isNamed: boolean;
  /** Whether the replica may have lost votes from its log, and so must not vote (suspect.ts). */
  isSuspect: boolean;
  /** Whether the disk was too slow for this replica to lead, as of the last tick. */
  diskStalled: boolean;
  /** How long the log's current write had taken at the last tick. */
  writingMs: number;
  /** Extra ticks added to timeouts while the machine or network is slow (timeouts.ts). */
  extraTicks: number;
  role: Role;
  /** Number of writes requested so far. */
  writes: number;
  readonly firstNonce: number;
  nextNonce: number;
  /** Cluster time: the latest timestamp from the highest ballot with a chosen `NOOP`. */
  stampMs: number;
  stampBallot: Ballot;
  /** The cluster time and the monotonic time at which this replica last became leader. */
  leadingSince: { readonly stampMs: number; readonly atMs: number };
}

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
  /** Whether the replica may have forgotten votes (suspect.ts). Defaults to false. */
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

/** Whether a leader knows all that earlier leaders had chosen, and has not proposed a stop. */
export function mayServeReads(core: CoreState, role: Leader): boolean {
  return isNoopChosen(core) && role.stop === undefined;
}

/** A leader's read index: the highest slot that a follower may have learned from it as chosen. */
export function readBound({ learner, role }: CoreState): Slot {
  return Math.max(learner.chosenUpTo, role.name === 'leader' ? role.sharedUpTo : 0);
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
      tally: newTally(ZERO_BALLOT),
      peersChosenUpTo: new Map(),
      behindTicks: 0,
      fetching: undefined,
      floors: new Map(),
      failed: [],
      failedSnapshots: [],
      slowPeer: undefined,
      isPausing: false,
      isLeaderSending: false,
    },
    election: {
      heard: ZERO_BALLOT,
      leader: undefined,
      beat: 0,
      known: undefined,
      ticksSinceLeader: options.limits.leaderTimeoutTicks,
      isLeaderGone: true,
      timeoutTicks: options.limits.leaderTimeoutTicks,
      highestRound: Math.max(recovered.highestRound, recovered.promised.round),
      failedCampaigns: 0,
      random: options.seed,
    },
    grants: { silentUntilMs: 0, last: undefined },
    held: {
      ballot: ZERO_BALLOT,
      untilMs: 0,
      upTo: 0,
      hasStop: false,
      voidUpToMs: options.nowMs,
      isReturned: false,
    },
    quorumRead: undefined,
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
