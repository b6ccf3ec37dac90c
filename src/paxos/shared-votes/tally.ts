/**
 * How a follower counts shared votes (sharing.ts). It learns a slot from durable votes of one
 * ballot: a phase 2 quorum of them, including the leader's and those of the lease holders (I11,
 * I15, I17).
 */
import { assert } from '../../runtime/assert.ts';
import { type Ballot, isHigher, isSame, type ReplicaId } from '../ballot.ts';
import type { Slot } from '../command.ts';
import type { CoreState } from '../core-state.ts';
import { mayVote } from '../lost-votes/suspect.ts';
import { isPhase2Quorum, namesHolders } from '../membership.ts';
import type { Accept } from '../messages.ts';
import { sendAfter, type StepContext } from '../step-context.ts';
import { newTally, type Tally } from './state.ts';

/** Remembers the lease holders whose votes this proposal needs. */
export function noteHolders(core: CoreState, { ballot, holders = [], slot }: Accept): void {
  if (namesHolders(core.membership) && isOpen(core, slot)) {
    tallyOf(core, ballot)?.holders.set(slot, holders);
  }
}

/** Counts a vote in another replica's ballot. It may arrive before the proposal. */
export function countSharedVote(
  context: StepContext,
  from: ReplicaId,
  ballot: Ballot,
  slot: Slot,
): void {
  const { core } = context;
  const tally = isOpen(core, slot) ? tallyOf(core, ballot) : undefined;
  if (tally === undefined) return;
  assert(!tally.votes.has(core.learner.chosenUpTo), 'I25: a delivered slot keeps no votes');
  if (from === ballot.leader) tally.leaderUpTo = Math.max(tally.leaderUpTo, slot);
  else tally.votes.set(slot, (tally.votes.get(slot) ?? new Set<ReplicaId>()).add(from));
  learnFromVotes(context);
}

function isOpen({ learner, limits }: CoreState, slot: Slot): boolean {
  return slot > learner.chosenUpTo && slot <= learner.chosenUpTo + limits.openSlots;
}

/** The votes of `ballot`; `undefined` if those of a higher ballot have replaced them. */
function tallyOf(core: CoreState, ballot: Ballot): Tally | undefined {
  if (isHigher(ballot, core.tally.ballot)) core.tally = newTally(ballot);
  return isSame(ballot, core.tally.ballot) ? core.tally : undefined;
}

/**
 * Learns the next slots that have enough votes. This follower's own vote counts only when it is
 * durable, so it sends itself a commit notification after that write.
 */
export function learnFromVotes(context: StepContext): void {
  const { core } = context;
  if (!mayVote(core)) return;
  const { ballot, leaderUpTo } = core.tally;
  let chosenUpTo = core.learner.chosenUpTo;
  while (chosenUpTo < leaderUpTo && hasEnoughVotes(core, chosenUpTo + 1)) chosenUpTo += 1;
  if (chosenUpTo === core.learner.chosenUpTo) return;
  const { epoch } = core.membership;
  sendAfter(context, core.writes, core.self, { type: 'announce', epoch, ballot, chosenUpTo });
}

function hasEnoughVotes(core: CoreState, slot: Slot): boolean {
  const { membership, self } = core;
  const { ballot, holders, votes } = core.tally;
  if (!hasVoted(core, ballot, slot)) return false;
  const voted = new Set(votes.get(slot)).add(ballot.leader).add(self);
  if (!isPhase2Quorum(membership, voted)) return false;
  // The holders of a proposal that was recovered from disk are unknown.
  return !namesHolders(membership) || holders.get(slot)?.every((id) => voted.has(id)) === true;
}

function hasVoted({ acceptor }: CoreState, ballot: Ballot, slot: Slot): boolean {
  const entry = acceptor.accepted.get(slot);
  return entry !== undefined && isSame(entry.ballot, ballot);
}
