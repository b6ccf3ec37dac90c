import { expect, test, vi } from 'vitest';
import type { Operation } from '../../../src/kv/operation.ts';
import { replicaAt } from '../engine-applier.ts';

const ACQUIRE = { type: 'lockAcquire', name: 'job', ttlMs: 1_000, waitMs: 60_000 } as const;

async function readsAmong(waiters: number): Promise<readonly number[]> {
  const { apply, store } = await replicaAt(8);
  for (let at = 0; at <= waiters; at += 1) await apply(ACQUIRE);
  const readsOf = async (operation: Operation, answer: string): Promise<number> => {
    const revision = store.revision + 1;
    using reads = vi.spyOn(store, 'itemToReplace');
    expect(await apply(operation)).toMatchObject([{ type: answer, revision }]);
    return reads.mock.calls.length;
  };
  const joining = await readsOf(ACQUIRE, 'lockQueued');
  const waiter = (waiters + 2).toString(16).padStart(32, '0');
  const leave = { type: 'lockLeave', name: 'job', waiter, givesBack: true } as const;
  const leaving = await readsOf({ ...leave, position: store.revision }, 'lockLeft');
  return [joining, leaving, await readsOf({ type: 'leaseRevoke', lease: 1 }, 'leaseRevoked')];
}

test('joining, leaving and passing on a lock read as much of 1,000 waiters as of 100', async () => {
  expect(await readsAmong(1_000)).toEqual(await readsAmong(100));
});
