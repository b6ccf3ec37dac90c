/**
 * The workload reports leases and locks that expire too early, or never.
 */
import { expect, test } from 'vitest';
import { locksWorkload } from '../harness/torture/workloads/locks.ts';
import { USUAL_PACE } from '../harness/torture/workloads/pace.ts';
import { storedLease } from '../../src/kv/leases/lease-draft.ts';
import { memoryRun, type MemoryRun } from '../harness/torture/tests/workloads/memory-run.ts';

const EVENTS = 1_500;
const SPEED = 3;
const END_LIMIT_MS = 200;

async function firstFinding(one: MemoryRun): Promise<string | undefined> {
  const workload = locksWorkload();
  await one.run(workload, EVENTS);
  const [check] = workload.check(one.recorder.events, true);
  return check?.findings[0]?.text;
}

test('reports a lease that expires after three quarters of its time', async () => {
  const one = await memoryRun([], SPEED);
  const { replica } = one;
  const write = replica.write.bind(replica);
  replica.write = (operation, options, done) => {
    const isGrant = operation.type === 'leaseGrant';
    const ttlMs = isGrant ? Math.round(0.75 * operation.ttlMs) : 0;
    write(isGrant ? { ...operation, ttlMs } : operation, options, done);
  };
  expect(await firstFinding(one)).toMatch(/^early: lease/);
});

test('reports a renewal without effect', async () => {
  const one = await memoryRun([], SPEED);
  const { replica } = one;
  const write = replica.write.bind(replica);
  replica.write = (operation, options, done) => {
    if (operation.type === 'leaseRenew') {
      const { lease } = operation;
      const { revision } = replica.store;
      const ttlMs = storedLease(replica.store, lease)?.ttlMs;
      const answer = { type: 'leaseRenewed', lease, ttlMs: ttlMs ?? 0, revision } as const;
      if (ttlMs !== undefined) replica.plannedWrites.push({ type: 'applied', slot: 1, answer });
    }
    write(operation, options, done);
  };
  expect(await firstFinding(one)).toMatch(/^early: lease/);
});

test('reports leases and locks that never expire', async () => {
  const one = await memoryRun();
  one.replica.log.expire = () => undefined;
  const running = one.run(locksWorkload(USUAL_PACE, END_LIMIT_MS));
  await expect(running).rejects.toThrow(/^still there 200 ms after .*: lock .*, key /);
});

test('reports keys that outlive their lease', async () => {
  const one = await memoryRun();
  const { store } = one.replica;
  const applySteps = store.applySteps.bind(store);
  store.applySteps = (change) => {
    const revisions = change.revisions.map(({ revision, writes }) => ({
      revision,
      writes: [...writes].filter(({ isExpired }) => isExpired !== true),
    }));
    return applySteps({ ...change, revisions });
  };
  const running = one.run(locksWorkload(USUAL_PACE, END_LIMIT_MS));
  await expect(running).rejects.toThrow(/^still there 200 ms after [^,]*: key /);
});
