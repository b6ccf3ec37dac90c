/** Archives, single backups and their retention. */
import type { Mutant } from '../mutant.ts';

const COMMON = { priority: 'P0', plan: { backups: true } } as const;
/** Few worlds with random faults truncate the one base that matters. */
const HARMED_FILES = { backups: true, backupFaults: ['file is harmed', 'writer crashes'] } as const;

export const BACKUPS: readonly Mutant[] = [
  {
    ...COMMON,
    id: 'O830',
    title: 'a follower dates the archive by its own clock',
    expected: ['B1'],
    mutations: [
      {
        file: 'replica/reads/leader-clock.ts',
        find: 'confirm(probed?.wallMs)',
        replace: 'confirm(probed && options.wallMs())',
      },
    ],
    hints: [14],
  },
  {
    ...COMMON,
    id: 'O831',
    title: 'a restore to a time ends with the log file that has that time',
    expected: ['B1'],
    mutations: [
      {
        file: 'backup/archive-replay.ts',
        find: 'wallMsOf(command) || head.wallMs',
        replace: 'head.wallMs || wallMsOf(command)',
      },
    ],
    hints: [3],
  },
  {
    ...COMMON,
    id: 'O832',
    title: 'a restore ignores that the clock went back',
    expected: ['B1'],
    mutations: [
      {
        file: 'backup/restore-goal.ts',
        find: 'if (passes.firstSlot < slot)',
        replace: 'if (passes.firstSlot < 0)',
      },
    ],
    hints: [54],
  },
  {
    ...COMMON,
    id: 'O833',
    title: 'retention trusts the wall clock',
    expected: ['B2'],
    mutations: [
      {
        file: 'backup/archive-retention.ts',
        find: 'Math.min(now.clusterMs - clusterMs,',
        replace: 'Math.min(Infinity + clusterMs,',
      },
    ],
    hints: [8],
  },
  {
    ...COMMON,
    id: 'O834',
    plan: HARMED_FILES,
    title: 'retention keeps a truncated base in place of a good one',
    expected: ['B2'],
    mutations: [
      {
        file: 'backup/archive-retention.ts',
        find: 'isComplete(base) && ageOf',
        replace: '(isComplete(base) || base.bytes > 0) && ageOf',
      },
    ],
    hints: [72],
  },
  {
    ...COMMON,
    id: 'O835',
    title: 'backups of an empty cluster replace those of the lost one',
    expected: ['B2'],
    mutations: [
      {
        file: 'backup/backup-schedule.ts',
        find: 'if (kind === undefined) older',
        replace: "if (kind === undefined || kind.includes('another')) older",
      },
    ],
    hints: [9],
  },
  {
    ...COMMON,
    id: 'O836',
    title: 'single backups are ordered by their dates',
    expected: ['B2'],
    mutations: [
      {
        file: 'backup/single-backups.ts',
        find: 'one.number - other.number',
        replace: 'one.name.localeCompare(other.name)',
      },
    ],
    hints: [7],
  },
  {
    ...COMMON,
    id: 'O837',
    plan: HARMED_FILES,
    title: 'a truncated base is reported as good',
    expected: ['B3'],
    mutations: [
      {
        file: 'backup/archive-writer.ts',
        find: 'if (!isComplete(base))',
        replace: 'if (!isComplete(base) && base.bytes === 0)',
      },
    ],
    hints: [15],
  },
  {
    ...COMMON,
    id: 'O838',
    title: 'a truncated log file is reported as good',
    expected: ['B3'],
    mutations: [
      {
        file: 'backup/archive-writer.ts',
        find: 'chainAfter(base.slot, isComplete)',
        replace: 'chainAfter(base.slot, (piece) => piece.bytes > 0)',
      },
    ],
    hints: [8],
  },
  {
    ...COMMON,
    id: 'O839',
    title: 'a rollback is noticed only by a shorter log',
    expected: ['B4'],
    mutations: [
      {
        file: 'backup/log-copier.ts',
        find: 'areOtherRuns(run, runAt(head.runs, slot))',
        replace: 'areOtherRuns(run && undefined, runAt(head.runs, slot))',
      },
      {
        file: 'backup/log-copier.ts',
        find: 'if (digestOf(again) !== end.digest) throw rolledBack(end.slot);',
        replace: '',
      },
    ],
    hints: [5],
  },
  {
    ...COMMON,
    id: 'O840',
    title: 'a writer does not compare the files of another writer with the cluster',
    expected: ['B4'],
    mutations: [{ file: 'backup/log-copier.ts', find: '[end, ...files]', replace: '[end]' }],
    plan: { backups: true, backupFaults: ['disks are rolled back a little', 'writer pauses'] },
    hints: [26, 184],
  },
  {
    ...COMMON,
    id: 'O841',
    title: 'a full destination is not pruned',
    expected: ['B5'],
    mutations: [
      {
        file: 'backup/archive-writer.ts',
        find: 'if (!(error instanceof StoreError)) throw error;',
        replace: "if (!(error instanceof StoreError) || error.kind === 'full') throw error;",
      },
    ],
    hints: [3],
  },
  {
    ...COMMON,
    id: 'O842',
    title: 'a base is dated before its snapshot',
    expected: ['B1'],
    mutations: [
      {
        file: 'backup/archive-writer.ts',
        find: 'this.#storeBase(base, checked, opened)',
        replace:
          'this.#storeBase(wasCopying ? { ...base, wallMs: beforeMs } : base, checked, opened)',
      },
    ],
    hints: [2],
  },
  {
    ...COMMON,
    id: 'O843',
    title: 'a schedule does not announce its destination to a restored cluster',
    expected: ['B6'],
    mutations: [
      {
        file: 'backup/destination-watch.ts',
        find: '!names.has(name)',
        replace: '!this.#hasAnnounced',
      },
    ],
    hints: [9],
  },
  {
    ...COMMON,
    id: 'O844',
    title: 'a restore keeps a token that was removed later',
    expected: ['B7'],
    mutations: [
      {
        file: 'recovery/later-rights.ts',
        find: "draft.drop(key, `${name} was removed later`, 'left it out');",
        replace: "draft.note(`${name} was removed later`, 'left it out');",
      },
    ],
    hints: [1],
  },
  {
    ...COMMON,
    id: 'O845',
    title: 'the tokens of a restore do not age',
    expected: ['B7'],
    mutations: [
      {
        file: 'recovery/token-ageing.ts',
        find: 'Math.max(0, nowMs - wallMs)',
        replace: 'Math.min(0, nowMs - wallMs)',
      },
    ],
    hints: [28],
  },
];
