/** Range deletes from level 5 on, through the applier and the engine. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { rangeOfPrefix } from '../../../src/kv/key-range.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import type { Action } from '../../../src/kv/transactions/transaction.ts';
import { outgrowsDisk } from '../../../src/replica/capacity/delete-capacity.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import type { Changes } from '../../../src/storage/state/state.ts';
import { flush } from '../../storage/calls.ts';
import { called, open, settle, write } from '../../storage/engine/engines.ts';
import { put, puts, replicaAt, txn } from '../engine-applier.ts';

const GRANT = { type: 'leaseGrant', ttlMs: 5000 } as const;
const LEASE = { type: 'lease', lease: 1 } as const;
const TTL = { type: 'ttl', ttlMs: 5000 } as const;
const RANGE_DELETES: readonly (readonly [string, Operation])[] = [
  ['a prefix', { type: 'deleteRange', prefix: 'k/' }],
  ['a range', txn({ type: 'deleteKeys', start: 'k/', end: 'k0' })],
  [
    'a guarded prefix, as from the web UI',
    {
      ...txn({ type: 'deletePrefix', prefix: 'k/' }),
      guards: [{ type: 'createRevision', key: 'k/', end: 'k0', comparison: '<', operand: 1e9 }],
    },
  ],
];

test.each([
  ...RANGE_DELETES,
  ['single keys', txn(...puts(70).map(({ key }) => ({ type: 'delete', key }) as const))] as const,
])('deleting %s depends on the size of the values only below level 5', async (_, operation) => {
  const value = new Uint8Array(1_000_000);
  for (const level of [4, 5]) {
    const { apply, store } = await replicaAt(level);
    for (const { key } of puts(70)) await apply(put(key, undefined, value));
    await apply(operation);
    expect(store.size.keys).toBe(level === 4 ? 70 : 0);
  }
});

test.each(RANGE_DELETES)('deleting %s takes ten times changedKeys', async (_, operation) => {
  const { apply, store } = await replicaAt(5, 500);
  await apply(...puts(5001), put('other'));
  expect(await apply(operation)).toMatchObject([{ max: 5000, actual: 5001, revision: 5002 }]);
  // After another command of the slot, the count of the index does not decide.
  expect((await apply(put('other'), operation))[1]).toMatchObject({ max: 5000, actual: 5001 });
  await apply({ type: 'delete', key: 'k/7', prev: false }, operation);
  expect(store.revision).toBe(5005);
  expect(store.size.keys).toBe(1);
});

test('a range delete is refused if its tombstones could fill a disk', async () => {
  const { apply, store } = await replicaAt(5);
  await apply(...puts(3000).map(({ key }) => put(key.padEnd(1000, '.'))), put('small/1'));
  const outgrows = (operation: Operation, freeBytes: number): boolean =>
    outgrowsDisk(operation, store, { freeBytes, headroomBytes: 0 }, false);
  for (const [, operation] of RANGE_DELETES) {
    expect([4e6, 6e6].map((bytes) => outgrows(operation, bytes))).toEqual([true, false]);
  }
  expect(outgrows({ type: 'deleteRange', prefix: 'small/' }, 0)).toBe(false);
});

test('the records of a long slot leave memory before its end, and a crash discards them', async () => {
  const database = new MemoryDatabase();
  const store = await open(database, { workBytes: 1000, segmentBytes: 16_384, joinedWrites: 10 });
  const keys = puts(1000).map(({ key }) => key);
  write(store, Object.fromEntries(keys.map((key) => [key, 'v'])));
  await settle(store);
  const writes = keys.map((key) => ({ key, item: undefined }));
  const steps = store.applySteps({ slot: 2, timeMs: 2, revisions: [{ revision: 2, writes }] });
  for (let at = 0; at < 900; at += 1) steps.next();
  expect(store.hasPendingWork).toBe(true);
  await flush(store);
  expect(store).toMatchObject({ pendingBytes: 0, size: { keys: 1000 } });
  expect(store.item('k/1')).toMatchObject({ revision: 1 });
  expect(await open(database)).toMatchObject({ hash: store.hash, size: { keys: 1000 } });
});

test('a range delete rewrites at most changedKeys leases', async () => {
  const { apply } = await replicaAt(5, 2);
  await apply(GRANT, GRANT, GRANT, ...puts(3, (at) => ({ type: 'lease', lease: at + 1 })));
  expect(await apply({ type: 'deleteRange', prefix: '' })).toMatchObject([
    { type: 'tooManyKeys', max: 2, actual: 3 },
  ]);
});

/** The content sum includes the records of leases and due times. */
async function outcomeAt(level: number, slots: readonly (readonly Operation[])[]) {
  const { apply, store } = await replicaAt(level);
  const answers = [];
  for (const slot of slots) answers.push(await apply(...slot));
  const query = { range: rangeOfPrefix(''), limit: Infinity, maxBytes: Infinity };
  const read = await called<Changes>((done) =>
    store.changes({ after: 0, withBefore: false, ...query }, done),
  );
  if (read.type !== 'changes') throw new Error('the history is gone');
  const events = read.changes.map(({ key, revision }) => `${revision} ${key}`).toSorted();
  return { answers, events, sum: store.contentSum };
}

test('later commands of the slot see past thousands of deleted keys and their leases', async () => {
  const slots: Operation[][] = [
    [GRANT, ...puts(6000, (at) => [LEASE, TTL, undefined][at % 3]), put('a'), put('z', LEASE)],
    [
      { type: 'deleteRange', prefix: 'k/' },
      put('k/3', LEASE),
      txn({ type: 'list', start: '', limit: 5, keysOnly: true }),
      { type: 'leaseRevoke', lease: 1 },
    ],
  ];
  expect(await outcomeAt(5, slots)).toEqual(await outcomeAt(4, slots));
});

test('within the limits of level 4, both levels give the same results, events and state', async () => {
  const anyKey = fc.constantFrom('a', 'aa', 'ab', 'b', 'ba', 'c');
  const prefix = fc.constantFrom('', 'a', 'ab', 'b');
  const anyPut = fc
    .tuple(anyKey, fc.constantFrom(undefined, LEASE, TTL))
    .map(([key, lifetime]) => put(key, lifetime));
  const anyAction: fc.Arbitrary<Action> = fc.oneof(
    { arbitrary: anyPut, weight: 3 },
    fc.record({ type: fc.constantFrom('get', 'delete'), key: anyKey }),
    fc.record({ type: fc.constant('deletePrefix'), prefix }),
    fc.record({ type: fc.constant('deleteKeys'), start: prefix, end: anyKey, prev: fc.boolean() }),
    prefix.map((start) => ({ type: 'list', start, limit: 2, keysOnly: false }) as const),
  );
  const anyOperation: fc.Arbitrary<Operation> = fc.oneof(
    { arbitrary: anyPut, weight: 4 },
    { arbitrary: fc.array(anyAction, { maxLength: 6 }).map((all) => txn(...all)), weight: 4 },
    fc.record({ type: fc.constant('deleteRange'), prefix }),
    fc.constantFrom<Operation>({ ...GRANT, lease: 1 }, { type: 'leaseRevoke', lease: 1 }),
  );
  const anySlots = fc.array(fc.array(anyOperation, { minLength: 1 }), { maxLength: 5 });
  const property = fc.asyncProperty(anySlots, async (later) => {
    const slots = [[GRANT], ...later];
    expect(await outcomeAt(5, slots)).toEqual(await outcomeAt(4, slots));
  });
  await fc.assert(property, { numRuns: 300 });
});
