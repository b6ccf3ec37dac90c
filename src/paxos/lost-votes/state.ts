/** Whether this replica still has the disk with which it has voted. */
import type { Incarnation } from '../membership.ts';

export interface VotingRight {
  /** The unique id of this replica's data directory; `undefined` until a membership lists it. */
  readonly incarnation: Incarnation | undefined;
  /** Whether the membership lists this replica with its current data directory. Needed to vote. */
  readonly isNamed: boolean;
  /** Whether the replica may have lost votes from its log, and so must not vote (suspect.ts). */
  isSuspect: boolean;
}
