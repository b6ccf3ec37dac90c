/**
 * Turns a legacy store into an engine, in the same database. That interprets no log.
 *
 * One synced write ends the copy: the manifest that no longer says "importing". Before it, the
 * legacy store is whole, and a start after a crash discards the partial copy. After it, the legacy
 * records are only waste. Their meta record goes first, and a mark stays until the last has gone.
 */
import { assert } from '../runtime/assert.ts';
import type { Database } from '../storage/database/database.ts';
import { DamagedStateError } from '../storage/database/storage-error.ts';
import type { Engine } from '../storage/engine/engine.ts';
import { readManifest } from '../storage/engine/manifest.ts';
import { discardEngine, type EngineOptions, openEngine } from '../storage/engine/open-engine.ts';
import { resultOf, type Task } from '../storage/engine/task.ts';
import { META_KEY, readMeta, sealRecord, type StateIdentity } from '../storage/state/state-meta.ts';
import { type AfterPiece, LegacyCopy } from './legacy-store/copy.ts';
import { END_OF_STATE, FIRST_ITEM_KEY, FIRST_OF_STATE } from './legacy-store/records.ts';
import { firstRecords, type Scan, type Scanned } from './legacy-store/whole-items.ts';

/** Sorts after all records of a legacy store. */
const MARK_KEY = Buffer.from('w');
const FLUSH_BYTES = 4 * 1024 * 1024;
/** The engine's progress marker. */
const IMPORTING = '{}';

/** Whether the state is in a legacy store, perhaps beside a partial copy. Throws a `StorageError`. */
export function holdsLegacyStore(database: Database): boolean {
  return database.get(META_KEY) !== undefined && !holdsWholeEngine(database);
}

function holdsWholeEngine(database: Database): boolean {
  const manifest = readManifest(database);
  return manifest !== undefined && manifest.progress === undefined;
}

/** Copies the legacy store. `afterPiece` may throw, to end the copy. */
export function* convert(
  database: Database,
  identity: StateIdentity,
  options: EngineOptions | undefined,
  afterPiece: (records: number) => void,
): Task<void> {
  const meta = readMeta(identity, database.get(META_KEY) ?? Buffer.of());
  yield (done) => discardEngine(database, done);
  const { engine } = yield* resultOf<{ engine?: Engine | undefined }>((done) =>
    openEngine(database, identity, { ...options, cacheBytes: 0 }, (error, engine) =>
      done(error, { engine }),
    ),
  );
  assert(engine !== undefined, 'an engine has opened');
  engine.progress = IMPORTING;
  const flushIfDue: AfterPiece = function* (records) {
    if (engine.pendingBytes >= (options?.workBytes ?? FLUSH_BYTES))
      yield (done) => engine.flush(done);
    afterPiece(records);
  };
  yield* new LegacyCopy(database, engine, flushIfDue).run(meta);
  engine.endImport(meta);
  yield (done) => engine.flush(done);
}

/**
 * Deletes what a legacy store has left beside a whole engine. Without one, such records would be
 * the remains of a state that has lost its meta record, which must not pass for an empty one.
 */
export function* clearRemains(database: Database): Task<void> {
  if (!holdsWholeEngine(database)) yield* assertEmpty(database);
  if (database.get(META_KEY) === undefined && database.get(MARK_KEY) === undefined) return;
  const mark = { key: MARK_KEY, value: sealRecord(MARK_KEY, new Uint8Array()) };
  yield (done) => database.write([{ key: META_KEY }, mark], { sync: true }, done);
  const keysOf: Scan = (range, done) => database.scan({ ...range, keysOnly: true }, done);
  for (let gte: Scanned['next'] = FIRST_OF_STATE; gte !== undefined;) {
    const page: Scanned = yield* firstRecords(keysOf, gte, MARK_KEY);
    const deletions = page.entries.map(([key]) => ({ key }));
    yield (done) => database.write(deletions, { sync: true }, done);
    gte = page.next;
  }
  yield (done) => database.reclaim({ gte: FIRST_OF_STATE, lt: MARK_KEY }, done);
  yield (done) => database.write([{ key: MARK_KEY }], { sync: true }, done);
}

/** Throws a `DamagedStateError` if a database without a meta record holds a part of a state. */
export function* assertEmpty(database: Database): Task<void> {
  if (readManifest(database) !== undefined) {
    throw new DamagedStateError('the state', 'only an unfinished copy of it is left');
  }
  const { entries } = yield* firstRecords(
    database.scan.bind(database),
    FIRST_ITEM_KEY,
    END_OF_STATE,
  );
  if (entries.length === 0) return;
  throw new DamagedStateError("the state's meta record", 'it is missing or cannot be read');
}
