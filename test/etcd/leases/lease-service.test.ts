import { describe, expect, test } from 'vitest';
import { bytes, type Client, ServiceWorld } from '../service-world.ts';

const NOT_FOUND = 'etcdserver: requested lease not found';
const INVALID_ID = 'etcdserver: a lease ID must be from 1 to 2^53 - 1';
const DENIED = 'etcdserver: permission denied';

function renewalsOf({ responses }: Client<'LeaseKeepAlive'>): unknown[][] {
  return responses.map(({ ID, TTL }) => [ID, TTL]);
}

describe('a lease', () => {
  test('lives from 2 to 9,000,000,000 seconds', () => {
    const world = new ServiceWorld();
    const granted = [-5, 0, 1, 3, 9e9, 9e9 + 1, 2 ** 63].map((TTL) => {
      const response = world.ask('LeaseGrant', { ID: 0, TTL });
      return typeof response === 'string' ? response : response.TTL;
    });
    const tooLarge = 'etcdserver: too large lease TTL';
    expect(granted).toEqual([2, 2, 2, 3, 9e9, tooLarge, tooLarge]);
  });

  test('has the id that the client chooses, if that is free', () => {
    const world = new ServiceWorld();
    const grant = (ID: number) => world.ask('LeaseGrant', { ID, TTL: 60 });
    const highest = Number.MAX_SAFE_INTEGER;
    expect([1, 0, highest].map(grant)).toMatchObject([{ ID: 1 }, { ID: 2 }, { ID: highest }]);
    expect([1, -1, 2 ** 53].map(grant)).toEqual([
      'etcdserver: lease already exists',
      INVALID_ID,
      INVALID_ID,
    ]);
    world.put('a', 'v', highest);
    expect(world.ask('LeaseTimeToLive', { ID: highest, keys: true })).toMatchObject({
      keys: [bytes('a')],
    });
  });

  test('tells its whole seconds and its keys, and takes them along when it is revoked', () => {
    const world = new ServiceWorld();
    const ID = world.grant(5, 10_000);
    for (const key of ['b', 'a']) world.put(key, 'v', ID);
    world.runMs(1_200);
    expect(world.ask('LeaseTimeToLive', { ID, keys: true })).toMatchObject({
      ID,
      TTL: 8,
      grantedTTL: 10,
      keys: [bytes('a'), bytes('b')],
    });
    expect(world.ask('LeaseTimeToLive', { ID, keys: false })).not.toHaveProperty('keys');
    expect(world.ask('LeaseRevoke', { ID })).toMatchObject({ header: { revision: 5 } });
    expect(world.item('a')).toBeUndefined();
    expect(world.ask('LeaseRevoke', { ID })).toBe(NOT_FOUND);
    expect(world.ask('LeaseTimeToLive', { ID, keys: true })).toMatchObject({ ID, TTL: -1 });
  });

  test('is known to a replica that has not applied it yet', () => {
    const world = new ServiceWorld();
    world.isolate(world.follower);
    const ID = world.grant(5, 60_000);
    const left = world.begin('LeaseTimeToLive', { ID, keys: false });
    const stream = world.open('LeaseKeepAlive');
    stream.request({ ID }, null);
    world.heal();
    expect(world.resultOf(left)).toMatchObject({ grantedTTL: 60 });
    expect(world.resultOf(stream)).toMatchObject({ TTL: 60 });
  });

  test('is listed, however many there are', () => {
    const world = new ServiceWorld();
    for (let count = 0; count < 300; count += 1) world.begin('LeaseGrant', { ID: 0, TTL: 60 });
    world.settle();
    const leases = Array.from({ length: 300 }, (_, at) => ({ ID: at + 1 }));
    expect(world.ask('LeaseLeases', {})).toMatchObject({ leases });
  });

  test("of one of Synod's own locks does not exist for this port", () => {
    const world = new ServiceWorld();
    const held = world.write({ type: 'lockAcquire', name: 'job', ttlMs: 60_000, waitMs: 0 });
    const ID = held.type === 'lockHeld' ? held.lease : 0;
    expect(ID).toBe(1);
    const stream = world.open('LeaseKeepAlive');
    stream.request({ ID }, null);
    expect(world.resultOf(stream)).toMatchObject({ TTL: 0 });
    expect(world.ask('LeaseRevoke', { ID })).toBe(NOT_FOUND);
    expect(world.ask('Lock', { name: bytes('l'), lease: ID })).toBe(NOT_FOUND);
    expect(world.ask('LeaseTimeToLive', { ID, keys: false })).toMatchObject({ TTL: -1 });
    expect(world.ask('LeaseLeases', {})).toMatchObject({
      header: { revision: held.revision },
      leases: [],
    });
  });

  test('shows a token only the keys that it may read, and needs the right to leases', () => {
    const world = new ServiceWorld({ isGuarded: true });
    const ID = world.grant(5);
    for (const key of ['db/a', 'web/a']) world.put(key, 'v', ID);
    const keys = { allow: 'write', keys: 'web/' } as const;
    const reader = { token: world.createToken('reader', [keys, { allow: 'read', leases: true }]) };
    const other = { token: world.createToken('other', [keys]) };
    expect(world.ask('LeaseTimeToLive', { ID, keys: true }, reader)).toMatchObject({
      keys: [bytes('web/a')],
    });
    const stream = world.open('LeaseKeepAlive', reader);
    stream.request({ ID });
    expect([
      world.resultOf(stream),
      world.ask('LeaseGrant', { ID: 0, TTL: 5 }, reader),
      world.ask('LeaseRevoke', { ID: 99 }, reader),
      world.ask('LeaseTimeToLive', { ID, keys: false }, other),
      world.ask('LeaseLeases', {}, other),
    ]).toEqual(Array(5).fill(DENIED));
  });
});

