/** Two replicas with different marks would apply different batches, so their hashes must differ. */
import { expect, test } from 'vitest';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import type * as Opening from '../../../src/storage/engine/open-engine.ts';
import { openEngine } from '../../../src/storage/engine/open-engine.ts';
import { importMutant } from '../../support/mutant.ts';
import { IDENTITY } from '../records.ts';
import { HASH_WITHOUT_BALLOT } from '../../support/mutations.ts';

function hashAt(open: typeof openEngine, round: number): Promise<string> {
  return new Promise((resolve, reject) => {
    open(new MemoryDatabase({ schedule: setImmediate }), IDENTITY, {}, (error, store) => {
      if (store === undefined) return reject(error);
      store.apply({ slot: 1, timeMs: 1, revisions: [], ballot: { round, leader: 1 } });
      resolve(store.hash);
    });
  });
}

test('the state hash covers the ballot', async () => {
  expect(await hashAt(openEngine, 1)).not.toBe(await hashAt(openEngine, 2));
});

test('the two hashes are equal if the ballot is left out (O212)', async () => {
  const modules = ['storage/engine/open-engine.ts'];
  const planted = await importMutant<typeof Opening>([HASH_WITHOUT_BALLOT], modules, [
    'paxos',
    'levels',
    'notices',
    'kv',
    'runtime',
    'config',
    'storage',
  ]);
  expect(await hashAt(planted.openEngine, 1)).toBe(await hashAt(planted.openEngine, 2));
});
