/** Disks of finite size: maintenance must not fill them, and deletes must free them. */
import type { Mutant } from '../mutant.ts';

const COMMON = { priority: 'P0', plan: { directed: 'finiteDisks' }, hints: [1] } as const;

export const FINITE_DISKS: readonly Mutant[] = [
  {
    ...COMMON,
    id: 'O400',
    title: 'maintenance copies without regard to the free disk space',
    expected: ['I25'],
    mutations: [
      {
        file: 'storage/engine/reclaimer.ts',
        find: 'this.#flusher.budget.disk = disk;',
        replace: 'if (disk.freeBytes < 0) this.#flusher.budget.disk = disk;',
      },
    ],
  },
  {
    ...COMMON,
    id: 'O401',
    title: 'a full disk keeps segments of which more than half lives',
    expected: ['L1'],
    mutations: [
      {
        file: 'storage/engine/cleaner.ts',
        find: ' || this.targets?.has(segment) === true;',
        replace: ';',
      },
    ],
  },
  {
    ...COMMON,
    id: 'O402',
    title: 'history gives way only when writes are refused already',
    expected: ['L1'],
    mutations: [
      {
        file: 'replica/capacity/space-recovery.ts',
        find: 'if (spareBytes < headroomBytes) this',
        replace: "if (this.#options.diskSpace.level === 'full') this",
      },
    ],
  },
];
