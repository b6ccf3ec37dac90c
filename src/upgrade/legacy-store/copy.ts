/**
 * Copies a legacy store into an engine: first the items as of the oldest revision, then each later
 * change. Checksums of single records cannot show that one is missing. So the copy adds up the
 * current items, and compares the result with the checksum of the whole state.
 */
import type { Key } from '../../kv/key.ts';
import type { Database } from '../../storage/database/database.ts';
import { DamagedStateError } from '../../storage/database/storage-error.ts';
import type { Engine } from '../../storage/engine/engine.ts';
import { resultOf, type Task } from '../../storage/engine/task.ts';
import { ContentSum } from '../../storage/state/content-sum.ts';
import type { StateMeta } from '../../storage/state/state-meta.ts';
import { type Change, changesIn } from './change-list.ts';
import {
  checkItem,
  CURRENT,
  currentKey,
  decodeValue,
  END_OF_HISTORY,
  END_OF_SYSTEM,
  FIRST_ITEM_KEY,
  historyListKey,
  itemPlaceOf,
} from './records.ts';
import { firstRecords, type Scanned, wholeScan } from './whole-items.ts';
import { readWritten, type WrittenRecord } from './written-records.ts';

/** How many changes are looked up at once. */
const CHANGES_AT_ONCE = 128;

/** Runs after each piece, with the number of records that it has copied. */
export type AfterPiece = (records: number) => Task<void>;

export class LegacyCopy {
  readonly #database: Database;
  readonly #engine: Engine;
  readonly #afterPiece: AfterPiece;
  readonly #sum = new ContentSum();

  constructor(database: Database, engine: Engine, afterPiece: AfterPiece) {
    this.#database = database;
    this.#engine = engine;
    this.#afterPiece = afterPiece;
  }

  *run({ contentSum, oldestRevision }: StateMeta): Task<void> {
    yield* this.#copyItems(oldestRevision);
    yield* this.#copyHistory(oldestRevision);
    if (this.#sum.hex === contentSum) return;
    const problem = 'its records do not match the stored checksum; some are missing or changed';
    throw new DamagedStateError('the state', problem);
  }

  /** Imports the version that each key had at `revision`. */
  *#copyItems(revision: number): Task<void> {
    let found: Key | undefined;
    for (let gte: Scanned['next'] = FIRST_ITEM_KEY; gte !== undefined;) {
      const page: Scanned = yield* firstRecords(wholeScan(this.#database), gte, END_OF_SYSTEM);
      let records = 0;
      for (const [recordKey, value] of page.entries) {
        const { key, supersededAt } = itemPlaceOf(recordKey);
        if (key === found || supersededAt <= revision) continue;
        found = key;
        checkItem(currentKey(key), key, value);
        const item = decodeValue(value);
        if (item.revision > revision) continue;
        this.#engine.importItem(key, item);
        if (supersededAt === CURRENT) this.#sum.add(recordKey, value);
        records += 1;
      }
      yield* this.#afterPiece(records);
      gte = page.next;
    }
  }

  *#copyHistory(after: number): Task<void> {
    for (let gte: Scanned['next'] = historyListKey(after + 1); gte !== undefined;) {
      const page: Scanned = yield* firstRecords(wholeScan(this.#database), gte, END_OF_HISTORY);
      const changes = page.entries.flatMap(changesIn).filter(({ revision }) => revision > after);
      for (let at = 0; at < changes.length; at += CHANGES_AT_ONCE) {
        yield* this.#copyChanges(changes.slice(at, at + CHANGES_AT_ONCE));
      }
      gte = page.next;
    }
  }

  *#copyChanges(changes: readonly Change[]): Task<void> {
    const written = changes.filter(({ isDeleted }) => !isDeleted);
    const records = yield* resultOf<ReadonlyMap<Change, WrittenRecord>>((done) =>
      readWritten(this.#database, written, done),
    );
    for (const change of changes) {
      const { isExpired, key, revision, timeMs } = change;
      const record = records.get(change);
      const item = record && decodeValue(record.value);
      this.#engine.importChange({ revision, key, item, isExpired }, timeMs);
      if (record?.supersededAt === CURRENT) this.#sum.add(currentKey(key), record.value);
    }
    yield* this.#afterPiece(written.length);
  }
}
