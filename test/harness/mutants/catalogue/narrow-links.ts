/** Catching up over links of little bandwidth. */
import type { Mutant } from '../mutant.ts';

export const NARROW_LINKS: readonly Mutant[] = [
  {
    id: 'O740',
    priority: 'P1',
    title: 'a fetch of slots is repeated after a fixed time, although its response is arriving',
    expected: ['L5'],
    mutations: [
      {
        file: 'replica/log/chosen-fetcher.ts',
        find: "      this.#wanted = [request];\n      hasBegun = true;\n      post(() => ({ type: 'fetchProgress', from: to }));",
        replace: '      hasBegun = true;',
      },
    ],
    plan: { directed: 'narrowSlots' },
    hints: [1],
  },
  {
    id: 'O741',
    priority: 'P1',
    title: 'a follower fetches a slot whose accept is still crossing the link',
    expected: ['L5'],
    mutations: [
      {
        file: 'paxos/catch-up/fetches.ts',
        find: 'Math.max(acceptor.highestSlot, reported) <= learner.chosenUpTo',
        replace: 'Math.max(acceptor.highestSlot, reported) < learner.chosenUpTo',
      },
    ],
    plan: { directed: 'narrowAccepts' },
    hints: [1],
  },
  {
    id: 'O742',
    priority: 'P1',
    title: 'a follower is ready if it lacks only a few slots, however long they take',
    expected: ['L4'],
    mutations: [
      {
        file: 'host/status.ts',
        find: "obstacle === 'behind' || isCatchingUp(core)",
        replace: "obstacle === 'behind' && isCatchingUp(core)",
      },
    ],
    plan: { directed: 'narrowSlots' },
    hints: [1],
  },
];
