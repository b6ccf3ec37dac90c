/** The messages of a put at a follower, and how it gets its result if it cannot do without some. */
import { expect, test } from 'vitest';
import type { PeerMessage } from '../../../src/transport/messages/messages.ts';
import { CalmWorld, put } from '../calm-world.ts';

const PERIODIC: readonly string[] = ['heartbeat', 'heard', 'status', 'wake'];

/** The other follower is a little farther away, so the vote of `follower` makes the quorum. */
function start(version?: string) {
  const world = new CalmWorld(3, {}, 0, version).start();
  const [follower = 0, other = 0] = world.followers;
  const { leader } = world;
  world.network.calm([leader, follower, other]);
  world.network.lengthen([leader, follower], 2);
  world.network.lengthen([leader, other], 3);
  // This subscribes the follower.
  world.answered(world.write(follower, put('first')));
  world.runMs(200);
  return { world, leader, follower, other };
}

function messagesOfPut(world: CalmWorld, at: number): PeerMessage[] {
  const before = world.sent.length;
  expect(world.answered(world.write(at, put('a')))).toMatchObject([{ type: 'applied' }]);
  world.runMs(20);
  const messages = world.sent.slice(before).map(({ message }) => message);
  return messages.filter(({ type }) => !PERIODIC.includes(type));
}

function typesOf(messages: readonly PeerMessage[]): string {
  return messages.map(({ type }) => type).join(' ');
}

test('a follower is told nothing that it knows', () => {
  const { follower, world } = start();
  expect(typesOf(messagesOfPut(world, follower))).toBe(
    'forward accept accept accepted accepted accepted',
  );
});

test('a write at the leader subscribes to nothing', () => {
  const { leader, world } = start();
  const before = world.sent.length;
  expect(typesOf(messagesOfPut(world, leader))).toMatch(/^accept accept accepted/);
  expect(world.sent.slice(before)).not.toContainEqual(
    expect.objectContaining({
      from: leader,
      message: expect.objectContaining({ subscribed: true }),
    }),
  );
});

test('a follower whose vote is late is told that the slot is chosen', () => {
  const { leader, other, world } = start();
  world.answered(world.write(other, put('subscribes')));
  world.runMs(200);
  const before = world.sent.length;
  expect(typesOf(messagesOfPut(world, other))).not.toContain('forwarded');
  expect(world.sent.slice(before)).toContainEqual({
    from: leader,
    to: other,
    message: expect.objectContaining({ type: 'announce' }),
  });
});

test('a follower that knows of slots that it lacks is sent the result', () => {
  const { follower, leader, world } = start();
  world.network.cut([[leader, follower]]);
  world.answered(world.write(leader, put('missed')));
  world.network.cut([]);
  const learner = world.host(follower).replica?.core.learner;
  world.until(() => (learner?.announced.upTo ?? 0) > (learner?.chosenUpTo ?? 0), 'a gap');
  const messages = messagesOfPut(world, follower);
  expect(messages.find(({ type }) => type === 'forward')).not.toHaveProperty('applies');
  expect(typesOf(messages)).toContain('forwarded');
});

test("a follower that misses the leader's vote still gets its result", () => {
  const { follower, leader, world } = start();
  const before = world.sent.length;
  const written = world.write(follower, put('a'));
  const hasVoted = (): boolean =>
    world.sent.slice(before).some(({ message }) => message.type === 'accept');
  world.until(hasVoted, 'a proposal');
  world.network.cut([[leader, follower]]);
  world.runMs(20);
  expect(written.answers).toEqual([]);
  world.network.cut([]);
  expect(world.answered(written)).toMatchObject([{ type: 'applied' }]);
});
