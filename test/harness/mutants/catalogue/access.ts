/** Access control: tokens, and what they allow. */
import type { Mutant } from '../mutant.ts';
import { CHANGING_RIGHTS, CONTENDED_LOCKS } from '../plans.ts';

const TEAMS = {
  ...CONTENDED_LOCKS,
  hasTeams: true,
  hasUsers: false,
  tokensEveryMs: 100,
  extendedClients: 2,
  events: 8_000,
};

export const ACCESS: readonly Mutant[] = [
  {
    id: 'M76',
    priority: 'P0',
    title: 'the rights of a token are only checked when the command is sent',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'applier/applier.ts',
        find: 'isForbidden(work.access, decoded, work.timeMs) ||',
        replace: '(decoded.by === undefined && isForbidden(work.access, decoded, work.timeMs)) ||',
      },
    ],
    plan: CHANGING_RIGHTS,
    hints: [1],
  },
  {
    id: 'O134',
    priority: 'P0',
    title: 'a revoked token comes back with the state of a peer',
    expected: ['I12', 'I14', 'I28'],
    mutations: [
      {
        file: 'host/lifecycle.ts',
        find: 'readonly #damage: DamagedStorage;',
        replace:
          'readonly #damage: DamagedStorage;\n  #access: ReturnType<typeof readAccess> | undefined;',
      },
      {
        file: 'host/lifecycle.ts',
        find: 'readAccess(storage.store)',
        replace: '(this.#access ??= readAccess(storage.store))',
      },
    ],
    hints: [20],
  },
  {
    id: 'O135',
    priority: 'P1',
    title: 'the earlier secret of a renewed token can still write',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/access/access-check.ts',
        find: 'token.issuedRevision === by.issuedRevision',
        replace: 'token.issuedRevision > 0',
      },
    ],
    plan: CHANGING_RIGHTS,
    hints: [2],
  },
  {
    id: 'O330',
    priority: 'P1',
    title: 'a user keeps the rules that its role had before',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/access/users.ts',
        find: 'role === granted[at]',
        replace: 'role === granted[at] || at >= 0',
      },
    ],
    plan: { ...CHANGING_RIGHTS, hasUsers: true },
    hints: [2],
  },
  {
    id: 'O890',
    priority: 'P1',
    title: 'the expiry of a token is judged by the time of the slot before',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'applier/applier.ts',
        find: 'isForbidden(work.access, decoded, work.timeMs)',
        replace: 'isForbidden(work.access, decoded, store.timeMs)',
      },
    ],
    plan: { ...CHANGING_RIGHTS, hasExpiringTokens: true },
    hints: [2],
  },
  {
    id: 'O891',
    priority: 'P1',
    title: 'an overlap extends the life of a secret',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/access/token-secrets.ts',
        find: 'Math.min(overlapMs, leftMs)',
        replace: 'Math.min(overlapMs, leftMs + overlapMs)',
      },
    ],
    plan: { ...CHANGING_RIGHTS, hasExpiringTokens: true },
    hints: [2],
  },
  {
    id: 'O950',
    priority: 'P1',
    title: 'a token may end the leases of other tokens',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/access/foreign-leases.ts',
        find: 'createdBy === undefined || createdBy !== createdRevision',
        replace: 'createdBy === undefined || createdRevision === undefined',
      },
    ],
    plan: TEAMS,
    hints: [1],
  },
  {
    id: 'O951',
    priority: 'P1',
    title: 'a lease belongs to the secret that created it, not to its token',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'applier/applier.ts',
        find: 'tokens.get(owner.name)?.createdRevision',
        replace: 'tokens.get(owner.name)?.issuedRevision',
      },
    ],
    plan: TEAMS,
    hints: [5],
  },
  {
    id: 'O952',
    priority: 'P1',
    title: 'the lease of a lock that is passed on belongs to the token that released it',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/leases/lease-end.ts',
        find: 'takeLock(draft, name, waiter)',
        replace: 'takeLock(draft, name, { ...waiter, createdBy: draft.context.createdBy })',
      },
    ],
    plan: TEAMS,
    hints: [1],
  },
  {
    id: 'O953',
    priority: 'P1',
    title: 'a transaction may attach a key to a foreign lease in its second branch',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/access/foreign-leases.ts',
        find: '[...part.whenMet, ...(part.otherwise ?? [])]',
        replace: 'part.whenMet',
      },
    ],
    plan: TEAMS,
    hints: [3],
  },
  {
    id: 'O954',
    priority: 'P1',
    title: 'setting a quota on bytes drops its limit on keys',
    expected: ['I12', 'I14', 'I32'],
    mutations: [
      {
        file: 'kv/quotas/apply-quotas.ts',
        find: "operation.keeps === 'keys' ? (before ?? {}) : operation",
        replace: 'operation',
      },
    ],
    plan: { ...TEAMS, quotasEveryMs: 30 },
    hints: [1],
  },
  {
    id: 'O972',
    priority: 'P1',
    title: 'a change of a token that keeps the rules replaces them',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/access/apply-access.ts',
        find: "operation.keeps?.includes('rules') ? token.rules : operation.rules",
        replace: 'operation.rules',
      },
    ],
    plan: TEAMS,
    hints: [1],
  },
  {
    id: 'O955',
    priority: 'P1',
    title: 'a snapshot leaves out the authors',
    expected: ['I15'],
    mutations: [
      { file: 'storage/engine/engine.ts', find: 'wallMs, change.authorship)', replace: 'wallMs)' },
    ],
    plan: { tokensEveryMs: 200, queryEveryMs: 10 },
    hints: [30],
  },
  {
    id: 'O956',
    priority: 'P1',
    title: 'a note is shown to whoever may read the first key of its revision',
    expected: ['I15'],
    mutations: [
      {
        file: 'storage/engine/author-reads.ts',
        find: 'this.unchecked = authorship;',
        replace: 'this.next(authorship);',
      },
    ],
    plan: { ...TEAMS, queryEveryMs: 10 },
    hints: [5],
  },
];
