/**
 * Slots and snapshots come on connections of their own, perhaps from a peer that has been reset
 * since its last message. The simulator's forks cover the rest (harness/simulator/forks).
 */
import { assert, expect, test, vi } from 'vitest';
import { CalmWorld, put } from '../replica/calm-world.ts';

const MARGINS = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };

test.each([
  ['slots', {}],
  ['a snapshot', { trimMs: 10, flushMs: 1, logMargins: MARGINS }],
])('a replica does not continue its history with %s of another', (what, limits) => {
  const world = new CalmWorld(3, limits).start();
  const { followers, leader } = world;
  const [id = 0, other = 0] = followers;
  world.network.cut([
    [leader, id],
    [other, id],
  ]);
  for (let at = 0; at < 20; at += 1) {
    world.answered(world.write(leader, put('key')));
    world.runMs(20);
  }
  const { replica } = world.host(id);
  assert(replica);
  const { store } = replica;
  const { forks } = replica.repair;
  const { appliedUpTo } = store;
  // Its log gets one more slot, and the messages of both sides have nothing to compare.
  forks.chosen(appliedUpTo + 1, { type: 'noop', timeMs: 0, ballot: { round: 99, leader: id } });
  for (const { host } of world.replicas) {
    assert(host?.replica);
    vi.spyOn(host.replica.repair.forks, 'reportFor').mockReturnValue(undefined);
  }
  const contradicts = vi.spyOn(forks, 'contradicts');
  world.network.cut([]);
  world.runMs(1_000);
  expect(contradicts).toHaveReturnedWith(true);
  expect(world.ghost.recent.join().includes('"fact":"complete"')).toBe(what === 'a snapshot');
  expect(world.store(id).appliedUpTo).toBe(appliedUpTo);
});
