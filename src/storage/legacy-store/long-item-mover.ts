/**
 * Gives each long item that has only one record a second one (long-items.ts). Such items come from a
 * level of the cluster that did not know second records, or from a snapshot.
 *
 * After each flush it reads the next records, and the next flush writes what it found, together with
 * how far it has got. So it works in small steps and continues after a restart.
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

/** How much is read after one flush. */
const STEP_RECORDS = 1_000;
const STEP_BYTES = 1024 * 1024;

export interface FoundItem {
  readonly key: Key;
  readonly whole: Uint8Array;
}

export class LongItemMover {
  readonly #database: Database;
  readonly #longBytes: () => number;
  /** The last record that was looked at. At the end, `END_OF_SYSTEM`. */
  #after: Uint8Array;
  #found: { readonly items: readonly FoundItem[]; readonly upTo: Uint8Array } | undefined;

  /**
   * `longBytes`: the size from which on items are long. No item is while it is infinite. Throws a
   * `DamagedStateError` if the stored position is damaged.
   */
  constructor(database: Database, longBytes: () => number) {
    this.#database = database;
    this.#longBytes = longBytes;
    this.#after = storedPosition(database) ?? FIRST_ITEM_KEY;
  }

  /** Whether items may be left that have only one record. */
  get isActive(): boolean {
    return this.#longBytes() !== Number.POSITIVE_INFINITY && !END_OF_SYSTEM.equals(this.#after);
  }

  /** Reads the next records. Call it while no flush is in progress. */
  load(done: (error: Error | undefined) => void): void {
    // The flush has replaced what was read before it.
    this.#found = undefined;
    if (!this.isActive) return done(undefined);
    const range = { lt: END_OF_SYSTEM, limit: STEP_RECORDS, maxBytes: STEP_BYTES };
    this.#database.scan({ gte: bytesAfter(this.#after), ...range }, (error, entries, more) => {
      if (error !== undefined) return done(error);
      const found = caught(() => longItemsIn(entries, this.#longBytes()));
      // Whoever reads a damaged item reports it. The scrub reads all of them.
      const items = found instanceof StorageError ? [] : found;
      const [last] = entries.at(-1) ?? [];
      this.#found = { items, upTo: more && last !== undefined ? last : END_OF_SYSTEM };
      done(undefined);
    });
  }

  /**
   * What was read since the last flush. The next flush must write it, together with the position.
   * `undefined` if there is nothing to do.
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

/** Throws a `DamagedStateError`. */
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
  return value === undefined ? undefined : openRecord(MOVED_KEY, value, 'the position of moves');
}
