import { describe, expect, test, vi } from 'vitest';
import { DEFAULT_API_LIMITS } from '../../../src/api/limits.ts';
import { QueueOrder } from '../../../src/etcd/locks/queue-order.ts';
import type { Rules } from '../../../src/kv/access/rules.ts';
import { bytes, type CallOptions, type Client, ServiceWorld, text } from '../service-world.ts';

const name = bytes('job');

function lock(world: ServiceWorld, lease: number, options?: CallOptions): Client<'Lock'> {
  const client = world.begin('Lock', { name, lease }, options);
  world.settle();
  return client;
}

function keysOf(...clients: readonly Client<'Lock'>[]): string[] {
  return clients.map(({ failure, responses }) => failure?.text ?? text(responses[0]?.key));
}

function unlock(world: ServiceWorld, key: string): void {
  world.ask('Unlock', { key: bytes(key) });
  world.settle();
}

function campaign(world: ServiceWorld, lease: number, value: string): Client<'Campaign'> {
  const client = world.begin('Campaign', { name, lease: world.grant(lease), value: bytes(value) });
  world.settle();
  return client;
}

function leaderKeyOf({ responses }: Client<'Campaign'>) {
  const { key = bytes(''), lease = 0, rev = 0 } = responses[0]?.leader ?? {};
  return { name, key, lease, rev };
}

/** One revision that puts these keys. */
function putAll(world: ServiceWorld, keys: readonly string[]): void {
  const content = { value: bytes(''), contentType: '' };
  const whenMet = keys.map((key) => ({ type: 'put', key, ...content }) as const);
  world.write({ type: 'transaction', guards: [], whenMet });
}

function leaderOf(world: ServiceWorld): string {
  const leader = world.ask('Leader', { name });
  return typeof leader === 'string' ? leader : text(leader.kv?.key);
}

/** Only a flush deletes history. */
function dropHistory(world: ServiceWorld): void {
  const revision = world.put('other');
  const store = world.cluster.store(world.cluster.leader);
  for (let round = 0; round < 3; round += 1) {
    world.put('other');
    world.settle();
  }
  expect(store.oldestRevision).toBeGreaterThanOrEqual(revision);
}

