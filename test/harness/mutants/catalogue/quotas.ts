/** Quotas whose usage or whose refusals are wrong. */
import type { Mutant } from '../mutant.ts';
import { TIGHT_QUOTAS } from '../plans.ts';

const APPLY = 'kv/quotas/apply-quotas.ts';

export const QUOTAS: readonly Mutant[] = [
  {
    id: 'O880',
    priority: 'P1',
    title: 'a range delete frees only its first key',
    expected: ['I32'],
    mutations: [
      {
        file: APPLY,
        find: 'hasBulk ? expanded(applied.writes) : applied.writes',
        replace: 'applied.writes',
      },
    ],
    plan: TIGHT_QUOTAS,
    hints: [3],
  },
  {
    id: 'O881',
    priority: 'P1',
    title: 'a write that shrinks is refused above a lowered quota',
    expected: ['I32'],
    mutations: [{ file: APPLY, find: ' && actual > quota[unit]', replace: '' }],
    plan: TIGHT_QUOTAS,
    hints: [4],
  },
  {
    id: 'O882',
    priority: 'P1',
    title: 'an expired key keeps its share of a quota',
    expected: ['I32'],
    mutations: [
      {
        file: 'kv/apply-command.ts',
        find: 'quotas.current.size > 0',
        replace: "operation.type !== 'expire'",
      },
    ],
    plan: TIGHT_QUOTAS,
    hints: [1],
  },
  {
    id: 'O883',
    priority: 'P1',
    title: 'a replica forgets its quotas at a restart or a snapshot',
    expected: ['I32'],
    mutations: [
      { file: 'host/lifecycle.ts', find: 'readQuotas(storage.store)', replace: 'new Map()' },
    ],
    plan: { ...TIGHT_QUOTAS, crashEveryMs: 500 },
    hints: [1],
  },
];
