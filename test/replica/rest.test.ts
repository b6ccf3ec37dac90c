/** A cluster rests while nothing is stuck, and no client pays for that. */
import { describe, expect, test } from 'vitest';
import type { ReplicaId } from '../../src/paxos/ballot.ts';
import { DEFAULT_REPLICA_LIMITS, type ReplicaLimits } from '../../src/replica/limits.ts';
import { CalmWorld, put } from './calm-world.ts';
import { EXPIRING } from './expiring.ts';

const { core, restMs } = DEFAULT_REPLICA_LIMITS;
const SETTLED_MS = 3_000;
/** Moments within a rest. */
const PHASES_MS = [3, 130, 470, 810, 990];
const FAILOVERS = 12;

function idleWorld(limits: Partial<ReplicaLimits> = {}, networkMs = 1, size = 3): CalmWorld {
  const world = new CalmWorld(size, limits, 0, undefined, { networkMs }).start();
  world.runMs(SETTLED_MS);
  return world;
}

function resting(world: CalmWorld): ReplicaId[] {
  return world.replicas.filter(({ host }) => host?.replica?.isResting).map(({ id }) => id);
}

function sentIn(world: CalmWorld, ms: number): string[] {
  const before = world.sent.length;
  world.runMs(ms);
  return world.sent.slice(before).map(({ message }) => message.type);
}

function isolate(world: CalmWorld, id: ReplicaId): void {
  const others = world.replicas.map((one) => one.id).filter((other) => other !== id);
  world.network.cut(others.flatMap((other) => [[id, other] as const, [other, id] as const]));
}

const FAULTS: Record<string, (world: CalmWorld, id: ReplicaId) => void> = {
  killed: (world, id) => world.replica(id).crash('kill'),
  frozen: (world, id) => world.replica(id).pause(Infinity),
  'cut off': isolate,
};

function firstFollower(world: CalmWorld): ReplicaId {
  return Math.min(...world.followers);
}

describe('a resting cluster', () => {
  test('sends one heartbeat a second', () => {
    const world = idleWorld();
    const { events } = world.time;
    const sent = sentIn(world, 10 * restMs);
    expect(resting(world)).toEqual([1, 2, 3]);
    expect(sent.filter((type) => type === 'heartbeat')).toHaveLength(20);
    expect(new Set(sent)).toEqual(new Set(['heartbeat', 'heard', 'status']));
    expect(world.time.events - events).toBeLessThan(500);
  });

  test('serves writes and reads without waking, and followers learn of a write soon', () => {
    const world = idleWorld();
    const before = world.sent.length;
    for (const { id } of world.replicas) {
      world.answered(world.write(id, put('a')));
      world.runMs(80);
      const revisions = world.replicas.map(({ host }) => host?.revision);
      expect(new Set(revisions).size).toBe(1);
      expect(world.answered(world.read(id))).toMatchObject([{ type: 'granted' }]);
      world.runMs(300);
    }
    expect(world.sent.slice(before).filter(({ message }) => message.type === 'wake')).toEqual([]);
    expect(resting(world)).toEqual([1, 2, 3]);
  });

  test('keeps its leader when only the link to one follower is cut', () => {
    const world = idleWorld();
    const [leader, follower] = [world.leader, firstFollower(world)];
    world.network.cut([[leader, follower] as const, [follower, leader] as const]);
    world.write(follower, put('a'));
    expect(sentIn(world, 10_000)).not.toContain('prepare');
    expect(world.leader).toBe(leader);
  });

  test('learns from stalls that its clients notice, and keeps a slow leader', () => {
    const world = idleWorld();
    const { campaigns } = world.ghost;
    for (const stallMs of [200, 400, 800, 1_500]) {
      world.replica(world.leader).pause(stallMs);
      world.answered(world.write(firstFollower(world), put('a')));
      world.runMs(1_200);
    }
    expect(world.ghost.campaigns).toBe(campaigns);
  });

  test('rests while a follower is down, and takes it back at once', () => {
    const world = idleWorld();
    const follower = firstFollower(world);
    world.replica(follower).crash('kill');
    world.answered(world.write(world.leader, put('a')));
    world.runMs(5_000);
    expect(resting(world)).toHaveLength(2);
    world.replica(follower).start();
    world.untilReady([follower], 400);
  });
});

describe.for(Object.entries(FAULTS))('a leader that is %s in a rest', ([, strike]) => {
  const REQUESTS = {
    applied: (world: CalmWorld, at: ReplicaId) => world.write(at, put('a'), 5_000),
    granted: (world: CalmWorld, at: ReplicaId) => world.read(at, { deadlineMs: 5_000 }),
  };

  test.for([
    { type: 'applied', size: 3, networkMs: 1 },
    { type: 'granted', size: 5, networkMs: 1 },
    { type: 'granted', size: 3, networkMs: 25 },
  ] as const)(
    'delays a request by at most a quarter more: $type, $size replicas, $networkMs ms apart',
    ({ networkMs, size, type }) => {
      const meanWaitMs = (limits: Partial<ReplicaLimits>): number => {
        const world = idleWorld(limits, networkMs, size);
        let waitedMs = 0;
        for (let round = 0; round < FAILOVERS; round += 1) {
          const [leader, at] = [world.replica(world.leader), firstFollower(world)];
          strike(world, leader.id);
          const sinceMs = world.time.nowMs();
          expect(world.answered<unknown>(REQUESTS[type](world, at))).toMatchObject([{ type }]);
          waitedMs += world.time.nowMs() - sinceMs;
          world.network.cut([]);
          if (leader.host === undefined) leader.start();
          else leader.wake();
          world.runMs(2 * SETTLED_MS + 83 * round);
        }
        expect(resting(world)).toHaveLength(limits.restMs === 0 ? 0 : size);
        return waitedMs / FAILOVERS;
      };
      expect(meanWaitMs({})).toBeLessThanOrEqual(1.25 * meanWaitMs({ restMs: 0 }));
    },
  );

  test('is replaced although no client asks', () => {
    const world = idleWorld();
    const { followers } = world;
    strike(world, world.leader);
    const leads = (id: ReplicaId): boolean => world.host(id).status().role === 'leader';
    world.runMs(restMs + 600);
    expect(followers.filter(leads)).toHaveLength(1);
  });

  test.for([400, 2_000, 10_000])('delays the end of a lease of %i ms by little', (ttlMs) => {
    const lifeMs = (limits: Partial<ReplicaLimits>): number => {
      const world = idleWorld(limits);
      const at = firstFollower(world);
      const sinceMs = world.time.nowMs();
      world.answered(world.write(at, { type: 'leaseGrant', ttlMs }));
      world.runMs(ttlMs / 2);
      strike(world, world.leader);
      world.until(() => world.store(at).timers.size === 0, 'expiry', 20_000);
      return world.time.nowMs() - sinceMs;
    };
    expect(lifeMs({})).toBeGreaterThanOrEqual(ttlMs);
    expect(lifeMs({})).toBeLessThanOrEqual(1.25 * lifeMs({ restMs: 0 }));
  });
});

