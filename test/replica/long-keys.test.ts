import { expect, test } from 'vitest';
import { MAX_KEY_BYTES } from '../../src/kv/key.ts';
import type { Operation } from '../../src/kv/operation.ts';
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

test('every operation takes a key of the greatest length', () => {
  const world = new CalmWorld().start();
  const outcomes = operationsWith('k'.repeat(MAX_KEY_BYTES))
    .flatMap((operation) => world.answered(world.write(world.followers[0] ?? 0, operation)))
    .map((outcome) => (outcome.type === 'applied' ? outcome.type : outcome.reason));
  expect(new Set(outcomes)).toEqual(new Set(['applied']));
});