describe('a lock', () => {
  test('goes to its contenders in the order in which they came, on any replica', () => {
    const world = new ServiceWorld();
    const all = [255, 16, 1].map((lease, at) => lock(world, world.grant(lease), { at: at + 1 }));
    expect(keysOf(...all)).toEqual(['job/ff', '', '']);
    unlock(world, 'job/ff');
    expect(keysOf(...all)).toEqual(['job/ff', 'job/10', '']);
    world.write({ type: 'leaseRevoke', lease: 16 });
    world.settle();
    expect(keysOf(...all)).toEqual(['job/ff', 'job/10', 'job/1']);
  });

  test('is passed on without reading its queue again, also past a waiter that has left', () => {
    const world = new ServiceWorld();
    const at = world.follower;
    const all = Array.from({ length: 12 }, (_, one) => lock(world, world.grant(99 - one), { at }));
    const pages = vi.spyOn(world.cluster.store(at), 'page');
    world.write({ type: 'leaseRevoke', lease: 98 });
    for (const key of ['job/63', 'job/61']) unlock(world, key);
    lock(world, world.grant(1), { at });
    const expired = 'mutex: session is expired';
    expect(keysOf(...all.slice(0, 5))).toEqual(['job/63', expired, 'job/61', 'job/60', '']);
    expect(pages).not.toHaveBeenCalled();
  });

  test('waits for a key that a client has put itself, even if the leader is lost meanwhile', () => {
    const world = new ServiceWorld();
    world.put('job/own');
    world.put('jobs/other');
    const waiter = lock(world, world.grant(1));
    world.replaceLeader();
    world.put('job/own');
    world.settle();
    expect(waiter.call.isOver).toBe(false);
    world.delete('job/own');
    expect(world.resultOf(waiter)).toMatchObject({ key: bytes('job/1') });
  });

  test('does not go to a waiter whose lease has ended or whose call is over', () => {
    const world = new ServiceWorld();
    const all = [1, 2, 3, 4].map((lease) => lock(world, world.grant(lease)));
    world.write({ type: 'leaseRevoke', lease: 2 });
    all[2]?.call.abandon();
    world.settle();
    expect(keysOf(...all)).toEqual(['job/1', 'mutex: session is expired', '', '']);
    expect(world.item('job/3')).toBeUndefined();
    unlock(world, 'job/1');
    expect(keysOf(...all).slice(2)).toEqual(['', 'job/4']);
  });

  test('is given up by a call whose deadline passes before its key is written', () => {
    const world = new ServiceWorld();
    const lease = world.grant(1);
    world.settle();
    world.begin('Lock', { name, lease }, { timeoutMs: 1 }).call.abandon();
    world.settle();
    expect(world.cluster.host(world.follower).revision).toBe(4);
    expect(world.item('job/1')).toBeUndefined();
  });

  test('stays with a client that has called again, when its first call ends later', () => {
    const world = new ServiceWorld();
    lock(world, world.grant(1));
    const first = lock(world, world.grant(2));
    const third = lock(world, world.grant(3));
    world.isolate(world.follower);
    const again = lock(world, 2, { at: world.cluster.leader });
    world.delete('job/1');
    expect(world.resultOf(again)).toMatchObject({ key: bytes('job/2') });
    first.call.abandon();
    world.heal();
    world.runMs(3_000);
    expect(world.item('job/2')).toBeDefined();
    expect(third.call.isOver).toBe(false);
  });

  test('is not released by a second call of its holder that is cancelled', () => {
    const world = new ServiceWorld();
    lock(world, world.grant(1));
    lock(world, world.grant(2));
    for (const lease of [1, 2]) world.begin('Lock', { name, lease }).call.abandon();
    world.settle();
    expect([world.item('job/1')?.version, world.item('job/2')]).toEqual([2, undefined]);
  });

  test('without a lease gets one of 60 seconds, which a waiter that leaves gives back', () => {
    const world = new ServiceWorld();
    expect(keysOf(lock(world, 0))).toEqual(['job/1']);
    lock(world, 0).call.abandon();
    world.settle();
    expect(world.ask('LeaseLeases', {})).toMatchObject({ leases: [{ ID: 1 }] });
    expect(world.ask('LeaseTimeToLive', { ID: 1, keys: false })).toMatchObject({ grantedTTL: 60 });
  });

  test('is refused for a bad request or without the rights, and nothing is written', () => {
    const world = new ServiceWorld({ isGuarded: true });
    const leases = { allow: 'write', leases: true } as const;
    const token = world.createToken('worker', [leases, { allow: 'write', keys: 'job/' }]);
    const store = world.cluster.store(world.follower);
    const { revision } = store;
    const requests = [
      { name, lease: 9 },
      { name, lease: -1 },
      { name: bytes('n'.repeat(1_522)), lease: 0 },
      { name: bytes('other'), lease: 0 },
    ];
    expect(requests.map((request) => world.ask('Lock', request, { token }))).toEqual([
      'etcdserver: requested lease not found',
      'etcdserver: requested lease not found',
      'etcdserver: key is too long: a key has at most 1536 bytes',
      'etcdserver: permission denied',
    ]);
    expect(world.ask('Leader', { name: bytes('other') }, { token })).toContain('permission denied');
    expect(store.revision).toBe(revision);
    expect(keysOf(lock(world, 0, { token }))).toEqual(['job/1']);
  });
});

