import { assert, expect, test } from 'vitest';
import type { Command, EpochProposal } from '../../src/paxos/command.ts';
import {
  type Agreement,
  forkSlotOf,
  holdsMajority,
  isReused,
  isStateInDoubt,
  keptPromise,
  mustCompareFirst,
  mustGiveWay,
  voteAgainst,
  type Votes,
} from '../../src/repair/fork-rules.ts';
import { lineageAfter, type StoredLineage } from '../../src/storage/state/lineage.ts';
import { membershipOf } from '../replica/membership/statuses.ts';

function commandOf(letter: string): Command {
  if (letter === 'S') return { type: 'stop', timeMs: 0, membership: membershipOf('vv') };
  return { type: 'noop', timeMs: 0, ballot: { round: letter.charCodeAt(0), leader: 1 } };
}

/** A log has one letter for each slot. `?` is that of a silent peer. */
function lineageOf(log: string): StoredLineage | undefined {
  let lineage: StoredLineage | undefined;
  for (const [at, letter] of log.split('').entries())
    lineage = lineageAfter(lineage, at + 1, commandOf(letter));
  return log === '?' ? undefined : lineage;
}

test.each([
  ['ax', true],
  ['ax ax ay', true],
  ['ax axz ay', true],
  ['ax a ay', false],
  ['ax ? ay', false],
  ['ax ay ay', false],
  ['ax ay', false],
  ['ax ax ay ay', false],
  ['ax ax ax ay', true],
])('among the voters %s, the log ax has a majority at slot 2: %s', (logs, has) => {
  expect(holdsMajority(lineageOf('ax'), logs.split(' ').map(lineageOf), 2)).toBe(has);
});

test('a replica without a lineage has no majority', () => {
  expect(holdsMajority(undefined, [lineageOf('ax')], 2)).toBe(false);
});

test.each([
  [1001, false, true],
  [1000, false, false],
  [-Infinity, false, false],
  [1001, true, false],
])('after a claim of %s ms, a replica with a majority (%s) gives way: %s', (ms, has, must) => {
  expect(mustGiveWay(ms, 1000, has)).toBe(must);
});

test.each([
  ['ay', 2, 2],
  ['ab', 2, undefined],
  ['abcd', 3, undefined],
  ['abc', 3, 3],
  ['ab', 3, 2],
  ['ab', 1, undefined],
])('the log %s in epoch %i forks from abc in epoch 2 at slot %s', (log, epoch, slot) => {
  const own = { lineage: lineageOf('abc'), epoch: 2, chosenUpTo: 3 };
  expect(forkSlotOf(own, epoch, lineageOf(log) ?? assert.fail())).toBe(slot);
});

function proposal(slot: number, round: number, letter: string, epoch = 1): EpochProposal {
  return { epoch, slot, ballot: { round, leader: 1 }, command: commandOf(letter) };
}

function votesOf(chosenUpTo: number, ...votes: readonly EpochProposal[]): Votes {
  const accepted = new Map(votes.map((vote) => [vote.slot, vote]));
  return { acceptor: { accepted }, learner: { chosenUpTo } };
}

const VOTE = proposal(9, 5, 'x');

test.each([
  ['another command in a lower ballot', proposal(9, 4, 'y'), true],
  ['another command in that ballot', proposal(9, 5, 'y'), true],
  ['another command in a higher ballot', proposal(9, 6, 'y'), false],
  ['that command', proposal(9, 4, 'x'), false],
  ['another slot', proposal(10, 4, 'y'), false],
  ['another epoch', proposal(9, 4, 'y', 2), false],
])('an open vote is evidence against the choice of %s', (_, chosen, isEvidence) => {
  expect(voteAgainst(votesOf(8, VOTE), chosen)).toBe(isEvidence ? VOTE : undefined);
});

test.each([
  ['the ballot of an open vote', 8, proposal(9, 5, 'y'), true],
  ['a higher ballot than an open vote', 8, proposal(9, 6, 'y'), false],
  ['a higher ballot in a chosen slot', 9, proposal(9, 6, 'y'), true],
  ['a lower ballot in a chosen slot', 9, proposal(9, 4, 'y'), false],
  ['the same command', 9, proposal(9, 5, 'x'), false],
])('a proposal with %s shows a reset leader', (_, chosenUpTo, proposed, shows) => {
  expect(isReused(votesOf(chosenUpTo, VOTE), proposed)).toBe(shows);
});

test.each([
  ['an older vote that the sender has passed', 8, 9, proposal(10, 6, 'S'), true],
  ['an older vote above what the sender has chosen', 8, 8, proposal(10, 6, 'S'), false],
  ['a vote that is chosen', 9, 9, proposal(10, 6, 'S'), false],
  ['a vote in the ballot of the stop', 8, 9, proposal(10, 5, 'S'), false],
  ['an older vote, if it is no stop', 8, 9, proposal(10, 6, 'y'), false],
])('a stop waits for %s', (_, chosenUpTo, senderUpTo, stop, waits) => {
  const votes = votesOf(chosenUpTo, proposal(7, 5, 'w'), VOTE);
  expect(mustCompareFirst(votes, stop, senderUpTo)).toBe(waits);
});

test.each<[Agreement[], Agreement, boolean]>([
  [['agrees', 'differs', 'differs'], 'agrees', true],
  [['agrees', 'differs', 'unknown'], 'differs', true],
  [['agrees', 'differs', 'agrees'], 'differs', false],
  [['agrees', 'differs', 'unknown'], 'agrees', false],
  [['agrees', 'differs', 'unknown'], 'unknown', false],
  [['agrees', 'agrees', 'differs', 'differs'], 'differs', true],
])('with voters %j and a leader that %s, the state is in doubt: %s', (voters, leader, is) => {
  expect(isStateInDoubt(voters, leader)).toBe(is);
});

test.each([
  ['its own, in the same epoch', 3, 7, 3, { round: 7, leader: 2 }],
  ['its own, if the majority is further', 4, 7, 3, { round: 7, leader: 2 }],
  ['a higher one, in an earlier epoch', 2, 7, 2, { round: 8, leader: 1 }],
  ['one above the rounds of all epochs', 3, 9, 3, { round: 10, leader: 1 }],
])('the loser of a fork keeps as its promise %s', (_, latest, highestRound, epoch, ballot) => {
  const log = { epoch: 3, promised: { round: 7, leader: 2 }, highestRound };
  expect(keptPromise(log, latest, 1)).toEqual({ type: 'promised', epoch, ballot });
});
