import { expect, test } from 'vitest';
import { MAX_KEY_BYTES, SHORT_KEY_BYTES } from '../../src/kv/key.ts';
import { withoutLongKeys } from '../../src/kv/long-keys.ts';
import type { Operation } from '../../src/kv/operation.ts';
import { END_OF_KEYS } from '../../src/kv/system-records.ts';
import type { Action, Guard, Transaction } from '../../src/kv/transactions/transaction.ts';
import { CalmWorld, put } from './calm-world.ts';

function transaction(whenMet: readonly Action[], guards: readonly Guard[] = []): Transaction {
  return { type: 'transaction', guards, whenMet };
}

function operationsWith(key: string): readonly Operation[] {
  const permission = { allow: 'read', key: 'a', rangeEnd: `${key}\0` } as const;
  return [
    put(key, '1'),
    { type: 'increment', key, by: 1 },
    { type: 'delete', key, prev: true },
    { type: 'deleteRange', prefix: key },
    transaction([], [{ type: 'exists', key, operand: false }]),
    transaction([{ type: 'deletePrefix', prefix: key }]),
    { ...transaction([]), otherwise: [transaction([{ type: 'get', key }])] },
    { type: 'lockAcquire', name: key, ttlMs: 1_000, waitMs: 0 },
    { type: 'lockAcquire', name: key, ttlMs: 1_000, waitMs: 1_000 },
    { type: 'tokenCreate', name: 't', hash: '0'.repeat(64), rules: [{ allow: 'read', keys: key }] },
    { type: 'tokenChange', name: 't', rules: [{ allow: 'read', locks: key }] },
    { type: 'usersChange', change: { type: 'roleGrant', role: 'r', permission } },
  ];
}

test.each([
  { version: '0.5.0', bytes: SHORT_KEY_BYTES, expected: 'applied' },
  { version: '0.5.0', bytes: SHORT_KEY_BYTES + 1, expected: 'longKey' },
  { version: '0.6.0', bytes: MAX_KEY_BYTES, expected: 'applied' },
])(
  'at the level of $version, a key of $bytes bytes gets $expected',
  ({ bytes, expected, version }) => {
    const world = new CalmWorld(3, {}, 0, version).start();
    const outcomes = operationsWith('k'.repeat(bytes))
      .flatMap((operation) => world.answered(world.write(world.followers[0] ?? 0, operation)))
      .map((outcome) => (outcome.type === 'applied' ? outcome.type : outcome.reason));
    expect(new Set(outcomes)).toEqual(new Set([expected]));
  },
);

test('below level 6, a long fence is refused, and long range bounds are shortened', () => {
  const [key, last] = ['k'.repeat(SHORT_KEY_BYTES), '\xff'.repeat(SHORT_KEY_BYTES + 1)];
  expect(withoutLongKeys(put('a', '1'), { name: last, fence: 1 })).toBeUndefined();
  const next = `${key.slice(1)}l`;
  const given = transaction(
    [
      { type: 'deleteKeys', start: key, end: `${key}\0` },
      transaction([{ type: 'list', start: `${key}\0`, end: last, limit: 1, keysOnly: true }]),
      { type: 'deleteKeys', start: last },
    ],
    [{ type: 'exists', key: `${key}\0`, end: last, operand: true }],
  );
  const expected = transaction(
    [
      { type: 'deleteKeys', start: key, end: next },
      transaction([{ type: 'list', start: next, limit: 1, keysOnly: true }]),
      { type: 'deleteKeys', start: '\0', end: '\0' },
    ],
    [{ type: 'exists', key: next, end: END_OF_KEYS, operand: true }],
  );
  expect(withoutLongKeys(given)).toStrictEqual(expected);
});
