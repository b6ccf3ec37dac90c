/** A stream of lease renewals shares slots, and delays nothing else. */
import { expect, test } from 'vitest';
import type { Operation } from '../../../src/kv/operation.ts';
import { CalmWorld, put } from '../calm-world.ts';

const RENEW: Operation = { type: 'leaseRenew', lease: 1 };

function withLease(ttlMs: number): CalmWorld {
  const world = new CalmWorld(3).start();
  world.answered(world.write(world.leader, { type: 'leaseGrant', ttlMs }));
  // A heartbeat tells the followers of the lease.
  world.runMs(100);
  return world;
}

/** Sends a renewal every millisecond. */
function stream(world: CalmWorld, at: number, length: number) {
  return Array.from({ length }, () => {
    world.runMs(1);
    return world.write(at, RENEW);
  });
}

function slotsOf100(ttlMs: number, at: number): number {
  const world = withLease(ttlMs);
  const outcomes = world.answered(...stream(world, at, 100));
  for (const outcome of outcomes)
    expect(outcome).toMatchObject({ answer: { type: 'leaseRenewed' } });
  return new Set(outcomes.map((outcome) => outcome.type === 'applied' && outcome.slot)).size;
}

function msOf(world: CalmWorld, operation: Operation): number {
  const startMs = world.time.nowMs();
  world.answered(world.write(world.leader, operation));
  return world.time.nowMs() - startMs;
}

test.each([1, 2, 3])('at replica %i, renewals share slots unless their lease is short', (id) => {
  expect(slotsOf100(10_000, id)).toBeLessThan(15);
  expect(slotsOf100(500, id)).toBeGreaterThan(50);
});

test('one renewal after another does not wait, and neither does a put behind a stream', () => {
  const world = withLease(10_000);
  for (let n = 0; n < 5; n += 1) expect(msOf(world, RENEW)).toBeLessThan(10);
  stream(world, world.leader, 10);
  expect(msOf(world, put('a'))).toBeLessThan(10);
});
