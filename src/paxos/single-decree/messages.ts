/**
 * The messages with which proposers, acceptors and learners choose one value (PMS 2).
 *
 *   phase 1    proposer --prepare (1a)--> acceptors
 *              proposer <--promise (1b)-- each        its highest vote, or <--rejected--
 *
 *   phase 2    proposer --accept (2a)--> acceptors    its own value, or the one it inherited
 *              proposer <--accepted (2b)-- each       or <--rejected--
 *              learners <--accepted (2b)-- each       the same message, which includes the value
 *
 *   learning   learner --ask--> acceptors             an `accepted` may have been lost (PMS 2.3)
 *              learner <--accepted-- each that accepted something
 *
 * Any message may be lost, duplicated, delayed or reordered, but none is forged. An answer names
 * the ballot of its request, so that it is not taken for the answer to another request.
 */
import type { Ballot } from '../ballot.ts';

/** The value to agree on. Paxos treats it as opaque, and only compares it for equality. */
export type Value = string;

export type Role = 'proposer' | 'acceptor' | 'learner';

/**
 * Identifies a proposer, acceptor or learner. Ids count from 1 within each role. A proposer's id is
 * also the `leader` field of its ballots.
 */
export interface Party {
  readonly role: Role;
  readonly id: number;
}

/** A proposal that an acceptor voted for. Single-decree Paxos needs no slot number. */
export interface Vote {
  readonly ballot: Ballot;
  readonly value: Value;
}

/** Phase 1a: a proposer asks acceptors to promise its ballot. */
export interface Prepare {
  readonly type: 'prepare';
  readonly ballot: Ballot;
}

/** Phase 1b: an acceptor's promise, with its highest-ballot accepted proposal, if any. */
export interface PromiseMessage {
  readonly type: 'promise';
  readonly ballot: Ballot;
  readonly accepted?: Vote;
}

/** Phase 2a: a proposer asks acceptors to accept a value in its ballot. */
export interface Accept {
  readonly type: 'accept';
  readonly ballot: Ballot;
  readonly value: Value;
}

/** Phase 2b: an acceptor's vote. It includes the value, which a learner may not have seen. */
export interface Accepted {
  readonly type: 'accepted';
  readonly ballot: Ballot;
  readonly value: Value;
}

/** Refuses a `prepare` or `accept` of `ballot`, because the acceptor has promised a higher one. */
export interface Rejected {
  readonly type: 'rejected';
  readonly ballot: Ballot;
  readonly promised: Ballot;
}

/** Asks an acceptor to repeat its vote. Changes nothing. */
export interface Ask {
  readonly type: 'ask';
}

export type ToAcceptor = Prepare | Accept | Ask;
export type ToProposer = PromiseMessage | Accepted | Rejected;
export type ToLearner = Accepted;
export type Message = ToAcceptor | ToProposer | ToLearner;
