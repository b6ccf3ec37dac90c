/**
 * Keys and leases expire no earlier than their TTL, and keep their remaining time when the leader
 * changes.
 */
import { describe, expect, test } from 'vitest';
import { NO_TIMERS } from '../../../src/kv/leases/lease-timers.ts';
import type { CommandAnswer } from '../../../src/kv/answer.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import { CalmWorld, put } from '../calm-world.ts';
import type { Item } from '../../../src/kv/item.ts';
import type { Key } from '../../../src/kv/key.ts';
import { keyDueKey } from '../../../src/kv/leases/lease-records.ts';
import { isInRange } from '../../../src/kv/key-range.ts';
import { Expiry } from '../../../src/replica/writes/expiry.ts';
import { Cores } from '../../paxos/cores.ts';

function answer(world: CalmWorld, at: number, operation: Operation): CommandAnswer {
  const [outcome] = world.answered(world.write(at, operation));
  if (outcome?.type !== 'applied') throw new Error(`${operation.type}: ${outcome?.type}`);
  return outcome.answer;
}

function expiring(key: string, ttlMs: number): Operation {
  const value = Uint8Array.of(1);
  const lifetime = { type: 'ttl', ttlMs } as const;
  return { type: 'put', key, value, contentType: '', prev: false, lifetime };
}

function has(world: CalmWorld, at: number, key: string): boolean {
  return world.store(at).item(key) !== undefined;
}

function cutOff(world: CalmWorld, id: number): void {
  const others = world.replicas.map((replica) => replica.id).filter((other) => other !== id);
  world.network.cut(others.flatMap((other) => [[id, other] as const, [other, id] as const]));
}

function closeAndCrash(world: CalmWorld, ids: readonly number[]): void {
  let open = ids.length;
  for (const id of ids) world.host(id).close(8_000, () => (open -= 1));
  world.until(() => open === 0, 'the end of the replicas');
  for (const id of ids) world.replica(id).crash();
}

describe('an idle cluster', () => {
  const TTL_MS = 200_000;

  test.each([
    ['a key', () => expiring('a', TTL_MS)],
    [
      'a lease',
      (world: CalmWorld): Operation => {
        answer(world, world.leader, { type: 'leaseGrant', ttlMs: TTL_MS, lease: 7 });
        const lifetime = { type: 'lease', lease: 7 } as const;
        return {
          type: 'put',
          key: 'a',
          value: Uint8Array.of(1),
          contentType: '',
          prev: false,
          lifetime,
        };
      },
    ],
  ])('gives %s back at most a minute when all replicas restart', (_, operation) => {
    const world = new CalmWorld(3).start();
    answer(world, world.leader, operation(world));
    world.runMs(170_000);
    for (const replica of world.replicas) replica.crash();
    world.start();
    world.runMs(TTL_MS - 170_000);
    expect(has(world, world.leader, 'a')).toBe(true);
    world.runMs(60_000);
    expect(has(world, world.leader, 'a')).toBe(false);
  });

  test.each([
    ['a sole replica stops', 1, (world: CalmWorld) => closeAndCrash(world, [1])],
    ['all replicas stop at once', 3, (world: CalmWorld) => closeAndCrash(world, [1, 2, 3])],
    [
      'the followers stop before the leader',
      3,
      (world: CalmWorld) => {
        for (const id of [...world.followers, world.leader]) closeAndCrash(world, [id]);
      },
    ],
  ])('gives a key no time back when %s', (_, replicas, stop) => {
    const world = new CalmWorld(replicas).start();
    answer(world, world.leader, expiring('a', TTL_MS));
    world.runMs(TTL_MS - 50_000);
    stop(world);
    world.start();
    world.runMs(48_000);
    expect(has(world, world.leader, 'a')).toBe(true);
    world.runMs(2_500);
    expect(has(world, world.leader, 'a')).toBe(false);
  });

  test('ends a lease of 15 s although all replicas crash every 10 s', () => {
    const world = new CalmWorld(3).start();
    answer(world, world.leader, { type: 'leaseGrant', ttlMs: 15_000, lease: 7 });
    world.runMs(10_000);
    for (const replica of world.replicas) replica.crash();
    world.start();
    world.runMs(7_000);
    expect(world.store(world.leader).timers.size).toBe(0);
  });

  test('writes only the renewals of a lease that is renewed after each third of its TTL', () => {
    const world = new CalmWorld(3).start();
    world.runMs(60_000);
    answer(world, world.leader, { type: 'leaseGrant', ttlMs: 9_000, lease: 7 });
    const before = world.store(world.leader).appliedUpTo;
    for (let renewals = 0; renewals < 10; renewals += 1) {
      world.runMs(3_000);
      answer(world, world.leader, { type: 'leaseRenew', lease: 7 });
    }
    expect(world.store(world.leader).appliedUpTo).toBe(before + 10);
  });

  test('writes nothing once nothing is left to expire', () => {
    const world = new CalmWorld(3).start();
    answer(world, world.leader, expiring('a', 300));
    world.runMs(1_000);
    const before = world.store(1).appliedUpTo;
    world.runMs(130_000);
    expect(world.store(1).appliedUpTo).toBe(before);
  });
});

