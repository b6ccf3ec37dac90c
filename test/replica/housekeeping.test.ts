/** Even without a rest, an idle replica wakes up rarely, and still reacts in time. */
import { expect, test, vi } from 'vitest';
import { DEFAULT_REPLICA_LIMITS, type ReplicaLimits } from '../../src/replica/limits.ts';
import { CalmWorld, put } from './calm-world.ts';

/** By then, everything that follows a start is done. */
const SETTLED_MS = 3_000;
const { core, tickMs } = DEFAULT_REPLICA_LIMITS;

function idleWorld(limits: Partial<ReplicaLimits> = {}): CalmWorld {
  const world = new CalmWorld(3, { restMs: 0, ...limits }).start();
  world.runMs(SETTLED_MS);
  return world;
}

test('three idle replicas send their heartbeats and do little else', () => {
  const world = idleWorld();
  const [events, sent] = [world.time.events, world.sent.length];
  world.runMs(1_000);
  const messages = world.sent.slice(sent);
  const heartbeats = messages.filter(({ message }) => message.type === 'heartbeat');
  expect(heartbeats.length).toBeGreaterThanOrEqual(38);
  expect(heartbeats.length).toBeLessThanOrEqual(42);
  expect(messages.length).toBeLessThan(110);
  // 300 separate ticks alone would take 600 events: a timer and a turn of the loop for each.
  expect(world.time.events - events).toBeLessThan(300);
});

test('a leader becomes idle again no matter at which tick its work ends', () => {
  const world = idleWorld();
  for (let busyMs = tickMs; busyMs <= 2 * core.heartbeatTicks * tickMs; busyMs += tickMs) {
    const untilMs = world.time.nowMs() + busyMs;
    while (world.time.nowMs() < untilMs) world.answered(world.write(world.leader, put('a')));
    world.runMs(SETTLED_MS);
    const { events } = world.time;
    world.runMs(1_000);
    expect(world.time.events - events).toBeLessThan(300);
  }
});

/** Counts how often the replicas do their periodic work during `run`. */
function choresIn(world: CalmWorld, run: () => void): number {
  const ticks = world.replicas.map(({ id }) => {
    const { replica } = world.host(id);
    if (replica === undefined) throw new Error(`replica ${id} has no state`);
    return vi.spyOn(replica.peers, 'tick');
  });
  run();
  const count = ticks.reduce((sum, spy) => sum + spy.mock.calls.length, 0);
  for (const spy of ticks) spy.mockRestore();
  return count;
}

test.for([
  { role: 'leader', what: 'puts', operation: put('a') },
  { role: 'follower', what: 'puts', operation: put('a') },
  { role: 'follower', what: 'renewals', operation: { type: 'leaseRenew', lease: 1 } as const },
])('five $what a second at the $role start no fast timer', ({ operation, role }) => {
  const world = idleWorld();
  world.answered(world.write(world.leader, { type: 'leaseGrant', ttlMs: 60_000 }));
  world.runMs(SETTLED_MS);
  const at = role === 'leader' ? world.leader : (world.followers[0] ?? 0);
  const chores = choresIn(world, () => {
    for (let writes = 0; writes < 5; writes += 1) {
      const written = world.write(at, operation);
      world.runMs(203);
      expect(written.answer.type).toBe('applied');
    }
  });
  // Heartbeats account for 60. Three fast timers would make it 300.
  expect(chores).toBeLessThan(90);
});

test('an idle follower votes without a tick', () => {
  const world = idleWorld();
  world.network.calm(world.replicas.map(({ id }) => id));
  const sent = world.sent.length;
  const isBeaten = (): boolean =>
    world.sent.slice(sent).some(({ message }) => message.type === 'heartbeat');
  world.until(isBeaten, 'a heartbeat');
  world.runMs(2 * tickMs);
  const chores = choresIn(world, () => world.answered(world.write(world.leader, put('a'))));
  expect(chores).toBe(0);
});

test('a request that is stuck has every tick, and so does a stream of requests', () => {
  const world = idleWorld();
  const { followers, leader } = world;
  const stream = choresIn(world, () => {
    const untilMs = world.time.nowMs() + 20 * tickMs;
    while (world.time.nowMs() < untilMs) world.answered(world.write(leader, put('a')));
  });
  expect(stream).toBeGreaterThanOrEqual(3 * 18);
  world.runMs(SETTLED_MS);
  for (const id of followers) world.replica(id).standStill(Number.POSITIVE_INFINITY);
  world.read(leader);
  expect(choresIn(world, () => world.runMs(4.5 * tickMs))).toBeGreaterThanOrEqual(4);
});

test('a write does not make followers give up on their leader early', () => {
  const timeoutMs = core.leaderTimeoutTicks * tickMs;
  // The write comes at each moment between two heartbeats.
  for (let afterMs = 0; afterMs < core.heartbeatTicks * tickMs; afterMs += tickMs) {
    const world = idleWorld();
    const { leader } = world;
    world.runMs(afterMs);
    const sinceMs = world.time.nowMs();
    world.answered(world.write(leader, put('a')));
    world.replica(leader).standStill(Number.POSITIVE_INFINITY);
    const sent = world.sent.length;
    const isAsked = (): boolean =>
      world.sent.slice(sent).some(({ message }) => message.type === 'checkCampaign');
    world.until(isAsked, 'a pre-vote');
    expect(world.time.nowMs() - sinceMs).toBeGreaterThanOrEqual(timeoutMs - tickMs);
  }
});

test('idle followers replace a silent leader as quickly as busy ones', () => {
  const world = idleWorld();
  const { followers, leader } = world;
  const sinceMs = world.time.nowMs();
  world.replica(leader).standStill(Number.POSITIVE_INFINITY);
  const isReplaced = (): boolean =>
    followers.some((id) => world.host(id).status().role === 'leader');
  world.until(isReplaced, 'another leader');
  const timeoutMs = core.leaderTimeoutTicks * tickMs;
  const tookMs = world.time.nowMs() - sinceMs;
  expect(tookMs).toBeGreaterThan(timeoutMs / 2);
  expect(tookMs).toBeLessThan(2 * timeoutMs + 100);
});

test('replicas that were suspended for longer than the leader timeout keep their leader', () => {
  // With so few heartbeats per timeout, it matters which ticks are counted.
  const world = idleWorld({ core: { ...core, leaderTimeoutTicks: 3 * core.heartbeatTicks } });
  const { leader } = world;
  const [near = 0, far = 0] = world.followers;
  // The follower that cannot hear the leader sends messages to the other one, which ticks for them.
  world.network.cut([
    [leader, far],
    [far, leader],
  ]);
  const sent = world.sent.length;
  for (let sleptMs = 50; sleptMs <= 350; sleptMs += 10) {
    for (const replica of world.replicas) replica.pause(sleptMs);
    // The next pause begins at another moment between two heartbeats.
    world.runMs(sleptMs + 1_003);
  }
  const asked = world.sent
    .slice(sent)
    .filter(({ from, message }) => from === near && message.type === 'checkCampaign');
  expect(asked).toEqual([]);
});

test('the first write after an idle time reaches all replicas within a heartbeat', () => {
  const world = idleWorld();
  const [follower = 0] = world.followers;
  const [outcome] = world.answered(world.write(follower, put('a')));
  expect(outcome?.type).toBe('applied');
  world.runMs((core.heartbeatTicks + 2) * tickMs);
  for (const { id } of world.replicas) expect(world.store(id).item('a')).toBeDefined();
});
