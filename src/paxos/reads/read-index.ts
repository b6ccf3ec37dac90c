/**
 * Linearizable reads that write nothing to the log. The leader takes its `readBound` as the read
 * index, then sends `confirmLeader` with a new nonce. If a phase 2 quorum answers that it has
 * promised no higher ballot, no later leader had chosen anything when `confirmLeader` left. So any
 * replica that has applied the read index may answer the read (I15).
 *
 * - A follower's request is itself a confirmation, for that read alone. If the two replicas are a
 *   phase 2 quorum, the leader answers without a round. In other clusters, a follower can run the
 *   round itself (quorum-reads.ts).
 * - The leader gives no read index before the `NOOP` of its own ballot is chosen. Until then it may
 *   not know everything that its predecessors had chosen.
 * - No round starts once the leader has proposed a stop, whether inherited or new. The next epoch
 *   may have begun, and its writes do not involve this leader (docs/internals/protocol.md).
 * - Reads that arrive before a round starts share it. Later ones wait for the next round.
 * - The first round of a tick asks all peers, and further ones only the quorum that answered first.
 *   If that has not answered by the next tick, all are asked again.
 * - Each round has a new nonce, so a late answer confirms no later round. Its retries keep the
 *   nonce and the answers, or on slow links these would always come too late.
 */
import { assert } from '../../runtime/assert.ts';
import { reject } from '../acceptor.ts';
import { type Ballot, isHigher, isSame, type ReplicaId } from '../ballot.ts';
import type { Slot } from '../command.ts';
import type { CoreState, Leader } from '../core-state.ts';
import { hearFollower, hearLeader, isRoundTooHigh } from '../leadership/election.ts';
import { retransmitTicksOf } from '../leadership/timeouts.ts';
import { learnAnnounced } from '../learner.ts';
import { mayVote } from '../lost-votes/suspect.ts';
import { isPhase2Quorum } from '../membership.ts';
import type { ConfirmLeader, LeaderConfirmed, ReadIndex, ReadIndexed } from '../messages.ts';
import { hasOpenStop } from '../reconfiguration/stops.ts';
import { isQuorumWith } from '../shared-votes/sharing.ts';
import { countSharedVote } from '../shared-votes/tally.ts';
import { yieldTo } from '../preemption.ts';
import { peersOf, sendAfter, sendNow, type StepContext } from '../step-context.ts';
import { mayServeReads, readBound } from './read-bound.ts';
import type { ReadRound, ReadWaiter } from './state.ts';

/** Maximum number of waiting reads. A peer asks for one at a time, so there are usually few. */
const MAX_WAITERS = 1024;

/** Starts a linearizable read. A leader confirms its leadership; a follower asks the leader. */
export function read(context: StepContext, nonce: number): void {
  const { core } = context;
  const { leader } = core.election;
  if (core.role.name === 'leader') {
    addWaiter(context, core.role, { from: core.self, nonce });
  } else if (leader !== undefined) {
    sendNow(context, leader, requestOf(core, nonce));
  } else {
    context.effects.push({ type: 'readRefused', nonce });
  }
}

/** Whether this acceptor can vouch that nothing has replaced the leader of `ballot`. */
export function mayConfirm(core: CoreState, ballot: Ballot): boolean {
  return mayVote(core) && !isHigher(core.acceptor.promised, ballot) && !hasOpenStop(core, ballot);
}

function requestOf(core: CoreState, nonce: number): ReadIndex {
  const { epoch } = core.membership;
  const { promised } = core.acceptor;
  const confirms = mayConfirm(core, promised);
  return { type: 'readIndex', epoch, nonce, ...(confirms ? { promised } : {}) };
}

/** Answers a peer's read index request, at once or after a new round of leader confirmation. */
export function receiveReadIndex(context: StepContext, from: ReplicaId, message: ReadIndex): void {
  const { core } = context;
  const { role } = core;
  const { nonce, promised } = message;
  if (role.name !== 'leader') return sendNow(context, from, refusal(core, nonce));
  const isConfirmed = promised !== undefined && !isHigher(promised, role.ballot);
  if (isConfirmed && isQuorumWith(core, from) && mayServeReads(core, role)) {
    giveReadIndex(context, role, { from, nonce }, readBound(core));
  } else {
    addWaiter(context, role, { from, nonce });
  }
}

function refusal(core: CoreState, nonce: number): ReadIndexed {
  const { epoch } = core.membership;
  return { type: 'readIndexed', epoch, ballot: core.acceptor.promised, nonce };
}

