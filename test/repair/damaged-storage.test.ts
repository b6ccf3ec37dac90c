/** What a replica does when its state or its log on the disk is damaged, or its state is wrong. */
import { describe, expect, test, vi } from 'vitest';
import { PLAIN_STATE } from '../harness/simulator/plan/state-worlds.ts';
import type { SimulatedReplica } from '../harness/simulator/replica/simulated-replica.ts';
import { CalmWorld, put } from '../replica/calm-world.ts';
import { DamagedStateError } from '../../src/storage/database/storage-error.ts';
import { DEFAULT_LOG_MARGINS } from '../../src/storage/log/trim-floor-keeper.ts';

const MARGINS = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };
const LIMIT_MS = 60_000;

function written(world: CalmWorld, count: number): void {
  for (let at = 0; at < count; at += 1) {
    const [outcome] = world.answered(world.write(world.leader, put(`key-${at}`)));
    expect(outcome?.type).toBe('applied');
  }
}

describe('a state that a majority contradicts', () => {
  test.each([
    ['from a peer, although the log is complete', {}],
    ['from a peer, if the log is trimmed', { trimMs: 10, flushMs: 1, logMargins: MARGINS }],
  ])('is rebuilt %s', (_, limits) => {
    const world = new CalmWorld(3, limits).start();
    written(world, 20);
    world.runMs(2_000);
    const [wrong = 0] = world.followers;
    const before = world.host(wrong).replica;
    world.contradict(wrong);
    world.until(() => world.host(wrong).replica === undefined, 'an end of the wrong state');
    expect(world.host(wrong).status().ready).toBe(false);
    expect(world.read(wrong, { consistency: 'local' }).answer).toMatchObject({
      reason: 'notReady',
    });
    const isBack = (): boolean => world.host(wrong).status().ready;
    world.until(isBack, 'a new state', 20_000);
    const after = world.host(wrong).replica;
    expect(after).not.toBe(before);
    expect(after?.store.base).toBeGreaterThan(0);
    world.until(() => world.host(wrong).store?.item('key-19') !== undefined, 'its content');
    expect(after?.store.hash).toBe(world.host(world.leader).replica?.store.hash);
  });

  test('or that is damaged, is not read locally while the log is applied again', () => {
    const world = new CalmWorld(3, { applyCommands: 1 }).start();
    written(world, 20);
    world.runMs(2_000);
    const [wrong = 0] = world.followers;
    const host = world.host(wrong);
    const { replica: before, revision } = host;
    world.damageState(wrong);
    const granted: number[] = [];
    let refusedInReplay = 0;
    const isServed = (): boolean => {
      if (host.replica === undefined || host.replica === before) return false;
      host.read({ consistency: 'local', deadlineMs: 1_000 }, (grant) => {
        if (grant.type === 'granted') granted.push(grant.revision);
        else refusedInReplay += 1;
      });
      return granted.length > 0;
    };
    world.until(isServed, 'a local read', 20_000);
    expect(granted).toEqual([revision]);
    expect(refusedInReplay).toBeGreaterThan(0);
  });

  test('makes a leader step down, and the cluster continues', () => {
    const world = new CalmWorld().start();
    written(world, 5);
    const { leader } = world;
    const { ballot } = world.host(leader).status();
    world.contradict(leader);
    world.until(() => world.host(leader).replica === undefined, 'an end of the wrong state');
    const isWell = (): boolean => world.replicas.every(({ host }) => host?.status().ready === true);
    world.until(isWell, 'all ready', 20_000);
    expect(world.host(world.leader).status().ballot.round).toBeGreaterThan(ballot.round);
    written(world, 5);
  });

  test('is reported once', () => {
    const world = new CalmWorld().start();
    const [wrong = 0] = world.followers;
    world.contradict(wrong);
    world.contradict(wrong);
    world.runMs(5_000);
    const told = world.ghost.recent.filter((line) => line.includes('diverged: its state differs'));
    expect(told).toHaveLength(1);
  });
});

function damage(world: CalmWorld, id: number): void {
  const floor = (): number => world.host(id).replica?.log.floor ?? 0;
  world.until(() => floor() > 0, 'a log that begins later', 20_000);
  world.replica(id).crash('kill');
  world.replica(id).flipBit('state');
  world.replica(id).start();
}

