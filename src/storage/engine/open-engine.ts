/** Opens the engine in a database: truncates torn writes and rebuilds the index. */
import type { Database } from '../database/database.ts';
import { scanRange } from '../database/scans.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import { checkOwner, type StateIdentity, withTimers } from '../state/state-meta.ts';
import { type StateOptions, withDefaults } from '../state/state-options.ts';
import { checkpointName, readFrame } from './checkpoint.ts';
import { Contents } from './contents.ts';
import { Engine } from './engine.ts';
import { checkFiles } from './engine-scrub.ts';
import {
  emptyManifest,
  type Manifest,
  MANIFEST_KEY,
  MANIFEST_NAME,
  readManifest,
  saltOf,
} from './manifest.ts';
import { CUT_KEY, History, SPAN_KEYS, readEarlyCut, readRevisionSpans } from './history.ts';
import { KeyIndex } from './index/key-index.ts';
import { OldDeletions } from './old-deletions.ts';
import { entryOf, type StoredRecord } from './record.ts';
import { RecordCache } from './record-cache.ts';
import { segmentName, Segments } from './segments.ts';
import { errorOf, resultOf, run, type Task } from './task.ts';
import { readTimers, TIMER_KEYS } from './timer-records.ts';

/** Settings of the engine. Simulations and tests make the sizes tiny. */
export interface EngineOptions {
  /** Maximum target size of a segment file. Small states use less, down to a sixteenth of this. */
  readonly segmentBytes?: number;
  /** Minimum bytes appended between regular checkpoints. */
  readonly checkpointBytes?: number;
  /** Target size of a run of changes that the history indexes as one unit (history.ts). */
  readonly spanBytes?: number;
  /** How many of the history's newest runs of changes stay unmerged, keeping precise timestamps. */
  readonly recentSpans?: number;
  /** Minimum byte budget per flush for checkpointing, and likewise for cleaning. */
  readonly workBytes?: number;
  /** Maximum entries per index page. */
  readonly pageEntries?: number;
  /** Size limit of the summary of old deletions (old-deletions.ts). */
  readonly deletionBytes?: number;
}

/** Options for opening an engine. `source` is used only when a new state is created. */
type OpenOptions = StateOptions & EngineOptions & Pick<Manifest, 'source'>;

const MIB = 1024 * 1024;
const DEFAULTS = {
  segmentBytes: 64 * MIB,
  checkpointBytes: 16 * MIB,
  spanBytes: 64 * 1024,
  recentSpans: 8192,
  workBytes: 4 * MIB,
  deletionBytes: 256 * 1024,
} as const;

/** Opens the engine. A database with no manifest and no files yields a new state at slot 0. */
export function openEngine(
  database: Database,
  identity: StateIdentity,
  options: OpenOptions,
  done: (error: Error | undefined, engine?: Engine) => void,
): void {
  run(database, opening(database, identity, options), (outcome) => {
    if ('error' in outcome) done(outcome.error);
    else done(undefined, outcome.result);
  });
}

function* opening(database: Database, identity: StateIdentity, options: OpenOptions): Task<Engine> {
  const limits = { ...DEFAULTS, ...options, ...withDefaults(options) };
  const files = yield* listFiles(database);
  const stored = readManifest(database);
  if (stored === undefined && files.size > 0) {
    throw new DamagedStateError(MANIFEST_NAME, 'it is missing, though there are segments');
  }
  const layout = stored ?? emptyManifest(identity, options.source);
  checkOwner(identity, layout.identity);
  const manifest = { ...layout, meta: withTimers(layout.meta, yield* readTimers(database)) };
  checkFiles(manifest.segments, files);
  const spans = yield* readRevisionSpans(database);
  if (spans.length !== manifest.spans) {
    const problem = `expected ${manifest.spans}, found ${spans.length}`;
    throw new DamagedStateError("the revision spans of the state's history", problem);
  }
  const segments = new Segments(
    database.files,
    limits.segmentBytes,
    manifest.segments,
    manifest.end,
    saltOf(manifest),
  );
  const index = new KeyIndex(options);
  const deletions = new OldDeletions(limits.deletionBytes);
  deletions.load(database, manifest.checkpoint.number, manifest.meta);
  yield* rebuildIndex({ index, segments, deletions }, manifest);
  yield* cutTornEnds(database, manifest, files);
  const history = new History(limits, spans, manifest.meta.oldestRevision, readEarlyCut(database));
  const parts = { index, segments, history, deletions, cache: new RecordCache(limits.cacheBytes) };
  const contents = new Contents(parts, {
    size: manifest.size,
    contentSum: manifest.meta.contentSum,
  });
  return new Engine(database, contents, limits, { manifest, isStored: stored !== undefined });
}

function* rebuildIndex(
  { deletions, index, segments }: Pick<Contents, 'index' | 'segments' | 'deletions'>,
  { checkpoint }: Manifest,
): Task<void> {
  for (let position = 0; position < checkpoint.bytes;) {
    position = yield* readFrame(checkpoint, position, (page) => index.appendPage(page));
  }
  const replay = (record: StoredRecord): void => {
    // A record that follows a tombstone links to it, unless that had left the history.
    const dropped = record.links.length === 0 ? index.get(record.key) : undefined;
    if (dropped?.isDeleted === true && dropped.revision < record.revision)
      deletions.add(record.key, dropped.revision);
    index.set(record.key, entryOf(record));
  };
  for (const { length, offset } of segments.all) {
    const end = offset + length;
    for (let from = Math.max(offset, checkpoint.from); from < end;) {
      from = yield* segments.scan(from, end, MIB, replay);
    }
  }
}

/** Discards file data that the manifest does not cover, since new records reuse its offsets. */
function* cutTornEnds(
  { files }: Database,
  manifest: Manifest,
  bytesByName: ReadonlyMap<string, number>,
): Task<void> {
  const lengths = new Map(
    manifest.segments.map((segment) => [segmentName(segment), segment.length]),
  );
  if (manifest.checkpoint.bytes > 0)
    lengths.set(checkpointName(manifest.checkpoint), manifest.checkpoint.bytes);
  for (const [name, bytes] of bytesByName) {
    const length = lengths.get(name);
    if (length === undefined) yield (done) => files.remove(name, done);
    else if (bytes > length) yield (done) => files.truncate(name, length, done);
  }
}

/** Deletes a partly imported engine. The manifest goes last, so a crash leaves no orphan files. */
export function discardEngine(database: Database, done: (error: Error | undefined) => void): void {
  run(database, discarding(database), (outcome) => done(errorOf(outcome)));
}

function* discarding(database: Database): Task<void> {
  for (const name of (yield* listFiles(database)).keys()) {
    yield (done) => database.files.remove(name, done);
  }
  const keys = [MANIFEST_KEY, CUT_KEY, ...(yield* recordKeys(database))];
  yield (done) =>
    database.write(
      keys.map((key) => ({ key })),
      { sync: true },
      done,
    );
}

function* recordKeys(database: Database): Task<readonly Uint8Array[]> {
  const keys: Uint8Array[] = [];
  for (const range of [SPAN_KEYS, TIMER_KEYS]) {
    const query = { ...range, keysOnly: true };
    yield (done) => scanRange(database, query, ([key]) => keys.push(key) > 0, done);
  }
  return keys;
}

function listFiles({ files }: Database): Task<ReadonlyMap<string, number>> {
  return resultOf((done) => files.list(done));
}
