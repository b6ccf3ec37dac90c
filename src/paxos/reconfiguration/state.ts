/** Where a core's epoch begins and ends. */
import type { Slot } from '../command.ts';
import type { Membership } from '../membership.ts';

/** The end of an epoch: the slot of its stop command, and the next membership. */
export interface EpochEnd {
  readonly slot: Slot;
  /** The membership of the next epoch. */
  readonly membership: Membership;
}

export interface EpochBounds {
  /** The first slot of this epoch. All earlier slots were chosen in earlier epochs. */
  readonly epochFrom: Slot;
  /** Set when the epoch has ended. This core then no longer takes part in the protocol. */
  ended: EpochEnd | undefined;
}