function addWaiter(context: StepContext, role: Leader, waiter: ReadWaiter): void {
  const { queue, round } = role.reads;
  const isSameRead = ({ from, nonce }: ReadWaiter): boolean =>
    from === waiter.from && nonce === waiter.nonce;
  if (queue.some(isSameRead) || round?.waiters.some(isSameRead) === true) return;
  if (queue.length < MAX_WAITERS) queue.push(waiter);
  startReadRound(context, role);
}

/** Starts one leadership check for all waiting reads, unless one is running or reads are paused. */
export function startReadRound(context: StepContext, role: Leader): void {
  const { core } = context;
  if (role.reads.round !== undefined || role.reads.queue.length === 0) return;
  if (!mayServeReads(core, role)) return;
  core.nextNonce += 1;
  const round: ReadRound = {
    nonce: core.nextNonce,
    readIndex: readBound(core),
    confirmed: new Set([core.self]),
    isNarrow: false,
    waiters: role.reads.queue,
    ticks: 0,
  };
  role.reads.queue = [];
  role.reads.round = round;
  probe(context, role, round);
}

function probe(context: StepContext, role: Leader, round: ReadRound): void {
  const { core } = context;
  assert(core.role === role, 'I15: a leader confirms itself only while it leads');
  round.ticks = 0;
  const { epoch } = core.membership;
  const peers = peersOf(core).filter((peer) => !round.confirmed.has(peer));
  const asked = peers.filter((peer) => role.reads.quickest?.has(peer) !== false);
  round.isNarrow = asked.length < peers.length;
  for (const peer of asked) {
    sendNow(context, peer, {
      type: 'confirmLeader',
      epoch,
      ballot: role.ballot,
      nonce: round.nonce,
    });
  }
  completeIfConfirmed(context, role, round);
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
  hearLeader(context, message.ballot, false);
  if (hasOpenStop(core, message.ballot)) return;
  sendAfter(context, core.acceptor.promisedWrite, from, {
    type: 'leaderConfirmed',
    epoch: core.membership.epoch,
    ballot: message.ballot,
    nonce: message.nonce,
  });
}

export function receiveLeaderConfirmed(
  context: StepContext,
  from: ReplicaId,
  message: LeaderConfirmed,
): void {
  const { role } = context.core;
  if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) return;
  const { round } = role.reads;
  if (round === undefined || round.nonce !== message.nonce) return;
  if (!round.confirmed.has(from)) hearFollower(role, from);
  round.confirmed.add(from);
  completeIfConfirmed(context, role, round);
}

function completeIfConfirmed(context: StepContext, role: Leader, round: ReadRound): void {
  const { core } = context;
  if (!isPhase2Quorum(core.membership, round.confirmed)) return;
  role.reads.round = undefined;
  if (round.ticks === 0) role.reads.quickest = round.confirmed;
  for (const waiter of round.waiters) giveReadIndex(context, role, waiter, round.readIndex);
  startReadRound(context, role);
}

function giveReadIndex(
  context: StepContext,
  { ballot, firstOwnSlot }: Leader,
  { from, nonce }: ReadWaiter,
  readIndex: Slot,
): void {
  assert(readIndex >= firstOwnSlot, 'I15: a read index covers what earlier leaders chose');
  const { core, effects } = context;
  if (from === core.self)
    return void effects.push({ type: 'readIndexed', nonce, readIndex, ballot });
  const { epoch } = core.membership;
  const { chosenUpTo } = core.learner;
  const open = chosenUpTo < readIndex ? { chosenUpTo } : {};
  sendNow(context, from, { type: 'readIndexed', epoch, ballot, nonce, readIndex, ...open });
}

/** Repeats a leadership check that no quorum has answered. */
export function tickReads(context: StepContext, role: Leader): void {
  const { round } = role.reads;
  role.reads.quickest = undefined;
  if (round === undefined) return;
  if (round.isNarrow) return probe(context, role, round);
  round.ticks += 1;
  if (round.ticks >= retransmitTicksOf(context.core)) probe(context, role, round);
}

/** Handles the leader's read index response, which also announces chosen slots. */
export function receiveReadIndexed(context: StepContext, message: ReadIndexed): void {
  const { nonce, readIndex, ballot } = message;
  if (readIndex === undefined) {
    context.effects.push({ type: 'readRefused', nonce });
    return;
  }
  learnFromBound(context, ballot, readIndex, message.chosenUpTo ?? readIndex);
  context.effects.push({ type: 'readIndexed', nonce, readIndex, ballot });
}

/** A leader's read bound announces its chosen slots, and is its vote for the rest. */
export function learnFromBound(
  context: StepContext,
  ballot: Ballot,
  readIndex: Slot,
  chosenUpTo: Slot,
): void {
  learnAnnounced(context, ballot, chosenUpTo);
  if (chosenUpTo < readIndex) countSharedVote(context, ballot.leader, ballot, readIndex);
}
