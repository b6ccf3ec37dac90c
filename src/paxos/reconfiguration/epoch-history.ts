/**
 * Finds the current epoch of a log. Each epoch ends at its lowest stop command that is known to be
 * chosen. Whatever the log holds of that epoch above the stop is void.
 */
import type { EpochProposal, Slot } from '../command.ts';
import type { Membership } from '../membership.ts';

interface EpochBegin {
  readonly membership: Membership;
  /** The first slot of the epoch. */
  readonly epochFrom: Slot;
}

export interface EpochHistory extends EpochBegin {
  /** The log's proposals in slot order, excluding those voided by a stop command. */
  readonly proposals: readonly EpochProposal[];
}

/**
 * Finds the current epoch by following the log's reconfigurations from the known epoch `begin`.
 * `proposals` must be a complete suffix of the log, from some slot of that epoch on.
 */
export function resolveEpochs(
  begin: EpochBegin,
  chosenUpTo: Slot,
  proposals: readonly EpochProposal[],
): EpochHistory {
  let { membership, epochFrom } = begin;
  // Keep the slots of earlier epochs: they are chosen, but not applied yet.
  const kept = proposals.filter(({ slot }) => slot < epochFrom);
  for (;;) {
    const { epoch } = membership;
    const ofEpoch = proposals
      .filter((proposal) => proposal.epoch === epoch && proposal.slot >= epochFrom)
      .toSorted((a, b) => a.slot - b.slot);
    const stop = ofEpoch.find(({ slot, command }) => slot <= chosenUpTo && command.type === 'stop');
    // Avoid push(...): the number of proposals may exceed the limit on function arguments.
    for (const proposal of ofEpoch) {
      if (stop === undefined || proposal.slot <= stop.slot) kept.push(proposal);
    }
    if (stop?.command.type !== 'stop') return { membership, epochFrom, proposals: kept };
    membership = stop.command.membership;
    epochFrom = stop.slot + 1;
  }
}
