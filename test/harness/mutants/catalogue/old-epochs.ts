/** The start from the disks of an old release (simulator/old-epoch). */
import { PLAIN_STATE } from '../../simulator/plan/state-worlds.ts';
import type { Mutant } from '../mutant.ts';
import { CALM } from '../plans.ts';

const LEGACY = { ...CALM, oldLevel: 1, events: 500, watchers: 2, queryEveryMs: 20 };
/** A conversion takes several writes, between which the power may fail. */
const INTERRUPTED = { ...LEGACY, engine: { ...PLAIN_STATE.engine, workBytes: 1 } };

export const OLD_EPOCHS: readonly Mutant[] = [
  {
    id: 'O960',
    priority: 'P0',
    title: 'a replica takes requests in an old epoch',
    expected: ['I33'],
    mutations: [
      {
        file: 'replica/replica.ts',
        find: "    if (this.isInOldEpoch) return 'notReady';\n",
        replace: '',
      },
    ],
    plan: LEGACY,
    hints: [66],
  },
  {
    id: 'O961a',
    priority: 'P0',
    title: 'a replica converts its state without waiting for a quorum',
    expected: ['I33'],
    mutations: [
      {
        file: 'upgrade/old-directory.ts',
        find: 'if (missing <= 0) return;',
        replace: 'if (missing <= needed) return;',
      },
    ],
    plan: LEGACY,
    hints: [1],
  },
  {
    id: 'O961b',
    priority: 'P0',
    title: 'a peer that answers with an old version counts for the quorum',
    expected: ['I33'],
    mutations: [
      {
        file: 'upgrade/old-directory.ts',
        find: ' && endsOldEpochs(probed.version))',
        replace: ' && endsOldEpochs(version))',
      },
    ],
    plan: LEGACY,
    hints: [1],
  },
  {
    id: 'O962',
    priority: 'P0',
    title: 'the level is raised only once every member answers',
    expected: ['L9'],
    mutations: [
      {
        file: 'upgrade/old-directory.ts',
        find: 'const needed = Math.max(quorums.phase1, quorums.phase2);',
        replace: 'const needed = Math.max(quorums.phase1, membership.members.length);',
      },
    ],
    plan: LEGACY,
    hints: [1],
  },
  {
    id: 'O963a',
    priority: 'P0',
    title: 'a start takes the engine of an unfinished conversion for the state',
    expected: ['I12', 'I13', 'I18', 'I21'],
    mutations: [
      {
        file: 'upgrade/conversion.ts',
        find: 'return manifest !== undefined && manifest.progress === undefined;',
        replace: 'return manifest !== undefined;',
      },
    ],
    plan: INTERRUPTED,
    hints: [1],
  },
  {
    id: 'O963b',
    priority: 'P0',
    title: 'a conversion that begins again skips the records, as if it had copied them',
    expected: ['I12', 'I13', 'I21'],
    mutations: [
      {
        file: 'upgrade/conversion.ts',
        find: '  yield (done) => discardEngine(database, done);',
        replace: `  const isBegun = readManifest(database) !== undefined;
  yield (done) => discardEngine(database, done);`,
      },
      {
        file: 'upgrade/conversion.ts',
        find: '  yield* new LegacyCopy(',
        replace: '  if (!isBegun) yield* new LegacyCopy(',
      },
    ],
    plan: INTERRUPTED,
    hints: [1],
  },
  {
    id: 'O964',
    priority: 'P0',
    title: 'a conversion leaves out the deletions of the history',
    expected: ['I12', 'I13', 'I15', 'I21', 'I23'],
    mutations: [
      {
        file: 'upgrade/legacy-store/copy.ts',
        find: '      this.#engine.importChange({',
        replace: '      if (item !== undefined) this.#engine.importChange({',
      },
    ],
    plan: LEGACY,
    hints: [3],
  },
  {
    id: 'O965',
    priority: 'P0',
    title: 'the first manifest of a conversion makes an empty engine count as the state',
    expected: ['I13', 'I18', 'I21'],
    mutations: [
      {
        file: 'storage/engine/flusher.ts',
        find: 'const progress = flush.isImported ? NO_PROGRESS : undefined;',
        replace: 'const progress = undefined;',
      },
    ],
    plan: INTERRUPTED,
    hints: [4],
  },
  {
    id: 'O966',
    priority: 'P0',
    title: 'old slots are applied by the newest rules',
    expected: ['I12'],
    mutations: [
      {
        file: 'levels/applying-table.ts',
        find: 'return RULES[level] ?? rulesOf(level);',
        replace: 'return RULES[NEWEST_LEVEL] ?? rulesOf(level);',
      },
    ],
    plan: LEGACY,
    hints: [1],
  },
];
