/** Disks that are nearly full or unreadable. */
import type { Mutant } from '../mutant.ts';
import { CALM, SHORT_LOGS } from '../plans.ts';

export const DISKS: readonly Mutant[] = [
  {
    id: 'O90',
    priority: 'P1',
    title: 'a leader with a nearly full disk keeps its leadership although others have room',
    expected: ['L1'],
    mutations: [
      {
        file: 'replica/capacity/disk-pressure.ts',
        find: "    if (diskSpace.level === 'full' && !this.#isGrowthRefused) this.#handOver();",
        replace: "    if (diskSpace.level === 'full' && this.#isGrowthRefused) this.#handOver();",
      },
    ],
    plan: { ...CALM, events: 500, frozen: 1 },
    hints: [23],
  },
  {
    id: 'O91',
    priority: 'P0',
    title: 'a forwarded command that was refused for lack of space still gets a slot',
    expected: ['I14'],
    mutations: [
      {
        file: 'replica/writes/forwarding.ts',
        find: "return answer({ type: 'notApplied', reason: noRoom });",
        replace: "answer({ type: 'notApplied', reason: noRoom });",
      },
    ],
    plan: { ...CALM, noRoomEveryMs: 200, noRoomMs: 200 },
    hints: [2],
  },
  {
    id: 'O124',
    priority: 'P1',
    title: 'a replica with an unreadable log does not lend its state to others',
    expected: ['L1', 'L4', 'L5'],
    mutations: [
      {
        file: 'repair/damaged-storage.ts',
        find: 'if (membership !== undefined) this.#offerState(state, membership);',
        replace: 'if (membership?.epoch === 0) this.#offerState(state, membership);',
      },
    ],
    plan: { ...SHORT_LOGS, events: 500 },
    hints: [3],
  },
  {
    id: 'O125',
    priority: 'P1',
    title: 'the unreadable remains of a transfer end the process',
    expected: ['I21', 'I25'],
    mutations: [
      {
        file: 'host/snapshots/snapshot-receiver.ts',
        find: 'const isLost = error instanceof DamagedStateError || !this.#isFresh;',
        replace: 'const isLost = error instanceof DamagedStateError && this.#isEnded;',
      },
    ],
    hints: [13],
  },
];
