/**
 * Copies the records of a legacy store into an engine: first the items as of the oldest revision,
 * then each later change. It runs only while the legacy store is not being flushed, and its history
 * must be kept meanwhile.
 *
 * Per-record checksums cannot show that a record is missing. So the copy sums the digests of the
 * items that were current when it began, and compares the result with the state checksum from that
 * time.
 */
import { z } from 'zod';
import type { Key } from '../../../kv/key.ts';
import type { Pausable } from '../../../kv/pausable.ts';
import { asBuffer } from '../../database/bytes.ts';
import type { Database, Entry } from '../../database/database.ts';
import { bytesAfter, type ReadableDatabase } from '../../database/scans.ts';
import { caught, DamagedStateError, StorageError } from '../../database/storage-error.ts';
import type { Engine } from '../../engine/engine.ts';
import { ContentSum } from '../../state/content-sum.ts';
import { inTurns } from '../../state/event-loop-turns.ts';
import type { StateMeta } from '../../state/state-meta.ts';
import { type Change, OpenList } from '../change-list.ts';
import {
  checkItem,
  currentKey,
  decodeValue,
  END_OF_HISTORY,
  END_OF_SYSTEM,
  FIRST_ITEM_KEY,
  historyListKey,
  isSupersededBy,
  itemPlaceOf,
} from '../state-records.ts';
import { wholeItems } from '../whole-items.ts';
import { readWritten, type WrittenRecord } from './written-records.ts';

/** Maximum records, or changes, that the copy reads at a time. */
const PIECE_RECORDS = 500;
const PIECE_CHANGES = 128;
const PIECE_LIST_BYTES = 64 * 1024;
/** Overhead per copied record. Same as per client write, so copy and write rates are comparable. */
const RECORD_BYTES = 128;

const progressSchema = z.strictObject({
  /** The legacy store's oldest revision, from which the copy starts. */
  from: z.int(),
  /** The revision and the state checksum of the legacy store when the copy began. */
  revision: z.int(),
  contentSum: z.string(),
  /** Running state checksum of the copied items that were current at `revision`. */
  sum: z.string(),
  items: z.int(),
  /** The revision of the last copied change; `null` while items are copied. */
  upTo: z.int().nullable(),
  /** Where the copy resumes: the next record's key, and an offset if that is a change list. */
  next: z.base64(),
  at: z.int(),
});

export type Progress = z.infer<typeof progressSchema>;

export function firstProgress({ contentSum, oldestRevision: from, revision }: StateMeta): Progress {
  // The store was empty at revision 0, so a copy from there starts directly with the changes.
  const [first, upTo] = from === 0 ? [historyListKey(1), 0] : [FIRST_ITEM_KEY, null];
  const next = first.toString('base64');
  return { from, revision, contentSum, sum: '', items: 0, upTo, next, at: 0 };
}

/** The copy progress stored in the engine, or `undefined` if it has none. */
export function progressOf({ progress }: Engine): Progress | undefined {
  return progressSchema.safeParse(JSON.parse(progress ?? 'null')).data;
}

type PieceDone = (error: Error | undefined, isAtEnd?: boolean) => void;

export class StateCopy {
  readonly engine: Engine;
  readonly #database: Database;
  readonly #whole: ReadableDatabase;
  readonly #progress: Progress;
  readonly #sum: ContentSum;
  #next: Uint8Array;
  /** The change lists that are read and not yet copied, oldest first. */
  #lists: OpenList[] = [];
  #leftBytes = 0;
  #runBytes = 0;

  constructor(database: Database, engine: Engine, progress: Progress) {
    this.engine = engine;
    this.#database = database;
    this.#whole = wholeItems(database);
    this.#progress = { ...progress };
    this.#sum = new ContentSum(progress.sum);
    this.#next = Buffer.from(progress.next, 'base64');
  }

  /** Bytes copied by the current or last call of `run`. */
  get copiedBytes(): number {
    return this.#runBytes - this.#leftBytes;
  }

  /** Describes the progress for an operator. `revision` is the legacy store's current one. */
  describe(revision: number): string {
    const { items, upTo } = this.#progress;
    if (upTo === null) return `${items} keys are copied`;
    return `the changes up to revision ${upTo} of ${revision} are copied`;
  }

