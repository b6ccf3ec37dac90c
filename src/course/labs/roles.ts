/** Proposer, acceptor and learner interfaces for the labs, where ballots are plain numbers. */
import type { Bilingual } from '../labs.ts';

export interface Vote {
  readonly ballot: number;
  readonly value: string;
}

export interface PromiseMessage {
  readonly from: string;
  readonly ballot: number;
  readonly accepted: Vote | undefined;
}

export interface Acceptor {
  /** Returns the promise, or `undefined` if the acceptor refuses. */
  onPrepare(ballot: number): PromiseMessage | undefined;
  onAccept(proposal: Vote): boolean;
  restart?(): void;
}

export interface Proposer {
  start(ballot: number): void;
  /** The proposal to send, if any. */
  onPromise(promise: PromiseMessage): Vote | undefined;
}

export interface Learner {
  /** Returns the learned value, if any. */
  onAccepted(from: string, vote: Vote): string | undefined;
}

/** Calls a method by name on an instance of the user's class. */
export type Instance = (method: string, ...args: readonly unknown[]) => unknown;

/** The environment passed to each process in a lab run. */
export interface Context {
  readonly name: string;
  readonly acceptors: number;
  /** Calls the constructor of the user's class. */
  readonly create: (...args: readonly unknown[]) => Instance;
  /** Reports a violation of a Paxos rule. The run may continue, to show the consequences. */
  readonly report: (mistake: Bilingual) => void;
}

export function isMajority(count: number, acceptors: number): boolean {
  return count > acceptors / 2;
}

export function highest(votes: readonly Vote[]): Vote | undefined {
  return votes.toSorted((a, b) => b.ballot - a.ballot)[0];
}

export function voteText({ ballot, value }: Vote): string {
  return `(${ballot},'${value}')`;
}