describe('a stream of renewals', () => {
  test('answers in order, continues after a lease that is gone, and ends with the client', () => {
    const world = new ServiceWorld();
    world.grant(1, 5_000);
    world.grant(2, 900);
    world.settle();
    const stream = world.open('LeaseKeepAlive');
    stream.request({ ID: 1 }, { ID: 9 }, { ID: 0 }, { ID: 2 }, null);
    world.until(() => stream.call.isOver);
    expect(stream.failure).toBeUndefined();
    expect(renewalsOf(stream)).toEqual([
      [1, 5],
      [9, 0],
      [0, 0],
      [2, 1],
    ]);
    expect(stream.responses.map(({ header }) => header?.revision)).toEqual([3, 3, 3, 3]);
  });

  test('goes on after an id that no lease can have', () => {
    const world = new ServiceWorld();
    const stream = world.open('LeaseKeepAlive');
    stream.request({ ID: -1 }, { ID: world.grant(1, 5_000) }, null);
    world.resultOf(stream);
    expect(renewalsOf(stream)).toEqual([
      [-1, 0],
      [1, 5],
    ]);
  });

  test('keeps a lease alive, also while the leader is lost', () => {
    const world = new ServiceWorld();
    const ID = world.grant(1, 2_000);
    world.put('a', 'v', ID);
    world.settle();
    const stream = world.open('LeaseKeepAlive');
    for (let count = 0; count < 6; count += 1) {
      stream.request({ ID });
      if (count === 2) world.replaceLeader();
      world.runMs(600);
    }
    expect(renewalsOf(stream)).toEqual(Array.from({ length: 6 }, () => [1, 2]));
    expect(world.item('a')).toBeDefined();
    world.until(() => world.item('a') === undefined, 3_000);
  });

  test('takes only so many requests from a client that does not read', () => {
    const world = new ServiceWorld();
    const ID = world.grant(1);
    const stream = world.open('LeaseKeepAlive');
    stream.isReading = false;
    stream.request(...Array.from({ length: 300 }, () => ({ ID })), null);
    world.settle();
    expect(stream.responses).toHaveLength(1);
    expect(stream.unsent.length).toBeGreaterThan(150);
    stream.readOn();
    world.until(() => stream.call.isOver);
    expect(stream.responses).toHaveLength(300);
  });
});
