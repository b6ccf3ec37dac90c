/**
 * An acceptor of one instance: it promises and votes.
 *
 * Invariants: `promised` never decreases and is at least the ballot of `accepted`. Nothing below
 * `promised` is accepted (PMS 2.2, P1a). No answer leaves before the state that it reports is
 * durable.
 */
import { unreachable } from '../../runtime/assert.ts';
import { mayAccept, mayPromise } from '../acceptor-conditions.ts';
import { ZERO_BALLOT, type Ballot } from '../ballot.ts';
import type { Send, Write } from './effects.ts';
import type {
  Accept,
  Party,
  Prepare,
  ToAcceptor,
  ToLearner,
  ToProposer,
  Vote,
} from './messages.ts';

/** An acceptor's durable state. It is a single record, so that it is written atomically. */
export interface AcceptorRecord {
  readonly promised: Ballot;
  readonly accepted?: Vote;
}

export interface Acceptor {
  readonly id: number;
  /** The learners to inform of every vote, in addition to the proposer. */
  readonly learners: readonly number[];
  /** The latest record, which may not be durable yet. */
  record: AcceptorRecord;
  /** Number of writes requested since the start. */
  writes: number;
}

export interface AcceptorInput {
  readonly type: 'message';
  readonly from: Party;
  readonly message: ToAcceptor;
}

type AcceptorEffect = Write<AcceptorRecord> | Send<ToProposer | ToLearner>;

/** Creates an acceptor. After a restart, pass the `record` recovered from disk. */
export function newAcceptor(
  id: number,
  learners: readonly number[],
  record: AcceptorRecord = { promised: ZERO_BALLOT },
): Acceptor {
  return { id, learners, record, writes: 0 };
}

export function stepAcceptor(acceptor: Acceptor, input: AcceptorInput): readonly AcceptorEffect[] {
  const { message } = input;
  switch (message.type) {
    case 'prepare':
      return onPrepare(acceptor, message);
    case 'accept':
      return onAccept(acceptor, message);
    case 'ask':
      return onAsk(acceptor, input.from);
    default:
      return unreachable(message);
  }
}

/** Handles `prepare` (PMS 2.2, phase 1b): promises, and reports the highest-ballot vote. */
function onPrepare(acceptor: Acceptor, { ballot }: Prepare): readonly AcceptorEffect[] {
  if (!mayPromise(acceptor.record.promised, ballot)) return reject(acceptor, ballot);
  const { accepted } = acceptor.record;
  const write = change(acceptor, { ...acceptor.record, promised: ballot });
  const report = accepted === undefined ? {} : { accepted };
  return [write, send(acceptor, proposerOf(ballot), { type: 'promise', ballot, ...report })];
}

/** Handles `accept` (PMS 2.2, phase 2b): votes, and notifies the proposer and all learners. */
function onAccept(acceptor: Acceptor, { ballot, value }: Accept): readonly AcceptorEffect[] {
  if (!mayAccept(acceptor.record.promised, ballot)) return reject(acceptor, ballot);
  // Accepting a ballot also promises it, so that no lower ballot can be accepted afterwards.
  const write = change(acceptor, { promised: ballot, accepted: { ballot, value } });
  const accepted = { type: 'accepted', ballot, value } as const;
  return [
    write,
    send(acceptor, proposerOf(ballot), accepted),
    ...acceptor.learners.map((id) => send(acceptor, { role: 'learner', id }, accepted)),
  ];
}

/** Resends this acceptor's vote on request, as the learner may have missed it (PMS 2.3). */
function onAsk(acceptor: Acceptor, from: Party): readonly AcceptorEffect[] {
  const { accepted } = acceptor.record;
  if (accepted === undefined) return [];
  return [send(acceptor, from, { type: 'accepted', ...accepted })];
}

function reject(acceptor: Acceptor, ballot: Ballot): readonly AcceptorEffect[] {
  const { promised } = acceptor.record;
  return [send(acceptor, proposerOf(ballot), { type: 'rejected', ballot, promised })];
}

function change(acceptor: Acceptor, record: AcceptorRecord): Write<AcceptorRecord> {
  acceptor.record = record;
  acceptor.writes += 1;
  return { type: 'write', write: acceptor.writes, record };
}

/** Every response, even a repeated one, waits until the latest write is durable. */
function send<M extends ToProposer | ToLearner>(
  acceptor: Acceptor,
  to: Party,
  message: M,
): Send<M> {
  return { type: 'send', after: acceptor.writes, to, message };
}

/** Responses go to the proposer that owns the ballot. */
function proposerOf(ballot: Ballot): Party {
  return { role: 'proposer', id: ballot.leader };
}
