/** How an acceptor answers each message: `prepare`, `accept`, heartbeats and read confirmations. */
import { mayAccept, mayPromise } from './acceptor-rules.ts';
import { accept, answerPrepare, hasOpenStop, hasRoomFor, promise } from './acceptor.ts';
import { type Ballot, isHigher, type ReplicaId } from './ballot.ts';
import { noteStamp } from './cluster-time.ts';
import { hearBallot, hearHeartbeat, isRoundTooHigh, isSticky, yieldTo } from './election.ts';
import { answerNonce, noteFreshness } from './freshness.ts';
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
import { followWithoutVote, mayVote } from './suspect.ts';
import { sendAfter, sendNow, type Turn } from './turn.ts';

/** Answers "would you promise?" without changing anything. */
export function receiveCheckCampaign(turn: Turn, from: ReplicaId, message: CheckCampaign): void {
  const { core } = turn;
  if (!mayVote(core)) return;
  sendNow(turn, from, {
    type: 'campaignChecked',
    epoch: core.membership.epoch,
    ballot: message.ballot,
    granted: !isSticky(core, from) && !isBoundByLease(turn, from),
    promised: core.acceptor.promised,
  });
}

/** 1a -> 1b. */
export function receivePrepare(turn: Turn, from: ReplicaId, message: Prepare): void {
  const { core } = turn;
  if (isRoundTooHigh(turn, from, message.ballot) || !mayVote(core)) return;
  const { succeeds } = message;
  const isRefused = isSticky(core, from, succeeds) || isBoundByLease(turn, from, succeeds);
  if (isRefused || !mayPromise(core.acceptor.promised, message.ballot)) {
    reject(turn, from, message.ballot);
    return;
  }
  yieldTo(turn, message.ballot);
  promise(turn, message.ballot);
  hearBallot(turn, message.ballot, false, false);
  answerPrepare(turn, from, message);
}

/** 2a -> 2b. */
export function receiveAccept(turn: Turn, from: ReplicaId, message: Accept): void {
  const { core } = turn;
  const { epoch } = core.membership;
  if (isRoundTooHigh(turn, from, message.ballot) || isInvalid(turn, from, message)) return;
  if (!mayVote(core)) return followWithoutVote(turn, message);
  if (!mayAccept(core.acceptor.promised, message.ballot)) {
    reject(turn, from, message.ballot);
    return;
  }
  const { ballot, slot } = message;
  yieldTo(turn, ballot);
  // I19: a slot at or below the floor is chosen. The leader learns that from this replica's status.
  const isHere = slot > core.acceptor.floor && hasRoomFor(core, message);
  const isNews = isHere && accept(turn, message);
  if (isHere) sendAfter(turn, core.writes, from, { type: 'accepted', epoch, ballot, slot });
  hearBallot(turn, ballot, true, isNews);
  learnAnnounced(turn, ballot, message.chosenUpTo);
}

/** Whether the slot belongs to an earlier epoch, or a stop names an impossible next membership. */
function isInvalid(turn: Turn, from: ReplicaId, { command, slot }: Accept): boolean {
  const { effects, core } = turn;
  const problem =
    slot < core.epochFrom
      ? 'a slot of an earlier epoch'
      : command.type === 'stop' && successorProblem(core.membership, command.membership);
  if (typeof problem !== 'string') return false;
  effects.push({ type: 'alarm', from, reason: `sent an invalid accept: ${problem}` });
  return true;
}

export function receiveHeartbeat(turn: Turn, from: ReplicaId, message: Heartbeat): void {
  const { core } = turn;
  if (isRoundTooHigh(turn, from, message.ballot)) return;
  if (!mayVote(core)) return followWithoutVote(turn, message);
  if (isHigher(core.acceptor.promised, message.ballot)) {
    reject(turn, from, message.ballot);
    // What is chosen stays chosen. A leader that hands over announces its last batch this late.
    return learnAnnounced(turn, message.ballot, message.chosenUpTo);
  }
  yieldTo(turn, message.ballot);
  if (message.timeMs !== undefined) noteStamp(core, message.ballot, message.timeMs);
  if (hearHeartbeat(turn, message)) answerHeartbeat(turn, from, message);
  learnAnnounced(turn, message.ballot, message.chosenUpTo);
}

function answerHeartbeat(turn: Turn, to: ReplicaId, message: Heartbeat): void {
  const { epoch } = turn.core.membership;
  const { ballot, beat } = message;
  noteFreshness(turn, message);
  const lease = grantLease(turn, message);
  const heard: Heard = { type: 'heard', epoch, ballot, beat, nonce: answerNonce(turn) };
  sendNow(turn, to, lease === undefined ? heard : { ...heard, lease });
}

/** Confirms that this acceptor has promised no higher ballot, once its own promise is durable. */
export function receiveConfirmLeader(turn: Turn, from: ReplicaId, message: ConfirmLeader): void {
  const { core } = turn;
  if (isRoundTooHigh(turn, from, message.ballot) || !mayVote(core)) return;
  if (isHigher(core.acceptor.promised, message.ballot)) {
    reject(turn, from, message.ballot);
    return;
  }
  yieldTo(turn, message.ballot);
  hearBallot(turn, message.ballot, true, false);
  if (hasOpenStop(core, message.ballot)) return;
  sendAfter(turn, core.acceptor.promisedWrite, from, {
    type: 'leaderConfirmed',
    epoch: core.membership.epoch,
    ballot: message.ballot,
    nonce: message.nonce,
  });
}

/**
 * Refuses a ballot, either because a higher one is promised or because this replica still hears its
 * leader. The answer waits until the promise is durable. Safety does not need that wait. But if the
 * disk hung in the middle of a campaign, the answer would depose a good leader in favour of a
 * ballot in which nobody will ever lead.
 */
function reject(turn: Turn, to: ReplicaId, ballot: Ballot): void {
  const { core } = turn;
  const { promised, promisedWrite } = core.acceptor;
  const { epoch } = core.membership;
  sendAfter(turn, promisedWrite, to, { type: 'rejected', epoch, ballot, promised });
}
