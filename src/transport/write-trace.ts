/**
 * The trace of one write as the leader saw it. A client can ask for it, and a follower that
 * forwarded the write gets it with the answer. Times are whole microseconds since the leader
 * received the command, by the leader's monotonic clock.
 */
import type { Ballot, ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import type { Epoch } from '../paxos/membership.ts';

export interface WriteTrace {
  readonly slot: Slot;
  readonly epoch: Epoch;
  /** The ballot of the leader that recorded the trace. */
  readonly ballot: Ballot;
  /** Number of commands in the slot. They share its synced write and its round trip. */
  readonly commands: number;
  readonly proposedUs: number;
  /** Timing of the leader's own disk write for the slot. Absent until that write is durable. */
  readonly sync?: { readonly startedUs: number; readonly durableUs: number };
  /** The acceptors' votes, in the order in which the leader received them. */
  readonly accepted: readonly AcceptedTrace[];
  /**
   * When a quorum had accepted the slot. Absent if none has yet, or if the leader learned in
   * another way that the slot was chosen.
   */
  readonly chosenUs?: number;
  readonly appliedUs?: number;
  /** Forwarding times, measured by the follower that forwarded the write to the leader. */
  readonly forwarded?: ForwardedTrace;
}

export interface AcceptedTrace {
  readonly id: ReplicaId;
  readonly atUs: number;
  /**
   * The part of `atUs` that the acceptor spent between receiving the `accept` and making it
   * durable, by its own clock. Absent if the acceptor did not report it.
   */
  readonly heldUs?: number;
}

export interface ForwardedTrace {
  readonly by: ReplicaId;
  /** How long the command waited before it was sent to the leader. */
  readonly waitedUs: number;
  /** Time from sending the command to the leader until its answer arrived. */
  readonly roundTripUs: number;
  /** Present if the follower learned from votes that the slot is chosen, not from the leader. */
  readonly learned?: LearnedTrace;
}

export interface LearnedTrace {
  /** Time since the command was sent to the leader. */
  readonly afterUs: number;
  /** The replicas whose votes the follower had, including the leader and itself. */
  readonly from: readonly ReplicaId[];
}
