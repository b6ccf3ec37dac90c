/** What replicas say, and refuse, while disks hang. A replica with a hung disk still answers peers. */
import { expect, test } from 'vitest';
import { successorRefusal } from '../../src/replica/membership/successor-rules.ts';
import type { WriteOutcome } from '../../src/replica/outcomes.ts';
import { CalmWorld, Pending, put } from '../replica/calm-world.ts';

const NOTICED_MS = 7_000;

/** Starts a cluster, and lets the disks of some followers hang until all replicas know it. */
function withHung(count: number, replicas = 3) {
  const world = new CalmWorld(replicas).start();
  const { followers, leader } = world;
  const hung = followers.slice(0, count);
  for (const id of hung) world.replica(id).hangDisk(Infinity);
  world.write(leader, put('a'));
  world.runMs(NOTICED_MS);
  const reasonsOf = (id: number) => world.host(id).status().reasonCodes;
  return { world, leader, hung, first: hung[0] ?? 0, last: followers.at(-1) ?? 0, reasonsOf };
}

test.each([
  [2, 3],
  [3, 5],
])('with %i of %i disks hung, no replica is ready until one answers', (count, replicas) => {
  const { first, hung, leader, reasonsOf, world } = withHung(count, replicas);
  for (const { id } of world.replicas) {
    const own = { code: 'disk_hung' };
    const others = { code: 'quorum_disks_hung', values: { replicas: hung } };
    expect(reasonsOf(id)).toMatchObject([hung.includes(id) ? own : others]);
  }
  world.replica(first).heal();
  world.untilReady([first, leader]);
  expect(world.answered(world.write(leader, put('b')))).toMatchObject([{ type: 'applied' }]);
});

test('one hung disk of three leaves the others ready, until another voter is down', () => {
  const { last, leader, reasonsOf, world } = withHung(1);
  expect([leader, last].flatMap(reasonsOf)).toEqual([]);
  world.replica(last).crash();
  world.runMs(NOTICED_MS);
  expect(world.host(leader).status().ready).toBe(false);
});

test('a follower whose disk hangs sends clients away at once, if they have somewhere to go', () => {
  const { first, world } = withHung(1);
  const options = { deadlineMs: 2_000, requiresLeader: true };
  const written = new Pending<WriteOutcome>();
  world.host(first).write(put('b'), options, (outcome) => written.settle(outcome));
  expect(world.answered(written)).toEqual([{ type: 'notApplied', reason: 'notReady' }]);
  expect(world.answered(world.read(first, options))).toEqual([
    { type: 'refused', reason: 'notReady' },
  ]);
  expect(world.answered(world.read(first, { ...options, consistency: 'local' }))).toMatchObject([
    { type: 'granted' },
  ]);
});

test.each(['leader', 'first', 'last'] as const)(
  'the %s replica refuses to transfer the leadership to a hung disk',
  (at) => {
    const { world, ...ids } = withHung(1);
    const status = world.host(ids[at]).status();
    expect(successorRefusal(ids.first, status)?.code).toBe('successor_disk_hung');
    expect(successorRefusal(ids.last, status)).toBeUndefined();
  },
);
