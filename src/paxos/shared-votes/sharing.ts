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
 * - A follower waits for the same lease holders as the leader does (member-leases/granting.ts).
 */
import { assert } from '../../runtime/assert.ts';
import type { ReplicaId } from '../ballot.ts';
import { type CoreState, isNoopChosen, type Leader } from '../core-state.ts';
import { isPhase2Quorum } from '../membership.ts';
import type { Accept, Accepted } from '../messages.ts';
import { sendAfter, sendNow, type StepContext } from '../step-context.ts';

/** Whether this replica and one peer are a phase 2 quorum. */
export function isQuorumWith({ membership, self }: CoreState, peer: ReplicaId): boolean {
  return isPhase2Quorum(membership, new Set([self, peer]));
}

/** Whether the leader lets this follower learn from votes. That makes its own lease reads wait. */
export function sharesWith(core: CoreState, follower: ReplicaId): boolean {
  return core.limits.leaseGrantMs === 0 || isQuorumWith(core, follower);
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
export function shareLeaderVote(context: StepContext, role: Leader, vote: Accepted): void {
  if (!isNoopChosen(context.core)) return;
  for (const follower of role.inFlight.get(vote.slot)?.awaitedBy ?? []) {
    assert(vote.slot > role.firstOwnSlot, 'I15: no vote for an inherited slot is shared');
    assert(vote.slot < (role.stop ?? Infinity), 'I20: no shared vote covers a stop');
    role.sharedUpTo = Math.max(role.sharedUpTo, vote.slot);
    sendNow(context, follower, vote);
  }
}

/** Sends a follower's vote to the learners that the `accept` names, once it is durable. */
export function shareFollowerVote(
  context: StepContext,
  { learners = [] }: Accept,
  vote: Accepted,
): void {
  const { core } = context;
  for (const to of learners) {
    if (to !== core.self) sendAfter(context, core.writes, to, vote);
  }
}
