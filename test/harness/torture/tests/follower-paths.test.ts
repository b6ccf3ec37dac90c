import { expect, test } from 'vitest';
import { CLOCKS } from '../faults/clocks.ts';
import { followerNeeds, FollowerPaths, type FollowerPlan } from '../follower-paths.ts';
import { mergeNeeds } from '../needs.ts';

const DISTANT = { replicas: 5, roundTripMs: 20 };
const LEASED = { replicas: 3, readLeaseMs: 1_000 };

function resultsOf(paths: FollowerPaths, plan: FollowerPlan): readonly string[] {
  return paths.checks(plan).map(({ result }) => result);
}

test.each([
  ['accepted', 2, 3, ['passed', 'failed']],
  ['readConfirmed', 2, 3, ['failed', 'passed']],
  ['accepted', 2, 1, ['failed', 'failed']],
  ['accepted', 1, 2, ['failed', 'failed']],
  ['confirmRead', 2, 3, ['failed', 'failed']],
])('only answers between followers count: %s from %i to %i', (type, from, to, results) => {
  const paths = new FollowerPaths();
  const line = Buffer.from(JSON.stringify({ body: { type, ballot: { round: 7, leader: 1 } } }));
  paths.noteMessage({ from, to, type, line });
  expect(resultsOf(paths, DISTANT)).toEqual(results);
});

test.each([
  [{ 'synod-consistency': 'lease', 'synod-leader': 'other' }, 'passed'],
  [{ 'synod-consistency': 'lease', 'synod-leader': 'own' }, 'failed'],
  [{ 'synod-consistency': 'lease' }, 'failed'],
  [{ 'synod-consistency': 'linearizable', 'synod-leader': 'other' }, 'failed'],
])("only a read from a follower's lease counts: %j", (headers, result) => {
  const paths = new FollowerPaths();
  paths.noteResponse('own', { status: 200, headers, body: '' });
  expect(resultsOf(paths, LEASED)).toEqual([result]);
});

test('wrong clocks keep their bound on drift, and do not turn the shared votes off', () => {
  const { settings } = mergeNeeds([CLOCKS.needs ?? {}, followerNeeds({ ...LEASED, ...DISTANT })]);
  expect(settings).toEqual({
    leaseReads: false,
    defaultConsistency: 'lease',
    timing: { leaseDriftPerMille: 200 },
  });
});