test.for(Object.entries(FAULTS))('a follower that is %s shows within 3 s', ([, strike]) => {
  const world = idleWorld();
  const [failed = 0, other = 0] = world.followers;
  const watchers = [world.leader, other];
  strike(world, failed);
  const reaches = (at: ReplicaId, id: ReplicaId): boolean =>
    world.host(at).replica?.peers.isReachable(id) === true;
  world.until(() => !watchers.some((at) => reaches(at, failed)), 'alarm', 2_000);
  for (let ms = 0; ms < 5_000; ms += 50) {
    world.runMs(50);
    expect([reaches(other, world.leader), reaches(world.leader, other)]).toEqual([true, true]);
  }
});

describe.for(Object.entries(EXPIRING))('in a rest, %s', ([, make]) => {
  test.for([30, 700, 2_500])('ends on time after %i ms', (ttlMs) => {
    const world = idleWorld();
    const hasEnded = make(world, firstFollower(world), ttlMs);
    const madeMs = world.time.nowMs();
    world.until(hasEnded, 'expiry');
    // Its time began when the leader proposed it.
    expect(world.time.nowMs() - madeMs).toBeGreaterThanOrEqual(ttlMs - 5);
    expect(world.time.nowMs() - madeMs).toBeLessThan(ttlMs + 125);
  });

  test('loses at most a quarter of what is left of its time if the leader fails', () => {
    const world = idleWorld();
    const hasEnded = make(world, firstFollower(world), 3_000);
    const endMs = world.time.nowMs() + 3_000;
    let seen = world.sent.length;
    const shares: number[] = [];
    world.until(() => {
      for (const { message } of world.sent.slice(seen)) {
        if (message.type === 'heartbeat' && message.restMs !== undefined)
          shares.push(message.restMs / (endMs - world.time.nowMs()));
      }
      seen = world.sent.length;
      return world.time.nowMs() > endMs - 50 || hasEnded();
    }, 'expiry');
    expect(Math.max(...shares)).toBeCloseTo(1 / 4, 1);
  });
});

test.for(['leader', 'follower'])('a %s that is cut off notices it within a rest', (role) => {
  const world = idleWorld();
  const id = role === 'leader' ? world.leader : firstFollower(world);
  isolate(world, id);
  world.runMs(restMs + 700);
  expect(world.host(id).leader()).toBeUndefined();
});

describe('local reads', () => {
  const LOCAL = { consistency: 'local', maxStalenessMs: 200 } as const;

  test.for(PHASES_MS)('keep their bound %i ms into a rest, and end it', (phaseMs) => {
    const world = idleWorld();
    world.runMs(phaseMs);
    for (let round = 0; round < 30; round += 1) {
      for (const grant of world.answered(...world.followers.map((id) => world.read(id, LOCAL)))) {
        expect(grant).toMatchObject({ type: 'granted', consistency: 'local' });
        expect(grant.type === 'granted' && grant.stalenessMs).toBeLessThanOrEqual(200);
      }
      world.runMs(round < 15 ? 10 : 1_000);
    }
    expect(resting(world)).toEqual([]);
    world.runMs(12 * restMs);
    expect(resting(world)).toEqual([1, 2, 3]);
  });

  test('are still served by a replica that is cut off, with their real staleness', () => {
    const world = idleWorld();
    const id = firstFollower(world);
    isolate(world, id);
    world.runMs(500);
    const [grant] = world.answered(world.read(id, LOCAL));
    expect(grant?.type === 'granted' && grant.stalenessMs).toBeGreaterThanOrEqual(500);
  });
});

test('the priority of a member without a vote keeps nobody awake', () => {
  const world = new CalmWorld(3, {}, 1).start();
  world.add(4, 'nonVoting');
  world.untilReady([4]);
  expect(world.order({ type: 'priority', id: 4, priority: 1 }).type).toBe('changed');
  world.runMs(SETTLED_MS);
  expect(resting(world)).toEqual([1, 2, 3, 4]);
});

test('with read leases nobody rests', () => {
  expect(resting(idleWorld({ core: { ...core, leaseGrantMs: 300 } }))).toEqual([]);
  const world = idleWorld();
  const holder = firstFollower(world);
  world.changeMembers((id) => (id === holder ? { readLeaseMs: 1_000 } : {}));
  world.runMs(SETTLED_MS);
  expect(resting(world)).toEqual([]);
});
