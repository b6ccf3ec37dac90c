/** A replica whose peers contradict it serves its own state no more, whenever it crashes. */
import { expect, test, vi } from 'vitest';
import { Disagreement } from '../../src/paxos/disagreement.ts';
import { CalmWorld, put } from '../replica/calm-world.ts';

function contradicted(by: 'the leader' | 'both peers') {
  const world = new CalmWorld().start();
  world.answered(world.write(world.leader, put('key')));
  world.runMs(2_000);
  const [id = 0, other = 0] = world.followers;
  const { divergence } = world.host(id).replica?.repair ?? {};
  if (divergence === undefined) throw new Error('no replica');
  const { hash, slot } = divergence.latest;
  const report = (digit: string) => ({ slot, hash: digit.repeat(hash.length) });
  divergence.hear(world.leader, report('f'));
  divergence.hear(other, report(by === 'both peers' ? 'f' : 'e'));
  return { world, id, peers: [world.replica(world.leader), world.replica(other)] };
}

test('a diverged replica restarts only from a snapshot, wherever it crashes', () => {
  let steps = 0;
  for (let wasMarked = true; wasMarked; steps += 1) {
    const { id, peers, world } = contradicted('both peers');
    const replica = world.replica(id);
    for (const peer of peers) peer.crash('kill');
    for (let left = steps; left > 0; left -= 1) world.time.step();
    wasMarked = replica.directory.diverged.marked !== undefined;
    replica.crash();
    replica.start();
    expect(() => world.until(() => replica.host?.replica !== undefined, 'run')).toThrow('no run');
    for (const peer of peers) peer.start();
    world.until(() => world.host(id).status().ready, 'repair', 20_000);
    expect(world.host(id).replica?.store.base).toBeGreaterThan(0);
    expect(world.host(id).revision).toBe(1);
  }
  expect(steps).toBeGreaterThan(2);
});

test('while no state has a majority, it refuses clients and says why', () => {
  const { id, world } = contradicted('the leader');
  const refused = { reason: 'notReady' };
  expect(world.read(id).answer).toMatchObject(refused);
  expect(world.read(id, { consistency: 'local' }).answer).toMatchObject(refused);
  expect(world.write(id, put('key')).answer).toMatchObject(refused);
  expect(world.host(id).status().reasons).toEqual([expect.stringContaining('is in doubt')]);
  world.until(() => world.host(id).status().ready, 'agreement');
});

test('a watch reports no change from a state in doubt', () => {
  const { id, world } = contradicted('the leader');
  const watched = { type: 'key', key: 'key' } as const;
  const pulled: unknown[] = [];
  const watch = world.host(id).watch({ watched, after: 0, withBefore: false });
  watch.pull((error, result) => pulled.push(error?.message, result));
  world.until(() => pulled.length > 0, 'pull');
  expect(pulled).toEqual([expect.stringContaining('in doubt'), { type: 'changes', changes: [] }]);
});

test('a replica whose log contradicts the leader takes the state of a peer, and reports no damage', () => {
  const world = new CalmWorld().start();
  world.answered(world.write(world.leader, put('key')));
  world.runMs(2_000);
  const [id = 0] = world.followers;
  const { directory } = world.replica(id);
  // The observer would take the planted disagreement for a bug.
  const events = vi.spyOn(world.ghost, 'event').mockReturnValue();
  world.host(id).write(put('a'), { deadlineMs: 1_000 }, () => {
    throw new Disagreement(2, 'another command was chosen');
  });
  world.until(() => directory.diverged.marked !== undefined, 'mark');
  expect(directory.diverged.marked).toEqual({ slot: 2 });
  world.until(() => (world.replica(id).host?.replica?.store.base ?? 0) > 0, 'repair', 20_000);
  const types = events.mock.calls.map(([, { type }]) => type);
  expect(types).toContain('diverged');
  expect(types).not.toContain('damagedState');
});
