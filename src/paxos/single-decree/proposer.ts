/**
 * A proposer of one instance. It wants its own value chosen, but gives that up for a value that may
 * already be chosen.
 *
 * Invariants: a round is used once, also across restarts, because it is durable before its
 * `prepare` leaves. A ballot only ever carries one value. That is the value with the highest ballot
 * that a quorum of promises reported, and the proposer's own value only if none was reported (PMS
 * 2.2, P2c).
 */
import { assert, unreachable } from '../../runtime/assert.ts';
import { isHigher, isSame, type Ballot } from '../ballot.ts';
import { majorities } from '../membership.ts';
import type { Learned, Preempted, Send, Write } from './effects.ts';
import type { Accept, Party, Prepare, Rejected, ToProposer, Value, Vote } from './messages.ts';

/** A proposer's durable state: the highest round that it has used. */
export interface ProposerRecord {
  readonly round: number;
}

interface Preparing {
  readonly phase: 'preparing';
  readonly ballot: Ballot;
  readonly to: readonly number[];
  /** What each acceptor had accepted before it promised; `undefined` if nothing. */
  readonly promises: Map<number, Vote | undefined>;
}

interface Accepting {
  readonly phase: 'accepting';
  readonly ballot: Ballot;
  readonly to: readonly number[];
  readonly value: Value;
  readonly voters: Set<number>;
}

export type Attempt =
  | { readonly phase: 'idle' }
  | Preparing
  | Accepting
  | { readonly phase: 'preempted'; readonly ballot: Ballot; readonly promised: Ballot }
  | { readonly phase: 'done'; readonly ballot: Ballot; readonly value: Value };

export interface Proposer {
  readonly id: number;
  /** All acceptors. Quorums are counted from these, even if an attempt contacts only some. */
  readonly acceptors: readonly number[];
  /** The highest round used or seen. */
  round: number;
  writes: number;
  /** The value that this proposer was asked to propose. */
  value: Value | undefined;
  attempt: Attempt;
}

type ProposerInput =
  /**
   * Propose a value in a new ballot. `to` limits which acceptors are contacted; by default all are.
   */
  | { readonly type: 'propose'; readonly value: Value; readonly to?: readonly number[] }
  /** Try again with the same value in a new ballot. */
  | { readonly type: 'campaign'; readonly to?: readonly number[] }
  /** Repeat the request in the same ballot to acceptors that have not answered. */
  | { readonly type: 'retransmit' }
  | { readonly type: 'message'; readonly from: Party; readonly message: ToProposer };

type ProposerEffect = Write<ProposerRecord> | Send<Prepare | Accept> | Preempted | Learned;

/** Creates a proposer. After a restart, pass the `record` recovered from disk. */
export function newProposer(
  id: number,
  acceptors: readonly number[],
  record: ProposerRecord = { round: 0 },
): Proposer {
  const attempt = { phase: 'idle' } as const;
  return { id, acceptors, round: record.round, writes: 0, value: undefined, attempt };
}

export function stepProposer(proposer: Proposer, input: ProposerInput): readonly ProposerEffect[] {
  if (proposer.attempt.phase === 'done') return [];
  switch (input.type) {
    case 'propose':
      assert(proposer.value === undefined, 'a proposer proposes one value');
      proposer.value = input.value;
      return campaign(proposer, input.to ?? proposer.acceptors);
    case 'campaign':
      assert(proposer.value !== undefined, 'a proposer needs a value to campaign');
      return campaign(proposer, input.to ?? proposer.acceptors);
    case 'retransmit':
      return ask(proposer);
    case 'message':
      return onMessage(proposer, input.from.id, input.message);
    default:
      return unreachable(input);
  }
}

/** Starts phase 1a (PMS 2.2) with a ballot higher than any that this proposer has seen. */
function campaign(proposer: Proposer, to: readonly number[]): readonly ProposerEffect[] {
  proposer.round += 1;
  proposer.writes += 1;
  const { round, writes } = proposer;
  assert(Number.isSafeInteger(round), 'the round must be a safe integer');
  proposer.attempt = {
    phase: 'preparing',
    ballot: { round, leader: proposer.id },
    to,
    promises: new Map(),
  };
  // The round is durable before its `prepare` leaves, so that a restarted proposer does not reuse
  // it.
  return [{ type: 'write', write: writes, record: { round } }, ...ask(proposer)];
}

