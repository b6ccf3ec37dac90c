/** The reads that wait for a quorum's confirmation, and how fresh the local data is. */
import type { Ballot, ReplicaId } from '../ballot.ts';
import type { Slot } from '../command.ts';

export interface ReadWaiter {
  readonly from: ReplicaId;
  readonly nonce: number;
}

export interface ReadRound {
  readonly nonce: number;
  readonly readIndex: Slot;
  readonly confirmed: Set<ReplicaId>;
  /** Whether this leadership check for reads went only to the fastest quorum, not to all peers. */
  isNarrow: boolean;
  readonly waiters: readonly ReadWaiter[];
  /** Ticks since the last `confirmLeader` was sent. */
  ticks: number;
}

/** The reads that wait at a leader (read-index.ts). */
export interface LeaderReads {
  round: ReadRound | undefined;
  /** The reads for the next round. */
  queue: ReadWaiter[];
  /** The quorum that answered the last leadership check first. Cleared on every tick. */
  quickest: ReadonlySet<ReplicaId> | undefined;
}

export function noLeaderReads(): LeaderReads {
  return { round: undefined, queue: [], quickest: undefined };
}

/** A read for which this follower collects the confirmations (quorum-reads.ts). */
export interface QuorumRead {
  readonly nonce: number;
  readonly ballot: Ballot;
  readonly confirmed: Set<ReplicaId>;
  /** The leader's read bound, once its answer has arrived. */
  readIndex: Slot | undefined;
}

/**
 * A staleness bound: all writes acknowledged before local time `atMs` are in slots up to `upTo`.
 */
export interface Known {
  readonly atMs: number;
  readonly upTo: Slot;
}

export interface FollowerReads {
  quorumRead: QuorumRead | undefined;
  /** The latest staleness bound received from a leader (freshness.ts). */
  known: Known | undefined;
}