describe('an election', () => {
  test('has one leader, who proclaims values until it resigns', () => {
    const world = new ServiceWorld();
    expect(world.ask('Leader', { name })).toBe('election: no leader');
    const [first, second] = [campaign(world, 2, 'a'), campaign(world, 1, 'b')];
    const leader = leaderKeyOf(first);
    expect(leader).toEqual({ name, key: bytes('job/2'), lease: 2, rev: 3 });
    world.ask('Proclaim', { leader, value: bytes('a2') });
    expect(world.ask('Leader', { name })).toMatchObject({
      kv: { key: leader.key, lease: 2, version: 2 },
    });
    world.ask('Resign', { leader: { ...leader, rev: 2 } });
    world.settle();
    expect(second.call.isOver).toBe(false);
    world.ask('Resign', { leader });
    expect(world.resultOf(second)).toMatchObject({ leader: { key: bytes('job/1'), rev: 5 } });
    expect(
      [leader, { ...leader, rev: 0 }, null].map((one) =>
        world.ask('Proclaim', { leader: one, value: name }),
      ),
    ).toEqual(['election: not leader', 'election: not leader', '"leader" field must be provided']);
  });

  test('is observed: each leader and each value once, at the pace of the client', () => {
    const world = new ServiceWorld();
    const observer = world.begin('Observe', { name });
    const values = () => observer.responses.map(({ kv }) => text(kv?.value));
    observer.isReading = false;
    world.settle();
    const leader = leaderKeyOf(campaign(world, 1, 'a'));
    campaign(world, 2, 'b');
    for (const value of ['a2', 'a3']) world.ask('Proclaim', { leader, value: bytes(value) });
    world.ask('Resign', { leader });
    expect(values()).toEqual(['a']);
    observer.readOn();
    world.settle();
    world.write({ type: 'leaseRevoke', lease: 2 });
    campaign(world, 3, 'c');
    expect(values()).toEqual(['a', 'a2', 'a3', 'b', 'c']);
  });
});

describe('at a distant follower', () => {
  const DELAY_MS = 20;

  function distantWorld(): ServiceWorld {
    const world = new ServiceWorld();
    world.grant(1);
    world.grant(2);
    world.cluster.network.calm([1, 2, 3]);
    world.cluster.network.lengthen([1, 2, 3], DELAY_MS);
    world.settle();
    return world;
  }

  test.each(['Lock', 'Campaign'] as const)('an uncontended %s takes one round trip', (method) => {
    const world = distantWorld();
    const startMs = world.cluster.time.nowMs();
    const request = { name, lease: 1, value: name };
    expect(world.ask(method, request)).toHaveProperty('header');
    expect(Math.round((world.cluster.time.nowMs() - startMs) / DELAY_MS)).toBe(2);
  });

  test('a contender sees a rival that its replica had not applied when it joined', () => {
    const world = distantWorld();
    world.cluster.replica(world.follower).hangDisk(600);
    const first = world.begin('Lock', { name, lease: 1 }, { at: world.cluster.leader });
    const second = lock(world, 2);
    world.runMs(1_000);
    expect(keysOf(first, second)).toEqual(['job/1', '']);
    unlock(world, 'job/1');
    expect(keysOf(second)).toEqual(['job/2']);
  });
});

test('of keys that join a queue in one transaction, the first in key order leads', () => {
  const world = new ServiceWorld();
  // While a call waits, the replica follows the changes of the queue, and does not read it again.
  world.begin('Observe', { name });
  world.settle();
  putAll(world, ['job/b', 'job/a']);
  expect(leaderOf(world)).toBe('job/a');
});

describe('once the history of a queue is gone', () => {
  const history = { historyRevisions: 1 };

  test('a contender waits for a key that has joined before it', () => {
    const world = new ServiceWorld({ history });
    const at = world.cluster.leader;
    lock(world, world.grant(1), { at });
    // This waiter keeps the order of the queue at the follower, and the next key does not wake it.
    const waiter = lock(world, world.grant(2));
    world.put('job/joined');
    dropHistory(world);
    const late = lock(world, world.grant(3));
    for (const key of ['job/1', 'job/2']) unlock(world, key);
    expect(keysOf(waiter, late)).toEqual(['job/2', '']);
    unlock(world, 'job/joined');
    expect(keysOf(late)).toEqual(['job/3']);
  });

  test('a leader that has left does not lead', () => {
    const world = new ServiceWorld({ history });
    for (const key of ['job/a', 'job/b']) world.put(key);
    lock(world, world.grant(1));
    world.delete('job/a');
    dropHistory(world);
    expect(leaderOf(world)).toBe('job/b');
  });

  test.each([
    ['the next leader', 'job/a', ['a', 'b']],
    ['the same leader only once', 'job/b', ['a']],
  ])('a slow observer gets %s', (_, leaving, values) => {
    const world = new ServiceWorld({ history });
    for (const value of ['a', 'b']) world.put(`job/${value}`, value);
    const observer = world.begin('Observe', { name });
    observer.isReading = false;
    world.settle();
    world.delete(leaving);
    dropHistory(world);
    observer.readOn();
    world.settle();
    expect(observer.responses.map(({ kv }) => text(kv?.value))).toEqual(values);
  });

  test('calls at a replica that needs a snapshot learn what they have missed', () => {
    const logMargins = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };
    const world = new ServiceWorld({
      history,
      replicaLimits: { trimMs: 10, flushMs: 10, logMargins },
    });
    world.put('job/first');
    const waiter = lock(world, world.grant(1));
    const observer = world.begin('Observe', { name: bytes('boss') });
    world.settle();
    world.isolate(world.follower);
    world.delete('job/first');
    world.put('boss/a', 'a');
    for (let round = 0; round < 2; round += 1) dropHistory(world);
    world.heal();
    world.until(() => waiter.call.isOver && observer.responses.length > 0, 5_000);
    expect(world.cluster.store(world.follower).base).toBeGreaterThan(0);
    expect([...keysOf(waiter), text(observer.responses[0]?.kv?.value)]).toEqual(['job/1', 'a']);
  });
});

