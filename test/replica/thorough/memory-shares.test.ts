/** Tombstones and stored responses share the index with the keys, but never take their room. */
import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { DEFAULT_IDEMPOTENCY_LIMITS, HASH_BYTES } from '../../../src/kv/idempotency.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import type { MemoryShares } from '../../../src/replica/capacity/memory-shares.ts';
import type { WriteOutcome } from '../../../src/replica/outcomes.ts';
import { CalmWorld, Pending, put } from '../calm-world.ts';

const KEY_MEMORY_BYTES = 64 * 1024;
const KEEP_MS = 20_000;
const MIB = 1024 * 1024;
/** By then, the replicas have told each other how much room they have. */
const STATUS_MS = 450;

function startWorld(): CalmWorld {
  const idempotency = { ...DEFAULT_IDEMPOTENCY_LIMITS, keepMs: KEEP_MS };
  return new CalmWorld(3, { keyMemoryBytes: KEY_MEMORY_BYTES, idempotency }, 0, undefined, {
    history: { historyMs: 600_000, historyRevisions: 1e6, historyBytes: 1e9 },
    engine: {
      segmentBytes: MIB,
      checkpointBytes: MIB,
      spanBytes: 4096,
      workBytes: MIB,
      pageEntries: 256,
      cacheBytes: MIB,
    },
  }).start();
}

/** Writes once under each idempotency key, through a follower. Returns the kinds of outcomes. */
function write(
  world: CalmWorld,
  operation: Operation,
  keys: readonly (string | undefined)[] = [undefined],
): string {
  const [follower = 0] = world.followers;
  const pendings = keys.map((key) => {
    const pending = new Pending<WriteOutcome>();
    const idempotency = key === undefined ? undefined : { key, hash: new Uint8Array(HASH_BYTES) };
    const options = { deadlineMs: 2_000, idempotency };
    world.host(follower).write(operation, options, (outcome) => pending.settle(outcome));
    return pending;
  });
  const kinds = world
    .answered(...pendings)
    .map((it) => (it.type === 'applied' ? it.answer.type : it.reason));
  return [...new Set(kinds)].join();
}

function repeatUntilRefused(world: CalmWorld, operation: Operation): void {
  for (let round = 0; round < 20; round += 1) {
    const keys = Array.from({ length: 100 }, (_, at) => `${operation.type} ${round} ${at}`);
    if (write(world, operation, keys) === 'responsesFull') return;
    world.runMs(STATUS_MS);
  }
  assert.fail('responses are stored without a limit');
}

function sharesOf(world: CalmWorld): MemoryShares[] {
  return world.replicas.flatMap(({ host }) => host?.replica?.health.memoryPressure.shares ?? []);
}

test('writes to a drained queue are never refused, because history is dropped', () => {
  const world = startWorld();
  for (let round = 0; round < 100; round += 1) {
    const job = (name: string) => `queue/${round}/${name}`.padEnd(500, 'x');
    for (const name of 'abcdefgh') expect(write(world, put(job(name)))).toBe('put');
    expect(write(world, { type: 'deleteRange', prefix: 'queue/' })).toBe('deleted');
    world.runMs(100);
    for (const { keyBytes } of sharesOf(world))
      expect(keyBytes).toBeLessThan(1.65 * KEY_MEMORY_BYTES);
  }
  expect(world.host(world.leader).replica?.store.oldestRevision).toBeGreaterThan(0);
});

test('responses that fill their share stop only new idempotency keys, until they expire', () => {
  const world = startWorld();
  const remove: Operation = { type: 'delete', key: 'second', prev: false };
  repeatUntilRefused(world, put('only'));
  expect(world.host(world.leader).status().warnings).toEqual([
    expect.stringMatching(/responses .* so puts and increments/),
  ]);
  expect(write(world, put('second'))).toBe('put');
  expect(write(world, remove, ['new'])).toBe('deleted');
  repeatUntilRefused(world, remove);
  expect(write(world, put('only'), ['put 0 0', 'put 5 99'])).toBe('replayed');

  world.runMs(1.1 * KEEP_MS + STATUS_MS);
  expect(sharesOf(world).map(({ responseBytes }) => responseBytes)).toEqual([0, 0, 0]);
  const { chosenUpTo } = world.host(world.leader).status();
  world.runMs(2_000);
  expect(world.host(world.leader).status()).toMatchObject({ chosenUpTo, warnings: [] });
  expect(world.host(world.leader).replica?.store.oldestRevision).toBe(0);
  expect(write(world, put('third'), ['later'])).toBe('put');
});

test('the next leader expires a response, also one that has created no revision', () => {
  const world = startWorld();
  const remove: Operation = { type: 'delete', key: 'none', prev: false };
  expect(write(world, remove, ['key'])).toBe('absent');
  world.host(world.leader).transferLeadership(world.followers[0] ?? 0, () => undefined);
  world.runMs(0.95 * KEEP_MS);
  expect(write(world, remove, ['key'])).toBe('replayed');
  world.runMs(0.2 * KEEP_MS);
  expect(world.host(world.leader).replica?.store.waiting.writes.size).toBe(0);
  expect(sharesOf(world).map(({ responses }) => responses)).toEqual([0, 0, 0]);
});
