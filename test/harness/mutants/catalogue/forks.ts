/** Two histories, after a disk was reset unnoticed. */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import type { Mutant } from '../mutant.ts';

const COMMON = { priority: 'P0', plan: { features: ['forks', 'rejoins'], replicas: 3 } } as const;

export const FORKS: readonly Mutant[] = [
  {
    ...COMMON,
    id: 'O820',
    title: 'a replica takes messages from another history',
    expected: ['I31', 'L1', 'I1', 'I3'],
    mutations: [
      {
        file: 'replica/replica.ts',
        find: 'if (!this.repair.forks.admits(sender.id, knownWrites.history, message)) return;',
        replace: 'this.repair.forks.admits(sender.id, knownWrites.history, message);',
      },
    ],
    hints: [20],
  },
  {
    ...COMMON,
    id: 'O821',
    title: 'the longer history wins, whoever holds it',
    expected: ['I31'],
    mutations: [
      {
        file: 'repair/forks.ts',
        find: 'return holdsMajority(this.#compared, voters, slot);',
        replace:
          'return [...this.#rivals.keys()].every((id) => (this.#heard.get(id)?.lineage?.slot ?? 0) < (this.#lineage?.slot ?? 0));',
      },
    ],
    hints: [1],
  },
  {
    ...COMMON,
    id: 'O822',
    title: 'the loser of a fork keeps its votes',
    expected: ['I31', 'L1'],
    mutations: [
      {
        file: 'repair/damaged-storage.ts',
        find: 'if (epoch === undefined)',
        replace: 'if (epoch === undefined || slot > 0)',
      },
    ],
    hints: [20],
  },
  {
    ...COMMON,
    id: 'O823',
    title: 'the loser of a fork forgets its promise',
    expected: ['I31'],
    mutations: [
      {
        file: 'repair/fork-rules.ts',
        find: "return { type: 'promised', epoch, ballot };",
        replace: "return { type: 'promised', epoch, ballot: { ...ballot, round: 1 } };",
      },
    ],
    hints: [1],
  },
  {
    ...COMMON,
    id: 'O824',
    title: 'the loser of a fork keeps its watches open',
    expected: ['I31'],
    mutations: [
      {
        file: 'repair/damaged-storage.ts',
        find: 'run.end(restartServer);',
        replace: 'this.abandonTimeline(mark);',
      },
    ],
    hints: [1],
  },
  {
    ...COMMON,
    id: 'O825',
    title: 'the state of a suspect with a damaged log does not count',
    expected: ['L1'],
    mutations: [
      {
        file: 'host/peer-handlers.ts',
        find: 'return { ...NO_KNOWN_WRITES, history };',
        replace: 'return { ...NO_KNOWN_WRITES, history: undefined };',
      },
    ],
    hints: [5],
  },
  {
    ...COMMON,
    id: 'O826',
    title: 'the lineage is not stored with the state',
    expected: ['I31', 'L1', 'I1'],
    mutations: [
      {
        file: 'storage/state/state-meta.ts',
        find: 'lineage: change.lineage,',
        replace: 'lineage: undefined,',
      },
    ],
    hints: [1],
  },
  {
    ...COMMON,
    id: 'O827',
    title: 'an open vote of another history is no evidence of a fork',
    expected: ['I31', 'L1'],
    plan: { features: ['forks'], replicas: 3, limits: DEFAULT_REPLICA_LIMITS },
    mutations: [
      {
        file: 'repair/forks.ts',
        find: 'if (lineage === undefined) return proposals;',
        replace: 'if (proposals.length > 0) return proposals;',
      },
    ],
    hints: [10],
  },
];
