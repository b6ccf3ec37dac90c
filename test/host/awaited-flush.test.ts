/** Nobody waits for the flush interval, however long it is. */
import { expect, test } from 'vitest';
import type { BackupOutcome } from '../../src/replica/state/backup.ts';
import { CalmWorld, Pending, put } from '../replica/calm-world.ts';

function start(): CalmWorld {
  const world = new CalmWorld(3, { flushMs: 30_000 }, 1).start();
  world.runMs(500);
  for (let at = 0; at < 20; at += 1) world.answered(world.write(1, put('key', 'x'.repeat(2_000))));
  return world;
}

test('a backup begins at once', () => {
  const world = start();
  for (const id of [1, 2, 3, 1]) {
    world.answered(world.write(id, put('key')));
    const outcome = new Pending<BackupOutcome>();
    world.host(id).backup({ deadlineMs: 80 }, (one) => outcome.settle(one));
    expect(world.answered(outcome)[0]?.type).toBe('backup');
  }
});

test('a new member gets a snapshot of its epoch', () => {
  const world = start();
  world.add(4, 'joining');
  world.untilReady([4], 2_000);
  expect(world.store(4).item('key')).toBeDefined();
});

test('a replica that has diverged gets a snapshot of its slot', () => {
  const world = start();
  const [id = 0] = world.followers;
  const before = world.host(id);
  world.ghost.damaged(id, 'state');
  world.contradict(id);
  world.until(() => world.replica(id).host !== before, 'restart');
  world.untilReady([id], 2_000);
  expect(world.store(id).item('key')).toBeDefined();
});

test('a defragmentation ends', () => {
  const world = start();
  world.answered(world.write(1, put('key')));
  world.answered(world.write(1, { type: 'compact', revision: world.host(1).revision }));
  world.runMs(2_000);
  const outcome = new Pending<string>();
  world.host(1).replica?.store.reclaimer?.defragment((one) => outcome.settle(one));
  expect(world.answered(outcome)).toEqual(['done']);
});

test('a flush that nobody waits for keeps to the interval', () => {
  const world = start();
  world.runMs(5_000);
  const { flushedRevision, revision } = world.store(1);
  expect(flushedRevision).toBeLessThan(revision);
});

test.each([
  [{ type: 'tokenDelete', name: 'web' }, [undefined, 0]],
  [{ type: 'accessBegin' }, [true, 1]],
] as const)('rights withdrawn by %o do not return at a restart without peers', (change, after) => {
  const world = start();
  const rules = [{ allow: 'read', keys: 'app/' }] as const;
  world.answered(world.write(1, { type: 'tokenCreate', name: 'web', hash: 'a'.repeat(64), rules }));
  world.runMs(31_000);
  const rightsAt = (id: number): unknown[] => {
    const access = world.host(id).replica?.access;
    return [access?.isOn, access?.tokens.size];
  };
  expect(rightsAt(2)).toEqual([undefined, 1]);
  world.answered(world.write(1, change));
  world.runMs(100);
  for (const id of [1, 2, 3]) world.replica(id).crash();
  world.replica(2).start();
  world.until(() => world.host(2).replica !== undefined, 'a restart');
  world.runMs(100);
  expect(rightsAt(2)).toEqual(after);
});
