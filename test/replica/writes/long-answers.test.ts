import { expect, test } from 'vitest';
import { CalmWorld, put } from '../calm-world.ts';

test.each([
  [10, 1],
  [3_000, 0],
])('a forwarded transaction of %i results is answered; the leader sends %i', (length, messages) => {
  const world = new CalmWorld(3).start();
  const [follower = 0] = world.followers;
  // Only a follower that is behind asks for the result.
  world.network.cut([[world.leader, follower]]);
  world.answered(world.write(world.leader, put('missed')));
  world.network.cut([]);
  const isBehind = (): boolean => {
    const learner = world.host(follower).replica?.core.learner;
    return learner !== undefined && learner.appliedUpTo < learner.announced.upTo;
  };
  world.until(isBehind, 'the news of the missed slot');
  const whenMet = Array.from({ length }, () => ({ type: 'get', key: 'a' }) as const);
  const write = world.write(follower, { type: 'transaction', guards: [], whenMet });
  expect(world.answered(write)).toMatchObject([
    { type: 'applied', answer: { results: { length } } },
  ]);
  world.runMs(200);
  expect(world.sent.filter(({ message }) => message.type === 'forwarded')).toHaveLength(messages);
});
