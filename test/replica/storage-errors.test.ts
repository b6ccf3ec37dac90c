/** A storage error is fatal wherever it occurs. */
import { afterEach, expect, test, vi } from 'vitest';
import { DiskError } from '../../test/harness/simulator/disk/simulated-disk.ts';
import { AcceptorLog } from '../../src/storage/log/acceptor-log.ts';
import { CalmWorld } from './calm-world.ts';
import { LoopBench } from './loop-bench.ts';

const EIO = new DiskError();

afterEach(() => void vi.restoreAllMocks());

/** Runs until a replica exits, and returns the error that ended it. */
function fatalError(world: CalmWorld): Error | undefined {
  const ends = vi.spyOn(world.ghost, 'processEnds');
  world.until(() => world.replicas.some(({ isUp }) => !isUp), 'exit', 60_000);
  return ends.mock.lastCall?.[0];
}

function started() {
  const world = new CalmWorld().start();
  const { replica } = world.host(world.leader);
  if (replica === undefined) throw new Error('the leader is not running');
  world.runMs(1_000);
  return { world, store: replica.store };
}

test('a failed scan for a range delete is fatal, and the delete is not acknowledged', () => {
  const { world, store } = started();
  vi.spyOn(store, 'keys').mockImplementation((_, done) => done(EIO, []));
  const write = world.write(world.leader, { type: 'deleteRange', prefix: 'a' });
  expect(fatalError(world)).toBe(EIO);
  expect(write.answers.map(({ type }) => type)).not.toContain('applied');
});

test('a failed read of a value that a command needs is fatal', () => {
  const { world, store } = started();
  const increment = { type: 'increment', key: 'a', by: 1 } as const;
  world.answered(world.write(world.leader, increment));
  vi.spyOn(store, 'isInMemory').mockReturnValue(false);
  vi.spyOn(store, 'load').mockImplementation((_, done) => done(EIO));
  world.write(world.leader, increment);
  expect(fatalError(world)).toBe(EIO);
});

test.each(['keys', 'load'] as const)('a failure of `%s` while a lease expires is fatal', (call) => {
  const { world, store } = started();
  world.answered(world.write(world.leader, { type: 'leaseGrant', ttlMs: 1_000 }));
  if (call === 'keys') vi.spyOn(store, call).mockImplementation((_, done) => done(EIO, []));
  else vi.spyOn(store, call).mockImplementation((_, done) => done(EIO));
  expect(fatalError(world)).toBe(EIO);
});

test('a failed search for the trim floor is fatal', () => {
  const { world } = started();
  vi.spyOn(AcceptorLog.prototype, 'findFloor').mockImplementation((_, done) =>
    done(EIO, undefined),
  );
  expect(fatalError(world)).toBe(EIO);
});

test('a failed log write is fatal, and marks the replica as a suspect', () => {
  // The simulator binds `append` when a replica starts, so the spy must be there before.
  const append = vi.spyOn(AcceptorLog.prototype, 'append');
  const { world } = started();
  const suspect = vi
    .spyOn(world.replica(world.leader).directory, 'storeSuspicion')
    .mockReturnValue();
  append.mockImplementationOnce((_, done) => done(EIO));
  world.write(world.leader, { type: 'increment', key: 'a', by: 1 });
  expect(fatalError(world)).toBe(EIO);
  expect(suspect.mock.calls).toMatchObject([[{ values: { detail: EIO.message } }]]);
});

test('a failed log read for a peer is fatal, and is not mistaken for a damaged record', () => {
  const bench = new LoopBench();
  const ballot = { round: 1, leader: 2 };
  const command = { type: 'noop', timeMs: 0, ballot } as const;
  bench.input({ type: 'fetched', from: 2, proposals: [{ epoch: 1, slot: 1, ballot, command }] });
  bench.endDiskWork();
  vi.spyOn(bench.log, 'read').mockImplementation((_, done) => done(EIO, []));
  expect(() => bench.serve()).toThrow(EIO);
  expect(bench.damaged).toEqual([]);
});
