import { expect, test } from 'vitest';
import type { Authorship } from '../../../src/kv/authorship.ts';
import { systemKey } from '../../../src/kv/system-records.ts';
import type { Authors, State } from '../../../src/storage/state/state.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { called, open, scrub, settle, write } from '../engine/engines.ts';

const SMALL = { segmentBytes: 8192, checkpointBytes: 4096, workBytes: 2048, spanBytes: 256 };
const LONG = { isExpiry: false, name: 'ci', subject: 's'.repeat(100), note: 'n'.repeat(1_024) };

function keys(count: number, text: string | undefined): Record<string, string | undefined> {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`key/${at}`, text]));
}

function authors(store: State, revisions: number[], hidden?: string): Promise<Authors> {
  return called((done) => store.authors({ revisions, mayRead: (key) => key !== hidden }, done));
}

test('authors are found in memory and after a restart, whatever a revision begins with', async () => {
  const database = new MemoryDatabase();
  const engine = await open(database, SMALL);
  const expiry = { isExpiry: true };
  write(engine, { [systemKey('z')]: '1', absent: undefined, ...keys(500, 'v') }, LONG);
  write(engine, { a: '1' });
  write(engine, { [systemKey('z')]: '2' }, LONG);
  write(engine, { a: undefined }, expiry);
  write(engine, keys(500, undefined), LONG);
  const check = async (store: State): Promise<void> => {
    const all = { 1: LONG, 4: expiry, 5: LONG };
    expect(Object.fromEntries(await authors(store, [5, 4, 3, 2, 1, 1]))).toEqual(all);
    const { note: _, ...named } = LONG;
    const limited = await authors(store, [1, 4, 5], 'key/499');
    expect(Object.fromEntries(limited)).toEqual({ 1: named, 4: expiry, 5: named });
  };
  await check(engine);
  await settle(engine);
  await called((done) => scrub(engine, done));
  await check(await open(database, SMALL));
});

test('authors change no checksum, are stored once for a revision, and are not in the index', async () => {
  const KEYS = 20_000;
  const fill = async (authorship: Authorship | undefined) => {
    const engine = await open(new MemoryDatabase());
    for (let at = 0; at < KEYS; at += 1) write(engine, { [`key/${at}`]: 'v' }, authorship);
    const { hash, memoryBytes, pendingBytes } = engine;
    write(engine, keys(KEYS, undefined), authorship);
    return { hash, memoryBytes, deleteBytes: engine.pendingBytes - pendingBytes };
  };
  const [plain, noted] = [await fill(undefined), await fill(LONG)];
  expect(noted.hash).toBe(plain.hash);
  // Only the varints of a record's length and offset can grow, by a byte each.
  expect(noted.memoryBytes - plain.memoryBytes).toBeLessThan(4 * KEYS);
  expect(noted.deleteBytes - plain.deleteBytes).toBeLessThan(2_000 + 3 * KEYS);
});
