/** What a transaction costs, counted in reads and steps, and the budget that limits it. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { View } from '../../../src/kv/apply-context.ts';
import { apply, applySteps } from '../../../src/kv/apply.ts';
import { compareBytes } from '../../../src/kv/bytes.ts';
import { UnreadItem } from '../../../src/kv/item.ts';
import type { Action, Guard, Transaction } from '../../../src/kv/transactions/transaction.ts';
import { rulesAt } from '../../../src/levels/applying-table.ts';
import { modelTransaction } from '../../harness/simulator/ghost/model/transaction-model.ts';
import { contextAt, limits, Store } from '../store.ts';

const MIB = 2 ** 20;
const BUDGET = 64 * MIB;
const REFUSAL = { type: 'tooManyScanned', max: BUDGET, actual: BUDGET + 1 };
const ZEROS = new Uint8Array(BUDGET);
const ONE = Uint8Array.of(1);

function many<T>(length: number, make: (at: number) => T): T[] {
  return Array.from({ length }, (_, at) => make(at));
}

function storeOf(sizes: Readonly<Record<string, number>>, level = 10): Store {
  const store = new Store(100_000, rulesAt(level));
  for (const [key, size] of Object.entries(sizes)) {
    const facts = { contentType: '', createRevision: 1, revision: 1, version: 1 };
    store.items.set(key, { value: ZEROS.subarray(0, size), ...facts });
  }
  return store;
}

function txn(guards: readonly Guard[], whenMet: readonly Action[] = []): Transaction {
  return { type: 'transaction', guards, whenMet, otherwise: [] };
}

function below(key: string, end?: string): Guard {
  return { type: 'value', key, comparison: '<', operand: ONE, ...(end && { end }) };
}

const LIST = { type: 'list', start: '', limit: 1, keysOnly: true } as const;

/** Applies the transaction without the budget, and counts its work. */
function costOf(store: Store, transaction: Transaction) {
  const cost = { values: 0, keys: 0, steps: 0 };
  const view: View = {
    item(key) {
      const item = store.item(key);
      return item && new UnreadItem(item, item.value.length, () => ((cost.values += 1), item));
    },
    scan(range, limit) {
      const keys = store.scan(range, limit);
      cost.keys += keys.length;
      return keys;
    },
  };
  const context = contextAt(1, { rules: rulesAt(9) });
  for (const _ of applySteps(view, transaction, context, { ...limits, changedKeys: 100_000 }))
    cost.steps += 1;
  return cost;
}

describe('at every level', () => {
  it('guards on one value read it once, and not at all if the length decides', () => {
    const store = storeOf({ a: MIB });
    const differs: Guard = { type: 'value', key: 'a', comparison: '!=', operand: ONE };
    expect(costOf(store, txn(many(100, () => below('a')))).values).toBe(1);
    expect(costOf(store, txn(many(100, () => differs))).values).toBe(0);
  });

  it('lists after puts cost their sum', () => {
    const put = { type: 'put', value: ONE, contentType: '' } as const;
    const actions = [...many(500, (at) => ({ key: `${at}`, ...put })), ...many(100, () => LIST)];
    expect(costOf(storeOf({}), txn([], actions)).steps).toBeLessThan(600);
  });

  it('a list does not scan what a range delete has removed, or more for deletes elsewhere', () => {
    const store = storeOf(Object.fromEntries(many(200, (at) => [`${'ab'[at % 2]}${at}`, 0])));
    const deleted: Action = { type: 'deleteKeys', start: 'a', end: 'b' };
    expect(costOf(store, txn([], [deleted, ...many(10, () => LIST)])).keys).toBe(100 + 10 * 2);
    const deletes = many(100, (at): Action => ({ type: 'delete', key: `a${2 * at}` }));
    expect(costOf(store, txn([], [...deletes, { ...LIST, start: 'b' }])).keys).toBe(2);
  });

  it('long values compare by their bytes, wherever they differ', () => {
    const length = fc.integer({ min: 120, max: 140 });
    fc.assert(
      fc.property(length, length, fc.nat(140), fc.nat(255), (first, second, at, byte) => {
        const [a, b] = [Buffer.alloc(first + 1, 128).subarray(1), Buffer.alloc(second, 128)];
        a[at] = byte;
        expect(Math.sign(compareBytes(a, b))).toBe(Buffer.compare(a, b));
      }),
    );
  });
});

