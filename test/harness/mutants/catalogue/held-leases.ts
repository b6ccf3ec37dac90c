/** The read leases that the membership names. */
import type { Mutant } from '../mutant.ts';
import { HOLDERS } from '../plans.ts';

const PARTITIONS = { ...HOLDERS, cutEveryMs: 500 };
const HANDOVERS = { ...HOLDERS, transferEveryMs: 200 };
const STOPS = { ...HOLDERS, holdersEveryMs: 10 };

export const HELD_LEASES: readonly Mutant[] = [
  {
    id: 'O860',
    priority: 'P0',
    title: 'a leader delivers a slot without the votes of the holders',
    expected: ['I17'],
    mutations: [
      {
        file: 'paxos/additions/in-phase2.ts',
        find: 'awaitedHolders(context, role, slot).length === 0',
        replace: 'true',
      },
    ],
    plan: HOLDERS,
    hints: [1],
  },
  {
    id: 'O861',
    priority: 'P0',
    title: 'a follower learns a slot without the votes of the holders',
    expected: ['I17'],
    mutations: [
      {
        file: 'paxos/shared-votes/tally.ts',
        find: 'every((id) => voted.has(id))',
        replace: 'every(() => true)',
      },
    ],
    plan: HOLDERS,
    hints: [1],
  },
  {
    id: 'O862',
    priority: 'P0',
    title: 'a new leader assumes that nobody holds a lease',
    expected: ['I17'],
    mutations: [
      { file: 'paxos/member-leases/granting.ts', find: 'nowMs + readLeaseMs', replace: '0' },
    ],
    plan: PARTITIONS,
    hints: [46],
  },
  {
    id: 'O863',
    priority: 'P0',
    title: 'a holder keeps its lease in a higher ballot',
    expected: ['I17'],
    mutations: [
      {
        file: 'paxos/member-leases/holding.ts',
        find: '  if (isHigher(acceptor.promised, held.ballot)) return undefined;\n',
        replace: '',
      },
      {
        file: 'paxos/member-leases/holding.ts',
        find: 'isSame(held.ballot, election.heard) && ',
        replace: '',
      },
    ],
    plan: HANDOVERS,
    hints: [1],
  },
  {
    id: 'O864',
    priority: 'P0',
    title: 'a holder keeps its lease after it has voted for a stop',
    expected: ['I17'],
    mutations: [{ file: 'paxos/member-leases/holding.ts', find: ' && !held.hasStop', replace: '' }],
    plan: STOPS,
    hints: [11],
  },
  {
    id: 'O865',
    priority: 'P0',
    title: 'a holder ignores the slot that a grant carries',
    expected: ['I17'],
    mutations: [
      {
        file: 'paxos/member-leases/holding.ts',
        find: '  held.upTo = Math.max(held.upTo, upTo);\n',
        replace: '',
      },
    ],
    plan: HOLDERS,
    hints: [1],
  },
  {
    id: 'O866',
    priority: 'P0',
    title: 'a holder counts its lease from the arrival of the grant',
    expected: ['I17'],
    mutations: [
      {
        file: 'paxos/member-leases/holding.ts',
        find: 'fromMs + countedMs',
        replace: 'nowMs + countedMs',
      },
    ],
    plan: PARTITIONS,
    hints: [21],
  },
  {
    id: 'O867',
    priority: 'P0',
    title: 'a holder keeps its lease after its machine was suspended',
    expected: ['I17'],
    mutations: [{ file: 'paxos/core.ts', find: '      voidMemberLease(context);\n', replace: '' }],
    plan: { ...HOLDERS, standstillEveryMs: 500 },
    hints: [8],
  },
  {
    id: 'O868',
    priority: 'P0',
    title: 'a closed connection ends a lease for the leader',
    expected: ['I17'],
    mutations: [
      {
        file: 'paxos/member-leases/granting.ts',
        find: 'if (mayMiss(holder, slot, nowMs))',
        replace: 'if (!role.unlinked.has(id) && mayMiss(holder, slot, nowMs))',
      },
    ],
    plan: { ...HOLDERS, closedLinksEveryMs: 300 },
    hints: [3],
  },
  {
    id: 'O869',
    priority: 'P0',
    title: 'a lease read does not wait for the open slots',
    expected: ['I15'],
    mutations: [
      {
        file: 'replica/replica.ts',
        find: 'addLeased(request, readIndex,',
        replace: 'addLeased(request, 0,',
      },
    ],
    plan: HOLDERS,
    hints: [1],
  },
];
