import { expect, test } from 'vitest';
import { ignoredMembersWarning } from '../../../src/replica/membership/ignored-members.ts';
import { CalmWorld, memberOf } from '../calm-world.ts';

test('other addresses in the settings cause a warning, but only long without a leader', () => {
  const world = new CalmWorld().start();
  const stored = [1, 2, 3].map(memberOf);
  const moved = stored.map(({ id }) => ({ id, peerUrl: `http://moved-${id}:7601` }));
  const { replica } = world.host(1);
  expect(ignoredMembersWarning(moved, replica)).toBeUndefined();
  for (const id of [2, 3]) world.replica(id).crash();
  world.until(() => replica?.isLongLeaderless === true, 'long time', 60_000);
  expect(ignoredMembersWarning(stored.toReversed(), replica)).toBeUndefined();
  expect(ignoredMembersWarning(moved, replica)).toMatchObject({
    code: 'members_ignored',
    values: { replicas: [1, 2, 3], peerUrls: stored.map(({ peerUrl }) => peerUrl) },
  });
});
