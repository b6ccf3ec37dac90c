import { expect, test, vi } from 'vitest';
import type { Operation } from '../../../src/kv/operation.ts';
import { replicaAt } from '../engine-applier.ts';

const ACQUIRE = { type: 'lockAcquire', name: 'job', ttlMs: 1_000, waitMs: 60_000 } as const;

test("joining a lock's queue and passing the lock on read as much of 1,000 waiters as of 100", async () => {
  const readsAmong = async (waiters: number): Promise<readonly number[]> => {
    const { apply, store } = await replicaAt(8);
    for (let at = 0; at <= waiters; at += 1) await apply(ACQUIRE);
    const readsOf = async (operation: Operation, answer: string): Promise<number> => {
      using reads = vi.spyOn(store, 'itemToReplace');
      expect(await apply(operation)).toMatchObject([{ type: answer }]);
      return reads.mock.calls.length;
    };
    const release = { type: 'leaseRevoke', lease: 1 } as const;
    return [await readsOf(ACQUIRE, 'lockQueued'), await readsOf(release, 'leaseRevoked')];
  };
  expect(await readsAmong(1_000)).toEqual(await readsAmong(100));
});
