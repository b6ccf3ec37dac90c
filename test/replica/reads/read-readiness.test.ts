/** A replica is ready only while it can serve reads. The simulator's narrow links test the lag. */
import { expect, test } from 'vitest';
import { Outage } from '../../../src/api/outage.ts';
import { notice } from '../../../src/notices/notice.ts';
import { ReadReadiness } from '../../../src/replica/reads/read-readiness.ts';
import { CalmWorld } from '../calm-world.ts';

test('a follower that hears the leader but is not heard is not ready', () => {
  const world = new CalmWorld().start();
  const [follower = 0] = world.followers;
  const status = () => world.host(follower).status();
  world.network.cut([[follower, world.leader]]);
  world.runMs(20_000);
  expect(world.answered(world.read(follower))[0]?.type).toBe('refused');
  expect(status().reasons).toEqual([expect.stringContaining('the leader does not hear')]);
  world.network.cut([]);
  world.until(() => status().ready, 'readiness');
});

test('a follower stays ready between heartbeats that are seconds apart', () => {
  const world = new CalmWorld(3, { tickMs: 400 });
  for (const replica of world.replicas) replica.start();
  world.runMs(60_000);
  for (let sample = 0; sample < 50; sample += 1) {
    world.runMs(100);
    expect(world.followers.map((id) => world.host(id).status().reasons)).toEqual([[], []]);
  }
});

test.each([
  [500, undefined],
  [3_000, 'behind'],
])('a steady lag of %i ms gives a steady result', (lagMs, obstacle) => {
  const world = new CalmWorld().start();
  const core = world.host(world.followers[0] ?? 0).replica?.core;
  if (core === undefined) throw new Error('no follower runs');
  const readiness = new ReadReadiness(10);
  const seen = new Set<unknown>();
  for (let nowMs = 0; nowMs < 20_000; nowMs += 100) {
    core.reads.known = { atMs: nowMs, upTo: 0 };
    core.learner.announced = { ...core.learner.announced, upTo: nowMs + lagMs };
    core.learner.appliedUpTo = nowMs;
    const result = readiness.check(core, nowMs, 0);
    if (nowMs >= 1_000) seen.add(result);
  }
  expect([...seen]).toEqual([obstacle]);
});

test('a leader is not ready while one slot takes long to apply', () => {
  const world = new CalmWorld().start();
  const core = world.host(world.leader).replica?.core;
  if (core === undefined) throw new Error('no leader runs');
  const readiness = new ReadReadiness(10);
  core.learner.chosenUpTo += 1;
  const obstacles = [0, 2_000, 2_001].map((nowMs) => readiness.check(core, nowMs, 0));
  core.learner.appliedUpTo = core.learner.chosenUpTo;
  obstacles.push(readiness.check(core, 2_002, 0));
  expect(obstacles).toEqual([undefined, undefined, 'behind', undefined]);
});

test.each([
  ['leader', false],
  ['follower', true],
] as const)('a %s that is busy applying sends its watches away: %s', (role, isOn) => {
  const world = new CalmWorld().start();
  const reasonCodes = [notice('catching_up', { slot: 1, goal: 2 })];
  const status = { ...world.host(world.leader).status(), ready: false, role, reasonCodes };
  const outage = new Outage({ status: () => status });
  for (let second = 0; second < 5; second += 1) outage.check();
  expect(outage.isOn).toBe(isOn);
});