/** Sends the current request (1a or 2a) to the acceptors that have not answered. */
function ask(proposer: Proposer): readonly ProposerEffect[] {
  const { attempt, writes } = proposer;
  if (attempt.phase !== 'preparing' && attempt.phase !== 'accepting') return [];
  const { ballot } = attempt;
  const message =
    attempt.phase === 'preparing'
      ? ({ type: 'prepare', ballot } as const)
      : ({ type: 'accept', ballot, value: attempt.value } as const);
  const answered = attempt.phase === 'preparing' ? attempt.promises : attempt.voters;
  const missing = attempt.to.filter((id) => !answered.has(id));
  return missing.map((id) => {
    return { type: 'send', after: writes, to: { role: 'acceptor', id }, message };
  });
}

function onMessage(
  proposer: Proposer,
  from: number,
  message: ToProposer,
): readonly ProposerEffect[] {
  const { attempt } = proposer;
  if (attempt.phase !== 'preparing' && attempt.phase !== 'accepting') return [];
  // Ignore responses to earlier ballots.
  if (!isSame(message.ballot, attempt.ballot)) return [];
  if (!proposer.acceptors.includes(from)) return [];
  switch (message.type) {
    case 'promise':
      return attempt.phase === 'preparing'
        ? onPromise(proposer, attempt, from, message.accepted)
        : [];
    case 'accepted':
      return attempt.phase === 'accepting' ? onAccepted(proposer, attempt, from) : [];
    case 'rejected':
      return onRejected(proposer, attempt.ballot, message);
    default:
      return unreachable(message);
  }
}

/** Counts a promise. With a quorum, proposes the value that P2c requires (PMS 2.2, phase 2a). */
function onPromise(
  proposer: Proposer,
  attempt: Preparing,
  from: number,
  accepted: Vote | undefined,
): readonly ProposerEffect[] {
  const { ballot, to, promises } = attempt;
  assert(accepted === undefined || isHigher(ballot, accepted.ballot), 'a new ballot is unused');
  promises.set(from, accepted);
  if (promises.size < majorities(proposer.acceptors.length).phase1) return [];
  const value = inheritedFrom(promises.values())?.value ?? proposer.value;
  assert(value !== undefined, 'a campaign needs a value to propose');
  proposer.attempt = { phase: 'accepting', ballot, to, value, voters: new Set() };
  return ask(proposer);
}

/**
 * The highest-ballot proposal that the quorum reported. The proposer must adopt its value (PMS 2.2,
 * P2c).
 */
function inheritedFrom(reported: Iterable<Vote | undefined>): Vote | undefined {
  let inherited: Vote | undefined;
  for (const vote of reported) {
    if (vote === undefined) continue;
    if (inherited === undefined || isHigher(vote.ballot, inherited.ballot)) inherited = vote;
  }
  return inherited;
}

/** Counts a phase 2b vote. The proposer acts as a learner for its own ballot (PMS 2.3). */
function onAccepted(
  proposer: Proposer,
  attempt: Accepting,
  from: number,
): readonly ProposerEffect[] {
  const { ballot, value, voters } = attempt;
  voters.add(from);
  if (voters.size < majorities(proposer.acceptors.length).phase2) return [];
  proposer.attempt = { phase: 'done', ballot, value };
  return [{ type: 'learned', ballot, value }];
}

/**
 * Gives up this ballot, because a higher one is in use. The next attempt will use a higher one
 * still.
 */
function onRejected(
  proposer: Proposer,
  ballot: Ballot,
  { promised }: Rejected,
): readonly ProposerEffect[] {
  if (!isHigher(promised, ballot)) return [];
  proposer.round = Math.max(proposer.round, promised.round);
  proposer.attempt = { phase: 'preempted', ballot, promised };
  return [{ type: 'preempted', ballot, promised }];
}
