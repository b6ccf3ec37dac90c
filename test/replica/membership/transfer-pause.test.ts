/** How long a transfer of leadership pauses writes, in virtual time. */
import { expect, test } from 'vitest';
import type { WriteOutcome } from '../../../src/replica/outcomes.ts';
import { CalmWorld, put } from '../calm-world.ts';

const DISK_MS = 5;

/** The longest time without an applied write, while one write per ms arrives at a follower. */
function pauseMs(world: CalmWorld): number {
  const [successor = 0, other = 0] = world.followers;
  const answeredAtMs: number[] = [];
  const note = ({ type }: WriteOutcome): void => {
    if (type === 'applied') answeredAtMs.push(world.time.nowMs());
  };
  for (let ms = 0; ms < 100; ms += 1) {
    if (ms === 40) world.host(world.leader).transferLeadership(successor, () => undefined);
    world.host(other).write(put('key', 'value'), { deadlineMs: 1_000 }, note);
    world.runMs(1);
  }
  world.runMs(100);
  expect(world.leader).toBe(successor);
  expect(answeredAtMs).toHaveLength(100);
  return Math.max(...answeredAtMs.map((atMs, index) => atMs - (answeredAtMs[index - 1] ?? atMs)));
}

test('under load, writes pause for two syncs of the log', () => {
  // A simulated disk has one queue, so a flush of the state would pause writes by itself.
  const world = new CalmWorld(3, { flushMs: 60_000 }).start();
  world.network.calm([1, 2, 3]);
  world.network.lengthen([1, 2, 3], 0.25);
  for (const { disk } of world.replicas) {
    disk.heal();
    disk.calmMs = DISK_MS;
  }
  const pausesMs = Array.from({ length: 5 }, () => pauseMs(world));
  // The successor's `NOOP`, then the writes that were submitted again. Phase 1 would add two more.
  expect(Math.max(...pausesMs)).toBeLessThan(3 * DISK_MS);
});

test('a leader that has promised in advance still reports the ballot in which it leads', () => {
  const world = new CalmWorld().start();
  const { followers, leader } = world;
  const host = world.host(leader);
  const { ballot } = host.status();
  host.transferLeadership(followers[0] ?? 0, () => undefined);
  world.write(leader, put('key', 'value'));
  world.until(() => host.replica?.core.acceptor.promised.leader !== leader, 'a promise');
  expect(host.status()).toMatchObject({ role: 'leader', ballot });
});
