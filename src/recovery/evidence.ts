/** The facts gathered from the surviving directories, used to decide which slots were chosen. */
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import type { Epoch, Incarnation, Membership } from '../paxos/membership.ts';
import type { Vote } from '../storage/log/log-evidence.ts';

export interface Survivor {
  readonly id: ReplicaId;
  readonly incarnation: Incarnation;
  /** Whether votes that this replica cast may be missing from its log. */
  readonly mayHaveForgotten: boolean;
  /** This replica's log holds the chosen commands in (`holdsChosenAbove`, `holdsChosenUpTo`]. */
  readonly holdsChosenAbove: Slot;
  readonly holdsChosenUpTo: Slot;
  /**
   * This replica knows that all slots up to this one are chosen, though its log may have no
   * command, or the wrong one, for some of them.
   */
  readonly knowsChosenUpTo: Slot;
  readonly votes: readonly Vote[];
}

export interface Evidence {
  /** The last applied slot of the most up-to-date surviving state, where recovery starts. */
  readonly appliedUpTo: Slot;
  /** The epoch of the slot after `appliedUpTo`. */
  readonly epoch: Epoch;
  /** Each epoch's membership, where it is known to have taken effect. */
  readonly memberships: ReadonlyMap<Epoch, Membership>;
  readonly survivors: readonly Survivor[];
}

/** A vote for a slot, and the surviving replica whose log holds it. */
export interface Held {
  readonly by: Survivor;
  readonly vote: Vote;
}
