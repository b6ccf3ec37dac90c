/** A command changes the times of leases together with whatever else it changes, or not at all. */
import { expect, test } from 'vitest';
import { applyCommand } from '../../../src/kv/apply-command.ts';
import { MAX_DEFERRED_ANSWERS } from '../../../src/kv/deferred-writes.ts';
import { HASH_BYTES } from '../../../src/kv/idempotency.ts';
import { NO_TIMERS } from '../../../src/kv/leases/lease-timers.ts';
import { leaseKey, lockKey } from '../../../src/kv/leases/lease-records.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import { NEWEST_LEVEL } from '../../../src/paxos/cluster-level.ts';
import { DEFAULT_REPLICA_LIMITS, type ReplicaLimits } from '../../../src/replica/limits.ts';
import type { WriteOutcome } from '../../../src/replica/outcomes.ts';
import { contextAt } from '../../kv/store.ts';
import { CalmWorld, Pending } from '../calm-world.ts';
import { put, puts, replicaAt } from '../engine-applier.ts';

const TTL_MS = 2_000;
const GRANT = { type: 'leaseGrant', ttlMs: TTL_MS, lease: 1 } as const;
const RENEW = { type: 'leaseRenew', lease: 1 } as const;
const ACQUIRE = { type: 'lockAcquire', name: 'job', ttlMs: TTL_MS, waitMs: 60_000 } as const;

function alone(limits: Partial<ReplicaLimits> = {}) {
  const world = new CalmWorld(1, limits).start();
  const write = (operation: Operation, key?: string): string => {
    const pending = new Pending<WriteOutcome>();
    const idempotency = key === undefined ? undefined : { key, hash: new Uint8Array(HASH_BYTES) };
    world.host(1).write(operation, { deadlineMs: 1_000, idempotency }, (to) => pending.settle(to));
    world.answered(pending);
    return pending.answer.type === 'applied' ? pending.answer.answer.type : pending.answer.reason;
  };
  /** For how many whole seconds from now the record stays. */
  const secondsLeft = (key: string): number => {
    const sinceMs = world.time.nowMs();
    world.until(() => world.store(1).item(key) === undefined, 'end');
    return Math.round((world.time.nowMs() - sinceMs) / 1_000);
  };
  return { world, write, secondsLeft };
}

test('a lock that was taken with an idempotency key ends', () => {
  const { secondsLeft, write } = alone();
  expect(write(ACQUIRE, 'once')).toBe('lockHeld');
  expect(secondsLeft(lockKey('job'))).toBe(2);
});

test.each([
  ['extends its lease', 1, 'leaseRenewed', 2],
  ['changes nothing if its response has no room', 0, 'onceFull', 1],
])('a renewal with an idempotency key %s', (_, entries, answer, seconds) => {
  const idempotency = { ...DEFAULT_REPLICA_LIMITS.idempotency, entries };
  const { secondsLeft, world, write } = alone({ idempotency });
  write(GRANT);
  world.runMs(1_000);
  expect(write(RENEW, 'once')).toBe(answer);
  expect(secondsLeft(leaseKey(1))).toBe(seconds);
});

test.each([
  ['is the last that waits for a revision', MAX_DEFERRED_ANSWERS - 1, 0],
  ['makes a revision', MAX_DEFERRED_ANSWERS, 1],
])('a renewal extends its lease if its response %s', (_, waiting, revisions) => {
  const { secondsLeft, world, write } = alone();
  write(GRANT);
  const { revision } = world.store(1);
  for (let at = 0; at < waiting; at += 1) write(RENEW, `earlier ${at}`);
  world.runMs(1_000);
  expect(write(RENEW, 'once')).toBe('leaseRenewed');
  expect(world.store(1).revision - revision).toBe(revisions);
  expect(secondsLeft(leaseKey(1))).toBe(2);
});

test('a renewal lasts although another command follows it in its slot', async () => {
  const { apply, clock, store } = await replicaAt(NEWEST_LEVEL);
  await apply(GRANT);
  clock.timeMs = 1_000;
  await apply(RENEW, put('brief', { type: 'ttl', ttlMs: TTL_MS }), put('plain'));
  expect(store.timers.get(1)?.untilMs).toBe(1_000 + TTL_MS);
});

test('a key under a quota ends', () => {
  const { secondsLeft, write } = alone();
  write({ type: 'quotaSet', prefix: 'team/', maxKeys: 5, maxBytes: undefined });
  write(put('team/a', { type: 'ttl', ttlMs: TTL_MS }));
  expect(secondsLeft('team/a')).toBe(2);
});

test('a lock ends that was passed on while its keys left a quota', () => {
  const { secondsLeft, write } = alone();
  write({ type: 'quotaSet', prefix: 'team/', maxKeys: 5, maxBytes: undefined });
  expect([write(ACQUIRE), write(ACQUIRE)]).toEqual(['lockHeld', 'lockQueued']);
  expect(write(put('team/a', { type: 'lease', lease: 1 }))).toBe('put');
  expect(write({ type: 'leaseRevoke', lease: 1 })).toBe('leaseRevoked');
  expect(secondsLeft(lockKey('job'))).toBe(2);
});

test.each([
  ['at once', 2],
  ['in steps', 3],
])('a lease whose keys are deleted %s keeps no timer', async (_, keys) => {
  const { apply, store } = await replicaAt(NEWEST_LEVEL, 2);
  await apply(GRANT, ...puts(keys, () => ({ type: 'lease', lease: 1 })));
  expect(store.timers.size).toBe(1);
  await apply({ type: 'leaseRevoke', lease: 1 });
  expect(store.timers.size).toBe(0);
});

test('the timer of a lease that a recovery has lost goes when it is due', () => {
  const timer = { lease: 1, untilMs: 0, renewals: 0 };
  const view = { item: () => undefined, scan: () => [], timers: NO_TIMERS.with(timer) };
  const context = contextAt(1);
  const operation = { type: 'expire', ballot: context.ballot, leases: [timer], keys: [] } as const;
  expect(applyCommand(view, { operation }, context, DEFAULT_REPLICA_LIMITS).timers?.size).toBe(0);
});
