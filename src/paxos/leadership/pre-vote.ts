/**
 * The pre-vote, as in Raft: before phase 1, a replica asks whether a quorum would promise. The
 * answers bind nobody, so safety does not depend on them.
 */
import { isSame, type ReplicaId } from '../ballot.ts';
import { isBoundByLeaderLease } from '../leader-lease/granting.ts';
import { mayVote } from '../lost-votes/suspect.ts';
import { isPhase1Quorum } from '../membership.ts';
import type { CampaignChecked, CheckCampaign } from '../messages.ts';
import { nextBallot, startCampaign } from '../phase1.ts';
import { peersOf, sendNow, type StepContext } from '../step-context.ts';
import { isRoundTooHigh, isSticky, loseLeader, noteRound } from './election.ts';
import type { Checking } from './state.ts';

/** Starts a pre-vote, so that a replica that merely cannot hear the leader does not depose it. */
export function checkCampaign(context: StepContext): void {
  const { core } = context;
  const role: Checking = {
    name: 'checking',
    ballot: nextBallot(core),
    granted: new Set([core.self]),
    wasRefused: false,
    ticks: 0,
  };
  core.role = role;
  core.election.isLeaderGone = true;
  loseLeader(context);
  askPeers(context, role);
  if (isPhase1Quorum(core.membership, role.granted)) startCampaign(context, undefined);
}

export function askPeers(context: StepContext, { ballot, granted }: Checking): void {
  const { core } = context;
  for (const peer of peersOf(core)) {
    if (granted.has(peer)) continue;
    sendNow(context, peer, { type: 'checkCampaign', epoch: core.membership.epoch, ballot });
  }
}

/** Answers a pre-vote ("would you promise?") without changing anything. */
export function receiveCheckCampaign(
  context: StepContext,
  from: ReplicaId,
  message: CheckCampaign,
): void {
  const { core } = context;
  if (!mayVote(core)) return;
  sendNow(context, from, {
    type: 'campaignChecked',
    epoch: core.membership.epoch,
    ballot: message.ballot,
    granted: !isSticky(core, from) && !isBoundByLeaderLease(context, from),
    promised: core.acceptor.promised,
  });
}

/** Counts a pre-vote response. Responses for another ballot are stale, and are not counted. */
export function receiveCampaignChecked(
  context: StepContext,
  from: ReplicaId,
  message: CampaignChecked,
): void {
  const { core } = context;
  const { role } = core;
  if (isRoundTooHigh(context, from, message.promised)) return;
  noteRound(core, message.promised);
  if (role.name !== 'checking' || !isSame(role.ballot, message.ballot)) return;
  role.wasRefused ||= !message.granted;
  if (!message.granted) return;
  role.granted.add(from);
  if (isPhase1Quorum(core.membership, role.granted)) startCampaign(context, undefined);
}
