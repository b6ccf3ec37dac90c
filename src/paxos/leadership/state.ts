/** What a replica remembers in order to find a leader, and a leader in order to stay one. */
import { type Ballot, type ReplicaId, ZERO_BALLOT } from '../ballot.ts';
import type { Slot } from '../command.ts';
import type { CoreLimits } from '../core-limits.ts';

export interface ElectionState {
  /**
   * The highest ballot of another leader or candidate that this replica has seen and not rejected.
   */
  heard: Ballot;
  /** The replica known to lead in ballot `heard`. */
  leader: ReplicaId | undefined;
  /** Number of the latest heartbeat received in ballot `heard`; 0 if none. */
  beat: number;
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

export function newElection(
  limits: CoreLimits,
  start: Pick<ElectionState, 'highestRound' | 'random'>,
): ElectionState {
  return {
    heard: ZERO_BALLOT,
    leader: undefined,
    beat: 0,
    ticksSinceLeader: limits.leaderTimeoutTicks,
    isLeaderGone: true,
    timeoutTicks: limits.leaderTimeoutTicks,
    highestRound: start.highestRound,
    failedCampaigns: 0,
    random: start.random,
  };
}

/** A follower during its pre-vote (pre-vote.ts). */
export interface Checking {
  readonly name: 'checking';
  /** The ballot that the campaign would use. Each pre-vote names it. */
  readonly ballot: Ballot;
  readonly granted: Set<ReplicaId>;
  wasRefused: boolean;
  ticks: number;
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

export function noBeats(): Beats {
  return { sent: 0, sentAtMs: new Map(), bounds: new Map(), answers: new Map() };
}

/** What a leader has told its followers, and heard from them. */
export interface Leadership {
  /** The highest `chosenUpTo` that was sent to all peers. */
  announcedUpTo: Slot;
  /** Ticks since each peer's last non-duplicate response in this ballot. */
  readonly ticksSinceHeard: Map<ReplicaId, number>;
  /** Peers whose connection has closed, until they answer a heartbeat again. */
  readonly unlinked: Set<ReplicaId>;
  readonly beats: Beats;
  heartbeatIn: number;
  /** The leadership handover in progress. At most one more batch is proposed (transfer.ts). */
  transfer: { readonly to: ReplicaId; ticks: number; takesLastBatch: boolean } | undefined;
  /** The acceptors of recent slots, for inspecting the log and recognizing duplicate votes. */
  readonly recentVotes: Map<Slot, Set<ReplicaId>>;
}

export function newLeadership(peers: readonly ReplicaId[]): Leadership {
  return {
    announcedUpTo: 0,
    ticksSinceHeard: new Map(peers.map((peer) => [peer, 0])),
    unlinked: new Set(),
    beats: noBeats(),
    heartbeatIn: 0,
    transfer: undefined,
    recentVotes: new Map(),
  };
}
