/** Disks that are nearly full: when writes that add data are refused, and which replica leads. */
import { describe, expect, test } from 'vitest';
import type { Operation } from '../../../src/kv/operation.ts';
import type { WriteOutcome } from '../../../src/replica/outcomes.ts';
import { NEW_VERSION } from '../../harness/simulator/replica/simulated-replica.ts';
import { CalmWorld, put } from '../calm-world.ts';

const FOR_EVER = Number.POSITIVE_INFINITY;
const REFUSED = { type: 'notApplied', reason: 'diskFull' };
const APPLIED = { type: 'applied' };

/** By then, the replicas have told each other how much room they have. */
const STATUS_MS = 1_000;

function del(key: string): Operation {
  return { type: 'delete', key, prev: false };
}

function write(world: CalmWorld, at: number, operation: Operation): WriteOutcome | undefined {
  return world.answered(world.write(at, operation))[0];
}

function fill(world: CalmWorld, ...ids: readonly number[]): void {
  for (const id of ids) world.replica(id).diskSpace.fill(FOR_EVER);
}

test('a replica refuses writes as soon as it both leads and has a full disk', () => {
  const world = new CalmWorld(1).start();
  world.runMs(STATUS_MS);
  fill(world, 1);
  expect(write(world, 1, put('a'))).toEqual(REFUSED);
  world.replica(1).crash();
  world.replica(1).start();
  world.until(() => world.host(1).status().role === 'leader', 'leader');
  expect(write(world, 1, put('a'))).toEqual(REFUSED);
});

describe('of three replicas', () => {
  test('writes continue if one follower is full', () => {
    const world = new CalmWorld(3).start();
    const { leader, followers } = world;
    fill(world, ...followers.slice(0, 1));
    world.runMs(STATUS_MS);
    expect(world.leader).toBe(leader);
    for (const { id } of world.replicas) expect(write(world, id, put('a'))).toMatchObject(APPLIED);
  });

  test('a full leader hands over once to a replica with room, and writes continue', () => {
    const world = new CalmWorld(3).start();
    const { leader } = world;
    const leaders = world.ghost.leaders;
    fill(world, leader);
    world.until(() => world.host(leader).status().role !== 'leader', 'hand-over');
    world.runMs(STATUS_MS);
    expect(world.ghost.leaders).toBe(leaders + 1);
    expect(world.leader).not.toBe(leader);
    expect(write(world, leader, put('a'))).toMatchObject(APPLIED);
  });

  test('a full leader does not hand over to a replica whose disk hangs', () => {
    const world = new CalmWorld(3).start();
    const { leader } = world;
    const [hung = 0, other = 0] = world.followers;
    world.replica(hung).hangDisk(FOR_EVER);
    world.answered(world.write(leader, put('a')));
    fill(world, leader);
    world.until(() => world.host(leader).status().role !== 'leader', 'hand-over');
    world.until(() => world.host(other).status().role === 'leader', 'new leader');
    expect(world.sent.filter(({ message }) => message.type === 'takeOver')).toMatchObject(
      expect.not.arrayContaining([expect.objectContaining({ to: hung })]),
    );
  });

  test('a full leader keeps leading and accepts writes if no replica takes over', () => {
    const world = new CalmWorld(3).start();
    const { leader, followers } = world;
    world.answered(world.write(leader, put('a')));
    fill(world, leader);
    const lost = followers.map((id) => world.network.link(leader, id));
    for (const link of lost) link.losesType = (type) => type === 'takeOver';
    world.runMs(4 * STATUS_MS);
    expect(world.leader).toBe(leader);
    const asked = world.sent.flatMap(({ message, to }) =>
      message.type === 'takeOver' ? [to] : [],
    );
    expect(new Set(asked)).toEqual(new Set(followers));
    expect(write(world, leader, put('b'))).toMatchObject(APPLIED);
  });

  test('a full leader asks each replica once, also if a failed attempt costs an election', () => {
    const statusMs = 20;
    const world = new CalmWorld(3, { statusMs }, 0, NEW_VERSION).start();
    const { leader, followers } = world;
    for (const id of followers) {
      world.network.link(leader, id).losesType = (type) => type === 'takeOver';
    }
    const { leaders } = world.ghost;
    fill(world, leader);
    // Two attempts fit into this time, and the pause after them ends later.
    for (let ms = 0; ms < 70 * statusMs; ms += 1) {
      world.write(leader, put('a'));
      world.runMs(1);
    }
    expect(world.ghost.leaders - leaders).toBe(followers.length);
  });

  test('if two are full, every replica refuses writes that add data and accepts deletes', () => {
    const world = new CalmWorld(3).start();
    expect(write(world, 1, put('a'))).toMatchObject(APPLIED);
    fill(world, 1, 2);
    world.runMs(STATUS_MS);
    const before = world.ghost.chosen.size;
    for (const { id } of world.replicas) expect(write(world, id, put('b'))).toEqual(REFUSED);
    expect(world.ghost.chosen.size).toBe(before);
    expect(write(world, 1, del('a'))).toMatchObject({ ...APPLIED, answer: { deleted: 1 } });
  });

  test('writes are accepted again as soon as one of the full replicas has room', () => {
    const world = new CalmWorld(3).start();
    fill(world, 1, 2);
    world.runMs(STATUS_MS);
    expect(write(world, 3, put('a'))).toEqual(REFUSED);
    world.replica(2).diskSpace.clear();
    world.runMs(STATUS_MS);
    expect(write(world, 3, put('a'))).toMatchObject(APPLIED);
  });

  test('writes are refused if a full replica is needed because another one is down', () => {
    const world = new CalmWorld(3).start();
    const [away = 0, full = 0] = world.followers;
    world.replica(away).crash();
    fill(world, full);
    world.runMs(2 * STATUS_MS);
    expect(write(world, world.leader, put('a'))).toEqual(REFUSED);
    world.replica(away).start();
    world.runMs(2 * STATUS_MS);
    expect(write(world, world.leader, put('a'))).toMatchObject(APPLIED);
  });

  test('a leader forgets what it knew about full disks when it leads again', () => {
    const world = new CalmWorld(3).start();
    fill(world, 1, 2);
    world.runMs(STATUS_MS);
    const { leader } = world;
    const [next = 0] = world.followers;
    world.host(leader).transferLeadership(next, () => undefined);
    world.until(() => world.host(next).status().role === 'leader', 'hand-over');
    for (const id of [1, 2]) world.replica(id).diskSpace.clear();
    world.runMs(STATUS_MS);
    world.host(next).transferLeadership(leader, () => undefined);
    world.until(() => world.host(leader).status().role === 'leader', 'hand-over back');
    expect(write(world, leader, put('a'))).toMatchObject(APPLIED);
  });
});

test('a single full replica refuses writes, warns, and accepts them again when there is room', () => {
  const world = new CalmWorld(1).start();
  fill(world, 1);
  world.runMs(STATUS_MS);
  expect(write(world, 1, put('a'))).toEqual(REFUSED);
  const { members, ready, warnings } = world.host(1).status();
  expect(ready).toBe(true);
  expect(warnings).toEqual([expect.stringContaining('hard watermark')]);
  expect(members).toMatchObject([{ id: 1, disk: 'full' }]);
  world.replica(1).diskSpace.clear();
  world.runMs(STATUS_MS);
  expect(write(world, 1, put('a'))).toMatchObject(APPLIED);
  expect(world.host(1).status().warnings).toEqual([]);
});
