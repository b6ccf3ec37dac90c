/** When a leader may give a read index, and which. Reads with and without a lease share this. */
import type { Slot } from '../command.ts';
import { type CoreState, isNoopChosen, type Leader } from '../core-state.ts';

/** Whether a leader knows all that earlier leaders had chosen, and has not proposed a stop. */
export function mayServeReads(core: CoreState, role: Leader): boolean {
  return isNoopChosen(core) && role.stop === undefined;
}

/** A leader's read index: the highest slot that a follower may have learned from it as chosen. */
export function readBound({ learner, role }: CoreState): Slot {
  return Math.max(learner.chosenUpTo, role.name === 'leader' ? role.sharedUpTo : 0);
}
