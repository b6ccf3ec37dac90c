/** Graceful shutdown: hand over leadership, finish pending requests, write the state. */
import { describe, expect, test } from 'vitest';
import { CalmWorld, Pending, put } from '../replica/calm-world.ts';
import type { ReplicaId } from '../../src/paxos/ballot.ts';

function closed(world: CalmWorld, id: number): Pending<void> {
  const pending = new Pending<void>();
  world.host(id).close(8_000, () => pending.settle());
  return pending;
}

describe('a closing leader hands over leadership first', () => {
  test.each([2, 3, 4, 5])(
    'in a cluster of %i, much faster than an election timeout',
    (replicas) => {
      const world = new CalmWorld(replicas).start();
      const old = world.leader;
      const end = closed(world, old);
      world.until(() => end.answers.length > 0, 'end', 200);
      const others = world.replicas.filter(({ id }) => id !== old);
      world.until(
        () => others.some(({ host }) => host?.status().role === 'leader'),
        'new leader',
        100,
      );
      expect(world.leader).not.toBe(old);
    },
  );

  test('even while writes are pending, and each of them is answered', () => {
    const world = new CalmWorld(3).start();
    const old = world.leader;
    const writes = [1, 2, 3].flatMap((id) => [
      world.write(id, put('a')),
      world.write(id, put('b')),
    ]);
    world.runMs(2);
    const end = closed(world, old);
    expect(world.answered(...writes).map(({ type }) => type)).toEqual(writes.map(() => 'applied'));
    world.until(() => end.answers.length > 0, 'end', 200);
  });

  test('requests that arrive meanwhile are answered by the successor', () => {
    const world = new CalmWorld(3).start();
    const old = world.leader;
    const end = closed(world, old);
    const [outcome] = world.answered(world.write(old, put('a')));
    expect(outcome?.type).toBe('applied');
    world.until(() => end.answers.length > 0, 'end', 200);
  });
});

test('a leader that closes without finding a successor leaves no timer', () => {
  const world = new CalmWorld(3).start();
  const { leader } = world;
  const others = world.followers;
  world.network.cut(others.flatMap((id) => [[id, leader] as const, [leader, id] as const]));
  const pending = new Pending<void>();
  // The simulated process fails if a timer is left.
  world.replica(leader).close(50, () => pending.settle());
  world.until(() => pending.answers.length > 0, 'end', 100);
  expect(pending.answers).toHaveLength(1);
});

describe('a closing follower', () => {
  test('answers pending writes before it stops', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0] = world.followers;
    const write = world.write(follower, put('a'));
    world.runMs(1.5);
    const end = closed(world, follower);
    expect(world.answered(write)[0]?.type).toBe('applied');
    world.until(() => end.answers.length > 0, 'end', 100);
  });

  test('answers pending reads before it stops', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0] = world.followers;
    world.replica(world.leader).pause(50);
    const read = world.read(follower);
    const end = closed(world, follower);
    world.until(() => end.answers.length > 0, 'end', 100);
    expect(read.answer.type).toBe('granted');
  });

  test('writes its state, so that it has nothing to apply after a restart', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0] = world.followers;
    world.answered(world.write(follower, put('a')));
    world.runMs(60);
    const { store } = world.host(follower).replica ?? {};
    world.until(() => closedOnce(world, follower), 'end');
    expect(store?.durablyApplied).toBe(store?.appliedUpTo);
    expect(store?.appliedUpTo).toBeGreaterThan(1);
  });

  test('completes shutdown only once if the final flush times out', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0] = world.followers;
    world.answered(world.write(follower, put('a')));
    world.runMs(60);
    world.replica(follower).hangDisk(200);
    const end = new Pending<void>();
    world.host(follower).close(50, () => end.settle());
    world.runMs(500);
    expect(end.answers).toHaveLength(1);
  });

  test('stops in time even without a quorum', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0, other = 0] = world.followers;
    world.replica(world.leader).crash();
    world.replica(other).crash();
    const write = world.write(follower, put('a'), 60_000);
    const end = new Pending<void>();
    world.host(follower).close(3_000, () => end.settle());
    world.until(() => end.answers.length > 0, 'end', 3_100);
    expect(write.answer.type).not.toBe('applied');
  });
});

