/** When a replica may touch a directory of an old version. */
import { assert, expect, test } from 'vitest';
import type { Notice } from '../../src/notices/notice.ts';
import type { Level } from '../../src/paxos/cluster-level.ts';
import type { Membership } from '../../src/paxos/membership.ts';
import { holdsLegacyStore } from '../../src/upgrade/conversion.ts';
import { OldDirectory } from '../../src/upgrade/old-directory.ts';
import { MemoryDatabase } from '../harness/memory-storage/memory-database.ts';
import { genesisOf } from '../recovery/directories.ts';
import { flush, openState } from '../storage/calls.ts';
import { IDENTITY, put } from '../storage/records.ts';
import { makeLegacy } from '../storage/state-kinds.ts';

const MIB = 1024 * 1024;

class Bench {
  readonly database = new MemoryDatabase({
    fail: (operation) => void (this.writes += Number(operation === 'write')),
  });
  readonly versions = new Map<number, string>();
  readonly steps: Notice[] = [];
  room = { diskBytes: 100 * MIB, memoryBytes: 100 * MIB };
  level: Level = 1;
  writes = 0;
  isOpen = false;
  readonly old: OldDirectory;

  constructor() {
    const level = (): Level => this.level;
    this.old = new OldDirectory({
      self: 1,
      upgrade: {
        database: () => this.database,
        room: () => this.room,
        onStep: (step) => this.steps.push(step),
      },
      directory: {
        incarnation: IDENTITY.incarnation,
        get level() {
          return level();
        },
        noteLevel: (raised) => {
          assert.equal(this.writes, 0, 'the format is raised before the first write');
          this.level = raised;
        },
      },
      network: {
        probe: ({ id }, done) => {
          const version = this.versions.get(id);
          const answer = { ...IDENTITY, version: version ?? '', disk: 'ok', wallMs: 0 } as const;
          queueMicrotask(() => done(version === undefined ? undefined : answer));
        },
      },
      staging: { open: (_, done) => done(undefined) },
    });
  }

  async start(membership: Partial<Membership>, { isLegacy = true } = {}): Promise<this> {
    const engine = await openState(this.database, IDENTITY);
    engine.apply({ slot: 1, timeMs: 1, revisions: [put('a', 'x'.repeat(2 * MIB), 1)] });
    await flush(engine);
    if (isLegacy) await makeLegacy(this.database, engine);
    this.writes = 0;
    this.old.prepare({ ...genesisOf([1, 2, 3], IDENTITY.clusterId), ...membership }, (error) => {
      this.isOpen = error === undefined;
    });
    return this.settle();
  }

  async settle(): Promise<this> {
    for (let ticks = 0; ticks < 20; ticks += 1) {
      this.old.tick();
      await new Promise(setImmediate);
    }
    return this;
  }
}

test('nothing changes until a quorum runs the new version, and one voter may stay dead', async () => {
  const bench = new Bench();
  bench.versions.set(2, '0.9.0');
  await bench.start({ level: 3 });
  expect(bench).toMatchObject({ isOpen: false, writes: 0, level: 1 });
  expect(bench.old.waitsFor).toMatchObject({
    code: 'upgrade_waits',
    values: { missing: 1, replicas: [2, 3] },
  });
  bench.versions.set(2, '0.10.0');
  await bench.settle();
  expect(bench).toMatchObject({ isOpen: true, level: 10 });
  expect([bench.old.waitsFor, holdsLegacyStore(bench.database)]).toEqual([undefined, false]);
  expect(bench.steps.map(({ code, values }) => values.percent ?? code)).toEqual([
    'checking_state',
    'upgrade_waits',
    'raising_level',
    0,
    100,
  ]);
});

test('the larger quorum counts, and only voters of the same cluster do', async () => {
  const members = genesisOf([1, 2, 3, 4]).members.map((one) =>
    one.id === 4 ? Object.assign({}, one, { role: 'learner' } as const) : one,
  );
  const bench = new Bench();
  for (const id of [2, 4]) bench.versions.set(id, '0.10.0');
  await bench.start({ members, quorums: { phase1: 3, phase2: 1 } });
  expect(bench.old.waitsFor?.values).toMatchObject({ missing: 1, replicas: [3] });

  const foreign = new Bench();
  foreign.versions.set(2, '0.10.0');
  await foreign.start({ clusterId: 'f'.repeat(32) });
  expect(foreign.isOpen).toBe(false);
});

test('a peer that has gone back to the old version no longer counts', async () => {
  const bench = new Bench();
  bench.versions.set(2, '0.10.0');
  await bench.start(genesisOf([1, 2, 3, 4, 5], IDENTITY.clusterId));
  bench.versions.set(2, '0.7.0');
  await bench.settle();
  bench.versions.set(3, '0.10.0');
  expect((await bench.settle()).isOpen).toBe(false);
});

test.for([
  ['diskBytes', -20 * MIB, 'needs 3 MiB of disk space. Nothing has changed. Free 23 MiB more'],
  ['memoryBytes', 10, 'needs 1 MiB of memory for keys, but it has 0 MiB'],
] as const)(
  'without enough %s it says what it needs, and counts for no peer',
  async ([short, bytes, text]) => {
    const bench = new Bench();
    const { room } = bench;
    bench.versions.set(2, '0.10.0');
    bench.room = { ...room, [short]: bytes };
    await bench.start({});
    expect(bench).toMatchObject({
      isOpen: false,
      writes: 0,
      level: 1,
      old: { answersProbes: false },
    });
    expect(bench.old.waitsFor?.text).toContain(text);
    bench.room = room;
    expect(await bench.settle()).toMatchObject({ isOpen: true, old: { answersProbes: true } });
  },
);

test('a replica that has missed a change of members asks those that a peer shows it', async () => {
  const bench = await new Bench().start({ level: 7 });
  const { members, ...later } = { ...genesisOf([1, 3, 4], IDENTITY.clusterId), epoch: 3 };
  const { incarnation } = IDENTITY;
  const named = members.map((one) => Object.assign({}, one, { incarnation }));
  bench.old.hear({ ...later, members: named, clusterId: 'f'.repeat(32) });
  bench.old.hear({ ...later, members: named.slice(1) });
  expect((await bench.settle()).old.waitsFor?.values).toMatchObject({ replicas: [2, 3] });
  bench.old.hear({ ...later, members: named });
  expect((await bench.settle()).old.waitsFor?.values).toMatchObject({ replicas: [3, 4] });
  bench.versions.set(4, '0.10.0');
  expect(await bench.settle()).toMatchObject({ isOpen: true, old: { awaitsQuorum: false } });
});

test('a removed replica counts for no peer', async () => {
  expect((await new Bench().start({})).old.answersProbes).toBe(true);
  const removed = await new Bench().start(genesisOf([2, 3, 4], IDENTITY.clusterId));
  expect(removed).toMatchObject({ isOpen: false, old: { answersProbes: false } });
});

test('an engine waits only below level 9', async () => {
  expect((await new Bench().start({ level: 8 }, { isLegacy: false })).isOpen).toBe(false);
  expect(await new Bench().start({ level: 9 }, { isLegacy: false })).toMatchObject({
    isOpen: true,
    writes: 0,
    steps: [],
  });
});

test('a directory whose format is raised goes on without its peers', async () => {
  const bench = new Bench();
  bench.level = 10;
  expect((await bench.start({ level: 3 })).isOpen).toBe(true);
});
