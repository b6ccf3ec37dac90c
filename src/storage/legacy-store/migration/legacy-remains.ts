/**
 * Deletes the records of a migrated legacy store, and frees their disk space. The meta record goes
 * first, so that the rest is never mistaken for a state. A marker record replaces it until the
 * cleanup is complete.
 */
import type { Database, DatabaseWrite, WriteDone } from '../../database/database.ts';
import { bytesAfter } from '../../database/scans.ts';
import { META_KEY, sealRecord } from '../../state/state-meta.ts';
import { FIRST_OF_STATE } from '../state-records.ts';

/** Key of the cleanup marker. Sorts after all records of a legacy store. */
const MARK_KEY = Buffer.from('w');
const STEP_RECORDS = 1_000;
/** Compact after deleting this many bytes. Kept small because a compaction delays `close`. */
const RECLAIM_BYTES = 64 * 1024 * 1024;

/** Whether legacy records remain beside a complete engine. Throws a `StorageError`. */
export function hasLegacyRemains(database: Database): boolean {
  return database.get(META_KEY) !== undefined || database.get(MARK_KEY) !== undefined;
}

export class LegacyRemains {
  readonly #database: Database;
  readonly #stepBytes: number;
  #phase: 'found' | 'deleting' | 'deleted' | 'gone' = 'found';
  #deletedUpTo: Uint8Array = FIRST_OF_STATE;
  #reclaimedUpTo: Uint8Array = FIRST_OF_STATE;
  #deletedBytes = 0;
  #isReclaiming = false;
  #reclaimError: Error | undefined;

  constructor(database: Database, stepBytes: number) {
    this.#database = database;
    this.#stepBytes = stepBytes;
  }

  get isGone(): boolean {
    return this.#phase === 'gone';
  }

  /** Whether `step` has cleanup work that it can do now. */
  get isDue(): boolean {
    return !this.isGone && !this.#isReclaiming;
  }

  step(done: WriteDone): void {
    if (this.#reclaimError !== undefined || !this.isDue) return done(this.#reclaimError);
    if (this.#phase === 'deleting') return this.#deleteSome(done);
    const isFirst = this.#phase === 'found';
    const mark = { key: MARK_KEY, value: sealRecord(MARK_KEY, new Uint8Array()) };
    this.#write(isFirst ? [{ key: META_KEY }, mark] : [{ key: MARK_KEY }], done, () => {
      this.#phase = isFirst ? 'deleting' : 'gone';
    });
  }

  #deleteSome(done: WriteDone): void {
    const range = { gte: this.#deletedUpTo, lt: MARK_KEY, limit: STEP_RECORDS };
    this.#database.scan({ ...range, maxBytes: this.#stepBytes }, (error, entries, more) => {
      if (error !== undefined) return done(error);
      const deletions = entries.map(([key]) => ({ key }));
      this.#write(deletions, done, () => {
        const last = deletions.at(-1)?.key;
        this.#deletedUpTo = more && last !== undefined ? bytesAfter(last) : MARK_KEY;
        for (const [key, value] of entries) this.#deletedBytes += key.length + value.length;
        if (!more) this.#phase = 'deleted';
        if (!more || this.#deletedBytes >= RECLAIM_BYTES) this.#reclaim();
      });
    });
  }

  /** Compacts the deleted range. That is slow and changes no record, so flushes do not wait. */
  #reclaim(): void {
    const range = { gte: this.#reclaimedUpTo, lt: this.#deletedUpTo };
    this.#reclaimedUpTo = range.lt;
    this.#deletedBytes = 0;
    this.#isReclaiming = true;
    this.#database.reclaim(range, (error) => {
      this.#isReclaiming = false;
      this.#reclaimError = error;
    });
  }

  #write(writes: readonly DatabaseWrite[], done: WriteDone, written: () => void): void {
    this.#database.write(writes, { sync: true }, (error) => {
      if (error === undefined) written();
      done(error);
    });
  }
}
