/** Access control in a cluster: when it begins, who may write, and what each replica knows. */
import { describe, expect, test } from 'vitest';
import { KnownAccess } from '../../src/host/access.ts';
import type { Sender, TokenCreate } from '../../src/kv/access/access-operations.ts';
import { type AccessState, NO_ACCESS_CONTROL } from '../../src/kv/access/access-records.ts';
import type { Operation } from '../../src/kv/operation.ts';
import type { WriteOutcome } from '../../src/replica/outcomes.ts';
import { CalmWorld, Pending, put } from '../replica/calm-world.ts';

const ADMIN = { name: 'admin' };
const HASH = 'ab'.repeat(32);
const CREATE: TokenCreate = {
  type: 'tokenCreate',
  name: 'web',
  hash: HASH,
  rules: [{ allow: 'write', keys: '' }],
};

/** Only the first `without` replicas have no admin token. */
function guardedWorld(without = 0): CalmWorld {
  const special = { tokensEveryMs: 1, withoutAdminToken: without };
  return new CalmWorld(3, {}, 0, undefined, special).start();
}

function send(world: CalmWorld, at: number, operation: Operation, by?: Sender) {
  const pending = new Pending<WriteOutcome>();
  const settle = (outcome: WriteOutcome): void => pending.settle(outcome);
  world.host(at).write(operation, { deadlineMs: 2_000, by }, settle);
  return pending;
}

/** The type of the answer, or why there is none. */
function outcomeOf(world: CalmWorld, at: number, operation: Operation, by?: Sender): string {
  const [outcome] = world.answered(send(world, at, operation, by));
  if (outcome?.type === 'applied') return outcome.answer.type;
  return outcome?.reason ?? '';
}

function allAre(world: CalmWorld, isOn: boolean): boolean {
  return world.replicas.every(({ host }) => host?.access().isOn === isOn);
}

/** Waits until the log says so. A replica with an admin token asks for tokens before that. */
function awaitBeginning(world: CalmWorld): void {
  const isOver = () => world.replicas.every(({ host }) => host?.replica?.access.isOn === true);
  world.until(isOver, 'access control');
}

function isKnown(world: CalmWorld, id: number): boolean {
  return world.host(id).access().tokens.has(HASH);
}

/** Whether a replica asks for tokens before it knows more. */
function isOnWith(hasAdminToken: boolean, wasGuarded: boolean): boolean {
  return new KnownAccess({ hasAdminToken, memory: { wasGuarded } }).isOn;
}

describe('access control', () => {
  test('applies to all replicas once one with an admin token has led', () => {
    const world = new CalmWorld(3, {}, 0, undefined, { tokensEveryMs: 1, withoutAdminToken: 2 });
    for (const replica of world.replicas) replica.start();
    // The only replica with a token must not win the first election.
    world.until(() => world.replica(3).directory.genesis !== undefined, 'the genesis');
    world.replica(3).crash('kill');
    world.untilReady([1, 2]);
    world.replica(3).start();
    world.untilReady([3]);
    expect(world.leader).not.toBe(3);
    const isOn = (id: number): boolean => world.host(id).access().isOn;
    expect([1, 2, 3].map(isOn)).toEqual([false, false, true]);
    world.host(world.leader).transferLeadership(3, () => undefined);
    world.until(() => allAre(world, true), 'access control everywhere');
    expect(outcomeOf(world, 1, put('a'))).toBe('forbidden');
    expect(outcomeOf(world, 1, put('a'), ADMIN)).toBe('put');
  });

  test('does not begin without an admin token', () => {
    const world = new CalmWorld(3).start();
    world.runMs(2_000);
    expect(allAre(world, false)).toBe(true);
    expect(outcomeOf(world, 1, put('a'))).toBe('put');
  });

  test('stays off after an admin has turned it off, also under the next leader', () => {
    const world = guardedWorld();
    awaitBeginning(world);
    const off = { type: 'accessSwitch', isOn: false } as const;
    expect(outcomeOf(world, 1, off)).toBe('forbidden');
    expect(outcomeOf(world, 1, off, ADMIN)).toBe('accessChanged');
    world.until(() => allAre(world, false), 'no access control');
    const before = world.replica(world.leader);
    before.crash();
    world.until(
      () => world.replicas.some(({ host }) => host?.status().role === 'leader'),
      'leader',
    );
    before.start();
    world.runMs(1_000);
    expect(allAre(world, false)).toBe(true);
    expect(world.host(1).status().warnings).toEqual([
      expect.stringContaining('an admin has turned access control off'),
    ]);
    expect(outcomeOf(world, 1, put('a'))).toBe('put');
  });
});

