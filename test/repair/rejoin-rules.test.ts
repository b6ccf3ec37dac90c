import { expect, test } from 'vitest';
import type { Membership } from '../../src/paxos/membership.ts';
import {
  hasLostWrites,
  judgeEmptyReplica,
  judgeMembership,
  type Standing,
} from '../../src/repair/rejoin-rules.ts';
import { membershipOf, statusOf } from '../replica/membership/statuses.ts';

test.each([
  [9, 10, true],
  [10, 10, false],
  [11, 10, false],
  [0, 0, false],
])('a disk with %i writes, of which %i were seen, is an old one: %s', (sequence, seen, is) => {
  expect(hasLostWrites(sequence, seen)).toBe(is);
});

/** A membership of epoch 5, in which replica 1 has this data directory. */
function naming(incarnation: string, fields: Partial<Membership> = {}): Membership {
  const { members, ...rest } = membershipOf('vvv', fields);
  return { ...rest, members: members.map((one) => (one.id === 1 ? { ...one, incarnation } : one)) };
}

const SUSPECT = { isSuspect: true };
const AUTO = { autoRejoin: true };

test.each<[string, Partial<Standing>, Membership, string | undefined]>([
  ['a suspect that is named as it was', SUSPECT, naming('own'), undefined],
  ['a suspect under its next name', SUSPECT, naming('next'), 'readmitted'],
  ['a suspect, in another cluster', SUSPECT, naming('next', { clusterId: 'other' }), undefined],
  ['a suspect that was removed', SUSPECT, membershipOf('-vv'), undefined],
  ['a suspect whose place another disk has', SUSPECT, naming('other'), 'replaced'],
  ['a sound replica under its next name', {}, naming('next'), 'replaced'],
  ['autoRejoin and its next name', AUTO, naming('next'), 'readmitted'],
  ['autoRejoin and another disk', AUTO, naming('other'), 'outdated'],
  ['autoRejoin and an earlier epoch', AUTO, naming('other', { epoch: 4 }), 'replaced'],
  [
    'a new member that hears of its predecessor',
    { known: naming('old') },
    naming('old'),
    undefined,
  ],
  ['one that replays epochs without it', { known: membershipOf('-vv') }, naming('old'), undefined],
])('a membership for %s', (_, fields, shown, verdict) => {
  const sound = { self: 1, incarnation: 'own', isSuspect: false, autoRejoin: false };
  const standing = { ...sound, known: naming('own'), ...fields };
  expect(judgeMembership(standing, shown, () => 'next')).toBe(verdict);
});

test.each([
  ['vvv', {}, 'readmit'],
  ['vvv', { appliedUpTo: 99 }, 'wait'],
  ['vvv', { reachable: false }, { needed: 2, able: 1 }],
  ['vvv', { role: 'suspect' }, { needed: 2, able: 1 }],
  ['vvv 3 1', {}, { needed: 3, able: 2 }],
  ['vvv 1 3', {}, { needed: 3, able: 2 }],
])('an empty replica in %s, beside the leader and a voter with %j', (members, fields, verdict) => {
  const heard = [statusOf(1), statusOf(2, fields), statusOf(3, { reachable: false })];
  expect(judgeEmptyReplica(membershipOf(members), heard, 100)).toEqual(verdict);
});
