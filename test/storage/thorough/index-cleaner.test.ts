import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { keyMemoryOf } from '../../../src/config/memory-limit.ts';
import { DEFAULT_IDEMPOTENCY_LIMITS } from '../../../src/kv/idempotency.ts';
import { candidateRecords } from '../../../src/kv/responses/generations.ts';
import { memorySharesOf } from '../../../src/replica/capacity/memory-shares.ts';
import type { Entry } from '../../../src/storage/database/database.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { importEntry } from '../../../src/storage/engine/engine-stream.ts';
import type { StateView } from '../../../src/storage/state/state-view.ts';
import { EMPTY_META } from '../../../src/storage/state/state-meta.ts';
import { called, open, readWhole, settle, write } from '../engine/engines.ts';

const { keepMs } = DEFAULT_IDEMPOTENCY_LIMITS;

function randomKeys(count: number): string[] {
  return Array.from({ length: count }, (_, at) => createHash('md5').update(`${at}`).digest('hex'));
}

function responseRecords(count: number): string[] {
  return randomKeys(count).flatMap((key) => candidateRecords(key, 0, keepMs).slice(-1));
}

function all(keys: readonly string[], text?: string): Record<string, string | undefined> {
  return Object.fromEntries(keys.map((key) => [key, text]));
}

async function sumOfCopy(view: StateView | undefined): Promise<string> {
  assert.ok(view);
  const entries = await called<readonly Entry[]>((done) => readWhole(view, 1e6, done));
  const copy = await open(new MemoryDatabase());
  for (const entry of entries.slice(0, -1)) importEntry(copy, entry);
  return copy.contentSum;
}

test('deleting a quarter of random keys frees at least three quarters of their memory', async () => {
  const store = await open(new MemoryDatabase(), { historyRevisions: 1 });
  const keys = randomKeys(20_000);
  write(store, all(keys, 'v'));
  const full = store.memoryBytes;
  write(store, all(keys.slice(0, 5_000)));
  expect(store.memoryBytes).toBeLessThan(1.02 * full);
  write(store, { last: 'one' });
  await settle(store);
  expect(1 - store.memoryBytes / full).toBeGreaterThan(0.75 / 4);
});

test('expired responses leave the index before the history, and snapshots stay whole', async () => {
  const store = await open(new MemoryDatabase(), { historyRevisions: 2 });
  const records = responseRecords(1_000);
  write(store, all(records, 'response'));
  for (const text of ['1', '2']) write(store, { key: text });
  await settle(store);
  const [early, earlySum] = [store.openView(), store.contentSum];
  write(store, all(records));
  await settle(store);
  expect(await sumOfCopy(early)).toBe(earlySum);
  await settle(store);
  expect([store.memoryBytes, store.oldestRevision]).toEqual([4096, store.revision - 2]);
  expect(await sumOfCopy(store.openView())).toBe(store.contentSum);
});

test('a replica of 512 MiB that is full of keys has room for 1,000 responses a second', async () => {
  const store = await open(new MemoryDatabase());
  // The revisions of a year at this rate make the entries longer.
  store.endImport({ ...EMPTY_META, revision: 3e10 });
  const seconds = 20;
  write(store, all(responseRecords(1_000 * seconds), 'r'.repeat(100)));
  const limitBytes = keyMemoryOf(512 * 1024 * 1024);
  const shares = memorySharesOf({ index: store.index, memoryBytes: limitBytes }, limitBytes);
  const keptSeconds = (1.1 * keepMs) / 1_000;
  expect(shares.responses).toBe(1_000 * seconds);
  expect((shares.responseBytes / seconds) * keptSeconds).toBeLessThan(
    0.9 * shares.responseLimitBytes,
  );
});
