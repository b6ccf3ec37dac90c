/**
 * Splits large items that are stored in one record into two (long-items.ts). Such items were
 * written at an earlier cluster level, or came from a snapshot.
 *
 * After each flush this task scans some records, and the next flush writes the split items together
 * with the scan position. So it works in small steps and resumes after a restart.
 */
import type { Key } from '../../kv/key.ts';
import type { Database, DatabaseWrite, Entry } from '../database/database.ts';
import { bytesAfter } from '../database/scans.ts';
import { caught, StorageError } from '../database/storage-error.ts';
import { isHead } from './long-items.ts';
import {
  checkItem,
  CURRENT,
  currentKey,
  END_OF_SYSTEM,
  FIRST_ITEM_KEY,
  itemPlaceOf,
  MOVED_KEY,
} from './state-records.ts';
import { openRecord, sealRecord } from '../state/state-meta.ts';

/** Maximum records and bytes to scan for unsplit large items after each flush. */
const STEP_RECORDS = 1_000;
const STEP_BYTES = 1024 * 1024;

export interface FoundItem {
  readonly key: Key;
  readonly whole: Uint8Array;
}

export class LongItemMover {
  readonly #database: Database;
  readonly #longBytes: () => number;
  /** Key of the last record scanned, or `END_OF_SYSTEM` once the scan is complete. */
  #after: Uint8Array;
  #found: { readonly items: readonly FoundItem[]; readonly upTo: Uint8Array } | undefined;

  /**
   * `longBytes` returns the size threshold for storing an item in two records, or infinity.
   * Throws a `DamagedStateError` if the saved progress of this migration is damaged.
   */
  constructor(database: Database, longBytes: () => number) {
    this.#database = database;
    this.#longBytes = longBytes;
    this.#after = storedPosition(database) ?? FIRST_ITEM_KEY;
  }

  /** Whether large items may remain that still need splitting. */
  get isActive(): boolean {
    return this.#longBytes() !== Number.POSITIVE_INFINITY && !END_OF_SYSTEM.equals(this.#after);
  }

  /** Scans the next batch of records for large items. Must not be called during a flush. */
  load(done: (error: Error | undefined) => void): void {
    // Drop the previous scan's result, which the flush may have made stale.
    this.#found = undefined;
    if (!this.isActive) return done(undefined);
    const range = { lt: END_OF_SYSTEM, limit: STEP_RECORDS, maxBytes: STEP_BYTES };
    this.#database.scan({ gte: bytesAfter(this.#after), ...range }, (error, entries, more) => {
      if (error !== undefined) return done(error);
      const found = caught(() => longItemsIn(entries, this.#longBytes()));
      // Ignore damage here. It is reported when the item is read, at the latest by the scrub.
      const items = found instanceof StorageError ? [] : found;
      const [last] = entries.at(-1) ?? [];
      this.#found = { items, upTo: more && last !== undefined ? last : END_OF_SYSTEM };
      done(undefined);
    });
  }

  /**
   * Takes the large items found since the last flush, or `undefined` if there is nothing to do. The
   * next flush must write them together with the scan position.
   */
  take(): { readonly items: readonly FoundItem[]; readonly position: DatabaseWrite } | undefined {
    const found = this.#found;
    if (found === undefined) return undefined;
    this.#found = undefined;
    this.#after = found.upTo;
    const position = { key: MOVED_KEY, value: sealRecord(MOVED_KEY, found.upTo) };
    return { items: found.items, position };
  }
}

/** Finds the current large items that are not yet split. Throws a `DamagedStateError`. */
function longItemsIn(entries: readonly Entry[], longBytes: number): readonly FoundItem[] {
  const found: FoundItem[] = [];
  for (const [recordKey, whole] of entries) {
    if (whole.length < longBytes || isHead(whole)) continue;
    const { key, supersededAt } = itemPlaceOf(recordKey);
    if (supersededAt !== CURRENT) continue;
    checkItem(currentKey(key), key, whole);
    found.push({ key, whole });
  }
  return found;
}

function storedPosition(database: Database): Uint8Array | undefined {
  const value = database.get(MOVED_KEY);
  return value === undefined ? undefined : openRecord(MOVED_KEY, value, 'the split position');
}
