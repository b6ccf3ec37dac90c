/**
 * Lease reads are answered at once by a leader that holds a read lease, and else are linearizable.
 */
import { expect, test } from 'vitest';
import { DEFAULT_CORE_LIMITS } from '../../../src/paxos/core-limits.ts';
import type { ReplicaId } from '../../../src/paxos/ballot.ts';
import { CalmWorld, put } from '../calm-world.ts';

const GRANT_MS = 300;
const LEASE_MS = 255;
const CORE = { ...DEFAULT_CORE_LIMITS, leaseGrantMs: GRANT_MS, leaseDriftPerMille: 50 };

function start(): CalmWorld {
  const world = new CalmWorld(3, { core: CORE }).start();
  world.until(() => isHeld(world, world.leader), 'a lease');
  return world;
}

function isHeld(world: CalmWorld, id: ReplicaId): boolean {
  return world.host(id).replica?.requests.readLease.isHeld ?? false;
}

/** The consistency of an answer that comes at once; `none` if the read has to wait. */
function levelNow(world: CalmWorld, id: ReplicaId, minRevision = 0): string {
  const [grant] = world.read(id, { consistency: 'lease', minRevision }).answers;
  return grant?.type === 'granted' ? grant.consistency : 'none';
}

function levelLater(world: CalmWorld, id: ReplicaId, minRevision = 0): string {
  const [grant] = world.answered(world.read(id, { consistency: 'lease', minRevision }));
  return grant?.type === 'granted' ? grant.consistency : `${grant?.reason}`;
}

function cutOff(world: CalmWorld, id: ReplicaId): void {
  const others = world.replicas.map((replica) => replica.id).filter((other) => other !== id);
  world.network.cut(others.flatMap((other) => [[id, other] as const, [other, id] as const]));
}

test('the leader answers at once, and includes every acknowledged write', () => {
  const world = start();
  const { leader } = world;
  const [written] = world.answered(world.write(leader, put('a')));
  if (written?.type !== 'applied') throw new Error('not applied');
  const [grant] = world.read(leader, { consistency: 'lease' }).answers;
  expect(grant).toEqual({
    type: 'granted',
    store: world.store(leader),
    consistency: 'lease',
    readIndex: written.slot,
    revision: written.answer.revision,
    stalenessMs: 0,
  });
});

test('a lease read is linearizable at a follower, or if leases are off', () => {
  const world = start();
  const [follower = 0] = world.followers;
  expect(levelNow(world, follower)).toBe('none');
  expect(levelLater(world, follower)).toBe('linearizable');
  const off = new CalmWorld(3).start();
  expect(levelNow(off, off.leader)).toBe('none');
  expect(levelLater(off, off.leader)).toBe('linearizable');
  expect(off.sent.some(({ message }) => 'sentAtMs' in message || 'lease' in message)).toBe(false);
});

test('a lease read waits for a minimum revision that does not exist yet', () => {
  const world = start();
  const { leader } = world;
  const next = world.host(leader).revision + 1;
  const pending = world.read(leader, { consistency: 'lease', minRevision: next });
  expect(pending.answers).toEqual([]);
  world.answered(world.write(leader, put('a')));
  const [grant] = world.answered(pending);
  expect(grant).toMatchObject({ type: 'granted', consistency: 'linearizable', revision: next });
});

test('a leader that is cut off stops answering when its lease has expired', () => {
  const world = start();
  const { leader } = world;
  cutOff(world, leader);
  world.runMs(LEASE_MS / 2);
  expect(levelNow(world, leader)).toBe('lease');
  world.runMs(LEASE_MS / 2);
  expect(levelNow(world, leader)).toBe('none');
  expect(world.host(leader).status().role).toBe('leader');
});

test('after a long suspension, the leader answers only with a new lease', () => {
  const world = start();
  const { leader } = world;
  const replica = world.replica(leader);
  cutOff(world, leader);
  const shownMs = replica.clock.nowMs();
  replica.standStill(2 * GRANT_MS);
  world.runMs(2 * GRANT_MS);
  // The monotonic clock did not advance during the suspension.
  expect(replica.clock.nowMs()).toBe(shownMs);
  expect(levelNow(world, leader)).toBe('none');
  world.runMs(20);
  expect(levelNow(world, leader)).toBe('none');
});

test('setting the wall clock ends a lease for a moment at most', () => {
  const world = start();
  const { leader } = world;
  world.runMs(50);
  world.replica(leader).clock.setWall(-10_000);
  expect(levelNow(world, leader)).toBe('lease');
  world.runMs(50);
  world.replica(leader).clock.setWall(10_000);
  expect(levelNow(world, leader)).toBe('none');
  expect(levelLater(world, leader)).toBe('linearizable');
  world.until(() => isHeld(world, leader), 'a lease');
});

test('after a transfer, the new leader gets a lease and the former one has none', () => {
  const world = start();
  const { leader } = world;
  const [next = 0] = world.followers;
  world.host(leader).transferLeadership(next, () => undefined);
  world.until(() => world.host(next).status().role === 'leader', 'a hand-over', GRANT_MS / 2);
  expect(isHeld(world, leader)).toBe(false);
  world.until(() => isHeld(world, next), 'a lease');
  expect(levelNow(world, next)).toBe('lease');
});

test('a new leader can only be elected when the lease of a crashed one has expired', () => {
  const world = start();
  const { leader } = world;
  const diedAtMs = world.time.nowMs();
  world.replica(leader).crash();
  const isLed = (): boolean => world.replicas.some(({ host }) => host?.status().role === 'leader');
  world.until(() => isLed(), 'another leader');
  // The last heartbeat may have been sent up to 50 ms before the crash.
  expect(world.time.nowMs() - diedAtMs).toBeGreaterThan(GRANT_MS - 60);
});
