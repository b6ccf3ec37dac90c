/** A transaction that is evaluated outside the log sees one revision, whatever is applied meanwhile. */
import { expect, test } from 'vitest';
import type { View } from '../../../src/kv/apply-context.ts';
import { transactionSteps } from '../../../src/kv/transactions/apply-transaction.ts';
import { NEWEST_LEVEL } from '../../../src/paxos/cluster-level.ts';
import { contextAt } from '../../kv/store.ts';
import { put, puts, replicaAt, txn } from '../../replica/engine-applier.ts';
import { called } from '../engine/engines.ts';

const LIST = { type: 'list', start: '', limit: 1000, keysOnly: false } as const;
const READS = {
  ...txn(LIST, { type: 'get', key: 'k/99' }, { ...LIST, order: { by: 'value', descending: true } }),
  guards: [{ type: 'value', key: 'k', end: 'l', comparison: '=', operand: Uint8Array.of(1) }],
} as const;

async function filled() {
  const replica = await replicaAt(NEWEST_LEVEL);
  await replica.apply(txn(...puts(600)));
  await called((done) => replica.store.flush(done));
  const context = contextAt(replica.store.revision);
  const begin = (view: View) => transactionSteps(view, READS, context, { changedKeys: 1000 });
  return { ...replica, begin };
}

test('writes, deletes and compactions in its pauses do not change its result', async () => {
  const { apply, begin, store } = await filled();
  const [expected] = await apply(READS);
  let pauses = 0;
  const change = async (): Promise<void> => {
    pauses += 1;
    const written = [`k/${100 - pauses}`, `k/new${pauses}`, 'k/99'];
    await apply({ type: 'deleteRange', prefix: `k/${pauses}` });
    await apply(...written.map((key) => put(key, undefined, Uint8Array.of(2))));
    await apply({ type: 'compact', revision: store.revision });
    await called((done) => store.flush(done));
  };
  const pause = (resume: () => void): void => void change().then(resume);
  const result = await new Promise((resolve) =>
    store.evaluate({ begin, pause }, (error, applied) => resolve(error ?? applied?.answer)),
  );
  expect(result).toEqual(expected);
  expect(result).toMatchObject({ succeeded: true });
  expect(pauses).toBeGreaterThan(5);
});

test('an error in a pause ends it', async () => {
  const { begin, store } = await filled();
  const error = new Error('given up');
  const outcome = await new Promise((resolve) =>
    store.evaluate({ begin, pause: (resume) => resume(error) }, (...all) => resolve(all)),
  );
  expect(outcome).toEqual([error, undefined]);
});
