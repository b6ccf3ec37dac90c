/** A cursor is an offset in the files of one state, and means nothing in the state of a snapshot. */
import { expect, test } from 'vitest';
import type { Watch, WatchResult } from '../../../src/host/watches/watches.ts';
import { CalmWorld, Pending, put } from '../../replica/calm-world.ts';

const KEYS = ['a/1', 'a/2', 'a/3', 'a/4', 'a/5', 'a/6'];

test('a snapshot ends a watch in the middle of a revision, and a new one gets all of it', () => {
  const logMargins = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };
  const limits = { changedKeys: 2, trimMs: 10, flushMs: 1, logMargins };
  const history = {
    historyMs: 1e9,
    historyRevisions: 1e9,
    historyBytes: 1e9,
  };
  const world = new CalmWorld(3, limits, 0, undefined, { history }).start();
  const [id = 0] = world.followers;
  const host = world.host(id);
  const watched = { type: 'prefix', prefix: 'a/' } as const;
  const open = (after: number) => host.watch({ watched, after, withBefore: false });
  const pull = (watch: Watch) => {
    const pending = new Pending<Error | WatchResult>();
    watch.pull((error, result) => pending.settle(error ?? result));
    const [result] = world.answered(pending);
    return result !== undefined && 'changes' in result
      ? result.changes.map(({ key }) => key)
      : result;
  };
  for (const key of KEYS) world.answered(world.write(id, put(key)));
  world.answered(world.write(id, { type: 'deleteRange', prefix: 'a/' }));
  const interrupted = open(KEYS.length);
  expect(pull(interrupted)).toEqual(['a/1', 'a/2']);

  const { leader } = world;
  const { appliedUpTo } = host.status();
  const peers = world.replicas.filter((peer) => peer.id !== id);
  world.network.cut(peers.flatMap((peer) => [[peer.id, id] as const, [id, peer.id] as const]));
  for (let left = 20; left > 0; left -= 1) world.answered(world.write(leader, put('other')));
  world.until(
    () => peers.every((peer) => world.host(peer.id).status().floor > appliedUpTo + 1),
    'trimmed logs',
  );
  world.network.cut([]);
  world.until(() => (host.replica?.store.base ?? 0) > 0, 'a snapshot', 20_000);

  expect(pull(interrupted)).toEqual(
    new Error('the state was replaced in the middle of a revision'),
  );
  const again = open(interrupted.upTo);
  expect([pull(again), pull(again), pull(again)].flat()).toEqual(KEYS);
});
