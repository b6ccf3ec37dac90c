/** Reads and writes on whole replicas, all of which the membership names as lease holders. */
import { expect, test } from 'vitest';
import { CalmWorld, put } from '../calm-world.ts';

const LEASE = { consistency: 'lease' } as const;

function start(readLeaseMs = 1_000) {
  const world = new CalmWorld(3).start();
  world.changeMembers(() => ({ readLeaseMs }));
  world.runMs(500);
  const [follower = 0, other = 0] = world.followers;
  return { world, leader: world.leader, follower, other };
}

test('every replica reports who holds a lease, and holders stay subscribed', () => {
  const { follower, other, world } = start();
  const holders = () =>
    world
      .host(follower)
      .status()
      .members.filter(({ holdsReadLease }) => holdsReadLease).length;
  expect(holders()).toBe(3);
  world.replica(other).crash();
  world.runMs(3_000);
  expect(holders()).toBe(2);
  expect(world.host(follower).replica?.requests.announcements.subscription).toEqual({
    subscribed: true,
  });
});

test('a read of any key waits for an open slot, and is still a lease read', () => {
  const { follower, leader, other, world } = start();
  world.replica(other).hangDisk(30);
  world.write(leader, put('a'));
  world.runMs(10);
  const read = world.read(follower, { keys: ['another key'], ...LEASE });
  expect(read.answers).toEqual([]);
  expect(world.answered(read)).toMatchObject([{ consistency: 'lease', revision: 2 }]);
});

test('a read whose slot stays open asks the leader, and says so', () => {
  const { follower, leader, other, world } = start();
  world.replica(other).crash();
  const write = world.write(leader, put('a'));
  world.runMs(10);
  const read = world.read(follower, LEASE);
  world.runMs(250);
  expect(read.answers).toMatchObject([{ consistency: 'linearizable', revision: 1 }]);
  expect(write.answers).toEqual([]);
});

test('a slot that waits for a holder reaches no watch and no peer that catches up', () => {
  const { follower, leader, other, world } = start();
  const from = world.store(leader).appliedUpTo + 1;
  const seen: unknown[] = [];
  const watched = { type: 'key', key: 'a' } as const;
  const watch = world.host(follower).watch({ watched, after: 1, withBefore: false });
  watch.pull((_, changes) => seen.push(changes));
  world.replica(other).pause(5_000);
  const write = world.write(follower, put('a'));
  world.runMs(500);
  const request = { epoch: 2, from, maxBytes: 1_000 };
  world.host(leader).replica?.serveChosen(request, (answer) => seen.push(answer));
  expect(seen).toMatchObject([{ type: 'chosenSlots', proposals: [] }]);
  expect(world.answered(write)).toMatchObject([{ type: 'applied' }]);
});

test.each(['follower', 'leader'] as const)('a %s that shuts down stalls no write', (role) => {
  const { world, other, ...ids } = start(10_000);
  world.replica(ids[role]).close(2_000, () => undefined);
  world.until(() => !world.replica(ids[role]).isUp, 'shutdown');
  const write = world.write(other, put('a'));
  world.runMs(100);
  expect(write.answers).toMatchObject([{ type: 'applied' }]);
});

test('a lease that is too short for the distance is never held, and reads say so', () => {
  const { follower, world } = start(200);
  const ids = world.replicas.map(({ id }) => id);
  world.network.calm(ids);
  world.network.lengthen(ids, 50);
  world.runMs(1_000);
  const read = world.read(follower, LEASE);
  expect(world.answered(read)).toMatchObject([{ consistency: 'linearizable' }]);
});

test.each([300, 1_000, 3_000])('a hung disk stalls writes for one lease of %i ms in all', (ms) => {
  const { leader, other, world } = start(ms);
  world.replica(other).hangDisk(Infinity);
  const fromMs = world.time.nowMs();
  let stalledUntilMs = fromMs;
  while (world.time.nowMs() < fromMs + 3 * ms) {
    const sentAtMs = world.time.nowMs();
    world.answered(world.write(leader, put('a'), 10_000));
    if (world.time.nowMs() - sentAtMs > 20) stalledUntilMs = world.time.nowMs();
    world.runMs(20);
  }
  expect(stalledUntilMs - fromMs).toBeGreaterThan(ms / 2);
  expect(stalledUntilMs - fromMs).toBeLessThan(ms + 20);
});

test('a holder gets no lease while its disk hangs, even if no write follows', () => {
  const { leader, other, world } = start(250);
  const isHeld = (): boolean => world.host(other).replica?.requests.readLease.isHeld === true;
  world.replica(other).hangDisk(3_000);
  world.write(leader, put('a'));
  world.runMs(250);
  expect(() => world.until(isHeld, 'lease', 2_500)).toThrow('no lease');
  world.until(isHeld, 'lease');
});
