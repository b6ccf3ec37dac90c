/**
 * Lets a follower learn from votes (PMS 2.3), so that its clients need not wait for the leader to
 * count them. Acceptors send their votes to the learners that an `accept` names, and the leader
 * sends its own. If the leader and the follower are a phase 2 quorum, that one is enough.
 *
 * - A follower can know of a chosen slot before the leader does, but not without the leader's vote.
 *   So every read must cover `readBound`, which rises in the step that shares that vote (I15).
 * - The leader writes its votes in slot order, so a shared vote stands for all earlier ones too.
 * - Only votes for batches are shared, and only after the leader's `NOOP` is chosen. A stop is the
 *   last proposal of a ballot, so no shared vote covers one.
 * - A follower waits for the same lease holders as the leader does (lease-holders.ts).
 */
import { type Ballot, isHigher, isSame, type ReplicaId } from './ballot.ts';
import { FOLLOWER_QUORUMS, levelOf, SHARED_VOTES } from './cluster-level.ts';
import type { Slot } from './command.ts';
import { type CoreState, isNoopChosen, type Leader, newTally, type Tally } from './core-state.ts';
import { isPhase2Quorum, namesHolders } from './membership.ts';
import type { Accept, Accepted } from './messages.ts';
import { sendAfter, sendNow, type StepContext } from './step-context.ts';
import { mayVote } from './suspect.ts';

/** Whether this replica and one peer are a phase 2 quorum. */
export function isQuorumWith({ membership, self }: CoreState, peer: ReplicaId): boolean {
  return isPhase2Quorum(membership, new Set([self, peer]));
}

/** Whether the leader lets this follower learn from votes. That makes its own lease reads wait. */
export function sharesWith(core: CoreState, follower: ReplicaId): boolean {
  const level = levelOf(core.membership);
  if (level >= FOLLOWER_QUORUMS && core.limits.leaseGrantMs === 0) return true;
  return level >= SHARED_VOTES && isQuorumWith(core, follower);
}

/** The followers that need more votes than the leader's and their own. */
export function learnersAmong(
  core: CoreState,
  followers: readonly ReplicaId[],
  holders: readonly ReplicaId[],
): ReplicaId[] {
  return followers.filter((id) => !isQuorumWith(core, id) || holders.some((one) => one !== id));
}

/** Sends the leader's durable vote to the followers that wait for its slot, if it is still open. */
export function shareVote(context: StepContext, role: Leader, vote: Accepted): void {
  if (!isNoopChosen(context.core)) return;
  for (const follower of role.inFlight.get(vote.slot)?.awaitedBy ?? []) {
    role.sharedUpTo = Math.max(role.sharedUpTo, vote.slot);
    sendNow(context, follower, vote);
  }
}

/** Phase 2b: sends a follower's vote to the leader and the learners, once it is durable. */
export function sendVote(context: StepContext, message: Accept): void {
  const { core } = context;
  const { epoch, ballot, slot, holders = [], learners = [] } = message;
  const vote: Accepted = { type: 'accepted', epoch, ballot, slot };
  for (const to of [ballot.leader, ...learners]) {
    if (to !== core.self) sendAfter(context, core.writes, to, vote);
  }
  if (namesHolders(core.membership) && isOpen(core, slot)) {
    tallyOf(core, ballot)?.holders.set(slot, holders);
  }
}

/** Counts a vote in another replica's ballot. It may arrive before the proposal. */
export function countVote(context: StepContext, from: ReplicaId, ballot: Ballot, slot: Slot): void {
  const { core } = context;
  const tally = isOpen(core, slot) ? tallyOf(core, ballot) : undefined;
  if (tally === undefined) return;
  if (from === ballot.leader) tally.leaderUpTo = Math.max(tally.leaderUpTo, slot);
  else tally.votes.set(slot, (tally.votes.get(slot) ?? new Set<ReplicaId>()).add(from));
  learnFromVotes(context);
}

function isOpen({ learner, limits }: CoreState, slot: Slot): boolean {
  return slot > learner.chosenUpTo && slot <= learner.chosenUpTo + limits.openSlots;
}

/** The votes of `ballot`; `undefined` if those of a higher ballot have replaced them. */
function tallyOf({ learner }: CoreState, ballot: Ballot): Tally | undefined {
  if (isHigher(ballot, learner.tally.ballot)) learner.tally = newTally(ballot);
  return isSame(ballot, learner.tally.ballot) ? learner.tally : undefined;
}

/**
 * Learns the next slots that have enough votes. This follower's own vote counts only when it is
 * durable, so it sends itself a commit notification after that write.
 */
export function learnFromVotes(context: StepContext): void {
  const { core } = context;
  if (!mayVote(core)) return;
  const { ballot, leaderUpTo } = core.learner.tally;
  let chosenUpTo = core.learner.chosenUpTo;
  while (chosenUpTo < leaderUpTo && hasEnoughVotes(core, chosenUpTo + 1)) chosenUpTo += 1;
  if (chosenUpTo === core.learner.chosenUpTo) return;
  const { epoch } = core.membership;
  sendAfter(context, core.writes, core.self, { type: 'announce', epoch, ballot, chosenUpTo });
}

function hasEnoughVotes(core: CoreState, slot: Slot): boolean {
  const { membership, self } = core;
  const { ballot, holders, votes } = core.learner.tally;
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
