/** Counts the message delays of lone requests, and checks what a lost message or leader changes. */
import { describe, expect, test } from 'vitest';
import type { Operation } from '../../../src/kv/operation.ts';
import { DEFAULT_CORE_LIMITS } from '../../../src/paxos/core-limits.ts';
import type { WriteTrace } from '../../../src/transport/write-trace.ts';
import { CalmWorld, Pending, put } from '../calm-world.ts';

const DELAY_MS = 10;
/** By then a resting leader has noticed the new distance, and told its followers. */
const MEASURING_MS = 35_000;
const READS = 21;
const LOCK: Operation = { type: 'lockAcquire', name: 'a', ttlMs: 60_000, waitMs: 0 };
const TRANSACTION: Operation = { type: 'transaction', guards: [], whenMet: [] };

function start(replicas = 3, leaseGrantMs = 0) {
  const limits = { core: { ...DEFAULT_CORE_LIMITS, leaseGrantMs } };
  const world = new CalmWorld(replicas, limits).start();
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
    expect(world.host(follower).revision).toBe(1);
  });
});

/** Keeps a watch open at a replica. The function returns what gets the next event. */
function watchAt(world: CalmWorld, id: number): () => Pending<unknown> {
  const watched = { type: 'key', key: 'a' } as const;
  const watch = world.host(id).watch({ watched, after: 0, withBefore: false });
  let next = new Pending();
  const pull = (): void =>
    watch.pull((_, result) => {
      next.settle(result);
      next = new Pending();
      pull();
    });
  pull();
  world.runMs(MEASURING_MS);
  return () => next;
}

function eventDelays({ follower, leader, world }: ReturnType<typeof start>): number[] {
  const next = watchAt(world, follower);
  const putAndWait = (): Pending<unknown> => (world.write(leader, put('a')), next());
  return [1, 2, 3].map(() => delaysOf(world, putAndWait));
}

/** What a watcher adds to the mean read at each replica, beside a writer that never pauses. */
function readLosses(replicas: number, near: number): number[] {
  const means = (isWatched: boolean): number[] => {
    const { ids, leader, world } = start(replicas);
    world.network.lengthen([leader, ...world.followers.slice(0, near)], 1);
    world.runMs(MEASURING_MS);
    if (isWatched) watchAt(world, world.followers.at(-1) ?? 0);
    const write = (): void => world.host(leader).write(put('a'), { deadlineMs: 2_000 }, write);
    write();
    return ids.map((id) => {
      let sumMs = 0;
      for (let count = 0; count < READS; count += 1) {
        world.runMs(1 + ((7 * count) % (2 * DELAY_MS)));
        const startMs = world.time.nowMs();
        world.answered(world.read(id));
        // The first read subscribes its replica.
        if (count > 0) sumMs += world.time.nowMs() - startMs;
      }
      return sumMs / (READS - 1) / DELAY_MS;
    });
  };
  const without = means(false);
  return means(true).map((mean, at) => mean - (without[at] ?? 0));
}

describe('a follower with watchers learns from the votes', () => {
  test.each([
    [3, 1],
    [5, 2],
  ])('of %i replicas, its event comes %i delays after the put', (replicas, delays) => {
    expect(eventDelays(start(replicas))).toEqual([delays, delays, delays]);
  });

  test('so does one where a lock waits', () => {
    const { follower, leader, world } = start();
    world.host(follower).awaitLock('a', 'waiter', () => undefined);
    world.runMs(100);
    world.write(leader, put('a'));
    world.runMs(1.5 * DELAY_MS);
    expect([leader, follower].map((id) => world.host(id).revision)).toEqual([0, 1]);
  });

  test.each(['leaseReads', 'a lease of its own'])('not if the leader reads by %s', (kind) => {
    const cluster = start(3, kind === 'leaseReads' ? 300 : 0);
    const { leader, world } = cluster;
    if (kind !== 'leaseReads')
      world.changeMembers((id) => (id === leader ? { readLeaseMs: 1_000 } : {}));
    expect(eventDelays(cluster)).toEqual([3, 3, 3]);
    world.write(leader, put('a'));
    world.runMs(DELAY_MS);
    expect(world.read(leader, { consistency: 'lease' }).answers).toHaveLength(1);
  });

  test.each([3, 5])('each of %i replicas then reads the revision of its event', (replicas) => {
    const { follower, ids, leader, world } = start(replicas);
    const next = watchAt(world, follower);
    world.network.cut(world.followers.map((id) => [id, leader]));
    world.write(leader, put('a'));
    world.answered(next());
    expect(world.host(leader).revision).toBe(0);
    world.network.cut([]);
    const reads = world.answered(...ids.map((id) => world.read(id)));
    expect(reads).toMatchObject(ids.map(() => ({ type: 'granted', revision: 1 })));
  });

  test.each([
    [3, 1],
    [5, 0],
    [5, 1],
  ])('of %i replicas, %i near the leader, no read loses a third of a delay', (replicas, near) => {
    expect(Math.max(...readLosses(replicas, near))).toBeLessThan(0.3);
  });
});

test('a follower subscribes to announcements only while something waits there', () => {
  const { follower, other, world } = start();
  const subscriptions = (): unknown[] => {
    world.runMs(5_000);
    return [follower, other].map(
      (id) => world.host(id).replica?.requests.announcements.subscription,
    );
  };
  const watched = { type: 'key', key: 'a' } as const;
  const watch = world.host(follower).watch({ watched, after: 0, withBefore: false });
  watch.pull(() => undefined);
  const stopWaiting = world.host(other).awaitLock('a', 'waiter', () => undefined);
  const both = { subscribed: true, watched: true };
  expect(subscriptions()).toEqual([both, both]);
  watch.close();
  stopWaiting();
  expect(subscriptions()).toEqual([{}, {}]);
});

