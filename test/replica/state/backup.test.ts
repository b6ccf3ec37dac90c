/** A state that may have diverged never becomes a whole backup. */
import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import type { BackupOutcome } from '../../../src/replica/state/backup.ts';
import { CalmWorld, Pending, put } from '../calm-world.ts';

const REFUSED = { type: 'notDone', reason: 'notReady' };

function follower() {
  const world = new CalmWorld().start();
  world.answered(world.write(world.leader, put('key')));
  world.runMs(2_000);
  const [id = 0] = world.followers;
  const host = world.host(id);
  const request = (): Pending<BackupOutcome> => {
    const pending = new Pending<BackupOutcome>();
    host.backup({ deadlineMs: 2_000 }, (outcome) => pending.settle(outcome));
    return pending;
  };
  /** Each peer reports a hash of its own, so that no state has a majority. */
  const doubt = (): void => {
    const { divergence } = host.replica?.repair ?? assert.fail('no replica');
    const { hash, slot } = divergence.latest;
    for (const { id: peer } of world.replicas) {
      if (peer !== id) divergence.hear(peer, { slot, hash: `${peer}`.repeat(hash.length) });
    }
  };
  return { world, host, request, doubt };
}

test('a backup is refused at once while the state is in doubt, and served afterwards', () => {
  const { doubt, host, request, world } = follower();
  doubt();
  expect(request().answers).toEqual([REFUSED]);
  world.until(() => host.status().ready, 'agreement');
  expect(world.answered(request())[0]?.type).toBe('backup');
});

test('a backup is refused if the doubt arises while it waits', () => {
  const { doubt, request, world } = follower();
  const pending = request();
  doubt();
  expect(world.answered(pending)).toEqual([REFUSED]);
});

test('a backup fails before its end if the doubt arises while it is read', () => {
  const { doubt, request, world } = follower();
  const [outcome] = world.answered(request());
  assert.ok(outcome?.type === 'backup');
  const [head, rest] = [new Pending<string>(), new Pending<string>()];
  for (const piece of [head, rest])
    outcome.backup.next((error) => piece.settle(error?.message ?? 'read'));
  doubt();
  expect(world.answered(head, rest)).toEqual(['read', expect.stringContaining('in doubt')]);
});