describe('a state that is damaged', () => {
  const TRIMMED = { trimMs: 10, flushMs: 1, logMargins: MARGINS };

  test('is kept if no peer has a complete one, and the replica says what can read it', () => {
    const world = new CalmWorld(1, TRIMMED).start();
    written(world, 20);
    world.runMs(2_000);
    written(world, 20);
    damage(world, 1);
    const reasons = (): string => world.host(1).status().reasons.join('; ');
    world.until(() => reasons().includes('moved aside'), 'a reason', 20_000);
    expect(reasons()).toContain('`synod recover` can read what is left of it');
    for (const _ of [1, 2]) {
      world.runMs(5_000);
      expect(world.replica(1).disk.staging.hasSetAside()).toBe(true);
      expect(world.host(1).status().ready).toBe(false);
      world.replica(1).crash('kill');
      world.replica(1).start();
    }
  });

  test('is kept until a peer’s state has replaced it', () => {
    const world = new CalmWorld(3, TRIMMED).start();
    written(world, 20);
    const [damaged = 0] = world.followers;
    damage(world, damaged);
    const { staging } = world.replica(damaged).disk;
    world.until(() => staging.hasSetAside(), 'a state that is moved aside', 20_000);
    expect(world.host(damaged).status().ready).toBe(false);
    world.until(() => world.host(damaged).status().ready, 'a new state', 20_000);
    expect(staging.hasSetAside()).toBe(false);
  });
});

const WRITES = 20;
/** The state is not written in time, so the replica needs all slots from the log. */
const FLUSH_MS = 5_000;

/**
 * LevelDB silently skips a damaged part of its journal. So a log may lack a slot that it says is
 * chosen. That makes the replica a suspect, even if recovery does not check the log so far back.
 */
test.each([0, 1e9])(
  'a replica whose log lacks chosen slots is readmitted, if %i bytes of the log are checked',
  (chainBytes) => {
    const logMargins = { ...DEFAULT_LOG_MARGINS, chainBytes };
    const world = new CalmWorld(3, { flushMs: FLUSH_MS, logMargins }).start();
    for (let at = 0; at < WRITES; at += 1) {
      const [outcome] = world.answered(world.write(world.leader, put(`k${at}`)));
      expect(outcome?.type).toBe('applied');
    }
    const [follower = 0] = world.followers;
    const replica = world.replica(follower);
    const isTold = (): boolean => (replica.host?.status().chosenUpTo ?? 0) >= WRITES;
    world.until(isTold, 'all that is chosen');
    const { incarnation } = replica.directory;
    replica.crash('kill');
    replica.disk.loseSlots(5, 8);
    world.ghost.forget(follower);
    replica.start();
    const isBack = (): boolean =>
      replica.directory.incarnation !== incarnation && replica.host?.status().ready === true;
    world.until(isBack, 'a readmitted replica', LIMIT_MS);
    const told = world.ghost.recent.filter((line) => line.includes('"suspect"'));
    expect(told).toHaveLength(1);
    expect(new TextDecoder().decode(world.store(follower).item('k7')?.value)).toBe('value');
  },
);

const VALUE = 'value';
/** Enough to make a log of a few records unreadable. */
const FLIPPED_BITS = 40;

function writeSome(world: CalmWorld, prefix: string, count: number): void {
  for (let at = 0; at < count; at += 1) {
    const [outcome] = world.answered(world.write(world.leader, put(`${prefix}${at}`)));
    expect(outcome?.type).toBe('applied');
  }
}

/**
 * While replica `away` is down, the other two choose more slots, and trim them from their logs. So
 * only the states of these two contain them.
 */
function leaveBehind(world: CalmWorld, away: number): void {
  const behind = world.host(away).status().appliedUpTo;
  world.replica(away).crash();
  world.until(
    () => world.replicas.some(({ host }) => host?.status().role === 'leader'),
    'a leader',
  );
  writeSome(world, 'late', 20);
  const areAbove = (): boolean =>
    world.replicas.every(({ host }) => {
      const { log, store } = host?.replica ?? {};
      if (log === undefined || store === undefined) return host === undefined;
      return log.floor > behind && store.durablyApplied > log.floor;
    });
  world.until(areAbove, 'logs that end above it', LIMIT_MS);
}

interface Harmed {
  readonly world: CalmWorld;
  /** The replica whose log cannot be read. */
  readonly damaged: number;
  /** The replica that has lost its state. */
  readonly struck: number;
}

/**
 * Each of three replicas has another problem. The third one lacks the slots that were chosen last.
 */
function harmEach(source: 'leader' | 'follower'): Harmed {
  const limits = { trimMs: 10, flushMs: 1, logMargins: MARGINS };
  // With a checkpoint, a start does not read the first records.
  const engine = { ...PLAIN_STATE.engine, checkpointBytes: 1 };
  const world = new CalmWorld(3, limits, 0, undefined, { engine }).start();
  writeSome(world, 'early', 5);
  const { leader } = world;
  const [follower = 0, third = 0] = world.followers;
  leaveBehind(world, third);
  const [damaged, struck] = source === 'leader' ? [leader, follower] : [follower, leader];
  world.replica(damaged).crash();
  for (let bit = 0; bit < FLIPPED_BITS; bit += 1) world.replica(damaged).flipBit('log');
  world.replica(struck).loseState();
  return { world, damaged, struck };
}