  /**
   * Copies about `bytes` bytes, and records the progress in the engine. Reports `isAtEnd` once the
   * engine has everything that the database has.
   */
  run(bytes: number, done: PieceDone): void {
    this.#leftBytes = bytes;
    this.#runBytes = bytes;
    const next: PieceDone = (error, isAtEnd = false) => {
      if (error !== undefined) return done(error);
      if (isAtEnd) return done(this.#sumProblem(), true);
      if (this.#leftBytes > 0) return this.#piece(next);
      const position = { sum: this.#sum.hex, next: asBuffer(this.#next).toString('base64') };
      this.engine.progress = JSON.stringify({ ...this.#progress, ...position });
      done(undefined, false);
    };
    this.#piece(next);
  }

  #piece(done: PieceDone): void {
    if (this.#progress.upTo === null) this.#copyItems(done);
    else if (this.#lists.length === 0) this.#openLists(done);
    else this.#copyChanges(done);
  }

  #atMost(records: number): number {
    return Math.min(records, Math.ceil(this.#leftBytes / RECORD_BYTES));
  }

  #copyItems(done: PieceDone): void {
    const { from } = this.#progress;
    const isWanted = (recordKey: Uint8Array): boolean => !isSupersededBy(recordKey, from);
    const range = { gte: this.#next, lt: END_OF_SYSTEM, limit: this.#atMost(PIECE_RECORDS) };
    this.#whole.scan({ ...range, isWanted }, (error, entries, more) => {
      const problem = error ?? caught(() => this.#importItems(entries));
      if (problem instanceof Error) return done(problem);
      if (!more) {
        this.#progress.upTo = from;
        this.#next = historyListKey(from + 1);
      }
      done(undefined);
    });
  }

  /** Imports the version that each key had at the revision from which the copy starts. */
  #importItems(entries: readonly Entry[]): void {
    const { from } = this.#progress;
    let found: Key | undefined;
    for (const [recordKey, value] of entries) {
      const { key, supersededAt } = itemPlaceOf(recordKey);
      this.#leftBytes -= RECORD_BYTES + recordKey.length + value.length;
      if (key === found) continue;
      this.#next = bytesAfter(supersededAt <= from ? recordKey : currentKey(key));
      if (supersededAt <= from) continue;
      found = key;
      checkItem(currentKey(key), key, value);
      const item = decodeValue(value);
      if (item.revision > from) continue;
      this.engine.importItem(key, item);
      this.#progress.items += 1;
      this.#addToSum(key, value, supersededAt);
    }
  }

  /** Each flush has left a list, often with one change, so a piece spans many lists. */
  #openLists(done: PieceDone): void {
    const size = { limit: this.#atMost(PIECE_CHANGES), maxBytes: PIECE_LIST_BYTES };
    this.#database.scan({ gte: this.#next, lt: END_OF_HISTORY, ...size }, (error, entries) => {
      if (error !== undefined) return done(error);
      const lists = caught(() => entries.map((entry) => new OpenList(...entry)));
      if (lists instanceof StorageError) return done(lists);
      const [first] = lists;
      if (first === undefined) return done(undefined, true);
      for (const list of lists) list.skipBelow(this.#progress.from + 1);
      while (first.position < this.#progress.at) first.pass();
      this.#lists = lists;
      done(undefined);
    });
  }

  #copyChanges(done: PieceDone): void {
    const timesMs = new Map<Change, number>();
    const limit = this.#atMost(PIECE_CHANGES);
    for (
      let [list] = this.#lists;
      list !== undefined && timesMs.size < limit;
      [list] = this.#lists
    ) {
      while (timesMs.size < limit && list.nextRevision !== undefined)
        timesMs.set(list.take(), list.timeMs);
      const isWhole = list.nextRevision === undefined;
      if (isWhole) this.#lists.shift();
      this.#next = isWhole ? bytesAfter(list.recordKey) : list.recordKey;
      this.#progress.at = isWhole ? 0 : list.position;
    }
    const written = [...timesMs.keys()].filter(({ isDeleted }) => !isDeleted);
    readWritten(this.#whole, written, (error, records) => {
      if (error !== undefined) return done(error);
      inTurns(this.#database, this.#importChanges(timesMs, records), done);
    });
  }

  *#importChanges(
    timesMs: ReadonlyMap<Change, number>,
    records: ReadonlyMap<Change, WrittenRecord>,
  ): Pausable<undefined> {
    for (const [change, timeMs] of timesMs) {
      const { isExpired, key, revision } = change;
      const record = records.get(change);
      const item = record === undefined ? undefined : decodeValue(record.value);
      this.engine.importChange({ revision, key, item, isExpired }, timeMs);
      this.#progress.upTo = revision;
      if (record !== undefined && revision <= this.#progress.revision) {
        this.#addToSum(key, record.value, record.supersededAt);
      }
      const bytes = key.length + (record?.value.length ?? 0);
      this.#leftBytes -= RECORD_BYTES + bytes;
      yield bytes;
    }
  }

  #addToSum(key: Key, value: Uint8Array, supersededAt: number): void {
    if (supersededAt > this.#progress.revision) this.#sum.add(currentKey(key), value);
  }

  #sumProblem(): DamagedStateError | undefined {
    if (this.#sum.hex === this.#progress.contentSum) return undefined;
    const problem = 'its records do not match the stored checksum; some are missing or changed';
    return new DamagedStateError('the state', problem);
  }
}
