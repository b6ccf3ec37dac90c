/** The bound for watches measures the cluster, and not the pauses of the simulated watchers. */
import { expect, test, vi } from 'vitest';
import { CalmWorld } from '../../../../replica/calm-world.ts';
import { Watcher } from '../../clients/watchers.ts';
import { checkWatches } from '../../liveness/final-checks.ts';
import { Probes } from '../../probes/probes.ts';
import { Random } from '../../random.ts';

const BOUND_MS = 5_000;

/** A watcher that looks at its replica every few minutes. Returns the check. */
function watchSlowly(world: CalmWorld): () => void {
  const { ghost, replicas, time } = world;
  const habits = { number: 1, keys: ['k'], thinkMs: 60_000, isExtended: false, startsOver: false };
  const own = { random: new Random(1), probes: new Probes(), log: ghost.log };
  const watcher = new Watcher({ ...habits, ...own, replicas, time });
  watcher.start();
  watcher.settle();
  const runWhile = (isWanted: () => boolean) => world.until(() => !isWanted(), 'the check');
  return () => checkWatches({ clients: { watchers: [watcher] }, runWhile, time }, BOUND_MS);
}

function restart({ replicas }: CalmWorld): void {
  for (const replica of replicas) {
    replica.crash();
    replica.start();
  }
}

test.each(['before', 'during'])('a watch passes if its replica restarts %s the check', (when) => {
  const world = new CalmWorld().start();
  const check = watchSlowly(world);
  restart(world);
  if (when === 'before') world.untilReady([1, 2, 3]);
  expect(check).not.toThrow();
});

test('a watch that stays behind at a ready replica fails', () => {
  const world = new CalmWorld().start();
  const stuck = { upTo: -1, pull: () => undefined, close: () => undefined };
  for (const id of [1, 2, 3]) {
    const host = world.host(id);
    const real = host.watch({
      watched: { type: 'prefix', prefix: '' },
      after: 0,
      withBefore: false,
    });
    vi.spyOn(host, 'watch').mockReturnValue({ ...real, ...stuck });
  }
  expect(watchSlowly(world)).toThrow('L2: a watch receives all changes');
});
