/**
 * Receives the snapshot of a legacy store, whose entries are the raw records. The meta record is
 * written last, and without it the database is not a state.
 */
import type { Database, DatabaseWrite, Entry, WriteDone } from '../database/database.ts';
import { scanRange } from '../database/scans.ts';
import { StorageError } from '../database/storage-error.ts';
import { ContentSum } from '../state/content-sum.ts';
import { bytesOf, isSameTotal, type SnapshotTotals } from '../state/snapshot-chunk.ts';
import type { FinishDone, StagedState } from '../state/staged-state.ts';
import {
  openRecord,
  sealRecord,
  type StateIdentity,
  type StateMeta,
  writeMeta,
} from '../state/state-meta.ts';
import {
  checkStateRecord,
  END_OF_STATE,
  FIRST_OF_STATE,
  isCurrentItem,
  PROGRESS_KEY,
} from './state-records.ts';

/** Reads the progress of an interrupted snapshot transfer, if any. Throws a `StorageError`. */
export function progressOfRecords(database: Database): string | undefined {
  const stored = database.get(PROGRESS_KEY);
  return stored && openRecord(PROGRESS_KEY, stored, 'the progress').toString();
}

export class StagedRecords implements StagedState {
  readonly #database: Database;
  readonly #identity: StateIdentity;

  constructor(database: Database, identity: StateIdentity) {
    this.#database = database;
    this.#identity = identity;
  }

  check(entry: Entry): void {
    checkStateRecord(entry);
  }

  add(entries: readonly Entry[], progress: string | undefined, done: WriteDone): void {
    const writes = entries.map(([key, value]): DatabaseWrite => ({ key, value }));
    if (progress !== undefined) {
      writes.push({ key: PROGRESS_KEY, value: sealRecord(PROGRESS_KEY, Buffer.from(progress)) });
    }
    this.#database.write(writes, { sync: true }, done);
  }

  finish(meta: StateMeta, totals: SnapshotTotals, done: FinishDone): void {
    const found = { records: 0, bytes: 0 };
    const sum = new ContentSum();
    const take = (entry: Entry): boolean => {
      checkStateRecord(entry);
      if (isCurrentItem(entry[0])) sum.add(...entry);
      found.records += 1;
      found.bytes += bytesOf([entry]);
      return true;
    };
    scanRange(this.#database, { gte: FIRST_OF_STATE, lt: END_OF_STATE }, take, (error) => {
      if (error instanceof StorageError) return done(undefined, false);
      if (error !== undefined) return done(error, false);
      const isWhole = isSameTotal(found, totals) && sum.hex === meta.contentSum;
      if (!isWhole) return done(undefined, false);
      const last = [writeMeta(this.#identity, meta), { key: PROGRESS_KEY }];
      this.#database.write(last, { sync: true }, (error) => done(error, error === undefined));
    });
  }
}
