/** Clients' leases, keys with a time to live, locks and fences. */
import type { Mutant } from '../mutant.ts';
import { CONTENDED_LOCKS } from '../plans.ts';

export const CLIENT_LEASES: readonly Mutant[] = [
  {
    id: 'M66',
    priority: 'P0',
    title: 'each replica decides by its own clock what has expired',
    expected: ['I12', 'I14', 'I24'],
    mutations: [
      {
        file: 'applier/applier.ts',
        find: 'readonly onFailed: (error: Error) => void;',
        replace: 'readonly onFailed: (error: Error) => void;\n  readonly clockMs?: () => number;',
      },
      {
        file: 'applier/applier.ts',
        find: 'const { quotas, revision, timeMs } = work;',
        replace:
          'const { quotas, revision } = work;\n    const timeMs = this.#options.clockMs?.() ?? 0;',
      },
      {
        file: 'replica/replica.ts',
        find: 'defer: (resume) => this.#loop.post(resume),',
        replace: 'defer: (resume) => this.#loop.post(resume),\n      clockMs: () => clock.nowMs(),',
      },
    ],
    hints: [2],
  },
  {
    id: 'M78',
    priority: 'P1',
    title: 'a new leader uses its own clock for the time since the last timestamp',
    expected: ['I24'],
    mutations: [
      {
        file: 'paxos/leadership/cluster-time.ts',
        find: 'atMs: context.nowMs',
        replace: 'atMs: 0',
      },
    ],
    hints: [1],
  },
  {
    id: 'O320',
    priority: 'P0',
    title: 'a leader that leads again continues from the time that it counted while deposed',
    expected: ['I24'],
    mutations: [
      {
        file: 'paxos/leadership/cluster-time.ts',
        find: 'isSame(core.stampBallot, ballot) ? Math.max(core.stampMs, stampMs) : stampMs;',
        replace: 'Math.max(core.stampMs, stampMs);',
      },
      {
        file: 'paxos/leadership/cluster-time.ts',
        find: 'core.stampMs = command.timeMs;',
        replace: 'core.stampMs = Math.max(core.stampMs, command.timeMs);',
      },
    ],
    plan: { directed: 'staleHeartbeats' },
    hints: [1],
  },
  {
    id: 'O321',
    priority: 'P0',
    title: "a new leader continues from the stamp of a deposed leader's batch",
    expected: ['I24'],
    mutations: [
      {
        file: 'paxos/leadership/cluster-time.ts',
        find: "    if (command.type !== 'noop' || !isHigher(",
        replace: `    core.stampMs = Math.max(core.stampMs, command.timeMs);
    if (command.type !== 'noop' || !isHigher(`,
      },
    ],
    plan: { directed: 'staleCommands' },
    hints: [1],
  },
  {
    id: 'O322',
    priority: 'P0',
    title: 'a void batch moves the time of the store',
    expected: ['I12', 'I24'],
    mutations: [
      {
        file: 'applier/stamp.ts',
        find: 'return ballot !== undefined && isHigher(before.ballot, ballot) ?',
        replace: "return command.type !== 'batch' && ballot && isHigher(before.ballot, ballot) ?",
      },
    ],
    plan: { directed: 'staleCommands' },
    hints: [1],
  },
  {
    id: 'M79',
    priority: 'P1',
    title: 'any replica that believes it is the leader confirms a renewal',
    expected: ['I14', 'I24'],
    mutations: [
      {
        file: 'replica/replica.ts',
        find: 'this.requests.proposer.add(operation, options, done);',
        replace: `if (operation.type === 'leaseRenew' && this.core.role.name === 'leader') {
      const { appliedUpTo, revision } = this.store;
      const { lease } = operation;
      const answer = { type: 'leaseRenewed', revision, lease, ttlMs: 1 } as const;
      return done({ type: 'applied', slot: appliedUpTo, answer });
    }
    this.requests.proposer.add(operation, options, done);`,
      },
    ],
    hints: [135],
  },
  {
    id: 'O109',
    priority: 'P0',
    title: 'a lease expires although it was renewed after the leader had checked it',
    expected: ['I12', 'I24'],
    mutations: [
      {
        file: 'kv/leases/lease-end.ts',
        find: 'if (lease === undefined || lease.renewals !== renewals) continue;',
        replace: 'if (lease === undefined || lease.renewals < renewals) continue;',
      },
      {
        file: 'kv/leases/lease-end.ts',
        find: 'if (lease.untilMs <= context.timeMs) yield { id, lease };',
        replace: 'yield { id, lease };',
      },
    ],
    hints: [78],
  },
  {
    id: 'O110',
    priority: 'P1',
    title: 'a deposed leader can expire leases',
    expected: ['I12', 'I14', 'I24'],
    mutations: [
      {
        file: 'kv/leases/lease-end.ts',
        find: 'return ballot.round !== context.ballot.round || ballot.leader !== context.ballot.leader;',
        replace: 'return ballot.round < 0 && context.ballot.round < 0;',
      },
    ],
    hints: [7],
  },
  {
    id: 'O111',
    priority: 'P0',
    title: 'a fence is valid for whoever holds the lock',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/apply-command.ts',
        find: 'lock?.fence === fence',
        replace: 'lock !== undefined',
      },
    ],
    hints: [1],
  },
  {
    id: 'O112',
    priority: 'P1',
    title: 'a free lock goes to the client that queued last',
    expected: ['I12', 'I14', 'I24'],
    mutations: [
      {
        file: 'kv/leases/lease-end.ts',
        find: 'yield* ticketsOf(draft.view, name, { waiters });',
        replace: '(yield* ticketsOf(draft.view, name, leases)).toReversed();',
      },
    ],
    plan: CONTENDED_LOCKS,
    hints: [1],
  },
  {
    id: 'O113',
    priority: 'P0',
    title: 'a key that is written again stays attached to its old lease',
    expected: ['I12'],
    mutations: [
      {
        file: 'kv/leases/lease-draft.ts',
        find: "else if (before?.type === 'lease') this.#release(before.lease, key);",
        replace: '',
      },
    ],
    hints: [544],
  },
  {
    id: 'O115',
    priority: 'P1',
    title: 'a leader checks only once for expired keys',
    expected: ['L2'],
    mutations: [
      {
        file: 'replica/writes/expiry.ts',
        find: '    this.#nextMs = Math.min(this.#nextMs, dueOf(key).untilMs);',
        replace: '    this.#nextMs = Math.max(this.#nextMs, dueOf(key).untilMs);',
      },
      {
        file: 'replica/writes/expiry.ts',
        find: 'this.#nextMs = Math.min(this.#nextMs, left ?? NEVER);',
        replace: 'this.#nextMs = NEVER * (left ?? 1);',
      },
    ],
    hints: [8],
  },
  {
    id: 'O116',
    priority: 'P1',
    title: "a key's time to live is lost when it is sent between replicas",
    expected: ['I12', 'I14', 'I22'],
    mutations: [
      {
        file: 'transport/messages/item-json.ts',
        find: "exactFields(value, NAMES, ['lifetime'])",
        replace: 'exactFields(value, NAMES)',
      },
    ],
    plan: { ...CONTENDED_LOCKS, replicas: 3, clients: 4, framed: true },
    hints: [104],
  },
  {
    id: 'O970',
    priority: 'P1',
    title: 'a renewal with an idempotency key does not extend its lease',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'kv/idempotency.ts',
        find: 'const { timers } = applied;',
        replace: 'const timers = undefined;',
      },
    ],
    plan: CONTENDED_LOCKS,
    hints: [5],
  },
  {
    id: 'O971',
    priority: 'P1',
    title: 'leases with a timer never expire',
    expected: ['L2'],
    mutations: [
      { file: 'replica/writes/expiry.ts', find: '[...keys, ...ended].toSorted()', replace: 'keys' },
    ],
    plan: CONTENDED_LOCKS,
    hints: [1],
  },
  {
    id: 'O980',
    priority: 'P1',
    title: 'a lock that passes to a waiter does not name it',
    expected: ['I24'],
    mutations: [
      {
        file: 'kv/leases/lock-and-lease-grants.ts',
        find: 'draft.after(waitMs), createdBy, claim }',
        replace: 'draft.after(waitMs), createdBy }',
      },
    ],
    plan: CONTENDED_LOCKS,
    hints: [1],
  },
];
