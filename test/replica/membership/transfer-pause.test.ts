/** How long a transfer of leadership pauses writes, in virtual time. */
import { expect, test } from 'vitest';
import { median } from '../../../scripts/bench/latency.ts';
import { CalmWorld, put } from '../calm-world.ts';

const DISK_MS = 5;

/** The longest time without a response, while one write per ms arrives at a follower. */
function pauseMs(world: CalmWorld): number {
  const [successor = 0, other = 0] = world.followers;
  const answeredAtMs: number[] = [];
  const note = (): void => void answeredAtMs.push(world.time.nowMs());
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

function medianPauseMs(version?: string): number {
  const world = new CalmWorld(3, {}, 0, version, { diskMs: DISK_MS }).start();
  return median(Array.from({ length: 9 }, () => pauseMs(world)));
}

test('from level 4, the pause is much shorter, because phase 1 overlaps the last batch', () => {
  expect(medianPauseMs()).toBeLessThan((2 / 3) * medianPauseMs('0.3.0'));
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
