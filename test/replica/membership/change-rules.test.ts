import { expect, test } from 'vitest';
import {
  absentVoters,
  mayLack,
  needsRollCall,
  promotionRefusal,
  quorumRefusal,
  reportOf,
} from '../../../src/replica/membership/change-rules.ts';
import { membershipOf, statusOf } from './statuses.ts';

test.each([
  ['v', 'vn', false],
  ['vv', 'v', false],
  ['vv', 'vv', false],
  ['vvv', 'vvvj', false],
  ['vvvv', 'vvv', false],
  ['vn', 'vv', true],
  ['vvn', 'vvv', true],
  ['vvvn', 'vvvv', true],
  ['vvvj', '-vvv', true],
  ['vvv', 'vv', true],
  ['vvv', 'vvj', true],
  ['vvvvv', 'vvvv', true],
  ['vvvvv 4 2', 'vvvvv 4 2', true],
  ['vvvvv 2 4', 'vvvvv 2 4', false],
  ['vvv', 'vvv 1 3', true],
])('from %s to %s needs a roll call: %s', (present, next, isNeeded) => {
  expect(needsRollCall(membershipOf(present), membershipOf(next))).toBe(isNeeded);
});

test.each([
  ['all vote', [1, 2, 3, 4], 100, []],
  ['one does not vote', [1, 3, 4], 100, [2]],
  ['one that will have no vote does not vote', [1, 2, 3], 100, []],
  ['one votes, but lacks a chosen slot', [1, 2, 3, 4], 99, [3]],
  ['one is further than the log was', [1, 2, 3, 4], 101, []],
])('in a roll call, %s', (_, voted, chosenUpTo, absent) => {
  const members = [statusOf(1), statusOf(2), statusOf(3, { chosenUpTo }), statusOf(4)];
  const roll = { voted: new Set(voted), chosenUpTo: 100, members };
  expect(absentVoters(membershipOf('vvvn'), roll)).toEqual(absent);
});

test.each([
  ['vvvn', 'vvvv', [], true],
  ['vvvn', 'vvvv', [3], true],
  ['vvvn', 'vvvv', [4], false],
  ['vvvn', 'vvvv', [2, 3], false],
  ['vvvvn', 'vvvvv', [3, 5], false],
  ['vvv', 'vv', [2], false],
  ['vvvvv 4 2', 'vvvvv 4 2', [4], true],
  ['vvvvv 4 2', 'vvvvv 4 2', [4, 5], false],
  ['vvvvv 2 4', 'vvvvv 2 4', [4, 5], false],
])('from %s to %s may go ahead without %j: %s', (present, next, absent, may) => {
  expect(mayLack(membershipOf(present), membershipOf(next), absent)).toBe(may);
});

test('only voters that answer and may vote count as reachable', () => {
  const members = [
    statusOf(1),
    statusOf(2, { reachable: false }),
    statusOf(3, { role: 'suspect' }),
    statusOf(5),
  ];
  expect(reportOf(membershipOf('vvvvn 3 2'), members)).toEqual({
    voters: [1, 2, 3, 4],
    nonVoting: [5],
    quorums: { phase1: 3, phase2: 2 },
    reachable: [1],
    tolerates: 1,
  });
});

test.each([
  ['vvv', 2, undefined],
  ['vvv', 1, 2],
  ['vvvvv 4 2', 4, undefined],
  ['vvvvv 4 2', 3, 4],
  ['vvvvv 2 4', 3, 4],
])('%s with %i reachable voters lacks a quorum of %s', (next, count, needed) => {
  const members = [1, 2, 3, 4].slice(0, count).map((id) => statusOf(id));
  const refusal = quorumRefusal(reportOf(membershipOf(next), members));
  expect([refusal?.code, refusal?.values['needed']]).toEqual([
    needed && 'cluster_would_stop',
    needed,
  ]);
});

test.each([
  [{}, undefined],
  [{ lag: 8 }, undefined],
  [{ lag: 9 }, 'member_behind'],
  [{ reachable: false }, 'member_unreachable'],
  [{ role: 'suspect', reachable: false }, 'member_suspect'],
])('the promotion of a member with %j is refused as %s', (fields, code) => {
  const refusal = promotionRefusal(statusOf(4, { role: 'joining', ...fields }), 8);
  expect([refusal?.code, refusal?.values['replica']]).toEqual([code, code && 4]);
});
