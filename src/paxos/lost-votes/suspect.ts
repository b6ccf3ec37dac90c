/**
 * A suspect is a replica whose log has lost durable writes. It may have forgotten promises and
 * votes, and anything that it says as an acceptor could contradict them. So it is silent as an
 * acceptor for the rest of this incarnation:
 *
 * - It does not promise, accept, grant campaign checks or confirm a leader, and leaders do not
 *   count it as reachable. It does not refuse anything either, because it does not know its own
 *   promise.
 * - It neither campaigns nor leads, because it could reuse one of its old ballots (I2).
 *
 * It continues as a learner. It fetches chosen slots from its peers and records them, but never
 * reports such a record as a vote.
 */
import { assert } from '../../runtime/assert.ts';
import { ZERO_BALLOT } from '../ballot.ts';
import { isFetchingSnapshot } from '../catch-up/fetches.ts';
import type { CoreState } from '../core-state.ts';
import { hearHeartbeat, hearLeader, stepDown } from '../leadership/election.ts';
import { roleCause } from '../leadership/role-causes.ts';
import { learnAnnounced } from '../learner.ts';
import { isVoter } from '../membership.ts';
import type { Accept, Heartbeat } from '../messages.ts';
import type { StepContext } from '../step-context.ts';

/** Whether this replica may vote: it is not a suspect, and the membership names its incarnation. */
export function mayVote(core: CoreState): boolean {
  return core.isNamed && !core.isSuspect;
}

/** Whether this replica may become leader. */
export function mayCampaign(core: CoreState): boolean {
  if (isFetchingSnapshot(core)) return false;
  return mayVote(core) && isVoter(core.membership, core.self);
}

export function becomeSuspect(context: StepContext): void {
  const { core } = context;
  if (core.isSuspect) return;
  core.isSuspect = true;
  if (core.role.name !== 'follower') stepDown(context, roleCause('votes_forgotten'));
  // Forget a candidate's ballot. If that candidate loses, its higher ballot would make this
  // non-voting replica ignore the actual leader.
  if (core.election.leader === undefined) core.election.heard = ZERO_BALLOT;
}

/** Learns from a leader's message who leads and what is chosen, without answering it. */
export function followWithoutVote(context: StepContext, message: Accept | Heartbeat): void {
  assert(context.core.role.name === 'follower', 'I9: a replica that must not vote only follows');
  const { ballot, chosenUpTo } = message;
  if (message.type === 'heartbeat') hearHeartbeat(context, message);
  else hearLeader(context, ballot, false);
  learnAnnounced(context, ballot, chosenUpTo);
}
