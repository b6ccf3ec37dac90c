/** What renewing leases leaves behind, and where their times go. */
import { fail } from 'node:assert';
import { expect, test } from 'vitest';
import { livingLease } from '../../../src/kv/leases/lease-draft.ts';
import { DamagedStateError } from '../../../src/storage/database/storage-error.ts';
import { fillState, flushState } from '../../../src/storage/directory/new-state.ts';
import { flawsOf } from '../../../src/storage/directory/state-repair.ts';
import { ItemStream } from '../../../src/recovery/item-stream.ts';
import { salvageState } from '../../../src/recovery/salvaged-state.ts';
import { storedMeta } from '../../../src/recovery/surviving-state.ts';
import type { Entry } from '../../../src/storage/database/database.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { write } from '../../storage/calls.ts';
import { called, open, readWhole, settle } from '../../storage/engine/engines.ts';
import { IDENTITY } from '../../storage/records.ts';
import { put, replicaAt } from '../engine-applier.ts';

const LEASES = Array.from({ length: 100 }, (_, at) => at + 1);
const TTL_MS = 30_000;
const FIRST_TIMER = Buffer.from('670000000000000001', 'hex');

async function renewed(level: number, rounds: number) {
  const replica = await replicaAt(level);
  const { apply, clock, store } = replica;
  await apply(...LEASES.map(() => ({ type: 'leaseGrant', ttlMs: TTL_MS }) as const));
  await apply(...LEASES.map((lease) => put(`service/${lease}`, { type: 'lease', lease })));
  for (let round = 1; round <= rounds; round += 1) {
    clock.timeMs = round * 1_000;
    await apply(...LEASES.map((lease) => ({ type: 'leaseRenew', lease }) as const));
    await settle(store);
  }
  return replica;
}

async function tracesOf(level: number, rounds: number) {
  const { database, store } = await renewed(level, rounds);
  const { historyBytes, memoryBytes, revision } = store;
  const fileBytes = [...database.files.sizes.values()].reduce((sum, bytes) => sum + bytes);
  return { fileBytes, historyBytes, memoryBytes, records: database.durableCopy().size, revision };
}

test('from level 8, renewals leave nothing in the history, the index or the files', async () => {
  expect(await tracesOf(8, 50)).toEqual(await tracesOf(8, 1));
});

test('below level 8, each renewal makes a revision, so older logs replay as they did', async () => {
  expect((await tracesOf(7, 3)).revision - (await tracesOf(7, 1)).revision).toBe(2 * LEASES.length);
});

test("the leases' times are in the state's hash, and survive a restart and a backup", async () => {
  const { apply, database, store } = await renewed(8, 3);
  const { hash } = store;
  await apply({ type: 'leaseRenew', lease: 1 });
  expect(store.hash).not.toBe(hash);
  await settle(store);
  const view = store.openView(undefined, 'items') ?? fail('it is missing');
  const entries = await called<readonly Entry[]>((done) => readWhole(view, 1_000, done));
  const backup = new ItemStream('backup', view.slot, ReadableStream.from([entries]));
  const restored = new MemoryDatabase();
  await flushState(await fillState(restored, IDENTITY, backup));
  for (const copy of [await open(database), await open(restored)]) {
    expect([copy.hash, flawsOf(copy)]).toEqual([store.hash, []]);
    expect(livingLease(copy, 100)).toMatchObject({ untilMs: 3_000 + TTL_MS, renewals: 3 });
  }
});

test('a lost timer is damage, and after a recovery its lease ends at its first time', async () => {
  const { database } = await renewed(8, 3);
  await write(database, [{ key: FIRST_TIMER }]);
  await expect(open(database)).rejects.toThrow(DamagedStateError);
  const salvaged = await salvageState({
    database,
    ...(storedMeta(database) ?? fail('it is missing')),
  });
  expect(salvaged.leftOut).toEqual([expect.stringContaining('renewals of some leases')]);
  const source = { items: salvaged.items(), meta: salvaged.meta };
  const engine = await fillState(new MemoryDatabase(), IDENTITY, source);
  expect(flawsOf(engine)).toMatchObject([{ problem: 'the index of leases and TTLs is wrong' }]);
  expect([1, 2].map((lease) => livingLease(engine, lease)?.untilMs)).toEqual([30_001, 33_000]);
});
