/** The votes that a follower counts, and those that a leader has shared. */
import type { Ballot, ReplicaId } from '../ballot.ts';
import type { Slot } from '../command.ts';

/** The votes of one ballot that a follower has received for open slots (sharing.ts). */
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

export interface SharedVotes {
  /** The highest slot for which the leader has sent its own vote to a follower. */
  sharedUpTo: Slot;
}
