/** On steady links of any length, a linearizable read takes about as long as a write. */
import { describe, expect, test } from 'vitest';
import { DEFAULT_CORE_LIMITS } from '../../../src/paxos/core-limits.ts';
import { CalmWorld, type Pending, put } from '../calm-world.ts';

const LONG_MS = 120_000;

describe.each([3, 5])('%i replicas', (replicas) => {
  test.each([2, 60, 300, 800, 3_300, 8_000])('with a round trip of %i ms', (roundTripMs) => {
    // As the manual says, the leader timeout is raised above the round trip.
    const leaderTimeoutTicks = Math.max(30, Math.ceil((1.25 * roundTripMs) / 10));
    const core = { ...DEFAULT_CORE_LIMITS, leaderTimeoutTicks };
    const world = new CalmWorld(replicas, { core, maxTimeoutFactor: 1 });
    const ids = world.replicas.map(({ id }) => id);
    world.network.calm(ids);
    world.network.lengthen(ids, roundTripMs / 2);
    for (const replica of world.replicas) replica.start();
    world.untilReady(ids, LONG_MS);
    world.runMs(4 * roundTripMs + 1_000);
    const slowestMs = (send: () => Pending<{ readonly type: string }>): number => {
      const times = Array.from({ length: 4 }, () => {
        const [sinceMs, pending] = [world.time.nowMs(), send()];
        world.until(() => pending.answers.length > 0, 'an answer', LONG_MS);
        expect(pending.answer.type).toMatch(/applied|granted/);
        return world.time.nowMs() - sinceMs;
      });
      return Math.max(...times);
    };
    for (const at of [world.leader, world.followers[0] ?? 0]) {
      const writeMs = slowestMs(() => world.write(at, put('a'), LONG_MS));
      const readMs = slowestMs(() => world.read(at, { deadlineMs: LONG_MS }));
      expect(readMs, `at replica ${at}`).toBeLessThan(1.1 * writeMs + 10);
    }
    world.runMs(10_000);
    expect(ids.flatMap((id) => world.host(id).status().reasons)).toEqual([]);
  });
});

test('a lost answer is asked for again soon, however long the election timeout has grown', () => {
  const world = new CalmWorld().start();
  const [leader, follower = 0] = [world.leader, ...world.followers];
  world.replica(follower).pause(2_000);
  world.runMs(2_100);
  expect(world.host(follower).briefStatus()?.extraTimeoutMs).toBeGreaterThan(1_000);
  const link = world.network.link(leader, follower);
  link.mutedType = 'readIndexed';
  const read = world.read(follower, { deadlineMs: 500 });
  world.runMs(20);
  link.mutedType = undefined;
  expect(world.answered(read)).toMatchObject([{ type: 'granted' }]);
});