describe('a token', () => {
  test('reaches every replica and notifies its listeners', () => {
    const world = guardedWorld();
    let changes = 0;
    const [follower = 0] = world.followers;
    const stop = world
      .host(follower)
      .access()
      .onChange(() => {
        changes += 1;
      });
    awaitBeginning(world);
    expect(changes).toBe(1);
    expect(outcomeOf(world, world.leader, CREATE, ADMIN)).toBe('accessChanged');
    world.until(() => [1, 2, 3].every((id) => isKnown(world, id)), 'the token');
    expect(changes).toBe(2);
    stop();
    world.answered(send(world, 1, { type: 'tokenDelete', name: 'web' }, ADMIN));
    world.until(() => ![1, 2, 3].some((id) => isKnown(world, id)), 'no token');
    expect(changes).toBe(2);
  });

  test('cannot write after its revocation, even through a replica that still knows it', () => {
    const world = guardedWorld();
    awaitBeginning(world);
    world.answered(send(world, 1, CREATE, ADMIN));
    const [follower = 0] = world.followers;
    world.until(() => isKnown(world, follower), 'the token');
    const token = world.host(follower).access().tokens.get(HASH);
    expect(outcomeOf(world, follower, put('a'), token)).toBe('put');
    world.answered(send(world, world.leader, { type: 'tokenDelete', name: 'web' }, ADMIN));
    expect(isKnown(world, follower)).toBe(true);
    const [late] = world.answered(send(world, follower, put('a'), token));
    expect(late).toMatchObject({ type: 'applied', answer: { type: 'forbidden' } });
  });

  test('is still there after a restart', () => {
    const world = guardedWorld();
    awaitBeginning(world);
    world.answered(send(world, 1, CREATE, ADMIN));
    world.runMs(1_000);
    const [follower = 0] = world.followers;
    const replica = world.replica(follower);
    replica.crash();
    replica.start();
    world.until(() => replica.host?.status().ready === true, 'its return');
    expect(isKnown(world, follower)).toBe(true);
  });
});

function worldWith(ttlMs: number): CalmWorld {
  const world = guardedWorld();
  awaitBeginning(world);
  world.answered(send(world, 1, { ...CREATE, ttlMs }, ADMIN));
  world.until(() => [1, 2, 3].every((id) => isKnown(world, id)), 'the token');
  return world;
}

describe('a token with a TTL', () => {
  test('expires everywhere in an idle cluster, at the cost of a slot a second and no revision', () => {
    const world = worldWith(3_000);
    const host = world.host(world.leader);
    const [slot, revision] = [host.highestApplied, host.revision];
    const told = new Set<number>();
    for (const id of [1, 2, 3])
      world
        .host(id)
        .access()
        .onChange(() => told.add(id));
    world.runMs(2_500);
    expect(told.size).toBe(0);
    world.runMs(1_000);
    expect(told.size).toBe(3);
    world.runMs(61_000);
    expect([host.highestApplied, host.revision]).toEqual([slot + 3, revision]);
    expect(outcomeOf(world, 1, put('a'), host.access().tokens.get(HASH))).toBe('forbidden');
  });

  test('regains at most a minute when an idle cluster restarts', () => {
    const world = worldWith(70_000);
    world.runMs(65_000);
    for (const replica of world.replicas) replica.crash();
    for (const replica of world.replicas) replica.start();
    world.runMs(3_000);
    const token = world.host(1).access().tokens.get(HASH);
    expect(outcomeOf(world, 1, put('a'), token)).toBe('put');
    world.runMs(10_000);
    expect(outcomeOf(world, 1, put('a'), token)).toBe('forbidden');
  });
});

describe('before its state is open, a replica', () => {
  const on: AccessState = { ...NO_ACCESS_CONTROL, isOn: true };

  test('asks for tokens if it has an admin token, or if its cluster did so before', () => {
    expect([isOnWith(false, false), isOnWith(true, false), isOnWith(false, true)]).toEqual([
      false,
      true,
      true,
    ]);
  });

  test('cannot tell whether a token is valid', () => {
    const access = new KnownAccess({ hasAdminToken: true, memory: {} });
    expect(access.knowsTokens).toBe(false);
    access.applied(NO_ACCESS_CONTROL, 0);
    expect(access.knowsTokens).toBe(true);
  });

  test('requires tokens until it has applied an access control change', () => {
    const noted: boolean[] = [];
    const memory = { wasGuarded: true, noteGuarded: (isOn: boolean) => void noted.push(isOn) };
    const access = new KnownAccess({ hasAdminToken: false, memory });
    access.applied(NO_ACCESS_CONTROL, 0);
    expect(access.isOn).toBe(true);
    access.applied(on, 0);
    expect([access.isOn, noted]).toEqual([true, []]);
    access.applied({ ...on, isOn: false }, 0);
    expect([access.isOn, noted]).toEqual([false, [false]]);
  });
});

test('a revoked token stays revoked while a replica applies its log again', () => {
  const world = new CalmWorld(3, { applyCommands: 1 }, 0, undefined, { tokensEveryMs: 1 }).start();
  awaitBeginning(world);
  const revoke: Operation = { type: 'tokenDelete', name: 'web' };
  for (const operation of [CREATE, put('a'), put('b'), revoke]) {
    outcomeOf(world, world.leader, operation, ADMIN);
    expect(isKnown(world, world.leader)).toBe(operation !== revoke);
  }
  world.runMs(2_000);
  const [id = 0] = world.followers;
  const host = world.host(id);
  const before = host.replica;
  const slot = before?.store.appliedUpTo ?? 0;
  let wasKnown = false;
  host.access().onChange(() => (wasKnown ||= isKnown(world, id)));
  world.damageState(id);
  const isBack = () => host.replica !== before && (host.replica?.store.appliedUpTo ?? 0) >= slot;
  world.until(isBack, 'a new state', 20_000);
  expect(wasKnown).toBe(false);
});
