/** What level 3 added to transactions, by examples. transaction.test.ts compares it with a model. */
import { describe, expect, it } from 'vitest';
import { decodeCommand, encodeCommand } from '../../../src/kv/command-codec.ts';
import { END_OF_KEYS } from '../../../src/kv/system-records.ts';
import {
  type Action,
  ALL_ITEMS,
  type Guard,
  type List,
  MAX_TRANSACTION_DEPTH,
  type PutAction,
  type Transaction,
} from '../../../src/kv/transactions/transaction.ts';
import { parseMessage } from '../../../src/transport/messages/message-decoder.ts';
import { encodeMessage } from '../../../src/transport/messages/message-encoder.ts';
import { Store, WITHOUT_BULK_DELETES } from '../store.ts';
import type { ApplyRules } from '../../../src/kv/apply-context.ts';

const id = '0'.repeat(32);
const bytes = (text: string) => new TextEncoder().encode(text);

function put(key: string, text: string, options: Partial<PutAction> = {}): Action {
  return { type: 'put', key, value: bytes(text), contentType: 'text/new', ...options };
}

function when(guards: readonly Guard[], ...whenMet: readonly Action[]): Transaction {
  return { type: 'transaction', guards, whenMet };
}

function exists(key: string, operand = true): Guard {
  return { type: 'exists', key, operand };
}

/** `a` is '3' at revision 1, `c` is '2' at 3, and `b` is '1' at 4, created at 2. */
function filled(changedKeys = 100, rules?: ApplyRules): Store {
  const store = new Store(changedKeys, rules);
  for (const [key = '', text = ''] of ['a3', 'b0', 'c2', 'b1']) store.put(key, text);
  return store;
}

describe('a guard', () => {
  it.each<readonly [Guard, boolean]>([
    [{ type: 'createRevision', key: 'b', comparison: '=', operand: 2 }, true],
    [{ type: 'createRevision', key: 'x', comparison: '=', operand: 0 }, true],
    [{ type: 'lease', key: 'a', comparison: '=', operand: 0 }, true],
    [{ type: 'version', key: 'a', end: 'b', comparison: '=', operand: 1 }, true],
    [{ type: 'version', key: 'a', end: 'd', comparison: '=', operand: 1 }, false],
    [{ type: 'revision', key: '', end: END_OF_KEYS, comparison: '<', operand: 5 }, true],
    [{ type: 'value', key: '', end: END_OF_KEYS, comparison: '!=', operand: bytes('2') }, false],
    [{ type: 'version', key: 'x', end: 'y', comparison: '=', operand: 0 }, true],
    [{ type: 'exists', key: 'x', end: 'y', operand: true }, false],
    [{ type: 'exists', key: 'c', end: 'a', operand: false }, true],
  ])('%j holds: %s', (guard, succeeded) => {
    expect(filled(2).do({ ...when([guard]), otherwise: [] })).toMatchObject({ succeeded });
  });

  it('sees the lease of a key', () => {
    const store = filled();
    store.do({ type: 'leaseGrant', ttlMs: 1_000, lease: 9 });
    store.do(when([], put('a', 'x', { lifetime: { type: 'lease', lease: 9 } })));
    const guard = { type: 'lease', key: 'a', comparison: '=', operand: 9 } as const;
    expect(store.do(when([guard, { ...guard, end: 'c' }]))).toMatchObject({ failed: [1] });
  });
});

describe('an inner transaction', () => {
  it('is judged before anything is written, and then sees the earlier actions', () => {
    const inner = when([exists('n', false)], { type: 'get', key: 'n' });
    expect(filled().do(when([], put('n', 'x'), inner))).toMatchObject({
      revision: 5,
      results: [{ created: true }, { succeeded: true, results: [{ item: { revision: 5 } }] }],
    });
  });

  it('does nothing if a guard fails and it has no other actions', () => {
    expect(filled().do(when([], when([exists('n')], put('n', 'x'))))).toEqual({
      type: 'transaction',
      succeeded: true,
      revision: 4,
      results: [{ type: 'transaction', succeeded: false, results: [] }],
    });
  });

  it('undoes everything if it fails, and names the outermost action', () => {
    const store = filled();
    const inner = when([], put('n', '', { keepValue: true }));
    const answer = store.do(when([], put('a', 'x'), inner));
    expect(answer).toEqual({ type: 'keyAbsent', action: 1, revision: 4 });
    expect(store.item('a')?.value).toEqual(bytes('3'));
  });

  it('may be nested to the limit, and its answer reaches another replica', () => {
    let operation = when([], put('n', 'x'));
    for (let depth = 1; depth < MAX_TRANSACTION_DEPTH; depth += 1) operation = when([], operation);
    const answer = filled().do(decodeCommand(encodeCommand({ id, operation })).operation);
    const message = {
      type: 'forwarded',
      id,
      outcome: { type: 'applied', slot: 1, answer },
    } as const;
    expect(answer).toMatchObject({ revision: 5 });
    expect(parseMessage(JSON.parse(encodeMessage(message)))).toEqual(message);
    expect(() => encodeCommand({ id, operation: when([], operation) })).toThrow('too deeply');
  });
});

