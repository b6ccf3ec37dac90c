/** Time passes in an idle cluster too, also across a restart. */
import { expect, test } from 'vitest';
import { CalmWorld } from '../calm-world.ts';
import { EXPIRING } from '../expiring.ts';

test.for(Object.entries(EXPIRING))('%s regains no time when its cluster stops', ([, make]) => {
  const world = new CalmWorld(1).start();
  const hasEnded = make(world, 1, 1_500);
  // No slot tells of this time yet.
  world.runMs(700);
  world.replica(1).close(1_000, () => world.replica(1).start());
  const stopped = world.host(1);
  world.until(() => world.replica(1).host !== stopped, 'restart');
  world.untilReady([1]);
  world.runMs(600);
  expect(hasEnded()).toBe(false);
  world.runMs(400);
  expect(hasEnded()).toBe(true);
});
