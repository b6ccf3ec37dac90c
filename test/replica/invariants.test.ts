/** Each test breaks one part of a replica, as a bug would, and expects the replica to stop. */
import { afterEach, expect, test, vi } from 'vitest';
import { Applier } from '../../src/applier/applier.ts';
import { GroupCommit } from '../../src/replica/log/group-commit.ts';
import { assertReplaceable } from '../../src/replica/invariants.ts';
import type { Replica } from '../../src/replica/replica.ts';
import { NO_FLOOR } from '../../src/storage/log/trim-floor.ts';
import { CalmWorld, put } from './calm-world.ts';
import { replicaAt } from './engine-applier.ts';

afterEach(() => vi.restoreAllMocks());

const BUGS: readonly (readonly [string, string, (replica: Replica) => unknown])[] = [
  [
    'the group commit loses a record',
    'I6: the core and the log number',
    () => vi.spyOn(GroupCommit.prototype, 'add').mockReturnValueOnce(),
  ],
  [
    'the applier loses a chosen slot',
    'I11: a chosen slot is applied or waits',
    () => vi.spyOn(Applier.prototype, 'push').mockReturnValueOnce(),
  ],
  [
    'the store reports a flush of slots that it never applied',
    'I13: only applied slots are flushed',
    ({ store }) => vi.spyOn(store, 'durablyApplied', 'get').mockReturnValue(99),
  ],
  [
    'the log offers a floor above the durable state',
    'I18: the log is trimmed only below the durable state',
    ({ log }) =>
      vi
        .spyOn(log, 'findFloor')
        .mockImplementation((_, done) => done(undefined, { ...NO_FLOOR, slot: 99 })),
  ],
  [
    'the log is trimmed without the core',
    'I19: the core knows how far',
    ({ log }) => vi.spyOn(log, 'floor', 'get').mockReturnValue(1),
  ],
];

test.each(BUGS)('a replica stops if %s', (_, message, plant) => {
  const world = new CalmWorld(1).start();
  world.runMs(500);
  const { replica } = world.host(1);
  if (replica === undefined) throw new Error('the replica is not running');
  plant(replica);
  world.write(1, put('a'));
  expect(() => world.runMs(3_000)).toThrow(message);
  expect(replica.isStopped).toBe(true);
});

test('a write that the store has dropped is not answered', async () => {
  const { apply, store } = await replicaAt(4);
  const applySteps = store.applySteps.bind(store);
  store.applySteps = (change) => applySteps({ ...change, revisions: [] });
  await expect(apply(put('a'))).rejects.toThrow('I14: the store has the revision');
});

test('a snapshot replaces only an older state that is not being flushed', () => {
  const store = { appliedUpTo: 7, flushing: false };
  expect(() => assertReplaceable(store, 8)).not.toThrow();
  expect(() => assertReplaceable(store, 7)).toThrow('rolls nothing back');
  expect(() => assertReplaceable({ ...store, flushing: true }, 8)).toThrow('being flushed');
});
