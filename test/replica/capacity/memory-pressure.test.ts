/** Keys that fill the memory: which writes are refused, and when that ends. */
import { expect, test } from 'vitest';
import type { Operation } from '../../../src/kv/operation.ts';
import type { Action } from '../../../src/kv/transactions/transaction.ts';
import type { WriteOutcome } from '../../../src/replica/outcomes.ts';
import { CalmWorld, put } from '../calm-world.ts';

const KEY_MEMORY_BYTES = 128 * 1024;
const HISTORY_MS = 600_000;
const REFUSED = { type: 'notApplied', reason: 'memoryFull' };
const APPLIED = { type: 'applied' };
/** By then, the replicas have told each other how much room they have. */
const STATUS_MS = 1_000;

function write(world: CalmWorld, at: number, operation: Operation): WriteOutcome | undefined {
  return world.answered(world.write(at, operation))[0];
}

function putAction(key: string): Action {
  return { type: 'put', key, value: new Uint8Array(), contentType: '' };
}

function transaction(whenMet: readonly Action[], otherwise: readonly Action[] = []) {
  return { type: 'transaction', guards: [], whenMet, otherwise } as const;
}

/** Has the key `old`, and so many under `many/` that no more are accepted. */
function fullWorld(): CalmWorld {
  const history = {
    historyMs: HISTORY_MS,
    historyRevisions: 1e6,
    historyBytes: 1e9,
  };
  const world = new CalmWorld(3, { keyMemoryBytes: KEY_MEMORY_BYTES }, 0, undefined, {
    history,
  });
  const { leader } = world.start();
  write(world, leader, put('old', '1'));
  for (let count = 0; count < 100; count += 1) {
    expect(world.host(leader).replica?.store.memoryBytes).toBeLessThan(KEY_MEMORY_BYTES);
    const keys = [0, 1, 2, 3].map((part) => `many/${count}/${part}`.padEnd(1_000, 'x'));
    if (write(world, leader, transaction(keys.map(putAction)))?.type !== 'applied') break;
    world.runMs(250);
  }
  world.runMs(STATUS_MS);
  expect(write(world, leader, put('new'))).toEqual(REFUSED);
  return world;
}

test('only writes that could create a key are refused, at every replica', () => {
  const world = fullWorld();
  const creating: readonly Operation[] = [
    put('new'),
    { type: 'increment', key: 'new', by: 1 },
    transaction([putAction('old'), putAction('new')]),
    transaction([putAction('old')], [transaction([putAction('new')])]),
  ];
  const others: readonly Operation[] = [
    put('old', '1'),
    { type: 'increment', key: 'old', by: 1 },
    transaction([putAction('old'), { type: 'delete', key: 'new' }]),
    { type: 'delete', key: 'new', prev: false },
  ];
  for (const { id } of world.replicas) {
    for (const operation of creating) expect(write(world, id, operation)).toEqual(REFUSED);
    for (const operation of others) expect(write(world, id, operation)).toMatchObject(APPLIED);
    const { ready, warnings } = world.host(id).status();
    expect({ ready, warnings }).toEqual({ ready: true, warnings: [expect.stringMatching(/full/)] });
  }
});

test('a new leader refuses new keys immediately', () => {
  const world = fullWorld();
  const [next = 0] = world.followers;
  world.host(world.leader).transferLeadership(next, () => undefined);
  world.until(() => world.host(next).status().role === 'leader', 'hand-over');
  expect(write(world, next, put('new'))).toEqual(REFUSED);
});

test('memory pressure ends soon after keys are deleted, even without client writes', () => {
  const world = fullWorld();
  const { leader } = world;
  expect(write(world, leader, { type: 'deleteRange', prefix: 'many/' })).toMatchObject(APPLIED);
  const { revision } = world.host(leader).status();
  const isCalm = ({ id }: { id: number }) => world.host(id).status().warnings.length === 0;
  world.until(() => world.replicas.every(isCalm), 'room', 10_000);
  world.runMs(STATUS_MS);
  const { chosenUpTo } = world.host(leader).status();
  world.runMs(10 * STATUS_MS);
  expect(world.host(leader).status()).toMatchObject({ chosenUpTo, revision });
  expect(write(world, leader, put('new'))).toMatchObject(APPLIED);
});