describe('the order of a queue', () => {
  const MANY = Array.from({ length: 300 }, (_, at) => `job/many-${at}`);

  test('is read beyond its first page', () => {
    const world = new ServiceWorld();
    world.put('job/z');
    putAll(world, MANY);
    expect(leaderOf(world)).toBe('job/z');
  });

  test.each([0, 2])('has the latest change, after %i pages of others', (pages) => {
    const world = new ServiceWorld();
    for (const key of ['job/a', 'job/b']) world.put(key);
    lock(world, world.grant(1));
    for (let page = 0; page < pages; page += 1) putAll(world, MANY);
    world.delete('job/a');
    expect(leaderOf(world)).toBe('job/b');
  });

  test('does not take a key that was made anew for that of a waiter', () => {
    const world = new ServiceWorld();
    world.put('job/first');
    const waiter = lock(world, world.grant(1));
    world.isolate(world.follower);
    for (const key of ['job/1', 'job/first']) world.delete(key);
    world.put('job/1');
    world.heal();
    expect(world.resultOf(waiter)).toBe('mutex: session is expired');
  });

  test('puts neither of two keys of one revision ahead of the other', () => {
    const positions = ['a', 'b', 'c'].map((key) => ({ key, createRevision: key === 'a' ? 1 : 2 }));
    const order = new QueueOrder(new ServiceWorld().cluster.store(1), 2, positions);
    expect(positions.map((one) => order.ahead(one))).toEqual([undefined, 'a', 'a']);
  });

  test('ignores the changes that a slower call brings again', () => {
    const position = { key: 'a', createRevision: 3 };
    const order = new QueueOrder(new ServiceWorld().cluster.store(1), 3, [position]);
    const deletion = { key: 'a', item: undefined, before: undefined, isExpired: false };
    order.advance([{ revision: 2, ...deletion }], 2);
    expect([order.first, order.revision]).toEqual(['a', 3]);
  });
});

test('a refused contender is told which right it lacks', () => {
  const world = new ServiceWorld({ isGuarded: true });
  const lacked = (token: string, rules: Rules) => {
    const { failure } = lock(world, 0, { token: world.createToken(token, rules) });
    return failure?.metadata['synod-missing-right'];
  };
  expect(lacked('a', [{ allow: 'write', leases: true }])).toBe('write keys:job/');
  expect(lacked('b', [{ allow: 'write', keys: 'job/' }])).toBe('write leases:own');
});

test('an observer whose replica is cut off gets the leader when it is back', () => {
  const world = new ServiceWorld();
  campaign(world, 1, 'a');
  world.isolate(world.follower);
  const observer = world.begin('Observe', { name });
  world.runMs(DEFAULT_API_LIMITS.requestMs + 1_000);
  world.heal();
  world.until(() => observer.responses.length > 0 || observer.call.isOver);
  expect(observer.responses.map(({ kv }) => text(kv?.value))).toEqual(['a']);
});

test('Leader reads with the default consistency of the server', () => {
  const world = new ServiceWorld({ defaultConsistency: 'lease' });
  const read = vi.spyOn(world.cluster.host(world.follower), 'read');
  world.ask('Leader', { name });
  expect(read.mock.calls.map(([{ consistency }]) => consistency)).toEqual(['lease']);
});