test('a local read needs no heartbeat for a slot that was announced only to others', () => {
  const { follower, leader, other, world } = start();
  world.answered(world.read(other));
  world.network.link(leader, follower).mutedType = 'heartbeat';
  world.answered(world.write(leader, put('a')));
  world.runMs(1.5 * DELAY_MS);
  expect([follower, other].map((id) => world.host(id).revision)).toEqual([0, 1]);
  const read = world.read(follower, { consistency: 'local', minRevision: 1 });
  world.runMs(2.5 * DELAY_MS);
  expect(read.answers).toMatchObject([{ type: 'granted', revision: 1 }]);
});

function readAndWrite(world: CalmWorld, id: number, consistency: 'lease' | 'linearizable') {
  return [
    delaysOf(world, () => world.read(id, { consistency })),
    delaysOf(world, () => world.write(id, put('a'))),
  ];
}

describe.each([
  { replicas: 3, voters: 3, phase2: 2, write: 2 },
  { replicas: 5, voters: 5, phase2: 3, write: 3 },
  { replicas: 7, voters: 7, phase2: 4, write: 3 },
  { replicas: 5, voters: 5, phase2: 2, write: 2 },
  { replicas: 5, voters: 5, phase2: 4, write: 3 },
  { replicas: 4, voters: 3, phase2: 2, write: 3 },
])(
  '$replicas replicas, $voters voters, a quorum of $phase2',
  ({ replicas, voters, phase2, write }) => {
    test(`a follower reads in 2 delays and writes in ${write}; with leases in 0 and 3`, () => {
      const { follower, leader, world } = start(replicas);
      const role = voters < replicas ? 'nonVoting' : 'voter';
      const quorums = { phase1: voters + 1 - phase2, phase2 };
      world.changeMembers((id) => (id === follower ? { role } : {}), quorums);
      world.runMs(MEASURING_MS);
      expect(readAndWrite(world, follower, 'linearizable')).toEqual([2, write]);
      expect(readAndWrite(world, leader, 'linearizable')).toEqual([2, 2]);

      world.changeMembers((id) => (id === follower ? { readLeaseMs: 1_000 } : {}));
      expect(readAndWrite(world, follower, 'lease')).toEqual([0, write]);

      world.changeMembers(() => ({ readLeaseMs: 1_000 }));
      expect(readAndWrite(world, follower, 'lease')).toEqual([0, 3]);
      expect(readAndWrite(world, follower, 'linearizable')).toEqual([2, 3]);
      expect(readAndWrite(world, leader, 'lease')).toEqual([0, 2]);
    });
  },
);

describe('with five replicas', () => {
  test("a write takes three delays right behind another client's write", () => {
    const { follower, leader, world } = start(5);
    world.runMs(MEASURING_MS);
    world.answered(world.write(follower, put('a')));
    const behindAnother = (): Pending<unknown> => {
      world.time.after(0.9 * DELAY_MS, () => world.write(leader, put('b')));
      return world.write(follower, put('a'));
    };
    expect(delaysOf(world, behindAnother)).toBe(3);
  });

  test('a follower that reaches only the leader still reads and writes', () => {
    const { follower, world } = start(5);
    world.runMs(MEASURING_MS);
    world.network.cut(world.followers.map((id) => [id, follower]));
    expect(delaysOf(world, () => world.read(follower))).toBeLessThanOrEqual(10);
    expect(readAndWrite(world, follower, 'linearizable')).toEqual([4, 4]);
  });

  test('a read takes two delays even if they outlast the usual time for a retry', () => {
    const { follower, ids, world } = start(5);
    world.network.lengthen(ids, 8 * DELAY_MS);
    world.runMs(2 * MEASURING_MS);
    expect(delaysOf(world, () => world.read(follower))).toBe(2 * 8);
  });

  test('close together, followers send each other no votes and no confirmations', () => {
    const { follower, ids, leader, world } = start(5);
    world.network.lengthen(ids, 1);
    world.runMs(MEASURING_MS);
    world.sent.length = 0;
    readAndWrite(world, follower, 'linearizable');
    const between = world.sent.filter(({ from, to }) => from !== leader && to !== leader);
    expect(new Set(between.map(({ message }) => message.type))).toEqual(new Set(['status']));
  });

  test("the leader's own lease reads do not wait for a follower's write", () => {
    const { follower, leader, world } = start(5, 300);
    world.runMs(MEASURING_MS);
    world.write(follower, put('a'));
    world.runMs(2 * DELAY_MS);
    const read = world.read(leader, { consistency: 'lease' });
    expect(read.answers).toMatchObject([{ consistency: 'lease', revision: 0 }]);
  });
});

test("a follower whose disk hangs responds with the leader's result", () => {
  const { follower, world } = start();
  world.replica(follower).hangDisk(60_000);
  expect(delaysOf(world, () => world.write(follower, put('a')))).toBe(4);
});

test('a lease read sees a write that only a follower knows to be chosen', () => {
  const { follower, leader, world } = start(3, 300);
  world.answered(world.write(follower, put('a')));
  expect(world.host(leader).revision).toBe(0);
  expect(world.host(leader).replica?.requests.readLease.isHeld).toBe(true);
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
