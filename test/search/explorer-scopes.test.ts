/** Explores the real core in scopes that take longer. The numbers of states are only observed. */
import { expect, test } from 'vitest';
import { GRANT_AND_RIVAL } from '../harness/explorer/tests/follower-scopes.ts';
import { CALM, STOP, ONE_LEADER, READ, outcomeOf } from '../harness/explorer/tests/core-scopes.ts';

test.each([
  ['two slots', CALM, 89_910],
  ['shared votes, a crash, and a read at a follower', { ...ONE_LEADER, reader: 3 }, 155_283],
  ['shared votes, a crash, and a read at the leader', { ...ONE_LEADER, reader: 1 }, 183_840],
  ['shared votes, where two of four choose', { ...READ, replicas: 4, phase2: 2 }, 118_845],
  ['shared votes, and two proposers', { ...CALM, sharedVotes: true }, 173_144],
  ['a stop, and two proposers', STOP, 139_167],
  ['a read lease, and heartbeats of a replaced leader', GRANT_AND_RIVAL, 153_254],
])('%s', (_, scope, states) => {
  expect(outcomeOf(scope)).toEqual({ violation: undefined, isClean: true, states });
});