/**
 * A replica whose log is damaged may have forgotten votes, but its state still contains what was
 * chosen. So a peer that has lost its state can fetch it from that replica.
 */
test.each(['leader', 'follower'] as const)(
  'a lost state is fetched from the former %s, whose log is damaged, if no other peer has all of it',
  (source) => {
    const { world, damaged } = harmEach(source);
    const { incarnation } = world.replica(damaged).directory;
    for (const replica of world.replicas) replica.start();

    const areWell = (): boolean =>
      world.replicas.every(({ host }) => host?.status().ready === true);
    world.until(areWell, 'three ready replicas', LIMIT_MS);
    const isLevel = (): boolean =>
      new Set(world.replicas.map(({ host }) => host?.status().appliedUpTo)).size === 1;
    world.until(isLevel, 'a common state');
    for (const { id } of world.replicas) {
      const { value } = world.store(id).item('late19') ?? {};
      expect(new TextDecoder().decode(value)).toBe(VALUE);
    }
    expect(world.replica(damaged).directory.incarnation).not.toBe(incarnation);
    writeSome(world, 'after', 3);
  },
);

function damageFirstFile({ disk }: SimulatedReplica, ending: string): void {
  const { files } = disk.state;
  const name = [...files.sizes.keys()].find((one) => one.endsWith(ending)) ?? '';
  files.damage(name, 4, new Uint8Array(8));
}

test.each([
  ['checkpoint', 'it was damaged, and was moved aside'],
  ['segment', 'damaged record: '],
])('if a %s is damaged too, peers cannot fetch the state, and the replica says so', (file, why) => {
  const { world, damaged, struck } = harmEach('leader');
  world.ghost.damaged(damaged, 'state');
  damageFirstFile(world.replica(damaged), file);
  for (const replica of world.replicas) replica.start();
  const reasons = (): string => world.host(damaged).status().reasons.join('; ');
  world.until(
    () => reasons().includes('peers cannot fetch its state either'),
    'a reason',
    LIMIT_MS,
  );
  expect(reasons()).toMatch(
    new RegExp(`^suspect: .*; peers cannot fetch its state either: ${why}`),
  );
  expect(world.host(damaged).status().reasonCodes).toMatchObject([
    { code: 'suspect', values: { cause: { code: 'log_damaged' } } },
  ]);
  world.runMs(LIMIT_MS);
  expect(world.replicas.map(({ host }) => host?.status().ready)).toEqual([false, false, false]);
  expect(world.host(struck).store).toBeUndefined();
});

test.each(['linearizable', 'local'] as const)(
  'damage that a %s read finds is repaired',
  (consistency) => {
    const world = new CalmWorld().start();
    written(world, 5);
    const [id = 0] = world.followers;
    const host = world.host(id);
    const before = host.replica;
    world.ghost.damaged(id, 'state');
    host.read({ consistency, deadlineMs: LIMIT_MS }, () => {
      throw new DamagedStateError('an item', 'its checksum is wrong');
    });
    const isRepaired = (): boolean => host.replica !== before && host.status().ready;
    world.until(isRepaired, 'a new state', LIMIT_MS);
    expect(host.replica?.store.item('key-4')).toBeDefined();
  },
);

test('a flush that hits the same corruption during a repair is not fatal', () => {
  const world = new CalmWorld().start();
  const [id = 0] = world.followers;
  const host = world.host(id);
  const sync = vi.spyOn(world.replica(id).disk.state.files, 'sync').mockReturnValueOnce();
  written(world, 1);
  world.until(() => sync.mock.calls.length > 0, 'a flush');
  const missing = new DamagedStateError('a segment', 'it is missing');
  world.ghost.damaged(id, 'state');
  host.replica?.store.onDamage(missing);
  world.until(() => host.replica === undefined, 'a repair');
  sync.mock.lastCall?.[1](missing);
  world.until(() => host.status().ready, 'a new state', LIMIT_MS);
  expect(host.replica?.store.item('key-0')).toBeDefined();
});

test('a replica that has found damage is not ready, even before the repair begins', () => {
  const world = new CalmWorld().start();
  const [id = 0] = world.followers;
  const host = world.host(id);
  world.ghost.damaged(id, 'state');
  host.read({ consistency: 'local', deadlineMs: LIMIT_MS }, () => {
    throw new DamagedStateError('an item', 'its checksum is wrong');
  });
  world.until(() => host.replica?.isStopped === true, 'the stop', LIMIT_MS);
  expect(host.status()).toMatchObject({
    ready: false,
    reasons: ['stopped after an error; see the log for details'],
  });
});
