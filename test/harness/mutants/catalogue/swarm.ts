/** Mistakes that show only where two features meet. */
import type { Mutant } from '../mutant.ts';

export const SWARM: readonly Mutant[] = [
  {
    id: 'O940',
    priority: 'P0',
    title: 'a new leader waits only for the shortest read lease',
    expected: ['I17'],
    mutations: [
      {
        file: 'paxos/member-leases/granting.ts',
        find: 'nowMs + readLeaseMs',
        replace:
          'nowMs + Math.min(...core.membership.members.map((one) => one.readLeaseMs ?? Infinity))',
      },
    ],
    plan: { features: ['memberLeases'], replicas: 3 },
    hints: [12],
  },
  {
    id: 'O941',
    priority: 'P0',
    title: 'a member without a vote counts in a fork',
    expected: ['I31', 'L1'],
    mutations: [
      {
        file: 'repair/forks.ts',
        find: 'votersOf(core().membership)',
        replace: 'core().membership.members',
      },
    ],
    plan: { features: ['nonVoters', 'forks'] },
    hints: [2],
  },
  {
    id: 'O943',
    priority: 'P0',
    title: 'a replica that rejoins is ready before it has its vote',
    expected: ['L4', 'L6'],
    mutations: [{ file: 'host/status.ts', find: "?.role === 'joining'", replace: '?.id === 0' }],
    plan: { features: ['rejoins'], replicas: 3 },
    hints: [9],
  },
  {
    id: 'O944',
    priority: 'P0',
    title: 'a leader hands over although no election can succeed',
    expected: ['L6'],
    mutations: [
      {
        file: 'replica/membership/election-check.ts',
        find: '!isHarderToElect(membership)',
        replace: 'membership.epoch > 0',
      },
    ],
    plan: { features: ['priorities'], replicas: 5, quorums: { phase1: 4, phase2: 2 } },
    hints: [19],
  },
  {
    id: 'O945',
    priority: 'P0',
    title: 'a rejoin forgets the quorum sizes that the operator set',
    expected: ['L7'],
    mutations: [
      {
        file: 'replica/membership/quorum-plan.ts',
        find: 'membership.intendedQuorums ?? present',
        replace: 'present',
      },
    ],
    plan: { features: ['rejoins'], replicas: 4, quorums: { phase1: 3, phase2: 2 } },
    hints: [1],
  },
  {
    id: 'O946',
    priority: 'P0',
    title: 'a voter gives way to a later epoch of another history without counting',
    expected: ['I31'],
    mutations: [
      {
        file: 'repair/forks.ts',
        find: 'if (!report.hasMajority || this.#hasMajority(slot))',
        replace: 'if (this.#hasMajority(slot))',
      },
    ],
    plan: { features: ['nonVoters', 'forks'], replicas: 3 },
    hints: [1],
  },
  {
    id: 'O947',
    priority: 'P0',
    title: 'a holder that owes a vote is granted another read lease',
    expected: ['L8'],
    mutations: [
      {
        file: 'paxos/member-leases/granting.ts',
        find: 'earned.findLast(',
        replace: 'holder.requests.findLast(',
      },
    ],
    plan: { features: ['memberLeases'], replicas: 3 },
    hints: [11],
  },
  {
    id: 'O948',
    priority: 'P0',
    title: 'a backup waits for the next regular flush',
    expected: ['B5'],
    mutations: [
      { file: 'replica/state/backup.ts', find: 'replica.flusher.expedite(upTo);', replace: '' },
    ],
    plan: { features: ['backups'], replicas: 1 },
    hints: [12],
  },
];