describe('a key with a TTL', () => {
  test('is deleted on all replicas soon after it is due, and not before', () => {
    const world = new CalmWorld(3).start();
    answer(world, world.leader, expiring('a', 300));
    world.runMs(280);
    expect(world.replicas.map(({ id }) => has(world, id, 'a'))).toEqual([true, true, true]);
    world.runMs(120);
    expect(world.replicas.map(({ id }) => has(world, id, 'a'))).toEqual([false, false, false]);
  });

  test('expires together with hundreds of others in a few commands', () => {
    const world = new CalmWorld(3).start();
    for (let key = 0; key < 300; key += 1) world.write(world.leader, expiring(`k${key}`, 500));
    world.until(() => has(world, 1, 'k299'), 'all keys');
    const before = world.host(1).revision;
    world.until(() => !has(world, 1, 'k299') && !has(world, 1, 'k0'), 'no key');
    expect(world.host(1).revision - before).toBeLessThanOrEqual(3);
  });

  test('stays while its lease is renewed at any replica', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0] = world.followers;
    const granted = answer(world, follower, { type: 'leaseGrant', ttlMs: 200 });
    if (granted.type !== 'leaseGranted') throw new Error(granted.type);
    const { lease } = granted;
    const lifetime = { type: 'lease', lease } as const;
    const value = Uint8Array.of(1);
    const onLease = { type: 'put', key: 'a', value, contentType: '', prev: false } as const;
    answer(world, world.leader, { ...onLease, lifetime });
    for (let time = 0; time < 10; time += 1) {
      world.runMs(150);
      expect(answer(world, follower, { type: 'leaseRenew', lease }).type).toBe('leaseRenewed');
    }
    expect(has(world, follower, 'a')).toBe(true);
    world.until(() => !has(world, follower, 'a'), 'the end of the lease');
    expect(answer(world, follower, { type: 'leaseRenew', lease }).type).toBe('leaseGone');
  });

  test('lives at least as long as its TTL if the leader changes', () => {
    const world = new CalmWorld(3).start();
    const first = world.leader;
    answer(world, first, expiring('a', 3_000));
    world.runMs(1_000);
    answer(world, first, put('b'));
    world.replica(first).crash();
    world.runMs(1_900);
    const other = world.replicas.find(({ id }) => id !== first)?.id ?? 0;
    expect(has(world, other, 'a')).toBe(true);
    world.until(() => !has(world, other, 'a'), 'the end of the key');
  });

  test('does not live longer because the leader of an idle cluster changes', () => {
    const world = new CalmWorld(3).start();
    const first = world.leader;
    answer(world, first, expiring('a', 10_000));
    world.runMs(8_000);
    world.replica(first).crash();
    const other = world.replicas.find(({ id }) => id !== first)?.id ?? 0;
    world.runMs(1_500);
    expect(has(world, other, 'a')).toBe(true);
    world.runMs(1_500);
    expect(has(world, other, 'a')).toBe(false);
  });

  test('stays while there is no leader', () => {
    const world = new CalmWorld(3).start();
    answer(world, world.leader, expiring('a', 500));
    world.runMs(100);
    const [follower = 0, other = 0] = world.followers;
    world.replica(world.leader).crash();
    world.replica(other).crash();
    world.runMs(5_000);
    expect(has(world, follower, 'a')).toBe(true);
  });

  test('on a renewed lease is not expired by a leader that was cut off', () => {
    const world = new CalmWorld(3).start();
    const deposed = world.leader;
    const granted = answer(world, deposed, { type: 'leaseGrant', ttlMs: 2_000 });
    if (granted.type !== 'leaseGranted') throw new Error(granted.type);
    cutOff(world, deposed);
    world.until(
      () =>
        world.replicas.some(({ host, id }) => id !== deposed && host?.status().role === 'leader'),
      'another leader',
    );
    const next = world.replicas.find(
      ({ host, id }) => id !== deposed && host?.status().role === 'leader',
    );
    const { lease } = granted;
    for (let time = 0; time < 5; time += 1) {
      expect(answer(world, next?.id ?? 0, { type: 'leaseRenew', lease }).type).toBe('leaseRenewed');
      world.runMs(1_000);
    }
    world.network.cut([]);
    world.runMs(500);
    expect(answer(world, deposed, { type: 'leaseRenew', lease }).type).toBe('leaseRenewed');
  });
});