describe('a put', () => {
  it('keeps the value or the lifetime, and returns what was there', () => {
    const store = filled();
    store.do(when([], put('a', '', { keepValue: true, lifetime: { type: 'ttl', ttlMs: 7 } })));
    const lifetime = { type: 'until', untilMs: 7 };
    const kept = { value: bytes('3'), contentType: 'text/plain', version: 2, lifetime };
    const puts = [put('a', 'x', { keepLifetime: true, prev: true }), put('n', '', { prev: true })];
    expect(store.do(when([], ...puts))).toMatchObject({
      results: [{ prev: kept }, { prev: null }],
    });
    expect(store.item('a')).toMatchObject({ value: bytes('x'), contentType: 'text/new', lifetime });
  });
});

describe('deletions of ranges', () => {
  it('may overlap, and return each item once', () => {
    const first: Action = { type: 'deleteKeys', start: 'a', end: 'c', prev: true };
    const second: Action = { type: 'deleteKeys', start: 'b', prev: true };
    const third: Action = { type: 'delete', key: 'c', prev: true };
    expect(filled(3).do(when([], first, second, third))).toMatchObject({
      revision: 5,
      results: [
        { deleted: 2, prev: [{ key: 'a' }, { key: 'b', item: { value: bytes('1') } }] },
        { deleted: 1, prev: [{ key: 'c' }] },
        { deleted: 0, prev: [] },
      ],
    });
  });

  it('return no more than fits into one message between replicas', () => {
    const most = Number.MAX_SAFE_INTEGER;
    const lifetime = { type: 'until', untilMs: most } as const;
    const numbers = { createRevision: most, revision: most, version: most, lifetime };
    const store = new Store(ALL_ITEMS);
    for (let at = 10_000; at < 35_500; at += 1) {
      store.items.set(String(at), { value: bytes(''), contentType: '', ...numbers });
    }
    const from = (start: string) => store.do(when([], { type: 'deleteKeys', start, prev: true }));
    expect(from('')).toMatchObject({ type: 'resultTooLarge' });
    const answer = from('10100');
    expect(answer).toMatchObject({ results: [{ deleted: 25_400 }] });
    const text = encodeMessage({
      type: 'forwarded',
      id,
      outcome: { type: 'applied', slot: 1, answer },
    });
    expect(text.length).toBeLessThan(7 * 1024 * 1024);
    expect(parseMessage(JSON.parse(text)).type).toBe('forwarded');
  });
});

describe('a list', () => {
  const all: List = { type: 'list', start: '', limit: ALL_ITEMS, keysOnly: true };
  const none = { minRevision: 0, maxRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 };

  it.each<readonly [Partial<List>, string, object]>([
    [{ limit: 0, count: true }, '', { more: true, count: 3 }],
    [{ limit: 0 }, '', { more: true }],
    [{ limit: 2, order: { by: 'value', descending: false } }, 'bc', { more: true }],
    [{ order: { by: 'version', descending: true } }, 'bac', { more: false }],
    [{ limit: 1, order: { by: 'key', descending: true } }, 'c', { more: true }],
    [
      { limit: 2, count: true, filter: { ...none, minRevision: 3 } },
      'bc',
      { more: false, count: 3 },
    ],
    [{ filter: { ...none, maxCreateRevision: 2 } }, 'ab', { more: false }],
  ])('with %j has the keys "%s"', (options, keys, rest) => {
    const items = keys.split('').map((key) => ({ key }));
    expect(filled(2).do(when([], { ...all, ...options }))).toHaveProperty('results', [
      { type: 'listed', items, ...rest },
    ]);
  });

  it('sorts by values that it does not return', () => {
    const order = { by: 'value', descending: true } as const;
    const list = { ...all, limit: 1, keysOnly: false, withoutValues: true, order };
    expect(filled().do(when([], put('b', '9'), list))).toMatchObject({
      results: [{}, { items: [{ key: 'b', item: { value: bytes(''), version: 3 } }] }],
    });
  });

  it('shares a limit of scanned keys with the guards, without bulk deletes', () => {
    const store = filled(5, WITHOUT_BULK_DELETES);
    const guard: Guard = { type: 'exists', key: '', end: END_OF_KEYS, operand: true };
    const counts = (start: string): Action => ({ ...all, start, count: true });
    const guards = [guard, guard, guard];
    const refusal = { type: 'tooManyScanned', revision: 4, max: 10, actual: 11 };
    expect(store.do(when([...guards, guard]))).toEqual(refusal);
    expect(store.do(when(guards, put('a', 'x'), counts('b')))).toEqual(refusal);
    expect(store.do(when(guards, all, counts('c')))).toMatchObject({ succeeded: true });
  });
});
