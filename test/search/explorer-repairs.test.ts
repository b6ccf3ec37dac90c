/** The rules of repairs hold in every order of events, and the search finds wrong ones. */
import { expect, test } from 'vitest';
import { isVoter, type Membership, votersOf } from '../../src/paxos/membership.ts';
import { explore } from '../harness/explorer/explorer.ts';
import { RepairSystem } from '../harness/explorer/repairs/repair-system.ts';
import { REPAIR_RULES, type RepairRules } from '../harness/explorer/repairs/rules.ts';
import { REPAIR_SCOPES } from '../harness/explorer/repairs/scopes.ts';

test.each(['three', 'four'] as const)('with %s members, every state is sound', (name) => {
  const { reached, verdict, violation } = explore(new RepairSystem(REPAIR_SCOPES[name]));
  const missed = reached.filter(({ path }) => path === undefined);
  expect({ verdict, violation, missed }).toEqual({ verdict: 'complete', missed: [] });
});

const { absentVoters, needsRollCall } = REPAIR_RULES;
const keepsVoters = (present: Membership, next: Membership): boolean =>
  votersOf(next).every(({ id }) => isVoter(present, id));
const TIE = 'a timeline wins';

test.each<[string, keyof typeof REPAIR_SCOPES, Partial<RepairRules>, string, RegExp]>([
  [
    'a promotion has no roll call',
    'four',
    { needsRollCall: (now, next) => keepsVoters(now, next) && needsRollCall(now, next) },
    'quorums that can vote now',
    /promote 4$/,
  ],
  [
    'a roll call counts a voter that has not caught up',
    'three-writes',
    { absentVoters: (next, roll) => absentVoters(next, { ...roll, chosenUpTo: 0 }) },
    TIE,
    /remove 1/,
  ],
  ['nobody gives way', 'three', { mustGiveWay: () => false }, TIE, /reset/],
  [
    'everybody gives way',
    'three',
    { mustGiveWay: () => true },
    'timeline of a majority continues',
    /reset/,
  ],
])('it is found if %s', (_, name, wrong, property, step) => {
  const { violation } = explore(
    new RepairSystem(REPAIR_SCOPES[name], { ...REPAIR_RULES, ...wrong }),
  );
  expect(violation?.property).toContain(property);
  expect(violation?.path.join('\n')).toMatch(step);
});
