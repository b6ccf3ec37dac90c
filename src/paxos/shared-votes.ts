/**
 * Lets a follower learn from votes (PMS 2.3), so that its clients wait for one round trip, not two.
 * Where the leader and one follower are a phase 2 quorum, the leader sends that follower its own
 * vote. With two durable votes in one ballot, the follower knows that the slot is chosen.
 *
 * - The leader writes its votes in slot order, so a shared vote stands for all earlier ones too.
 * - A follower can now know of a chosen slot before the leader does. So every read must cover
 *   `readBound`, which rises in the same step that shares the vote (I15).
 * - Only votes for batches are shared, and only after the leader's `NOOP` is chosen. A stop is the
 *   last proposal of a ballot, so no shared vote covers one.
 */
import { type Ballot, isSame, type ReplicaId } from './ballot.ts';
import { levelOf, SHARED_VOTES } from './cluster-level.ts';
import type { Slot } from './command.ts';
import { type CoreState, isNoopChosen, type Leader } from './core-state.ts';
import { isPhase2Quorum } from './membership.ts';
import type { Accepted } from './messages.ts';
import { sendAfter, sendNow, type StepContext } from './step-context.ts';
import { mayVote } from './suspect.ts';

/** Whether this replica and one peer are a phase 2 quorum. */
export function isQuorumWith({ membership, self }: CoreState, peer: ReplicaId): boolean {
  return isPhase2Quorum(membership, new Set([self, peer]));
}

/** Sends the leader's durable vote to the followers whose clients wait for its slot. */
export function shareVote(context: StepContext, role: Leader, vote: Accepted): void {
  const { core } = context;
  if (levelOf(core.membership) < SHARED_VOTES || !isNoopChosen(core)) return;
  const entry = role.inFlight.get(vote.slot);
  if (entry === undefined || isPhase2Quorum(core.membership, entry.votes)) return;
  for (const follower of entry.awaitedBy) {
    if (!isQuorumWith(core, follower)) continue;
    role.sharedUpTo = Math.max(role.sharedUpTo, vote.slot);
    sendNow(context, follower, vote);
  }
}

/**
 * Handles the leader's votes for slots up to `upTo`. A slot that this follower also accepted is
 * chosen once its own vote is durable, so it sends itself a commit notification after that write.
 */
export function learnFromVotes(context: StepContext, ballot: Ballot, upTo: Slot): void {
  const { core } = context;
  if (!mayVote(core) || !isQuorumWith(core, ballot.leader)) return;
  let chosenUpTo = core.learner.chosenUpTo;
  while (chosenUpTo < upTo && hasVoted(core, ballot, chosenUpTo + 1)) chosenUpTo += 1;
  if (chosenUpTo === core.learner.chosenUpTo) return;
  const { epoch } = core.membership;
  sendAfter(context, core.writes, core.self, { type: 'announce', epoch, ballot, chosenUpTo });
}

function hasVoted({ acceptor }: CoreState, ballot: Ballot, slot: Slot): boolean {
  const entry = acceptor.accepted.get(slot);
  return entry !== undefined && isSame(entry.ballot, ballot);
}