describe('the budget', () => {
  const byValue = { ...LIST, order: { by: 'value', descending: false } } as const;
  const long = 'k'.repeat(1000);

  /** The last number is what the transaction counts beyond the value of `b`. */
  it.each<readonly [string, Transaction, number]>([
    ['guards on keys', txn([below('a'), below('b'), below('b')]), 2 * 1024],
    ['a guard on a range', txn([below('a', 'c')]), 2 * (1024 + 129)],
    ['an inner guard', txn([below('a')], [txn([below('b')])]), 2 * 1024],
    ['a list by value', txn([], [{ ...byValue, end: 'c' }]), 2 * (1024 + 129)],
    [
      'long keys',
      txn([below('b'), { type: 'exists', key: 'k', end: 'l', operand: true }]),
      1024 + 1128,
    ],
    [
      'deleted keys',
      txn([below('b')], [{ type: 'delete', key: long }, LIST, LIST]),
      1024 + 2 * 1128,
    ],
  ])('of %s ends at the byte, and only from level 10', (_, transaction, others) => {
    const answer = (excess: number, level?: number) =>
      storeOf({ a: 0, b: BUDGET - others + excess, [long]: 0 }, level).do(transaction);
    expect(answer(0)).toMatchObject({ type: 'transaction', succeeded: true });
    expect(answer(1)).toMatchObject(REFUSAL);
    expect(answer(1, 9)).toMatchObject({ type: 'transaction', succeeded: true });
  });

  it('is not spent on a list without values, which from level 10 reads none', () => {
    const facts = { createRevision: 1, revision: 1, version: 1 };
    let reads = 0;
    const read = () => ((reads += 1), { value: ZEROS, contentType: 'image/png', ...facts });
    const view: View = { item: () => new UnreadItem(facts, BUDGET, read), scan: () => ['a'] };
    const list = txn([], [{ ...LIST, keysOnly: false, withoutValues: true }]);
    const answer = (level: number) =>
      apply(view, list, contextAt(1, { rules: rulesAt(level) }), limits).answer;
    const typed = (contentType: string) => ({
      results: [{ items: [{ item: { contentType, value: new Uint8Array(), ...facts } }] }],
    });
    expect([answer(10), reads]).toMatchObject([typed(''), 0]);
    expect([answer(9), reads]).toMatchObject([typed('image/png'), 1]);
  });

  it('refuses what the model refuses', () => {
    const key = fc.constantFrom('a', 'b', 'c');
    const size = fc.constantFrom(0, 1, BUDGET / 4 - 1200, BUDGET / 4 - 1024, BUDGET / 4);
    const guard: fc.Arbitrary<Guard> = fc.record(
      {
        type: fc.constant('value' as const),
        key,
        end: fc.constant('d'),
        comparison: fc.constantFrom('<', '<', '<', '!=', '>'),
        operand: fc.constant(ONE),
      },
      { requiredKeys: ['type', 'key', 'comparison', 'operand'] },
    );
    const action: fc.Arbitrary<Action> = fc.oneof(
      fc.record({ type: fc.constant('delete' as const), key }),
      fc.record({ type: fc.constant('deletePrefix' as const), prefix: key }),
      key.map((start) => ({ ...LIST, start, count: true })),
      key.map((start) => ({ ...LIST, start, keysOnly: false, withoutValues: true })),
    );
    const bounds = {
      maxChangedKeys: 100_000,
      hasBulkDeletes: true,
      hasReadBudget: true,
      hasUntypedLists: true,
    };
    const seen = new Set<string>();
    const sizes = fc.record({ a: size, b: size, c: size });
    fc.assert(
      fc.property(sizes, fc.array(guard), fc.array(action), (stored, guards, actions) => {
        const [store, transaction] = [storeOf(stored), txn(guards, actions)];
        const meant = modelTransaction(new Map(store.items), transaction, 1, {
          ...bounds,
          lifetimeOf: () => undefined,
        });
        seen.add(meant.answer.type);
        expect(store.do(transaction)).toMatchObject(meant.answer);
      }),
      { numRuns: 300 },
    );
    expect(seen).toEqual(new Set(['transaction', 'tooManyScanned']));
  });
});
