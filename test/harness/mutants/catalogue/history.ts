/** Mistakes that any store with a history could make: in its cache, hash, watches and compactions. */
import { ALL_HISTORY } from '../../simulator/plan/replica-limits.ts';
import { PLAIN_STATE } from '../../simulator/plan/state-worlds.ts';
import type { Mutant } from '../mutant.ts';
import { CALM, SHORT_LOGS } from '../plans.ts';

const SHORT_HISTORY = { ...ALL_HISTORY, historyRevisions: 2 };
/** Watchers keep losing their replicas, and resume from the history. */
const WATCHED = { ...SHORT_LOGS, watchers: 4 };
const COMPACTING = { ...WATCHED, extendedClients: 3, watchersStartOver: true };

export const HISTORY: readonly Mutant[] = [
  {
    id: 'M62',
    priority: 'P0',
    title: 'snapshots do not contain the kept answers',
    expected: ['I12', 'I13', 'I14', 'I18', 'L5', 'L1'],
    mutations: [
      {
        file: 'storage/engine/engine-stream.ts',
        find: 'const range = { start, end: undefined };',
        replace: "const range = { start, end: 'z' };",
      },
    ],
    plan: { ...SHORT_LOGS, history: SHORT_HISTORY },
    hints: [1],
  },
  {
    id: 'M67',
    priority: 'P0',
    title: 'the applied slot is written first, and the items in a separate write',
    expected: ['I12', 'I13', 'I21'],
    mutations: [
      {
        file: 'storage/engine/flusher.ts',
        find: '    yield* segments.write(manifest.end);\n    assertNextManifest(before, manifest, segments);\n    yield* this.#write([...writes, manifestWrite(manifest)]);\n',
        replace:
          '    yield* this.#write([...writes, manifestWrite(manifest)]);\n    yield* segments.write(manifest.end);\n    assertNextManifest(before, manifest, segments);\n',
      },
    ],
    plan: { ...CALM, stateCutEveryMs: 100 },
    hints: [1],
  },
  {
    id: 'M75c',
    priority: 'P0',
    title: "a key that is not in the replica's memory is treated as absent",
    expected: ['I12', 'I13', 'I15'],
    mutations: [
      {
        file: 'storage/engine/engine.ts',
        find: '    return entry === undefined ? undefined : this.#itemOf(entry);',
        replace:
          '    return entry === undefined || !this.isInMemory(key) ? undefined : this.#itemOf(entry);',
      },
    ],
    hints: [2],
  },
  {
    id: 'M82',
    priority: 'P1',
    title: 'a watch continues with what is left when its history is gone',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/engine/change-feed.ts',
        find: 'pauseAt = TURN_BYTES; after >= contents.history.oldestRevision;',
        replace: 'pauseAt = TURN_BYTES; after >= 0;',
      },
      {
        file: 'storage/engine/change-feed.ts',
        find: 'while (after >= history.oldestRevision) {',
        replace: 'while (after >= 0 * history.oldestRevision) {',
      },
      {
        file: 'storage/engine/engine.ts',
        find: 'const hasGap = mayResume && query.after < history.oldestRevision;',
        replace: 'const hasGap = mayResume && query.after < 0;',
      },
    ],
    plan: { ...WATCHED, history: SHORT_HISTORY },
    hints: [3],
  },
  {
    id: 'M84',
    priority: 'P1',
    title: 'deletions are missing when changes are read from history',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/engine/change-feed.ts',
        find: 'if (isSystemKey(key) || !isInRange',
        replace: 'if (isSystemKey(key) || item === undefined || !isInRange',
      },
    ],
    plan: WATCHED,
    hints: [1],
  },
  {
    id: 'M103a',
    priority: 'P1',
    title: 'the cache stores values as UTF-8',
    expected: ['I12', 'I14', 'I15', 'I16', 'I21'],
    mutations: [
      {
        file: 'storage/engine/record-cache.ts',
        find: 'this.#ring.set(record, added % size);',
        replace: 'this.#ring.write(Buffer.from(record).toString(), added % size, record.length);',
      },
    ],
    hints: [1],
  },
  {
    id: 'O46a',
    priority: 'P0',
    title: 'a replaced item leaves its digest in the sum',
    expected: ['I12'],
    mutations: [
      {
        file: 'storage/engine/contents.ts',
        find: 'addTo(this.#sum, sign * (entry.digestLow >>> 0), sign * entry.digestHigh);',
        replace: 'if (sign > 0) addTo(this.#sum, entry.digestLow >>> 0, entry.digestHigh);',
      },
    ],
    hints: [1],
  },
  {
    id: 'O65',
    priority: 'P0',
    title:
      'the sender of a snapshot continues with its latest state, not with that of the first chunk',
    expected: ['I12', 'I13', 'I18', 'I23', 'an index entry has an invalid number'],
    mutations: [
      {
        file: 'storage/engine/engine-stream.ts',
        find: 'itemsAt(this.#contents, range, this.#oldestRevision, limits)',
        replace: 'itemsAt(this.#contents, range, 2 ** 50, limits)',
      },
    ],
    plan: { ...SHORT_LOGS, watchers: 4 },
    hints: [1],
  },
  {
    id: 'O92',
    priority: 'P0',
    title: 'the hash of the state is written with the next flush, not with its own',
    expected: ['I12', 'I13'],
    mutations: [
      {
        file: 'storage/engine/flusher.ts',
        find: 'meta: { ...meta, contentSum, historyBytes, oldestRevision },',
        replace:
          'meta: { ...meta, contentSum: this.#manifest.meta.contentSum || contentSum, historyBytes, oldestRevision },',
      },
    ],
    hints: [1],
  },
  {
    id: 'O95',
    priority: 'P1',
    title: 'the content of a record is not checked when it is read',
    expected: ['I12', 'I13', 'I15', 'I23'],
    mutations: [
      {
        file: 'storage/engine/record.ts',
        find: "if (!hasDigest(bytes, at + DIGEST_AT, contentAt, end)) {\n    throw damagedRecord(offset, 'its checksum is wrong');",
        replace: "if (end < 0) {\n    throw damagedRecord(offset, 'its checksum is wrong');",
      },
    ],
    plan: { directed: 'damagedPages' },
    hints: [1],
  },
  {
    id: 'O100',
    priority: 'P0',
    title: 'reading changes stops within a revision and continues after it',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/engine/change-feed.ts',
        find: 'if (this.#cutsRevision(revision, offset)) return false;',
        replace:
          'if (this.#cutsRevision(revision, offset) || revision === this.#changes.at(-1)?.revision) return false;',
      },
    ],
    plan: WATCHED,
    hints: [7],
  },
  {
    id: 'O103',
    priority: 'P1',
    title: 'a snapshot claims to contain history that it does not have',
    expected: ['I15', 'I23'],
    mutations: [
      {
        file: 'storage/engine/engine.ts',
        find: 'this.#contents.history.oldestRevision = meta.oldestRevision;',
        replace: 'this.#contents.history.oldestRevision = 0;',
      },
    ],
    plan: { ...SHORT_LOGS, watchers: 4, queryEveryMs: 20, history: SHORT_HISTORY },
    hints: [3],
  },
  {
    id: 'O104',
    priority: 'P0',
    title: 'a watch that starts in the past misses changes that are not flushed yet',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/engine/change-feed.ts',
        find: 'if (span === undefined || !(yield* visitChanges',
        replace:
          'if (span === undefined || (contents.segments.isInMemory(span.offset) && this.#changes.length > 0) || !(yield* visitChanges',
      },
    ],
    plan: WATCHED,
    hints: [1],
  },
  {
    id: 'O105',
    priority: 'P0',
    title: 'history is deleted while a reader uses it',
    expected: ['I12', 'I13', 'I15', 'I18', 'I21', 'I23', 'L1', 'L5'],
    mutations: [
      {
        file: 'storage/engine/history.ts',
        find: 'now.flushedRevision, this.pinnedRevision);',
        replace: 'now.flushedRevision);',
      },
    ],
    plan: {
      ...SHORT_LOGS,
      history: SHORT_HISTORY,
      limits: {
        ...SHORT_LOGS.limits,
        snapshots: { ...SHORT_LOGS.limits.snapshots, chunkBytes: 1 },
      },
      engine: { ...PLAIN_STATE.engine, segmentBytes: 1, checkpointBytes: 1 },
      watchers: 2,
    },
    hints: [1],
  },
  {
    id: 'O114',
    priority: 'P1',
    title: 'watches report an expired key as deleted by a client',
    expected: ['I23'],
    mutations: [
      {
        file: 'storage/engine/contents.ts',
        find: '(isExpired === true ? EXPIRED : 0)',
        replace: '(isExpired === true ? 0 * EXPIRED : 0)',
      },
    ],
    plan: { ...WATCHED, leaseClients: 3, ttlsMs: [30, 100] },
    hints: [1],
  },
  {
    id: 'O152a',
    priority: 'P0',
    title: 'a replica forgets the last compaction when it restarts',
    expected: ['I29'],
    mutations: [
      {
        file: 'storage/engine/engine.ts',
        find: 'manifest.progress === undefined ? this.#readCompaction() : 0;',
        replace: '0;',
      },
    ],
    plan: COMPACTING,
    hints: [1],
  },
  {
    id: 'O152b',
    priority: 'P0',
    title: 'a replica misses a compaction that waits for the next revision',
    expected: ['I29'],
    mutations: [
      {
        file: 'storage/engine/engine.ts',
        find: 'this.waiting.writes.get(COMPACTION_KEY) ?? this.item(COMPACTION_KEY)',
        replace: 'this.item(COMPACTION_KEY)',
      },
    ],
    plan: COMPACTING,
    hints: [1],
  },
  {
    id: 'O152c',
    priority: 'P0',
    title: 'a page is read below a compaction while its history is still there',
    expected: ['I29'],
    mutations: [
      {
        file: 'storage/engine/engine.ts',
        find: 'if (query.revision < this.oldestRevision) return compacted(undefined);\n',
        replace: '',
      },
    ],
    plan: COMPACTING,
    hints: [1],
  },
  {
    id: 'O152e',
    priority: 'P0',
    title: 'a compaction deletes the history of its own revision too',
    expected: ['I29'],
    mutations: [
      {
        file: 'storage/engine/history.ts',
        find: 'const compacted = compactedRevision - 1;',
        replace: 'const compacted = compactedRevision + 1;',
      },
      {
        file: 'storage/engine/history.ts',
        find: 'if (ageMs > COMPACTED_MS) due',
        replace: 'if (ageMs > 0 * COMPACTED_MS) due',
      },
    ],
    plan: COMPACTING,
    hints: [1],
  },
];
