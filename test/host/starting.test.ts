/** The peer port opens before the host starts, and any time may pass in between. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Host } from '../../src/host/host.ts';
import * as storage from '../harness/simulator/disk/open-storage.ts';
import { CalmWorld, put } from '../replica/calm-world.ts';

/** All hosts have run for a second, except this one, which only exists. */
function delayed(replicas: number, id: number) {
  const world = new CalmWorld(replicas);
  const open = vi.spyOn(storage, 'openWatched');
  onTestFinished(() => open.mockRestore());
  const start = vi.spyOn(Host.prototype, 'start').mockReturnValue(undefined);
  world.replica(id).start();
  world.runMs(1);
  start.mockRestore();
  for (const replica of world.replicas) replica.start();
  world.runMs(1_000);
  return { world, open, host: world.host(id) };
}

test.each([
  [1, 1],
  [3, 1],
  [3, 3],
])('in a cluster of %i, replica %i opens its storage once if it starts late', (replicas, id) => {
  const { host, open, world } = delayed(replicas, id);
  expect(open).not.toHaveBeenCalled();
  host.start();
  world.start();
  expect(world.answered(world.write(id, put('key')))).toMatchObject([{ type: 'applied' }]);
  expect(open).toHaveBeenCalledTimes(replicas);
  expect(() => host.start()).toThrow('a host must be started only once');
});

test('a host that is closed before its start opens nothing', () => {
  const { host, open, world } = delayed(1, 1);
  host.close(1_000, () => undefined);
  host.start();
  world.runMs(1_000);
  expect(open).not.toHaveBeenCalled();
});
