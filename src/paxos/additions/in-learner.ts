/** Where learner.ts calls the additions. */
import type { Command, Slot } from '../command.ts';
import type { CoreState } from '../core-state.ts';
import { noteCommand, noteStoreTime } from '../leadership/cluster-time.ts';
import { endEpoch } from '../reconfiguration/stops.ts';
import type { StepContext } from '../step-context.ts';

/** A delivered slot needs no more votes and counts as progress. If it is a stop, the epoch ends. */
export function afterDelivery(core: CoreState, slot: Slot, command: Command): void {
  core.tally.votes.delete(slot);
  core.tally.holders.delete(slot);
  core.election.failedCampaigns = 0;
  core.catchUp.behindTicks = 0;
  if (slot >= core.epochFrom) noteCommand(core, command);
  endEpoch(core, slot, command);
}

/** Cluster time never lags behind the time of the state machine. */
export function afterApplied(context: StepContext, timeMs: number): void {
  noteStoreTime(context, timeMs);
}
