/** Types for membership change requests, their outcomes, and probes of prospective members. */
import type { Notice } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Level } from '../paxos/cluster-level.ts';
import type { Address, Epoch, Incarnation, QuorumSizes } from '../paxos/membership.ts';
import type { CapacityLevel } from '../paxos/messages.ts';

export type RequestedChange =
  /** `nonVoting`: the replica gets no vote until an operator promotes it. */
  | {
      readonly type: 'add';
      readonly id: ReplicaId;
      readonly address: Address;
      readonly role: 'joining' | 'nonVoting';
    }
  | { readonly type: 'remove'; readonly id: ReplicaId }
  | { readonly type: 'promote'; readonly id: ReplicaId }
  /**
   * Replaces member `id` with member `by`. If the ids are equal, its data directory is replaced.
   */
  | {
      readonly type: 'replace';
      readonly id: ReplicaId;
      readonly by: ReplicaId;
      readonly address: Address;
    }
  /**
   * Readmits a replica with a new incarnation (data directory id), as if its disk were empty. A
   * replica that may have lost data sends this itself, because only it knows the new incarnation.
   */
  | {
      readonly type: 'readmit';
      readonly id: ReplicaId;
      readonly from: Incarnation;
      readonly to: Incarnation;
    }
  | { readonly type: 'move'; readonly id: ReplicaId; readonly address: Address }
  | { readonly type: 'quorums'; readonly quorums: QuorumSizes }
  /** Lets a member hold a read lease of this length. 0 turns its read lease off. */
  | { readonly type: 'readLease'; readonly id: ReplicaId; readonly readLeaseMs: number }
  /** Sets a member's priority as a leader. The default is 0. */
  | { readonly type: 'priority'; readonly id: ReplicaId; readonly priority: number }
  /** Finishes an upgrade by raising the cluster level, effective from the next epoch. */
  | { readonly type: 'level'; readonly level: Level };

/** A replica's response to a probe. */
export interface Probed {
  readonly incarnation: Incarnation;
  readonly version: string;
  /** The cluster id from the replica's genesis, or empty if it has none. */
  readonly clusterId: string;
  readonly disk: CapacityLevel;
  /** The replica's wall clock, in Unix milliseconds. Only used for a warning. */
  readonly wallMs: number;
}

/** The voters and quorums before or after a change. */
export interface QuorumReport {
  readonly voters: readonly ReplicaId[];
  readonly nonVoting: readonly ReplicaId[];
  readonly quorums: QuorumSizes;
  /** Voters that the leader can currently reach, including itself. */
  readonly reachable: readonly ReplicaId[];
  /** How many voters may fail while the rest can still elect a leader and choose commands. */
  readonly tolerates: number;
}

export interface ChangeReport {
  /** The epoch after the change. */
  readonly epoch: Epoch;
  readonly before: QuorumReport;
  readonly after: QuorumReport;
  readonly warnings: readonly string[];
  readonly warningCodes: readonly Notice[];
}

/** Reasons why a request was not executed. It may be retried. */
export const MEMBERSHIP_NOT_DONE = [
  'noLeader',
  'notReady',
  'closing',
  'deadline',
  'removed',
] as const;

export type MembershipNotDone = (typeof MEMBERSHIP_NOT_DONE)[number];

export interface MembershipRequest {
  /** The requested change. The field is called `order` on the wire. */
  readonly order: RequestedChange;
  /** Reports what would change, without changing anything. */
  readonly dryRun: boolean;
  /** Time left until the operator's deadline. Sent as whole milliseconds. */
  readonly remainingMs: number;
}

export type MembershipOutcome =
  /** The result of a dry run. Nothing was changed. */
  | { readonly type: 'planned'; readonly report: ChangeReport }
  | { readonly type: 'changed'; readonly report: ChangeReport }
  /** `reason` is a message for the operator. */
  | { readonly type: 'refused'; readonly reason: string; readonly reasonCode: Notice }
  | { readonly type: 'notApplied'; readonly reason: MembershipNotDone }
  /** The change may have happened, or may still happen. */
  | { readonly type: 'unknown'; readonly reason: 'deadline' | 'steppedDown' | 'leaderLost' };

/** The deadline of a change that no operator waits for. It is long enough for the slowest links. */
export const UNATTENDED_MS = 60_000;
