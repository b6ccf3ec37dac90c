/** Repeated requests, transactions, history and watches. */
import type { Mutant } from '../mutant.ts';

export const WATCHES_AND_RETRIES: readonly Mutant[] = [
  {
    id: 'M63',
    priority: 'P0',
    title: 'a repeated request that reaches another leader is applied again',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/apply-command.ts',
        find: 'if (known !== undefined) return { writes: [], answer: known };',
        replace:
          'if (known !== undefined && context.revision < 0) return { writes: [], answer: known };',
      },
    ],
    hints: [1],
  },
  {
    id: 'M65a',
    priority: 'P0',
    title: 'a kept answer is dropped too early',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/idempotency.ts',
        find: 'const untilMs = Math.ceil(timeMs + limits.keepMs);',
        replace: 'const untilMs = Math.ceil(timeMs + limits.keepMs / 2);',
      },
    ],
    hints: [23],
  },
  {
    id: 'M65c',
    priority: 'P0',
    title: 'the expiry of responses also deletes generations that have not ended',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/responses/generations.ts',
        find: 'end: prefixOf(Math.floor(timeMs) + 1)',
        replace: 'end: GENERATION_RECORDS.end',
      },
    ],
    hints: [23],
  },
  {
    id: 'M65b',
    priority: 'P0',
    title: 'when the table of kept answers is full, a new answer replaces an old one',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/idempotency.ts',
        find: 'const isFull = entries > limits.entries || bytes > limits.bytes;',
        replace: 'const isFull = bytes > limits.bytes;',
      },
    ],
    hints: [3],
  },
  {
    id: 'M81',
    priority: 'P1',
    title: 'a slow watch skips changes and continues with the present',
    expected: ['I23'],
    mutations: [
      {
        file: 'host/watches/watches.ts',
        find: '    if (this.#isClosed || (this.#cursor === undefined &&',
        replace: `    this.#upTo = Math.max(this.#upTo, this.#watches.upTo);
    if (this.#isClosed || (this.#cursor === undefined &&`,
      },
    ],
    hints: [2],
  },
  {
    id: 'O101',
    priority: 'P0',
    title: 'a watch that is behind waits with the others, and misses what they already have',
    expected: ['I23', 'L2'],
    mutations: [
      {
        file: 'host/watches/watches.ts',
        find: 'if (watch.upTo < this.#upTo || lacks) return false;',
        replace: 'if (lacks) return false;',
      },
    ],
    hints: [2],
  },
  {
    id: 'O106',
    priority: 'P0',
    title: 'the second guard of a transaction is ignored',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/transactions/guards.ts',
        find: 'if (!isMet) failed.push(at);',
        replace: 'if (!isMet && at !== 1) failed.push(at);',
      },
    ],
    hints: [2],
  },
  {
    id: 'O107',
    priority: 'P0',
    title: 'an action of a transaction does not see earlier ones',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/transactions/overlay.ts',
        find: 'const item = change === undefined ? this.#stored(key) : change.item;',
        replace: 'const item = this.#stored(key);',
      },
    ],
    hints: [21],
  },
  {
    id: 'O108',
    priority: 'P0',
    title: 'incrementing a value that is not a number starts from 0',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/item-changes.ts',
        find: 'const base = before === undefined ? 0 : numberIn(before.value);',
        replace: 'const base = before === undefined ? 0 : (numberIn(before.value) ?? 0);',
      },
    ],
    hints: [9],
  },
];
