/** Replica 3 has a history that reached level 6 at another slot than that of replicas 1 and 2. */
import { assert, expect, test } from 'vitest';
import { ignoredMembersWarning } from '../../src/replica/membership/ignored-members.ts';
import { FIRST, ForkGhost, SECOND } from '../harness/simulator/forks/fork-ghost.ts';
import { CalmWorld, memberOf, put } from '../replica/calm-world.ts';

function write(world: CalmWorld, key: string, times: number): void {
  for (let left = times; left > 0; left -= 1) {
    expect(world.answered(world.write(1, put(key)))).toMatchObject([{ type: 'applied' }]);
  }
  world.runMs(500);
}

function upgradeAfter(world: CalmWorld, key: string, writes: number): void {
  write(world, key, writes);
  expect(world.order({ type: 'level', level: 6 })).toMatchObject({ type: 'changed' });
  write(world, key, 2);
}

/** The numbers are each history's writes before its upgrade. Afterwards all replicas are down. */
function forked(first: number, second: number) {
  const world = new CalmWorld(3, {}, 0, '0.5.0', { features: ['forks'] }).start();
  const { ghost, replicas } = world;
  assert(ghost instanceof ForkGhost);
  const restart = (resets: readonly (() => void)[] = []): void => {
    for (const replica of replicas) replica.crash();
    for (const reset of resets) reset();
    for (const replica of replicas) replica.start();
    world.untilReady([1, 2, 3]);
    world.runMs(1_000);
  };
  for (const replica of replicas) replica.version = '0.6.0';
  restart();
  const common = replicas.map((replica) => replica.snapshotVolume());
  upgradeAfter(world, FIRST, first);
  restart();
  const backToFirst = world.replica(3).snapshotVolume();
  for (const { id } of replicas) ghost.startsOver(id);
  restart(common);
  upgradeAfter(world, SECOND, second);
  for (const replica of replicas) replica.crash();
  backToFirst();
  ghost.startsOver(3);
  return { world, ghost };
}

const CASES = [
  [1, 30],
  [30, 1],
];

test.each(CASES)('both sides see the fork (%i and %i writes before)', (first, second) => {
  const { world } = forked(first, second);
  for (const id of [1, 3]) world.replica(id).start();
  world.runMs(5_000);
  expect([1, 3].map((id) => world.host(id).replica?.repair.forks.rivals)).toEqual([[3], [1]]);
});

test.each(CASES)('the minority gives way (%i and %i writes before)', (first, second) => {
  const { ghost, world } = forked(first, second);
  ghost.mayLose = [3];
  for (const replica of world.replicas) replica.start();
  world.until(() => ghost.losers.has(3), 'giving way', 20_000);
  world.untilReady([1, 2, 3], 20_000);
  expect(world.host(3).store.item(SECOND)).toBeDefined();
});

test('a fork, and not the setting `members`, is blamed for the missing leader', () => {
  const { world } = forked(1, 1);
  const warning = () => ignoredMembersWarning([memberOf(1)], world.host(1).replica);
  world.replica(1).start();
  world.until(() => warning()?.code === 'members_ignored', 'warning', 60_000);
  world.replica(3).start();
  world.runMs(5_000);
  expect(world.host(1).replica?.repair.forks.warning?.code).toBe('log_forked');
  expect(warning()).toBeUndefined();
});

test('nor is that setting blamed on a replica that was removed', () => {
  const world = new CalmWorld().start();
  const [removed = 0] = world.followers;
  expect(world.order({ type: 'remove', id: removed })).toMatchObject({ type: 'changed' });
  const { replica } = world.host(removed);
  world.until(() => replica?.isLongLeaderless === true, 'long wait', 60_000);
  expect(ignoredMembersWarning([1, 2, 3].map(memberOf), replica)).toBeUndefined();
});
