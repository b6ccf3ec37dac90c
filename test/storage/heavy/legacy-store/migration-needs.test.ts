import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { queuedRecordKey } from '../../../../src/kv/responses/expiry-queue.ts';
import { MemoryDatabase } from '../../../harness/memory-storage/memory-database.ts';
import { open, write } from '../../engine/engines.ts';
import { MigrationBench } from '../../legacy-store/migration/migration-bench.ts';

test('the memory that a migration needs includes the stored responses', async () => {
  const keys = Array.from({ length: 2_000 }, (_, at) =>
    createHash('md5').update(`${at}`).digest('hex'),
  );
  const responses = Object.fromEntries(keys.map((key) => [queuedRecordKey(key), 'response']));
  const engine = await open(new MemoryDatabase());
  const bench = new MigrationBench(1);
  for (const state of [engine, bench.state]) write(state, responses);
  bench.flush();
  const needed = bench.state.migration?.needs?.memoryBytes;
  expect(needed).toBeGreaterThan(engine.memoryBytes);
  expect(needed).toBeLessThan(2 * engine.memoryBytes);
  bench.crash();
  bench.scrub();
  expect(bench.state.migration?.needs?.memoryBytes).toBe(needed);
  expect(bench.state.size).toEqual({ keys: 0, bytes: 0 });
});
