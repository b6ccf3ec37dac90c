/** The warning about missing voters: which ones are missing, and how many more may fail. */
import { describe, expect, it, test } from 'vitest';
import { majorities, type Membership } from '../../../src/paxos/membership.ts';
import { missingVotersWarning } from '../../../src/replica/peers/missing-voters.ts';
import { CalmWorld } from '../calm-world.ts';

function membershipOf(voters: number, quorums = majorities(voters)): Membership {
  const members = Array.from({ length: voters + 1 }, (_, index) => ({
    id: index + 1,
    incarnation: String(index).padStart(32, '0'),
    role: index < voters ? ('voter' as const) : ('nonVoting' as const),
    peerUrl: `http://replica-${index + 1}:7601`,
    clientUrl: `http://replica-${index + 1}:7600`,
  }));
  return { clusterId: 'c'.repeat(32), epoch: 1, members, quorums };
}

const NONE: ReadonlySet<number> = new Set();

describe('with majorities', () => {
  it.each<[number, number[], string | undefined]>([
    [1, [], undefined],
    [2, [2], 'replica 2 does not answer; nothing can be written until one more voter is back'],
    [3, [], undefined],
    [3, [4], undefined],
    [3, [3], 'replica 3 does not answer; the cluster will stop if another voter fails'],
    [
      3,
      [1, 3],
      'replicas 1 and 3 do not answer; nothing can be written until one more voter is back',
    ],
    [4, [4], 'replica 4 does not answer; the cluster will stop if another voter fails'],
    [5, [5], 'replica 5 does not answer; 1 more voter may fail'],
    [5, [2, 5], 'replicas 2 and 5 do not answer; the cluster will stop if another voter fails'],
    [
      5,
      [2, 3, 4, 5],
      'replicas 2, 3, 4 and 5 do not answer; nothing can be written until 2 more voters are back',
    ],
    [7, [7], 'replica 7 does not answer; 2 more voters may fail'],
  ])('of %i voters, with %j away', (voters, away, expected) => {
    const silent = new Set(away);
    expect(missingVotersWarning(membershipOf(voters), { silent, suspect: NONE })?.text).toBe(
      expected,
    );
  });

  it('a suspect counts as missing, but not twice', () => {
    const missing = { silent: new Set([2]), suspect: new Set([2, 3]) };
    expect(missingVotersWarning(membershipOf(5), missing)?.text).toBe(
      'replica 2 does not answer, replica 3 cannot vote; the cluster will stop if another voter fails',
    );
  });
});

test.each<[number, number, number[], string]>([
  [4, 2, [5], 'replica 5 does not answer; no new leader can be elected if another voter fails'],
  [
    4,
    2,
    [4, 5],
    'replicas 4 and 5 do not answer; no new leader can be elected until one more voter is back',
  ],
  [
    2,
    4,
    [4, 5],
    'replicas 4 and 5 do not answer; nothing can be written until one more voter is back',
  ],
])('with quorums of %i and %i, and %j away', (phase1, phase2, away, expected) => {
  const membership = membershipOf(5, { phase1, phase2 });
  const silent = new Set(away);
  expect(missingVotersWarning(membership, { silent, suspect: NONE })?.text).toBe(expected);
});

test('leader and follower warn while a voter is down, and stop when it is back', () => {
  const world = new CalmWorld(3).start();
  const { leader } = world;
  const [gone = 0, other = 0] = world.followers;
  const warnings = () => [leader, other].map((id) => world.host(id).status().warnings);
  world.runMs(2_000);
  expect(warnings()).toEqual([[], []]);
  world.replica(gone).crash();
  world.runMs(2_000);
  const expected = [
    `replica ${gone} does not answer; the cluster will stop if another voter fails`,
  ];
  expect(warnings()).toEqual([expected, expected]);
  world.replica(gone).start();
  // After its start it does not warn about replicas that have had no time to answer.
  world.until(() => world.host(gone).status().members.length > 0, 'membership');
  expect(world.host(gone).status().warnings).toEqual([]);
  world.runMs(2_000);
  expect(warnings()).toEqual([[], []]);
});

test('followers that send each other a status only every few seconds stay reachable', () => {
  const world = new CalmWorld(3, { statusMs: 3_000 }).start();
  const [id = 0] = world.followers;
  world.runMs(3_000);
  for (let look = 0; look < 6; look += 1) {
    world.runMs(500);
    const { members } = world.host(id).status();
    expect(members.map(({ reachable }) => reachable)).toEqual([true, true, true]);
  }
});
