/** The ghost's rules for the log. Each is broken once and kept once. */
import { describe, expect, test } from 'vitest';
import type { PromiseMessage } from '../../../../../src/paxos/messages.ts';
import { Acceptors } from '../../ghost/acceptors.ts';
import { Learners } from '../../ghost/learners.ts';
import { Proposals } from '../../ghost/proposals.ts';
import {
  ballotOf,
  choose,
  FIRST,
  noopOf,
  promiseOf,
  proposalOf,
  THREE,
  violated,
} from './forbidden.ts';

const SECOND = ballotOf(2, 2);
const X = noopOf(1);
const Y = noopOf(2, 2);

function accepted(slot: number, ballot = FIRST, command = X) {
  return { type: 'accepted', epoch: 1, slot, ballot, command } as const;
}

function promised(ballot = FIRST) {
  return { type: 'promised', epoch: 1, ballot } as const;
}

function recoveredOf(ballot = FIRST, proposals = [proposalOf(1, FIRST, X)]) {
  const said = { epoch: 1, promised: ballot, highestRound: ballot.round };
  return { ...said, chosenUpTo: 0, proposals, floor: 0, base: 0, sequence: 1, witnessed: 1 };
}

describe('one command for each slot', () => {
  test('I21: a disk only returns what was proposed', () => {
    const proposals = new Proposals();
    proposals.attempt(1, FIRST, X);
    expect(violated(() => proposals.found(1, proposalOf(1, FIRST, X)))).toBeUndefined();
    expect(violated(() => proposals.found(1, proposalOf(1, FIRST, Y)))).toBe('I21');
    expect(violated(() => proposals.found(1, proposalOf(1, SECOND, X)))).toBe('I21');
    expect(violated(() => proposals.found(1, proposalOf(2, FIRST, X)))).toBe('I21');
  });

  test('I1: a quorum never has a second command for a slot', () => {
    const proposals = new Proposals();
    choose(proposals, proposalOf(1, FIRST, X));
    expect(violated(() => choose(proposals, proposalOf(1, SECOND, X)))).toBeUndefined();
    expect(violated(() => choose(proposals, proposalOf(1, ballotOf(3, 3), Y)))).toBe('I1');
  });

  test('I1: a vote counts even if the disk loses it later', () => {
    const proposals = new Proposals();
    proposals.durable(1, proposalOf(1, FIRST, X), THREE);
    proposals.durable(3, proposalOf(1, SECOND, Y), THREE);
    proposals.durable(2, proposalOf(1, FIRST, X), THREE);
    expect(proposals.isChosen(1, X)).toBe(true);
    expect(violated(() => void proposals.durable(2, proposalOf(1, SECOND, Y), THREE))).toBe('I1');
  });

  test('I3: a ballot never has two commands for a slot', () => {
    const proposals = new Proposals();
    proposals.attempt(1, FIRST, X);
    expect(violated(() => void proposals.attempt(1, FIRST, { ...X }))).toBeUndefined();
    expect(violated(() => void proposals.attempt(1, FIRST, Y))).toBe('I3');
  });

  test('I1, I11: a replica only considers the chosen command as chosen', () => {
    const proposals = new Proposals();
    const learners = new Learners(proposals);
    expect(violated(() => learners.chosen(1, 1, X))).toBe('I11');
    choose(proposals, proposalOf(1, FIRST, X));
    learners.started(1, 0);
    learners.started(2, 0);
    expect(violated(() => learners.chosen(1, 1, X))).toBeUndefined();
    expect(violated(() => learners.chosen(2, 1, Y))).toBe('I1');
  });

  test('I11: chosen slots are learnt in order, once, and only they are announced and served', () => {
    const proposals = new Proposals();
    const learners = new Learners(proposals);
    choose(proposals, proposalOf(1, FIRST, X), proposalOf(3, FIRST, X));
    learners.started(1, 0);
    expect(violated(() => learners.chosen(1, 3, X))).toBe('I11');
    learners.chosen(1, 1, X);
    expect(violated(() => learners.chosen(1, 1, X))).toBe('I11');
    expect(violated(() => learners.announced(1, 1))).toBeUndefined();
    expect(violated(() => learners.announced(1, 3))).toBe('I11');
    expect(violated(() => learners.served(1, [proposalOf(3, FIRST, X)]))).toBeUndefined();
    expect(violated(() => learners.served(1, [proposalOf(3, FIRST, Y)]))).toBe('I11');
  });
});

