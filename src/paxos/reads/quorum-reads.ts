/**
 * A read for which a follower collects the confirmations itself, which saves the round trip in
 * which the leader would do so. The rule is that of read-index.ts: after the read began, a phase 2
 * quorum must have promised nothing above the ballot of the read index (I15).
 *
 *   follower --confirmRead--> all voters
 *   follower <--readConfirmed-- each; the leader adds its read bound
 *
 * Nothing is sent again. If no quorum answers, the driver asks for an ordinary read.
 */
import { isSame, type ReplicaId } from '../ballot.ts';
import type { CoreState } from '../core-state.ts';
import { isPhase2Quorum, votersOf } from '../membership.ts';
import type { ConfirmRead, ReadConfirmed } from '../messages.ts';
import { isQuorumWith } from '../shared-votes/sharing.ts';
import { sendNow, type StepContext } from '../step-context.ts';
import { mayServeReads, readBound } from './read-bound.ts';
import { learnFromBound, mayConfirm, read, receiveReadIndex } from './read-index.ts';

/** Whether this replica follows a leader that could not answer its request for a read at once. */
export function canCollectRead(core: CoreState): boolean {
  const { leader } = core.election;
  if (leader === undefined || core.role.name === 'leader') return false;
  return !isQuorumWith(core, leader);
}

export function collectRead(context: StepContext, nonce: number): void {
  const { core } = context;
  if (!canCollectRead(core)) return read(context, nonce);
  const ballot = core.election.heard;
  const confirmed = new Set(mayConfirm(core, ballot) ? [core.self] : []);
  core.reads.quorumRead = { nonce, ballot, confirmed, readIndex: undefined };
  const message: ConfirmRead = { type: 'confirmRead', epoch: core.membership.epoch, ballot, nonce };
  for (const { id } of votersOf(core.membership)) {
    if (id !== core.self) sendNow(context, id, message);
  }
}

export function receiveConfirmRead(
  context: StepContext,
  from: ReplicaId,
  { epoch, ballot, nonce }: ConfirmRead,
): void {
  const { core } = context;
  const { role } = core;
  const answer: ReadConfirmed = { type: 'readConfirmed', epoch, ballot, nonce };
  if (ballot.leader !== core.self) {
    if (mayConfirm(core, ballot)) sendNow(context, from, answer);
  } else if (role.name === 'leader' && isSame(role.ballot, ballot) && mayServeReads(core, role)) {
    const bound = { readIndex: readBound(core), chosenUpTo: core.learner.chosenUpTo };
    sendNow(context, from, { bound, ...answer });
  } else {
    // There is no bound to give, so the request is queued or refused like any other.
    receiveReadIndex(context, from, { type: 'readIndex', epoch, nonce });
  }
}

export function receiveReadConfirmed(
  context: StepContext,
  from: ReplicaId,
  { ballot, bound, nonce }: ReadConfirmed,
): void {
  const { core } = context;
  const open = core.reads.quorumRead;
  if (open === undefined || open.nonce !== nonce || !isSame(open.ballot, ballot)) return;
  open.confirmed.add(from);
  if (bound !== undefined && from === ballot.leader) {
    open.readIndex = bound.readIndex;
    learnFromBound(context, ballot, bound.readIndex, bound.chosenUpTo);
  }
  if (open.readIndex === undefined || !isPhase2Quorum(core.membership, open.confirmed)) return;
  core.reads.quorumRead = undefined;
  context.effects.push({ type: 'readIndexed', nonce, readIndex: open.readIndex, ballot });
}
