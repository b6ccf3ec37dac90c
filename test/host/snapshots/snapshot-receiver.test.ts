/**
 * The remains of an earlier transfer may be unreadable. They are thrown away, so that the replica
 * can start. And a request that was sent over a broken link is given up soon.
 */
import { expect, test } from 'vitest';
import { DEFAULT_REPLICA_LIMITS } from '../../../src/replica/limits.ts';
import {
  SnapshotReceiver,
  type StagingArea,
} from '../../../src/host/snapshots/snapshot-receiver.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { StagingLock } from '../../../src/storage/state/staging-lock.ts';
import type { Network } from '../../../src/transport/network.ts';

const UNREADABLE = new Error('IO error: 000005.ldb: Input/output error');

function none(): never {
  throw new Error('not used in this test');
}

function receiverOf(open: StagingArea['open']) {
  const told: string[] = [];
  const world = { nowMs: 0, isLinked: true, isExhausted: false };
  const requests: Parameters<Network['fetchSnapshot']>[] = [];
  const receiver = new SnapshotReceiver({
    from: 2,
    mayContinue: () => true,
    above: 0,
    epoch: 1,
    identity: { clusterId: 'c'.repeat(32), replicaId: 1, incarnation: 'a'.repeat(32) },
    lock: new StagingLock(),
    network: {
      send: none,
      fetchChosen: none,
      fetchSnapshot: (...request) => {
        requests.push(request);
        told.push(`asks ${request[0]}`);
      },
      probe: none,
      sendMembershipRequest: none,
      isLinked: () => world.isLinked,
    },
    area: { open, adopt: none, setAside: none, hasSetAside: none, discardSetAside: none },
    diskSpace: world,
    clock: { nowMs: () => world.nowMs },
    limits: DEFAULT_REPLICA_LIMITS.snapshots,
    onFact: (fact) => void told.push(fact),
    onComplete: none,
    onFailed: () => void told.push('failed'),
    onFatal: ({ message }) => void told.push(`fatal: ${message}`),
  });
  receiver.start();
  return { receiver, requests, told, world };
}

test('a transfer starts again if the remains of an earlier one cannot be read', () => {
  const { told } = receiverOf((fresh, done) => {
    if (fresh) done(undefined, new MemoryDatabase());
    else done(UNREADABLE);
  });
  expect(told).toEqual(['damagedStaging', 'asks 2']);
});

test('a disk failure during a new transfer ends the process', () => {
  const { told } = receiverOf((_fresh, done) => done(UNREADABLE));
  expect(told).toEqual([`fatal: ${UNREADABLE.message}`]);
});

test('a response is given up if the link was interrupted since the request, even if it works again', () => {
  const { receiver, told, world } = receiverOf((_fresh, done) =>
    done(undefined, new MemoryDatabase()),
  );
  const tickAt = (nowMs: number, isLinked: boolean): void => {
    Object.assign(world, { nowMs, isLinked });
    receiver.tick();
  };
  tickAt(9_000, true);
  expect(told, 'who is linked may take long').toEqual(['begun', 'asks 2']);
  tickAt(9_010, false);
  expect(told).toEqual(['begun', 'asks 2', 'failed']);
});

test('a request may be lost with a link that was interrupted for a moment', () => {
  const { receiver, told, world } = receiverOf((_fresh, done) =>
    done(undefined, new MemoryDatabase()),
  );
  for (const [nowMs, isLinked] of [
    [100, false],
    [200, true],
    [1_990, true],
  ] as const) {
    Object.assign(world, { nowMs, isLinked });
    receiver.tick();
  }
  expect(told).toEqual(['begun', 'asks 2']);
  world.nowMs = 2_000;
  receiver.tick();
  expect(told).toEqual(['begun', 'asks 2', 'failed']);
});

test('a chunk that keeps arriving is waited for, even while the link counts as lost', () => {
  const { receiver, requests, told, world } = receiverOf((_fresh, done) =>
    done(undefined, new MemoryDatabase()),
  );
  const onProgress = requests[0]?.[3];
  for (world.isLinked = false; world.nowMs < 60_000; world.nowMs += 1_000) {
    receiver.tick();
    expect(onProgress?.()).toBe(true);
  }
  world.nowMs += 1_000;
  receiver.tick();
  expect(told).toEqual(['begun', 'asks 2', 'failed']);
  expect(onProgress?.()).toBe(false);
});

test('a snapshot that would take the last disk space is deleted, and tried again later', () => {
  let emptied = 0;
  const { receiver, requests, told, world } = receiverOf((fresh, done) => {
    emptied += Number(fresh);
    done(undefined, new MemoryDatabase());
  });
  Object.assign(world, { nowMs: 1_000, isExhausted: true });
  const chunk = { id: 'a', slot: 5, index: 0, records: new Uint8Array(), digest: '' };
  requests[0]?.[2]({ type: 'snapshotChunk', totals: undefined, ...chunk });
  expect(emptied).toBe(2);
  for (const [nowMs, isExhausted, last] of [
    [5_999, false, 'noSpace'],
    [6_000, true, 'noSpace'],
    [6_001, false, 'failed'],
  ]) {
    Object.assign(world, { nowMs, isExhausted });
    receiver.tick();
    expect(told.at(-1)).toBe(last);
  }
});
