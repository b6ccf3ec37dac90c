/** The successor's side of a handover (transfer.ts): it campaigns at once, without a pre-vote. */
import { isSame, type ReplicaId } from '../ballot.ts';
import { fetchIfBehind, notePeer } from '../catch-up/fetches.ts';
import type { CoreState } from '../core-state.ts';
import { isBoundByLeaderLease } from '../leader-lease/granting.ts';
import { learnAnnounced } from '../learner.ts';
import { mayCampaign } from '../lost-votes/suspect.ts';
import type { TakeOver } from '../messages.ts';
import { startCampaign } from '../phase1.ts';
import type { StepContext } from '../step-context.ts';

/**
 * Handles the leader's request to take over by starting a campaign. If this replica lacks chosen
 * slots, it fetches them instead, and the leader asks again later. If its disk is stalled, it
 * ignores the request: it could not send `prepare`, and its new ballot would only make it reject
 * the current leader.
 */
export function receiveTakeOver(context: StepContext, from: ReplicaId, message: TakeOver): void {
  const { core } = context;
  // Ignore a repeated `takeOver`, since restarting the campaign would cost another disk write.
  if (core.role.name === 'candidate') return;
  if (from !== message.ballot.leader || !isSame(message.ballot, core.election.heard)) return;
  if (core.election.leader !== from || hasGoneOn(core, message)) return;
  if (
    !mayCampaign(core) ||
    core.diskStalled ||
    isBoundByLeaderLease(context, core.self, message.ballot)
  )
    return;
  notePeer(core, from, message.chosenUpTo);
  learnAnnounced(context, message.ballot, message.chosenUpTo);
  if (core.learner.chosenUpTo < message.chosenUpTo) fetchIfBehind(context, 0);
  else if (core.ended === undefined) startCampaign(context, message.ballot);
}

/** Whether a `takeOver` message is stale, because the leader has proposed more since sending it. */
function hasGoneOn({ acceptor, learner }: CoreState, message: TakeOver): boolean {
  const { ballot, proposedUpTo = message.chosenUpTo } = message;
  if (learner.chosenUpTo > proposedUpTo) return true;
  for (const [slot, entry] of acceptor.accepted) {
    if (slot > proposedUpTo && isSame(entry.ballot, ballot)) return true;
  }
  return false;
}