describe('a client that waits for a lock', () => {
  test('gets it even if its replica has fetched the state of a peer meanwhile', () => {
    const margins = { slots: 2, heldBytes: 0, bytes: 1, ageMs: 1, chainBytes: 0 };
    const world = new CalmWorld(3, { trimMs: 10, logMargins: margins }).start();
    const [follower = 0] = world.followers;
    const acquire = { type: 'lockAcquire', name: 'l', ttlMs: 60_000 } as const;
    const held = answer(world, world.leader, { ...acquire, waitMs: 0 });
    const queued = answer(world, follower, { ...acquire, waitMs: 60_000 });
    if (held.type !== 'lockHeld' || queued.type !== 'lockQueued') throw new Error(queued.type);
    const fences: number[] = [];
    world.host(follower).awaitLock('l', queued.waiter, ({ fence }) => fences.push(fence));
    cutOff(world, follower);
    const { leader } = world;
    const fence = { name: 'l', fence: held.fence };
    let isReleased = false;
    const release = { type: 'lockRelease', name: 'l' } as const;
    world.host(leader).write(release, { deadlineMs: 2_000, fence }, () => {
      isReleased = true;
    });
    world.until(() => isReleased, 'the release');
    for (let key = 0; key < 20; key += 1) answer(world, leader, put(`k${key}`));
    world.runMs(500);
    expect(fences).toEqual([]);
    world.network.cut([]);
    world.until(() => fences.length > 0, 'the lock');
    expect(fences[0]).toBeGreaterThan(held.fence);
  });
});

const UNTIL_MS = 10;
const LATER_MS = 1_000;
const ITEM: Item = {
  value: new Uint8Array(),
  contentType: '',
  createRevision: 1,
  revision: 1,
  version: 1,
  lifetime: { type: 'until', untilMs: UNTIL_MS },
};
const NAMES = Array.from({ length: 300 }, (_, at) => `k${1_000 + at}`);

test('the remaining due keys expire too', () => {
  const items = new Map<Key, Item>();
  const posted: (() => void)[] = [];
  const expired: Key[] = [];
  const remove = (name: Key): void => {
    items.delete(name);
    items.delete(keyDueKey(UNTIL_MS, name));
  };
  const cores = new Cores({ replicas: 1 });
  cores.elect(1);
  const core = cores.core(1);
  const { ballot } = cores.leaderRole(1);
  const expiry = new Expiry({
    loop: {
      core,
      post: (run) => void posted.push(run),
      fail: (error) => expect.fail(error.message),
    },
    clock: { nowMs: () => LATER_MS },
    store: {
      ballot,
      timers: NO_TIMERS,
      itemToReplace: (key) => items.get(key),
      load: (_, done) => done(undefined),
      keys: ({ limit, ...range }, done) => {
        const found = [...items.keys()].filter((key) => isInRange(key, range)).toSorted();
        done(undefined, found.slice(0, limit));
      },
    },
    write: ({ keys }, _, done) => {
      for (const { key } of keys) {
        expired.push(key);
        remove(key);
      }
      done();
    },
  });
  for (const name of NAMES) {
    items.set(name, ITEM);
    items.set(keyDueKey(UNTIL_MS, name), ITEM);
    expiry.wrote(keyDueKey(UNTIL_MS, name));
  }
  expiry.tick(LATER_MS);
  const [deleted, left] = [NAMES.slice(0, 257), NAMES.slice(257)];
  for (const name of deleted) {
    remove(name);
    expiry.wrote(keyDueKey(UNTIL_MS, name));
  }
  for (let turn = 0; turn < 100; turn += 1) {
    posted.shift()?.();
    expiry.tick(LATER_MS + turn * 50);
  }
  expect(expired).toEqual(left);
});
