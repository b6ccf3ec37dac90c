/** Transactions and increments, tested by examples and against a plain model. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MAX_SUPERSEDED_BYTES } from '../../../src/kv/apply-context.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import {
  type Action,
  type Guard,
  MAX_RESULT_BYTES,
  MAX_TRANSACTION_RANGES,
} from '../../../src/kv/transactions/transaction.ts';
import { StoreModel } from '../../harness/simulator/ghost/model/store-model.ts';
import { encodeMessage } from '../../../src/transport/messages/message-encoder.ts';
import { anyTransaction } from '../samples.ts';
import { limits, contextAt, Store, WITHOUT_BULK_DELETES } from '../store.ts';

const bytes = (text: string) => new TextEncoder().encode(text);

function put(key: string, text: string): Action {
  return { type: 'put', key, value: bytes(text), contentType: 'text/plain' };
}

function transaction(
  guards: readonly Guard[],
  whenMet: readonly Action[],
  otherwise?: readonly Action[],
): Operation {
  return {
    type: 'transaction',
    guards,
    whenMet,
    ...(otherwise === undefined ? {} : { otherwise }),
  };
}

function add(store: Store, by: number): object {
  return store.do({ type: 'increment', key: 'n', by });
}

describe('a transaction', () => {
  it('creates one revision, and its actions see the effects of those before them', () => {
    const store = new Store();
    store.put('n', '5');
    const answer = store.do(
      transaction(
        [],
        [put('a', 'x'), { type: 'increment', key: 'n', by: 3 }, { type: 'get', key: 'a' }],
      ),
    );
    const item = { value: bytes('x'), contentType: 'text/plain', createRevision: 2, revision: 2 };
    expect(answer).toEqual({
      type: 'transaction',
      succeeded: true,
      revision: 2,
      results: [
        { type: 'put', key: 'a', version: 1, created: true },
        { type: 'incremented', key: 'n', number: 8, version: 2, created: false },
        { type: 'got', key: 'a', item: { ...item, version: 1 } },
      ],
    });
    expect(store.item('n')).toMatchObject({ value: bytes('8'), createRevision: 1, revision: 2 });
  });

  it('that writes nothing creates no revision', () => {
    const store = new Store();
    store.put('a', 'x');
    const reads = transaction(
      [],
      [
        { type: 'get', key: 'b' },
        { type: 'delete', key: 'b' },
      ],
    );
    expect(store.do(reads)).toMatchObject({
      revision: 1,
      results: [{ item: null }, { deleted: 0 }],
    });
  });

  it('runs its other actions if a guard fails, or is refused with a list of all failed guards', () => {
    const store = new Store();
    store.put('a', 'x');
    const absent: Guard = { type: 'exists', key: 'a', operand: false };
    const holds: Guard = { type: 'version', key: 'a', comparison: '=', operand: 1 };
    const guards = [absent, holds, absent];
    expect(store.do(transaction(guards, [put('b', '1')]))).toEqual({
      type: 'guardsFailed',
      revision: 1,
      failed: [0, 2],
    });
    expect(store.do(transaction(guards, [put('b', '1')], []))).toMatchObject({
      succeeded: false,
      revision: 1,
      results: [],
    });
    expect(store.do(transaction(guards, [], [put('b', '1')]))).toMatchObject({
      succeeded: false,
      revision: 2,
    });
  });

  it.each([
    ['revision', '=', 2, true],
    ['revision', '!=', 2, false],
    ['revision', '<', 3, true],
    ['revision', '>', 2, false],
    ['version', '>', 0, true],
    ['version', '<', 1, false],
  ] as const)('guards on %s %s %d', (type, comparison, operand, isMet) => {
    const store = new Store();
    store.put('other', 'x');
    store.put('a', 'x');
    const guard = { type, key: 'a', comparison, operand };
    expect(store.do(transaction([guard], [], []))).toMatchObject({ succeeded: isMet });
  });

  it.each([
    ['a', '=', 'b', true],
    ['a', '!=', 'b', false],
    ['a', '<', 'ba', true],
    ['a', '>', 'az', true],
    ['a', '>', '', true],
    ['a', '<', 'b', false],
    ['absent', '=', '', false],
    ['absent', '!=', '', true],
    ['absent', '<', 'b', false],
    ['absent', '>', '', false],
  ] as const)('guards on the value of %s %s "%s"', (key, comparison, text, isMet) => {
    const store = new Store();
    store.put('a', 'b');
    const guard = { type: 'value', key, comparison, operand: bytes(text) } as const;
    expect(store.do(transaction([guard], [], []))).toMatchObject({ succeeded: isMet });
  });

  it('treats an absent key as having revision and version 0', () => {
    const guards = (['revision', 'version'] as const).map((type): Guard => ({
      type,
      key: 'a',
      comparison: '=',
      operand: 0,
    }));
    expect(new Store().do(transaction(guards, []))).toMatchObject({ succeeded: true });
  });

  it('has no effect at all if one action fails', () => {
    const store = new Store();
    store.put('a', 'no number');
    const add: Action = { type: 'increment', key: 'a', by: 1 };
    expect(store.do(transaction([], [put('b', '1'), add]))).toEqual({
      type: 'notANumber',
      revision: 1,
      action: 1,
    });
    expect([...store.items.keys()]).toEqual(['a']);
  });

  it('cannot change more keys than the limit, even in several actions', () => {
    const store = new Store(limits.changedKeys, WITHOUT_BULK_DELETES);
    for (const key of ['k1', 'k2', 'k3']) store.put(key, 'x');
    const actions: Action[] = [put('a', '1'), { type: 'deletePrefix', prefix: 'k' }];
    expect(store.do(transaction([], actions))).toEqual({
      type: 'tooManyKeys',
      revision: 3,
      max: 3,
      actual: 4,
    });
    expect(store.items.size).toBe(3);
  });

  it('cannot replace more data than a replica can hold in memory', () => {
    const store = new Store();
    const value = new Uint8Array(MAX_SUPERSEDED_BYTES / 4);
    const keys = ['k1', 'k2', 'k3', 'k4', 'k5'];
    for (const key of keys) {
      store.do({ type: 'put', key, value, contentType: '', prev: false });
    }
    const most = new Store(10, WITHOUT_BULK_DELETES);
    for (const [key, item] of store.items) most.items.set(key, item);
    const refused = { type: 'tooManyKeys', max: 4, actual: 5 };
    const all: Action = { type: 'deletePrefix', prefix: 'k' };
    expect(most.do(transaction([], [all]))).toMatchObject(refused);
    expect(most.do({ type: 'deleteRange', prefix: 'k' })).toMatchObject(refused);
    expect(most.items.size).toBe(5);
    most.items.delete('k5');
    expect(most.do(transaction([], [all]))).toMatchObject({ type: 'transaction' });
    expect(most.items.size).toBe(0);
  });

  it('cannot return more data than an answer can hold', () => {
    const store = new Store();
    store.put('a', 'x'.repeat(MAX_RESULT_BYTES / 4 - 100));
    const get: Action = { type: 'get', key: 'a' };
    expect(store.do(transaction([], [put('b', '1'), get, get, get]))).toMatchObject({
      succeeded: true,
    });
    const answer = store.do(transaction([], [put('c', '1'), get, get, get, get]));
    expect(answer).toMatchObject({ type: 'resultTooLarge', revision: 2, max: MAX_RESULT_BYTES });
    expect(store.item('c')).toBeUndefined();
  });
});

describe('an answer with the maximum number of items', () => {
  const longest = Number.MAX_SAFE_INTEGER;
  const item = {
    value: bytes(''),
    contentType: '',
    createRevision: longest,
    revision: longest,
    version: longest,
    lifetime: { type: 'until', untilMs: longest },
  } as const;

  it.each([false, true])('fits into one message between replicas; keys only: %s', (keysOnly) => {
    const store = new Store();
    for (let at = 10_000; at < 20_000; at += 1) store.items.set(String(at), item);
    const list: Action = { type: 'list', start: '0', limit: 10_000, keysOnly };
    const bodies: number[] = [];
    for (let lists = 1; lists <= MAX_TRANSACTION_RANGES; lists += 1) {
      const answer = store.do(
        transaction(
          [],
          Array.from({ length: lists }, () => list),
        ),
      );
      if (answer.type === 'resultTooLarge') break;
      const outcome = { type: 'applied', slot: 1, answer } as const;
      bodies.push(encodeMessage({ type: 'forwarded', id: '0'.repeat(32), outcome }).length);
    }
    expect(bodies.at(-1)).toBeGreaterThan(2_000_000);
    expect(bodies.at(-1)).toBeLessThan(7 * 1024 * 1024);
  });
});

describe('an increment', () => {
  it('starts from 0 and keeps the content type of the key', () => {
    const store = new Store();
    const first = { number: -2, created: true, version: 1, revision: 1 };
    expect(add(store, -2)).toMatchObject(first);
    expect(store.item('n')).toMatchObject({ value: bytes('-2'), contentType: 'text/plain' });
    const value = bytes('10');
    store.do({ type: 'put', key: 'n', value, contentType: 'application/json', prev: false });
    expect(add(store, 1)).toMatchObject({ number: 11, created: false, version: 3, revision: 3 });
    expect(store.item('n')).toMatchObject({ contentType: 'application/json' });
  });

  it.each(['', '1.5', '01', '-0', '+1', ' 1', '1e3', '9007199254740992', 'x'])(
    'adds nothing to %j',
    (text) => {
      const store = new Store();
      store.put('n', text);
      expect(add(store, 1)).toEqual({ type: 'notANumber', revision: 1 });
    },
  );

  it('fails when the sum can no longer be represented exactly', () => {
    const store = new Store();
    store.put('n', String(Number.MAX_SAFE_INTEGER));
    expect(add(store, 1)).toEqual({ type: 'notANumber', revision: 1 });
    expect(add(store, -1)).toMatchObject({ number: Number.MAX_SAFE_INTEGER - 1 });
  });

  it('depends on its condition', () => {
    const store = new Store();
    add(store, 1);
    const condition = { ifMatch: [7] };
    expect(store.do({ type: 'increment', key: 'n', by: 1, condition })).toEqual({
      type: 'conditionFailed',
      revision: 1,
      current: 1,
    });
  });
});

describe('any sequence of operations', () => {
  const key = fc.constantFrom('a', 'aa', 'ab', 'b', 'b\xff');
  const number = fc.integer({ min: -3, max: 12 });
  const value = fc.oneof(
    number.map((one) => bytes(String(one))),
    fc.uint8Array({ maxLength: 2 }),
  );
  const anyStep: fc.Arbitrary<Operation> = fc.oneof(
    { arbitrary: anyTransaction(key, value, number), weight: 4 },
    fc.record({ type: fc.constant('increment' as const), key, by: number }),
    fc.record({
      type: fc.constant('put' as const),
      key,
      value,
      contentType: fc.constant('text/plain'),
      prev: fc.boolean(),
    }),
    fc.record({ type: fc.constant('deleteRange' as const), prefix: key }),
  );

  it('gives the same answers and the same store as a plain model', () => {
    const seen = new Set<string>();
    fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 20, size: 'max' }), (steps) => {
        const [store, model] = [
          new Store(limits.changedKeys, WITHOUT_BULK_DELETES),
          new StoreModel(limits.changedKeys),
        ];
        for (const step of steps) {
          const answer = store.do(step);
          seen.add(answer.type);
          expect(answer).toEqual(model.apply(step, contextAt(0)).answer);
          const items = [...store.items].toSorted(([a], [b]) => (a < b ? -1 : 1));
          const keys = model.keysAt(model.revision, '', undefined);
          const meant = keys.map((one) => [one, model.itemAt(one, model.revision)]);
          expect(items).toEqual(meant);
        }
      }),
      { numRuns: 1000 },
    );
    const types = [
      'transaction',
      'incremented',
      'guardsFailed',
      'notANumber',
      'tooManyKeys',
      'keyAbsent',
    ];
    expect([...seen]).toEqual(expect.arrayContaining(types));
  });
});
