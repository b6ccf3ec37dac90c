import { assert, expect, test } from 'vitest';
import { reportOf } from '../../../src/replica/membership/change-rules.ts';
import {
  bestSuccessor,
  electionRefusal,
  hasVoted,
  isFitToLead,
  successorRefusal,
  successorWarnings,
} from '../../../src/replica/membership/successor-rules.ts';
import type { MemberStatus } from '../../../src/replica/peers/peers.ts';
import { Cores } from '../../paxos/cores.ts';
import { membershipOf, statusOf } from './statuses.ts';

type Fields = Partial<MemberStatus>;

/** Replica 1 leads. Its log begins above slot 50, and these replicas voted for its last slot. */
function cluster(voted: readonly number[]) {
  const cores = new Cores({ replicas: 3 });
  cores.elect(1);
  const leader = cores.core(1);
  assert(leader.role.name === 'leader');
  leader.acceptor.floor = 50;
  leader.role.recentVotes.set(leader.learner.chosenUpTo, new Set(voted));
  return { leader, follower: cores.core(2) };
}

test.each<[string, Fields, Fields, number[], number | undefined]>([
  ['nobody who is silent or has no vote', { reachable: false }, { role: 'joining' }, [], undefined],
  ['no suspect', { role: 'suspect' }, { appliedUpTo: 1 }, [], 3],
  ['who has applied more', {}, { appliedUpTo: 101 }, [], 3],
  ['a priority before that', { appliedUpTo: 101 }, { priority: 1, lag: 1024 }, [], 3],
  ['no priority that is far behind', { priority: 1, lag: 1025 }, { appliedUpTo: 101 }, [], 3],
  ['room on the disk before a priority', { priority: 1, disk: 'full' }, {}, [], 3],
  ['a recent vote before room', {}, { disk: 'full' }, [3], 3],
  ['who needs no snapshot before all', { chosenUpTo: 49 }, { chosenUpTo: 50 }, [2], 3],
])('a leader picks %s', (_, two, three, voted, best) => {
  const members = [
    statusOf(1, { priority: 9, appliedUpTo: 999 }),
    statusOf(2, two),
    statusOf(3, three),
  ];
  expect(bestSuccessor(cluster(voted).leader, members)).toBe(best);
  expect(bestSuccessor(cluster(voted).leader, members.toReversed())).toBe(best);
});

test('a follower picks nobody, and a leader knows only recent votes', () => {
  const { follower, leader } = cluster([3]);
  expect(bestSuccessor(follower, [statusOf(3)])).toBeUndefined();
  expect([follower, leader].map((core) => hasVoted(core, statusOf(3)))).toEqual([false, true]);
  leader.learner.chosenUpTo += 1;
  expect(hasVoted(leader, statusOf(3))).toBe(false);
});

test.each<[Fields, boolean, boolean]>([
  [{}, true, true],
  [{ disk: 'low', memory: 'low' }, true, true],
  [{}, false, false],
  [{ appliedUpTo: 99 }, true, false],
  [{ disk: 'full' }, true, false],
  [{ memory: 'full' }, true, false],
  [{ reachable: false }, true, false],
  [{ role: 'suspect' }, true, false],
])('a member with %j and a fast disk (%s) is fit to lead: %s', (fields, hasFastDisk, isFit) => {
  expect(isFitToLead(statusOf(2, fields), 100, hasFastDisk)).toBe(isFit);
});

test.each([
  ['vvvvv 4 2', 4, undefined],
  ['vvvvv 4 2', 3, ['election_impossible', { needed: 4, able: 3 }]],
  ['vvvvv', 2, undefined],
])('a handover in %s with %i reachable voters is refused as %j', (members, count, expected) => {
  const heard = [1, 2, 3, 4].slice(0, count).map((id) => statusOf(id));
  const refusal = electionRefusal(reportOf(membershipOf(members), heard));
  expect(refusal && [refusal.code, refusal.values]).toEqual(expected);
});

test.each<[Fields, string | undefined]>([
  [{ chosenUpTo: 50 }, undefined],
  [{ chosenUpTo: 49 }, 'successor_behind'],
  [{ chosenUpTo: 0, version: '' }, undefined],
  [{ chosenUpTo: 0, reachable: false }, undefined],
  [{ role: 'suspect' }, 'successor_suspect'],
  [{ role: 'joining' }, 'not_a_voter'],
  [{ id: 3 }, 'not_a_member'],
])('a transfer to a member with %j is refused as %s', (fields, code) => {
  const members = [statusOf(2, fields), statusOf(1, { floor: 50 })];
  const refusal = successorRefusal(2, { leader: 1, members });
  expect([refusal?.code, refusal?.values['replica']]).toEqual([code, code && 2]);
});

test('a transfer needs a membership, but no known leader', () => {
  expect(successorRefusal(2, { members: [] })?.code).toBe('not_joined');
  expect(successorRefusal(2, { members: [statusOf(2)] })).toBeUndefined();
});

test.each<[number, Fields, number | undefined]>([
  [2, { priority: 2 }, undefined],
  [2, { priority: 3 }, 3],
  [2, { priority: 3, role: 'nonVoting' }, undefined],
  [1, { priority: 3 }, 3],
  [1, { priority: 1 }, 2],
  [9, {}, 2],
])('a transfer to replica %i beside one with %j is undone by %s', (to, fields, preferred) => {
  const members = [statusOf(1), statusOf(2, { priority: 2 }), statusOf(3, fields)];
  const values = expect.objectContaining({ preferred, replica: to });
  const expected = preferred ? [{ code: 'priority_undoes_transfer', values }] : [];
  expect(successorWarnings(to, { members })).toMatchObject(expected);
});