describe('after shutdown, calls return immediately', () => {
  test('writes, reads and transfers are refused because the replica is closing', () => {
    const world = new CalmWorld(3).start();
    const host = world.host(world.leader);
    const transfer = new Pending<unknown>();
    const late = new Pending<unknown>();
    host.replica?.beginClosing();
    expect(world.write(host.replicaId, put('a')).answer).toMatchObject({ reason: 'closing' });
    expect(world.read(host.replicaId).answer).toMatchObject({ reason: 'closing' });
    host.transferLeadership(99, (outcome) => transfer.settle(outcome));
    host.replica?.close();
    host.transferLeadership(1, (outcome) => late.settle(outcome));
    expect(late.answer).toMatchObject({ reason: 'closing' });
  });

  test('a pending transfer is answered when the replica stops', () => {
    const world = new CalmWorld(3).start();
    const host = world.host(world.leader);
    const [to = 0] = world.followers;
    world.replica(to).crash();
    const transfer = new Pending<unknown>();
    host.transferLeadership(to, (outcome) => transfer.settle(outcome));
    world.runMs(5);
    host.replica?.close();
    expect(transfer.answer).toEqual({ type: 'notApplied', reason: 'closing' });
  });
});

const ends = new Map<CalmWorld, Pending<void>>();

function closedOnce(world: CalmWorld, id: number): boolean {
  const end = ends.get(world) ?? closed(world, id);
  ends.set(world, end);
  return end.answers.length > 0;
}

const FOR_EVER = Number.POSITIVE_INFINITY;
const HAND_OVER_MS = 1_100;
/** By then, all replicas have exchanged their status. */
const STATUS_MS = 1_000;

function handOver(world: CalmWorld): void {
  const end = new Pending<void>();
  world.host(world.leader).handOver(() => end.settle());
  world.until(() => end.answers.length > 0, 'end of the hand-over', HAND_OVER_MS);
}

function asked(world: CalmWorld): ReplicaId[] {
  const orders = world.sent.filter(({ message }) => message.type === 'takeOver');
  return [...new Set(orders.map(({ to }) => to))];
}

test.each([0, 1])('leadership does not go to follower %i, whose disk hangs', (at) => {
  const world = new CalmWorld(3).start();
  const { followers, leader } = world;
  const [hung = 0] = followers.splice(at, 1);
  world.replica(hung).hangDisk(FOR_EVER);
  world.answered(world.write(leader, put('a')));
  world.runMs(STATUS_MS);
  handOver(world);
  expect(asked(world)).toEqual(followers);
  expect(world.host(leader).status().role).toBe('follower');
});

test('if the disk of the first candidate has started to hang, the next one takes over', () => {
  const world = new CalmWorld(3).start();
  const { followers, leader } = world;
  const [first = 0, second = 0] = followers;
  world.replica(first).hangDisk(FOR_EVER);
  handOver(world);
  expect(asked(world)).toEqual([first, second]);
  world.until(() => world.host(second).status().role === 'leader', 'new leader');
  expect(world.host(leader).status().role).toBe('follower');
});

test('of two candidates that have voted, the one with room on its disk takes over', () => {
  const world = new CalmWorld(3).start();
  const [full = 0, other = 0] = world.followers;
  world.replica(full).diskSpace.fill(FOR_EVER);
  world.runMs(STATUS_MS);
  handOver(world);
  expect(asked(world)).toEqual([other]);
});

test('the hand-over ends at once at a follower, and in a cluster of one', () => {
  const world = new CalmWorld(3).start();
  const end = new Pending<void>();
  const [follower = 0] = world.followers;
  world.host(follower).handOver(() => end.settle());
  const alone = new CalmWorld(1).start();
  const lonely = new Pending<void>();
  alone.host(alone.leader).handOver(() => lonely.settle());
  expect([end.answers.length, lonely.answers.length]).toEqual([1, 1]);
});

test('the hand-over ends when the replica must stop before another one takes over', () => {
  const world = new CalmWorld(3).start();
  const { followers, leader } = world;
  for (const id of followers) world.replica(id).hangDisk(FOR_EVER);
  const end = new Pending<void>();
  // The simulated process checks that no timer is left.
  world.replica(leader).close(100, () => end.settle());
  world.until(() => end.answers.length > 0, 'end of the replica', HAND_OVER_MS);
  expect(world.replica(leader).isUp).toBe(false);
});
