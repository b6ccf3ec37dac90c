/** Repeated requests, transactions, history and watches. */
import type { Mutant } from '../mutant.ts';
import { SHORT_LOGS } from '../plans.ts';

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
    hints: [6],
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
    hints: [10],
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
    hints: [2],
  },
  {
    id: 'M62',
    priority: 'P0',
    title: 'snapshots do not contain the kept answers',
    expected: ['I12', 'I13', 'I14', 'I18', 'L5'],
    mutations: [
      {
        file: 'storage/legacy-store/revision-view.ts',
        find: 'const range = { gte, lt: END_OF_SYSTEM,',
        replace: 'const range = { gte, lt: END_OF_ITEMS,',
      },
      {
        file: 'storage/legacy-store/revision-view.ts',
        find: '  END_OF_SYSTEM,\n',
        replace: '  END_OF_ITEMS,\n',
      },
    ],
    hints: [68],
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
    id: 'M82',
    priority: 'P1',
    title: 'a watch continues with what is left when its history is gone',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/legacy-store/change-reader.ts',
        find: '    if (after < oldestRevision) return this.#compacted();\n',
        replace: '    void oldestRevision;\n',
      },
      {
        file: 'storage/legacy-store/change-reader.ts',
        find: `  #end(): void {
    if (this.#query.after < this.#source().oldestRevision) return this.#compacted();
`,
        replace: '  #end(): void {\n',
      },
    ],
    hints: [23],
  },
  {
    id: 'M84',
    priority: 'P1',
    title: 'deletions are missing when changes are read from history',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/legacy-store/change-reader.ts',
        find: 'while (list.nextRevision !== undefined) listed.push(list.take());',
        replace: `while (list.nextRevision !== undefined) {
        const change = list.take();
        if (!change.isDeleted) listed.push(change);
      }`,
      },
    ],
    hints: [5],
  },
  {
    id: 'O100',
    priority: 'P0',
    title: 'reading changes stops within a revision and continues after it',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/legacy-store/change-reader.ts',
        find: 'if (within.length >= limit && revision > last) {',
        replace: 'if (within.length >= 1 && last > 0 && limit > 0) {',
      },
      {
        file: 'storage/legacy-store/change-reader.ts',
        find: '        this.#upTo = revision - 1;\n        break;',
        replace: '        this.#upTo = last;\n        break;',
      },
    ],
    hints: [5],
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
    id: 'O102',
    priority: 'P1',
    title: 'a snapshot has the superseded items, but not the lists of changes',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/legacy-store/revision-view.ts',
        find: 'return !isOfView || add(part, recordKey, value);',
        replace: 'return !isOfView || recordKey.length > 0;',
      },
    ],
    hints: [387],
  },
  {
    id: 'O103',
    priority: 'P1',
    title: 'a snapshot claims to contain history that it does not have',
    expected: ['I15', 'I23'],
    mutations: [
      {
        file: 'storage/legacy-store/revision-view.ts',
        find: 'if (supersededAt <= this.revision) return add(part, recordKey, value);',
        replace: 'if (supersededAt <= this.revision) return true;',
      },
    ],
    plan: { ...SHORT_LOGS, watchers: 4 },
    hints: [6],
  },
  {
    id: 'O104',
    priority: 'P0',
    title: 'a watch that starts in the past misses changes that are not flushed yet',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/legacy-store/change-reader.ts',
        find: 'return this.#within([...listed, ...above]);',
        replace: 'return this.#within(listed.length > 0 ? listed : above);',
      },
    ],
    hints: [9],
  },
  {
    id: 'O105',
    priority: 'P0',
    title: 'history is deleted while a reader uses it',
    expected: ['I12', 'I13', 'I15', 'I18', 'I23', 'L5', 'I21'],
    mutations: [
      {
        file: 'storage/legacy-store/history-pruner.ts',
        find: ' || next > keepAbove)) break;',
        replace: ' || next > keepAbove + 2 ** 50)) break;',
      },
    ],
    hints: [100],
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
    hints: [4],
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
    hints: [4],
  },
];
