/** How an acceptor answers each message: `prepare`, `accept`, heartbeats and read confirmations. */
import { mayAccept, mayPromise } from './acceptor-rules.ts';
import { accept, answerPrepare, hasOpenStop, hasRoomFor, promise } from './acceptor.ts';
import { type Ballot, isHigher, type ReplicaId } from './ballot.ts';
import { noteStamp } from './cluster-time.ts';
import { hearBallot, hearHeartbeat, isRoundTooHigh, isSticky, yieldTo } from './election.ts';
import { answerNonce, noteFreshness } from './freshness.ts';
import { noteVoted, takeGrant, wantsLease } from './held-lease.ts';
import { learnAnnounced } from './learner.ts';
import { successorProblem } from './membership.ts';
import type {
  Accept,
  CheckCampaign,
  ConfirmLeader,
  Heard,
  Heartbeat,
  Prepare,
} from './messages.ts';
import { grantLease, isBoundByLease } from './read-lease.ts';
import { learnFromVotes, sendVote } from './shared-votes.ts';
import { followWithoutVote, mayVote } from './suspect.ts';
import { sendAfter, sendNow, type StepContext } from './step-context.ts';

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
    granted: !isSticky(core, from) && !isBoundByLease(context, from),
    promised: core.acceptor.promised,
  });
}

/** Phase 1a -> 1b: answers a `prepare` with a promise or a rejection. */
export function receivePrepare(context: StepContext, from: ReplicaId, message: Prepare): void {
  const { core } = context;
  if (isRoundTooHigh(context, from, message.ballot) || !mayVote(core)) return;
  const { succeeds } = message;
  const isRefused = isSticky(core, from, succeeds) || isBoundByLease(context, from, succeeds);
  if (isRefused || !mayPromise(core.acceptor.promised, message.ballot)) {
    reject(context, from, message.ballot);
    return;
  }
  yieldTo(context, message.ballot);
  promise(context, message.ballot);
  hearBallot(context, message.ballot, false, false);
  answerPrepare(context, from, message);
}

/** Phase 2a -> 2b: votes for the proposal in an `accept`, unless a higher ballot is promised. */
export function receiveAccept(context: StepContext, from: ReplicaId, message: Accept): void {
  const { core } = context;
  if (isRoundTooHigh(context, from, message.ballot) || isInvalid(context, from, message)) return;
  if (!mayVote(core)) return followWithoutVote(context, message);
  if (!mayAccept(core.acceptor.promised, message.ballot)) {
    reject(context, from, message.ballot);
    return;
  }
  const { ballot, slot } = message;
  yieldTo(context, ballot);
  // Never accept a trimmed slot (I19). The leader learns from our status that the slot is chosen.
  const isHere = slot > core.acceptor.floor && hasRoomFor(core, message);
  const isNews = isHere && accept(context, message);
  if (isHere) {
    noteVoted(core, message);
    sendVote(context, message);
  }
  hearBallot(context, ballot, true, isNews);
  learnAnnounced(context, ballot, message.chosenUpTo);
  if (slot <= core.learner.tally.leaderUpTo) learnFromVotes(context);
}

/** Whether an `accept` is for an earlier epoch's slot, or carries an invalid next membership. */
function isInvalid(context: StepContext, from: ReplicaId, { command, slot }: Accept): boolean {
  const { effects, core } = context;
  const problem =
    slot < core.epochFrom
      ? 'a slot of an earlier epoch'
      : command.type === 'stop' && successorProblem(core.membership, command.membership);
  if (typeof problem !== 'string') return false;
  effects.push({ type: 'alarm', from, reason: `sent an invalid accept: ${problem}` });
  return true;
}

export function receiveHeartbeat(context: StepContext, from: ReplicaId, message: Heartbeat): void {
  const { core } = context;
  if (isRoundTooHigh(context, from, message.ballot)) return;
  if (!mayVote(core)) return followWithoutVote(context, message);
  if (isHigher(core.acceptor.promised, message.ballot)) {
    reject(context, from, message.ballot);
    // Still learn chosen slots from the old leader: its last batch may commit after a handover.
    return learnAnnounced(context, message.ballot, message.chosenUpTo);
  }
  yieldTo(context, message.ballot);
  if (message.timeMs !== undefined) noteStamp(core, message.ballot, message.timeMs);
  if (hearHeartbeat(context, message)) answerHeartbeat(context, from, message);
  learnAnnounced(context, message.ballot, message.chosenUpTo);
}

function answerHeartbeat(context: StepContext, to: ReplicaId, message: Heartbeat): void {
  const { epoch } = context.core.membership;
  const { ballot, beat } = message;
  noteFreshness(context, message);
  takeGrant(context, message);
  const lease = grantLease(context, message);
  const wish = wantsLease(context.core, message) ? ({ wantsLease: true } as const) : {};
  const heard: Heard = { type: 'heard', epoch, ballot, beat, nonce: answerNonce(context), ...wish };
  sendNow(context, to, lease === undefined ? heard : { ...heard, lease });
}

/** Confirms that this acceptor has promised no higher ballot, once its own promise is durable. */
export function receiveConfirmLeader(
  context: StepContext,
  from: ReplicaId,
  message: ConfirmLeader,
): void {
  const { core } = context;
  if (isRoundTooHigh(context, from, message.ballot) || !mayVote(core)) return;
  if (isHigher(core.acceptor.promised, message.ballot)) {
    reject(context, from, message.ballot);
    return;
  }
  yieldTo(context, message.ballot);
  hearBallot(context, message.ballot, true, false);
  if (hasOpenStop(core, message.ballot)) return;
  sendAfter(context, core.acceptor.promisedWrite, from, {
    type: 'leaderConfirmed',
    epoch: core.membership.epoch,
    ballot: message.ballot,
    nonce: message.nonce,
  });
}

/**
 * Rejects a ballot, because a higher one is promised or the current leader is still alive. The
 * rejection is sent only once this replica's promise is durable. That is for liveness, not safety:
 * a candidate whose disk hangs would otherwise depose a healthy leader with a ballot that it can
 * never use.
 */
function reject(context: StepContext, to: ReplicaId, ballot: Ballot): void {
  const { core } = context;
  const { promised, promisedWrite } = core.acceptor;
  const { epoch } = core.membership;
  sendAfter(context, promisedWrite, to, { type: 'rejected', epoch, ballot, promised });
}
