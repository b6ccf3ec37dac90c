import { assert, expect, test } from 'vitest';
import { bestSuccessor } from '../../src/replica/membership/successor-rules.ts';
import type { Replica } from '../../src/replica/replica.ts';
import { CalmWorld, put } from './calm-world.ts';
import { NO_KNOWN_WRITES } from '../../src/transport/network.ts';

function replicaOf(world: CalmWorld, id = world.leader): Replica {
  const { replica } = world.host(id);
  if (replica === undefined) throw new Error(`replica ${id} is not running`);
  return replica;
}

test('late heartbeats raise the reported election timeout, and are named as its cause', () => {
  const world = new CalmWorld(3, { restMs: 0 }).start();
  world.runMs(3_000);
  const [follower = 0] = world.followers;
  const { adaptiveTimeout } = replicaOf(world, follower).health;
  const { timeoutMs, cause } = adaptiveTimeout;
  expect(cause).toBeUndefined();
  world.replica(world.leader).pause(0.7 * timeoutMs);
  world.runMs(2 * timeoutMs);
  expect(adaptiveTimeout.timeoutMs).toBeGreaterThan(timeoutMs);
  expect(adaptiveTimeout.cause).toBe('heartbeats came late');
});

test("an idle follower's cluster time keeps up with the leader's", () => {
  const world = new CalmWorld().start();
  world.runMs(2_000);
  const follower = replicaOf(world, world.followers[0]);
  expect(Math.abs(follower.clusterTimeMs() - replicaOf(world).clusterTimeMs())).toBeLessThan(100);
});

test('an applied write becomes readable from the log', () => {
  const world = new CalmWorld().start();
  world.runMs(100);
  const before = replicaOf(world).settledUpTo();
  world.answered(world.write(world.leader, put('a')));
  world.runMs(100);
  expect(replicaOf(world).settledUpTo()).toBe(before + 1);
});

test('a lone read after a burst is answered although its batch never fills', () => {
  const world = new CalmWorld().start();
  const [follower = 0] = world.followers;
  const [first] = world.answered(...Array.from({ length: 64 }, () => world.read(follower)));
  const lone = world.read(follower);
  world.runMs(20);
  expect(lone.answer).toEqual(first);
});

test('only a leader has a successor', () => {
  const world = new CalmWorld().start();
  world.runMs(1_000);
  const [leader, follower] = [replicaOf(world), replicaOf(world, world.followers[0])];
  expect(world.followers).toContain(bestSuccessor(leader.core, leader.peers.members(leader.core)));
  expect(bestSuccessor(follower.core, follower.peers.members(follower.core))).toBeUndefined();
});

test("a peer that uses another replica's ballot raises an alarm", () => {
  const world = new CalmWorld().start();
  const [from = 0, other = 0] = world.followers;
  const ballot = { round: 9, leader: other };
  const command = { type: 'noop', timeMs: 0, ballot } as const;
  const accept = { type: 'accept', epoch: 1, ballot, slot: 9, command, chosenUpTo: 0 } as const;
  replicaOf(world).onMessage(from, accept, { sequence: 0, witnessed: 0 });
  // The simulator's observer throws on every alarm.
  expect(() => world.runMs(10)).toThrow('used the ballot of another replica');
});

test('under load, only a member that is really behind has a lag', () => {
  const world = new CalmWorld().start();
  const [asked = 0, other = 0] = world.followers;
  const isHeard = () =>
    world
      .host(asked)
      .status()
      .members.every(({ version }) => version !== '');
  world.until(isHeard, 'a status of each member');
  const lagsAfterWrites = (): number[] =>
    Array.from({ length: 200 }, () => {
      world.answered(world.write(world.leader, put('a')));
      const { members } = world.host(asked).status();
      return Math.max(...members.map(({ lag }) => lag));
    });
  expect(Math.max(...lagsAfterWrites())).toBeLessThanOrEqual(1);
  world.replica(other).crash();
  world.runMs(2_000);
  expect(lagsAfterWrites().at(-1)).toBeGreaterThan(190);
});

test('the leader has no lag, however late its status arrives', () => {
  const world = new CalmWorld().start();
  const { followers, leader } = world;
  const asked = world.host(followers[0] ?? 0);
  world.runMs(500);
  const old = world.sent.findLast(
    ({ from, message }) => from === leader && message.type === 'status',
  );
  for (let left = 20; left > 0; left -= 1) world.answered(world.write(leader, put('a')));
  world.runMs(500);
  asked.peers.onMessage(leader, old?.message ?? assert.fail(), NO_KNOWN_WRITES);
  world.runMs(0.1);
  expect(asked.status().members[leader - 1]).toMatchObject({ appliedUpTo: 1, lag: 0 });
});
