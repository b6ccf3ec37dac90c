/** An empty replica whose configuration names no current member cannot introduce itself. */
import { expect, test } from 'vitest';
import { CalmWorld, memberOf, put } from '../replica/calm-world.ts';

test.each([true, false])('it rejoins after the loss of its disk (autoRejoin: %s)', (autoRejoin) => {
  const world = new CalmWorld(1, {}, 2, undefined, { autoRejoin }).start();
  world.answered(world.write(1, put('kept')));
  world.add(2, 'nonVoting');
  world.add(3, 'joining');
  world.untilReady([1, 2, 3]);
  expect(world.order({ type: 'remove', id: 1 }).type).toBe('changed');
  world.untilReady([2, 3]);
  world.replica(1).retire();
  world.replica(2).loseDisk();
  world.replica(2).start();
  const { clientUrl, peerUrl } = memberOf(2);
  if (!autoRejoin) world.order({ type: 'replace', id: 2, by: 2, address: { clientUrl, peerUrl } });
  world.untilReady([2]);
  expect(world.store(2).item('kept')).toBeDefined();
});
