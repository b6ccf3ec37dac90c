/**
 * The state engine. Each bug has a plan in which one of the first seeds finds it, so
 * its hints are no more than a shortcut.
 */
import type { Plan } from '../../simulator/plan/plan.ts';
import { ALL_HISTORY, UNBOUNDED } from '../../simulator/plan/replica-limits.ts';
import { PLAIN_STATE } from '../../simulator/plan/state-worlds.ts';
import type { Mutant } from '../mutant.ts';

/** Many writes, a short history, small segments, and crashes in the middle of the maintenance. */
const BUSY = {
  engine: { ...PLAIN_STATE.engine, segmentBytes: 300, checkpointBytes: 600, cacheBytes: 1 },
  history: { ...ALL_HISTORY, historyRevisions: 3 },
  oldShare: 0,
  upgradeEveryMs: 0,
  replicas: 3,
  quorums: undefined,
  frozen: 0,
  clients: 6,
  keys: 8,
  events: 8_000,
  loss: 0,
  lostType: '',
  cutEveryMs: 0,
  pauseEveryMs: 0,
  hungDiskEveryMs: 0,
  diskMs: 1,
  awayMs: 5,
  tornCrashes: true,
  stateCutEveryMs: 300,
} as const satisfies Partial<Plan>;

/** A single replica writes most in the fewest events. */
const ALONE = { ...BUSY, replicas: 1, history: { ...ALL_HISTORY, historyRevisions: 1 } } as const;

export const ENGINE: readonly Mutant[] = [
  {
    id: 'O300a',
    priority: 'P0',
    title: 'a dead segment is deleted before a checkpoint covers it',
    expected: ['a manifest covers all records to replay', 'I12', 'I13', 'I21'],
    mutations: [
      {
        file: 'storage/engine/flusher.ts',
        find: 'return isReplayed || !this.#isDead(segment);',
        replace: 'return !this.#isDead(segment);',
      },
    ],
    plan: {
      ...ALONE,
      keys: 16,
      engine: { ...BUSY.engine, segmentBytes: 1, workBytes: 1, pageEntries: 4 },
    },
    hints: [2],
  },
  {
    id: 'O300b',
    priority: 'P0',
    title: 'a checkpoint is not synced before the segments that it covers are deleted',
    expected: ['I21'],
    mutations: [
      {
        file: 'storage/engine/checkpoint.ts',
        find: 'if (this.bytes > before) yield (done) => this.#files.sync(name, done);',
        replace: '',
      },
    ],
    plan: BUSY,
    hints: [2],
  },
  {
    id: 'O301',
    priority: 'P0',
    title: 'a record that the cleaner has moved is shown to a watch',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/engine/contents.ts',
        find: '    if (before === undefined) this.appended.bytes += record.length;',
        replace: `    if (before === undefined) return void (this.appended.bytes += record.length);
    const segment = this.segments.holding(record.offset);
    segment.lastRevision = Math.max(...this.segments.all.map((one) => one.lastRevision));
    this.history.add({ ...record, revision: segment.lastRevision }, segment, 0, 0, 0);`,
      },
      {
        file: 'storage/engine/change-feed.ts',
        find: '    if (isInMemory && revisionAt(bytes, at) <= after) continue;\n',
        replace: '',
      },
      {
        file: 'storage/engine/change-feed.ts',
        find: 'if (record.revision > after && !visit(record)) return false;',
        replace:
          'if ((record.revision > after || record.role === 0) && !visit(record)) return false;',
      },
    ],
    plan: { ...BUSY, watchers: 3, engine: { ...BUSY.engine, segmentBytes: 3_000 } },
    hints: [2],
  },
  {
    id: 'O302a',
    priority: 'P0',
    title: 'a start keeps the stale entry of a checkpoint, though a later record replaces it',
    expected: ['I12', 'I13', 'I18', 'I21'],
    mutations: [
      {
        file: 'storage/engine/open-engine.ts',
        find: 'index.set(record.key, entryOf(record));',
        replace: `{
    const { offset = Number.POSITIVE_INFINITY } = index.get(record.key) ?? {};
    if (offset >= checkpoint.from) index.set(record.key, entryOf(record));
  };`,
      },
    ],
    plan: BUSY,
    hints: [2],
  },
  {
    id: 'O302b',
    priority: 'P0',
    title: 'the cleaner moves a superseded record, so the index has a stale entry',
    expected: ['I12', 'I15'],
    mutations: [
      {
        file: 'storage/engine/cleaner.ts',
        find: 'this.#contents.index.get(key)?.offset !== offset) return;',
        replace: 'this.#contents.index.get(key)?.isDeleted !== false) return;',
      },
    ],
    plan: { ...BUSY, engine: { ...BUSY.engine, segmentBytes: 3_000 } },
    hints: [2],
  },
  {
    id: 'O303a',
    priority: 'P0',
    title: 'a start accepts the torn end of a segment',
    expected: ['I12', 'I13', 'I21'],
    mutations: [
      {
        file: 'storage/engine/open-engine.ts',
        find: '  const layout = stored ?? emptyManifest(identity, options.source);',
        replace: `  const known = stored ?? emptyManifest(identity, options.source);
  const grown = known.segments.map((one) => {
    return { ...one, length: Math.max(one.length, files.get(segmentName(one)) ?? 0) };
  });
  const end = Math.max(known.end, ...grown.map(({ length, offset }) => offset + length));
  const layout = { ...known, segments: grown, end };`,
      },
    ],
    plan: { ...BUSY, engine: { ...BUSY.engine, segmentBytes: 50_000 } },
    hints: [2],
  },
  {
    id: 'O303b',
    priority: 'P0',
    title: 'the manifest names records that are not synced',
    expected: ['I21'],
    mutations: [
      {
        file: 'storage/engine/segments.ts',
        find: '      yield (done) => this.#files.sync(name, done);\n',
        replace: '',
      },
    ],
    plan: BUSY,
    hints: [2],
  },
  {
    id: 'O304',
    priority: 'P0',
    title: 'a record that is read from the wrong place is accepted',
    expected: ['I12', 'I13', 'I15', 'I18', 'I23'],
    mutations: [
      {
        file: 'storage/engine/record.ts',
        find: 'let check = Math.imul(FNV_OFFSET ^ offset, FNV_PRIME);',
        replace: 'let check = FNV_OFFSET;',
      },
      {
        file: 'storage/engine/record.ts',
        find: 'check = Math.imul(check ^ salt, FNV_PRIME);',
        replace: '',
      },
    ],
    plan: {
      ...BUSY,
      replicas: 5,
      events: 3_000,
      stateCutEveryMs: 100,
      damagedFileEveryMs: 100,
      flippedBitEveryMs: 0,
      history: ALL_HISTORY,
      engine: { ...BUSY.engine, checkpointBytes: UNBOUNDED },
    },
    hints: [92],
  },
  {
    id: 'O305',
    priority: 'P0',
    title: 'a dead segment is never deleted',
    expected: ['I25'],
    mutations: [
      {
        file: 'storage/engine/flusher.ts',
        find: 'return isReplayed || !this.#isDead(segment);',
        replace: 'return true;',
      },
    ],
    plan: { ...BUSY, keys: 2, events: 20_000 },
    hints: [25],
  },
];
