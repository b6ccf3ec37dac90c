/** Counts the message delays of lone requests, and checks what a lost message or leader changes. */
import { describe, expect, test } from 'vitest';
import type { Operation } from '../../src/kv/operation.ts';
import { DEFAULT_CORE_LIMITS } from '../../src/paxos/core-limits.ts';
import type { WriteTrace } from '../../src/transport/write-trace.ts';
import { CalmWorld, Pending, put } from './calm-world.ts';

const DELAY_MS = 10;
const LOCK: Operation = { type: 'lockAcquire', name: 'a', ttlMs: 60_000, waitMs: 0 };
const TRANSACTION: Operation = { type: 'transaction', guards: [], whenMet: [] };

function start(replicas = 3, leaseGrantMs = 0) {
  const world = new CalmWorld(replicas, { core: { ...DEFAULT_CORE_LIMITS, leaseGrantMs } }).start();
  const ids = world.replicas.map(({ id }) => id);
  world.network.calm(ids);
  world.network.lengthen(ids, DELAY_MS);
  world.runMs(500);
  const [follower = 0, other = 0] = world.followers;
  return { world, ids, leader: world.leader, follower, other };
}

/** Disks take far less than a delay. The pause moves each request against the heartbeats. */
function delaysOf(world: CalmWorld, request: () => Pending<unknown>): number {
  world.runMs(317);
  const startMs = world.time.nowMs();
  expect(world.answered(request())).toMatchObject([
    { type: expect.stringMatching(/^(applied|granted|changes)$/) },
  ]);
  return Math.round((world.time.nowMs() - startMs) / DELAY_MS);
}

describe('with three replicas', () => {
  test.each([put('a'), LOCK, TRANSACTION])('a $type takes two delays at each', (operation) => {
    const { ids, world } = start();
    expect(ids.map((id) => delaysOf(world, () => world.write(id, operation)))).toEqual([2, 2, 2]);
  });

  test('a linearizable read takes two at each', () => {
    const { ids, world } = start();
    expect(ids.map((id) => delaysOf(world, () => world.read(id)))).toEqual([2, 2, 2]);
  });

  test("a read takes two while another follower's write is open", () => {
    const { follower, other, world } = start();
    const readBehindWrite = (): Pending<unknown> => {
      world.write(other, put('a'));
      world.runMs(3);
      return world.read(follower);
    };
    expect(delaysOf(world, readBehindWrite)).toBe(2);
    expect(world.host(follower).store.revision).toBe(1);
  });
});

test.each([3, 5])(
  'of %i replicas, a follower has an event three delays after the put',
  (replicas) => {
    const { follower, leader, world } = start(replicas);
    const watched = { type: 'key', key: 'a' } as const;
    const watch = world.host(follower).watch({ watched, after: 0, withBefore: false });
    const nextEvent = (): Pending<unknown> => {
      const event = new Pending();
      watch.pull((_, result) => event.settle(result));
      world.write(leader, put('a'));
      return event;
    };
    expect([1, 2, 3, 4].map(() => delaysOf(world, nextEvent))).toEqual([3, 3, 3, 3]);
  },
);

test('a follower subscribes to announcements only while something waits there', () => {
  const { follower, other, world } = start();
  const subscribers = (): number[] => {
    world.runMs(5_000);
    return [follower, other].filter((id) => world.host(id).replica?.announcements.isSubscribed);
  };
  const watched = { type: 'key', key: 'a' } as const;
  const watch = world.host(follower).watch({ watched, after: 0, withBefore: false });
  watch.pull(() => undefined);
  const stopWaiting = world.host(other).awaitLock('a', 'waiter', () => undefined);
  expect(subscribers()).toEqual([follower, other]);
  watch.close();
  stopWaiting();
  expect(subscribers()).toEqual([]);
});

test('a local read needs no heartbeat for a slot that was announced only to others', () => {
  const { follower, leader, other, world } = start();
  world.answered(world.read(other));
  world.network.link(leader, follower).mutedType = 'heartbeat';
  world.answered(world.write(leader, put('a')));
  world.runMs(1.5 * DELAY_MS);
  expect([follower, other].map((id) => world.host(id).store.revision)).toEqual([0, 1]);
  const read = world.read(follower, { consistency: 'local', minRevision: 1 });
  world.runMs(2.5 * DELAY_MS);
  expect(read.answers).toMatchObject([{ type: 'granted', revision: 1 }]);
});

test('with five replicas, a write and a read at a follower take four', () => {
  const { follower, world } = start(5);
  expect(delaysOf(world, () => world.write(follower, put('a')))).toBe(4);
  expect(delaysOf(world, () => world.read(follower))).toBe(4);
});

test("a follower whose disk hangs responds with the leader's result", () => {
  const { follower, world } = start();
  world.replica(follower).hangDisk(60_000);
  expect(delaysOf(world, () => world.write(follower, put('a')))).toBe(4);
});

test('a lease read sees a write that only a follower knows to be chosen', () => {
  const { follower, leader, world } = start(3, 300);
  world.answered(world.write(follower, put('a')));
  expect(world.host(leader).store.revision).toBe(0);
  expect(world.host(leader).replica?.readLease.isHeld).toBe(true);
  const read = world.read(leader, { consistency: 'lease' });
  expect(world.answered(read)).toMatchObject([{ type: 'granted', revision: 1 }]);
});

test('a read asks again if its index dies with the leader', () => {
  const { follower, leader, other, world } = start();
  for (const id of [follower, other]) world.network.link(leader, id).mutedType = 'accept';
  for (const key of 'abc') {
    world.write(other, put(key));
    world.runMs(DELAY_MS);
  }
  const read = world.read(follower, { deadlineMs: 5_000 });
  world.runMs(3 * DELAY_MS);
  expect(read.answers).toEqual([]);
  world.replica(leader).crash();
  world.replica(other).crash();
  world.replica(other).start();
  expect(world.answered(read)).toMatchObject([{ type: 'granted', revision: 0 }]);
});

test.each([
  ["waits for the leader's trace", undefined, expect.anything()],
  ['succeeds without a trace that is lost', 'forwarded', undefined],
])('a traced write at a follower %s', (_, lostType, expected) => {
  const { follower, leader, world } = start();
  world.network.link(leader, follower).mutedType = lostType;
  const result = new Pending<[string, WriteTrace | undefined]>();
  world
    .host(follower)
    .write(put('a'), { deadlineMs: 2_000, trace: true }, ({ type }, trace) =>
      result.settle([type, trace]),
    );
  expect(world.answered(result)).toEqual([['applied', expected]]);
});