describe('an acceptor', () => {
  test('I4: keeps its promise on disk and across crashes, and votes only in promised ballots', () => {
    const acceptors = new Acceptors();
    acceptors.durable(1, [promised(SECOND)]);
    expect(violated(() => acceptors.durable(1, [promised(FIRST)]))).toBe('I4');
    expect(violated(() => void acceptors.recovered(1, recoveredOf(FIRST, []), 0))).toBe('I4');
    expect(violated(() => void acceptors.recovered(1, recoveredOf(SECOND, []), 0))).toBeUndefined();
    expect(violated(() => acceptors.durable(2, [accepted(1)]))).toBe('I4');
    expect(violated(() => acceptors.durable(3, [promised(), accepted(1)]))).toBeUndefined();
  });

  test('I5: keeps what it accepted, on disk and across crashes', () => {
    const acceptors = new Acceptors();
    acceptors.durable(1, [promised(SECOND), accepted(1, SECOND, Y)]);
    expect(violated(() => acceptors.durable(1, [accepted(1)]))).toBe('I5');
    expect(violated(() => void acceptors.recovered(1, recoveredOf(SECOND, []), 0))).toBe('I5');
    expect(violated(() => void acceptors.recovered(1, recoveredOf(SECOND, []), 1))).toBeUndefined();
  });

  test('I6: only sends what is on its disk', () => {
    const acceptors = new Acceptors();
    expect(violated(() => acceptors.sentInBallot(1, FIRST))).toBe('I6');
    expect(violated(() => acceptors.sentPromise(1, promiseOf()))).toBe('I6');
    expect(violated(() => acceptors.sentAccepted(1, 1, FIRST))).toBe('I6');
    expect(violated(() => acceptors.checkOwnVote(1, 1, FIRST))).toBe('I6');
    acceptors.durable(1, [promised()]);
    const telling = promiseOf(FIRST, { accepted: [proposalOf(1, FIRST, X)] });
    expect(violated(() => acceptors.sentPromise(1, telling))).toBe('I6');
    acceptors.durable(1, [accepted(1)]);
    expect(violated(() => acceptors.sentPromise(1, telling))).toBeUndefined();
    expect(violated(() => acceptors.sentAccepted(1, 1, FIRST))).toBeUndefined();
  });

  test('I6: confirms a leader only when its promise is durable', () => {
    const acceptors = new Acceptors();
    const confirmation = { type: 'leaderConfirmed', epoch: 1, ballot: FIRST, nonce: 1 } as const;
    acceptors.decided(1, promised());
    acceptors.confirmed(1, confirmation);
    expect(violated(() => acceptors.sentConfirmation(1, confirmation))).toBe('I6');
    acceptors.durable(1, [promised()]);
    expect(violated(() => acceptors.sentConfirmation(1, confirmation))).toBeUndefined();
  });

  test('I7: reports exactly what it has decided to accept, durable or not', () => {
    const acceptors = new Acceptors();
    acceptors.decided(1, accepted(1));
    acceptors.decided(1, accepted(2));
    const [one, two] = [proposalOf(1, FIRST, X), proposalOf(2, FIRST, X)];
    const reports = (...parts: PromiseMessage[]) =>
      violated(() => acceptors.checkReport(1, { from: 1, chosenUpTo: 0, parts }));
    expect(reports(promiseOf(SECOND, { accepted: [one, two] }))).toBeUndefined();
    expect(reports(promiseOf(SECOND, { accepted: [one] }))).toBe('I7');
    expect(reports(promiseOf(SECOND, { accepted: [two] }))).toBe('I7');
    expect(reports(promiseOf(SECOND, { accepted: [one, proposalOf(2, FIRST, Y)] }))).toBe('I7');
    const three = proposalOf(3, FIRST, X);
    expect(reports(promiseOf(SECOND, { accepted: [one, two, three] }))).toBe('I7');
    const part = promiseOf(SECOND, { accepted: [one], parts: 2 });
    expect(
      reports(part, promiseOf(SECOND, { accepted: [two], parts: 2, part: 1 })),
    ).toBeUndefined();
    expect(reports(part)).toBe('I7');
  });

  test('I7, I15: neither votes nor confirms a leader below its promise', () => {
    const acceptors = new Acceptors();
    acceptors.durable(1, [promised(), accepted(1), promised(SECOND)]);
    acceptors.sentPromise(1, promiseOf(SECOND));
    expect(violated(() => acceptors.sentAccepted(1, 1, FIRST))).toBe('I7');
    const confirmation = { type: 'leaderConfirmed', epoch: 1, ballot: FIRST, nonce: 1 } as const;
    expect(violated(() => acceptors.sentConfirmation(1, confirmation))).toBe('I15');
  });
});

describe('a leader counts', () => {
  test('I9: votes of different voters that have reached it', () => {
    const proposals = new Proposals();
    const learners = new Learners(proposals);
    const attempt = proposals.attempt(1, FIRST, X);
    attempt.counted |= THREE.bitOf(2) | THREE.bitOf(2) | THREE.bitOf(7);
    expect(
      violated(() => learners.counted(1, { slot: 1, ballot: FIRST }, { proposals, voters: THREE })),
    ).toBe('I9');
    attempt.counted |= THREE.bitOf(1);
    expect(
      violated(() => learners.counted(1, { slot: 1, ballot: FIRST }, { proposals, voters: THREE })),
    ).toBeUndefined();
  });

  test('I15: confirmations of this round', () => {
    const learners = new Learners(new Proposals());
    learners.probed(1, 7, 1);
    learners.probed(1, 7, 1);
    learners.confirmed(1, 6, THREE.bitOf(2));
    expect(violated(() => learners.readIndexed(1, THREE))).toBe('I15');
    learners.confirmed(1, 7, THREE.bitOf(2));
    expect(violated(() => learners.readIndexed(1, THREE))).toBeUndefined();
    learners.probed(1, 8, 2);
    expect(violated(() => learners.readIndexed(1, THREE))).toBe('I15');
    expect(violated(() => learners.probed(1, 8, 3))).toBe('I15');
  });

  test('I15: nonces that are never reused, even after a restart', () => {
    const learners = new Learners(new Proposals());
    learners.probed(1, 7, 1);
    learners.asksLeader(1, 7);
    learners.asksLeader(1, 9);
    learners.started(1, 0);
    learners.probed(2, 7, 1);
    expect(violated(() => learners.probed(1, 7, 1))).toBe('I15');
    expect(violated(() => learners.probed(1, 3, 2))).toBeUndefined();
    expect(violated(() => learners.asksLeader(1, 8))).toBe('I15');
    expect(violated(() => learners.asksLeader(1, 10))).toBeUndefined();
    expect(violated(() => learners.asksLeader(1, 10))).toBeUndefined();
    learners.asksLeader(1, 11);
    expect(violated(() => learners.asksLeader(1, 10))).toBe('I15');
  });
});
