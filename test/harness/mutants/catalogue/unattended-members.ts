/** Members that rejoin or take over without an operator. */
import type { Mutant } from '../mutant.ts';

export const UNATTENDED_MEMBERS: readonly Mutant[] = [
  {
    id: 'O870',
    priority: 'P1',
    title: 'a lost voter is replaced while only the leader has the log',
    expected: ['I9'],
    mutations: [
      {
        file: 'replica/membership/change-rules.ts',
        find: ' && one.chosenUpTo >= chosenUpTo',
        replace: '',
      },
      {
        file: 'repair/rejoin-rules.ts',
        find: 'appliedUpTo >= logEnd',
        replace: 'appliedUpTo >= 0',
      },
    ],
    plan: { directed: 'emptyBesideLaggard' },
    hints: [1],
  },
  {
    id: 'O871',
    priority: 'P1',
    title: 'a member that is still joining cannot rejoin again',
    expected: ['L4'],
    mutations: [
      {
        file: 'repair/auto-rejoin.ts',
        find: 'else this.#probe(member);',
        replace: "else if (member.role === 'voter') this.#probe(member);",
      },
    ],
    plan: { directed: 'emptyTwice' },
    hints: [1],
  },
  {
    id: 'O872',
    priority: 'P1',
    title: 'outdated data is not kept',
    expected: ['L4'],
    mutations: [
      {
        file: 'repair/readmission.ts',
        find: 'directory.markOutdated()',
        replace: 'directory.incarnation',
      },
    ],
    plan: { directed: 'oldVolume' },
    hints: [1],
  },
  {
    id: 'O873',
    priority: 'P1',
    title: 'a preferred voter need not be healthy without a break',
    expected: ['L3'],
    mutations: [
      {
        file: 'replica/membership/preferred-leader.ts',
        find: 'this.#healthySinceMs = new Map(healthy.map(({ id }) => [id, sinceMs(id)]));',
        replace: 'for (const { id } of healthy) this.#healthySinceMs.set(id, sinceMs(id));',
      },
    ],
    plan: { directed: 'sickFavourite' },
    hints: [1],
  },
  {
    id: 'O874',
    priority: 'P1',
    title: 'handovers to a preferred voter do not back off',
    expected: ['L3'],
    mutations: [
      {
        file: 'replica/membership/preferred-leader.ts',
        find: '2 * this.#waitMs(to, nowMs)',
        replace: 'this.#waitMs(to, nowMs)',
      },
    ],
    plan: { directed: 'failingFavourite' },
    hints: [1],
  },
];
