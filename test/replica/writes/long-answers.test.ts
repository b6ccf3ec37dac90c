import { expect, test } from 'vitest';
import { CalmWorld } from '../calm-world.ts';

test.each([
  [10, 1],
  [3_000, 0],
])('a forwarded transaction of %i results is answered; the leader sends %i', (length, messages) => {
  // At this level, a follower always asks for the result.
  const world = new CalmWorld(3, {}, 0, '0.9.0').start();
  const [follower = 0] = world.followers;
  const whenMet = Array.from({ length }, () => ({ type: 'get', key: 'a' }) as const);
  const write = world.write(follower, { type: 'transaction', guards: [], whenMet });
  expect(world.answered(write)).toMatchObject([
    { type: 'applied', answer: { results: { length } } },
  ]);
  world.runMs(200);
  expect(world.sent.filter(({ message }) => message.type === 'forwarded')).toHaveLength(messages);
});
