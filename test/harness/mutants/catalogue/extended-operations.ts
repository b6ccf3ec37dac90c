/** The operations of level 3. */
import type { Mutant } from '../mutant.ts';
import { CHANGING_RIGHTS, NESTED_TRANSACTIONS } from '../plans.ts';

export const ETCD_OPERATIONS: readonly Mutant[] = [
  {
    id: 'O150',
    priority: 'P0',
    title: 'the guards of an inner transaction are judged after the actions before it',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/transactions/guards.ts',
        find: '  readonly steps: readonly Step[];',
        replace: '  readonly steps: readonly Step[]; readonly transaction: Transaction;',
      },
      {
        file: 'kv/transactions/guards.ts',
        find: "return { type: 'branch', failed, steps };",
        replace: "return { type: 'branch', failed, steps, transaction };",
      },
      {
        file: 'kv/transactions/apply-transaction.ts',
        find: `        const results = yield* this.doAll(step, at);
        const succeeded = step.failed.length === 0;`,
        replace: `        const { view, budget } = this.#around;
        const now: View = { item: (key) => this.overlay.item(key), scan: view.scan };
        const late = yield* new Guards(now, budget).chooseBranch(step.transaction);
        const results = yield* this.doAll(late, at);
        const succeeded = late.failed.length === 0;`,
      },
    ],
    plan: NESTED_TRANSACTIONS,
    hints: [5],
  },
  {
    id: 'O151',
    priority: 'P0',
    title: 'a guard on a range stops at its first key',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/transactions/guards.ts',
        find: 'if (isMet === false) return 0;',
        replace: 'if (isMet !== undefined) return 0;',
      },
    ],
    plan: NESTED_TRANSACTIONS,
    hints: [1],
  },
  {
    id: 'O152d',
    priority: 'P0',
    title: 'a watch begins below a compaction while its history is still there',
    expected: ['I29'],
    mutations: [
      {
        file: 'host/watches/watches.ts',
        find: 'options.after < store.compactedRevision - 1',
        replace: 'options.after < store.compactedRevision - 2',
      },
    ],
    plan: { ...NESTED_TRANSACTIONS, watchers: 6 },
    hints: [2],
  },
  {
    id: 'O153',
    priority: 'P0',
    title: "the store's count of leases does not skip an id that a client has taken",
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/leases/lease-draft.ts',
        find: 'for (; this.#has(leaseKey(id)); id += 1) yield 0;',
        replace: 'yield 0;',
      },
    ],
    hints: [150],
  },
  {
    id: 'O155',
    priority: 'P0',
    title: 'a watch of a range gets keys beyond its end',
    expected: ['I23'],
    mutations: [
      {
        file: 'host/watches/range-tree.ts',
        find: 'if (key < node.end) found',
        replace: 'found',
      },
      { file: 'host/watches/range-tree.ts', find: ' || node.highestEnd <= key', replace: '' },
    ],
    hints: [3],
  },
  {
    id: 'O156',
    priority: 'P0',
    title: 'the rights of a token are not checked in an inner transaction',
    expected: ['I12', 'I14', 'I28'],
    mutations: [
      {
        file: 'kv/access/access-check.ts',
        find: 'return missingForTransaction(rules, action);',
        replace: 'return undefined;',
      },
    ],
    plan: CHANGING_RIGHTS,
    hints: [2],
  },
];
