/**
 * Reads items in key order as of a revision, from the database and the layers in memory above it.
 *
 * It works in steps. Each step takes the current layers and starts a scan of the database in the
 * same tick; a flush that ends before the scan completes changes neither. The item of a key at a
 * revision never changes while the history of that revision is kept, so the steps need not share a
 * database snapshot.
 */
import type { Item } from '../../kv/item.ts';
import { keyAfter } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { Entry, ScanRange } from '../database/database.ts';
import { heldAfter, type StateLayer, type StateSource } from './state-layer.ts';
import {
  CURRENT,
  END_OF_ITEMS,
  checkItem,
  currentKey,
  decodeValue,
  isSupersededBy,
  itemPlaceOf,
  scanKey,
} from './state-records.ts';
import { StorageError } from '../database/storage-error.ts';
import type { ReadableDatabase } from '../database/scans.ts';
import { readWhole } from './whole-items.ts';

export interface ReadRange {
  /** Start of the key range, inclusive. */
  readonly start: Key;
  /** End of the key range, exclusive. `undefined` means no upper bound. */
  readonly end: Key | undefined;
  readonly revision: number;
}

/** Callback for each item read; returns false to stop. `value` is the item's encoded record. */
export type TakeItem = (key: Key, item: Item, value: Uint8Array) => boolean;

export type ReadDone = (error: Error | undefined, outcome: 'read' | 'compacted') => void;

/** Maximum keys that one read step takes from the in-memory layers. */
const MAX_STEP_KEYS = 2_000;
/** Upper and lower bounds on the records that one read step scans. */
const MAX_STEP_RECORDS = 1000;
const MIN_STEP_RECORDS = 32;
const MAX_STEP_BYTES = 1024 * 1024;

/** Calls `take` in key order for each key in the range that had an item at the revision. */
export function readItems(
  source: () => StateSource,
  range: ReadRange,
  expected: number,
  take: TakeItem,
  done: ReadDone,
): void {
  const { start, revision } = range;
  const gte = scanKey(start, revision + 1);
  new ItemReader(source, range, expected, take, done).step(start, gte);
}

/** The oldest record of a key that had not been superseded as of the revision being read. */
interface Candidate {
  readonly value: Uint8Array;
  readonly isCurrent: boolean;
}

class ItemReader {
  readonly #source: () => StateSource;
  readonly #range: ReadRange;
  readonly #expected: number;
  readonly #take: TakeItem;
  readonly #done: ReadDone;
  #scanned = 0;
  #taken = 0;

  constructor(
    source: () => StateSource,
    range: ReadRange,
    expected: number,
    take: TakeItem,
    done: ReadDone,
  ) {
    this.#source = source;
    this.#range = range;
    this.#expected = expected;
    this.#take = take;
    this.#done = done;
  }

  /** Runs the next step of the read, from key `start`, whose database key is `gte`. */
  step(start: Key, gte: Uint8Array): void {
    const { database, oldestRevision, layers } = this.#source();
    if (this.#range.revision < oldestRevision) return this.#done(undefined, 'compacted');
    const { end } = this.#range;
    const lt = end === undefined ? END_OF_ITEMS : scanKey(end, 0);
    const scan = { gte, lt, maxBytes: MAX_STEP_BYTES, ...this.#extent() };
    database.scan(scan, (error, entries, more) => {
      this.#scanned += entries.length;
      if (error !== undefined) return this.#done(error, 'read');
      if (this.#range.revision < this.#source().oldestRevision) {
        return this.#done(undefined, 'compacted');
      }
      this.#finishStep(start, layers, entries, more);
    });
  }

  /** Options for the next scan: a record limit, and a filter that skips superseded large values. */
  #extent(): Pick<ScanRange, 'limit' | 'isWanted'> {
    const { revision } = this.#range;
    const recordsPerItem = (this.#scanned + 1) / (this.#taken + 1);
    const needed = Math.ceil((this.#expected - this.#taken) * recordsPerItem);
    const limit = Math.min(MAX_STEP_RECORDS, MIN_STEP_RECORDS + Math.max(0, needed));
    return { limit, isWanted: (recordKey) => !isSupersededBy(recordKey, revision) };
  }

  #finishStep(
    start: Key,
    layers: readonly StateLayer[],
    entries: readonly Entry[],
    more: boolean,
  ): void {
    let ended: boolean;
    let next: Next | undefined;
    try {
      const found = this.#candidates(entries);
      next = more ? this.#next(entries, found) : undefined;
      const layered = firstKeys(layers, start, next?.start ?? this.#range.end);
      if (layered.end !== undefined) next = this.#nextFrom(layered.end);
      ended = !this.#deliver(layered.keys, next?.start, layers, found);
    } catch (error) {
      if (error instanceof StorageError) return this.#done(error, 'read');
      throw error;
    }
    if (ended || next === undefined) return this.#done(undefined, 'read');
    this.step(next.start, next.gte);
  }

  /** Finds each key's oldest record that was not yet superseded at the read revision. */
  #candidates(entries: readonly Entry[]): Map<Key, Candidate> {
    const found = new Map<Key, Candidate>();
    for (const [recordKey, value] of entries) {
      const { key, supersededAt } = itemPlaceOf(recordKey);
      if (supersededAt <= this.#range.revision || found.has(key)) continue;
      found.set(key, { value, isCurrent: supersededAt === CURRENT });
    }
    return found;
  }

  /**
   * Picks the start of the next scan. Skips the last key's versions that are too old, or all its
   * remaining versions if the right one was found.
   */
  #next(entries: readonly Entry[], found: ReadonlyMap<Key, Candidate>): Next | undefined {
    const last = entries.at(-1);
    if (last === undefined) return undefined;
    const { key } = itemPlaceOf(last[0]);
    return this.#nextFrom(found.has(key) ? keyAfter(key) : key);
  }

  #nextFrom(start: Key): Next {
    return { start, gte: scanKey(start, this.#range.revision + 1) };
  }

  /**
   * Merges the scanned keys before `end` with those of the in-memory layers, and passes their items
   * to `take`. Returns false if `take` stops the read.
   */
  #deliver(
    layered: readonly Key[],
    end: Key | undefined,
    layers: readonly StateLayer[],
    found: ReadonlyMap<Key, Candidate>,
  ): boolean {
    const { database } = this.#source();
    const keys = new Set(layered);
    for (const key of found.keys()) if (end === undefined || key < end) keys.add(key);
    for (const key of [...keys].toSorted()) {
      const value = this.#valueAt(key, layers, database, found.get(key));
      const item = value === undefined ? undefined : decodeValue(value);
      if (value === undefined || item === undefined || item.revision > this.#range.revision)
        continue;
      this.#taken += 1;
      if (!this.#take(key, item, value)) return false;
    }
    return true;
  }

  /**
   * Picks the key's record at the revision being read. If the database's match is already
   * superseded, it is final. If it is the current record, an unflushed write may override it.
   */
  #valueAt(
    key: Key,
    layers: readonly StateLayer[],
    database: ReadableDatabase,
    candidate: Candidate | undefined,
  ): Uint8Array | undefined {
    const { revision } = this.#range;
    const over = candidate?.isCurrent === false ? undefined : heldAfter(layers, key, revision);
    if (over === undefined) return valueOf(key, candidate);
    const { stored, whole } = over;
    return stored === undefined ? undefined : readWhole(database, key, { stored, whole });
  }
}

/**
 * Collects the lowest keys of the range from the in-memory layers, unsorted. The returned `end` is
 * where to resume, or `undefined` if there are no more keys.
 */
function firstKeys(
  layers: readonly StateLayer[],
  start: Key,
  end: Key | undefined,
): { readonly keys: readonly Key[]; readonly end: Key | undefined } {
  let keys: readonly Key[] = [];
  let left: Key | undefined;
  let more: Key[] = [];
  for (const layer of layers) {
    for (const { key } of layer.changesIn(start, left ?? end)) {
      if (left !== undefined && key >= left) continue;
      more.push(key);
      if (more.length < MAX_STEP_KEYS) continue;
      const sorted = [...new Set([...keys, ...more])].toSorted();
      keys = sorted.slice(0, MAX_STEP_KEYS);
      left = sorted[MAX_STEP_KEYS] ?? left;
      more = [];
    }
  }
  return { keys: [...keys, ...more], end: left };
}

interface Next {
  readonly start: Key;
  readonly gte: Uint8Array;
}

function valueOf(key: Key, candidate: Candidate | undefined): Uint8Array | undefined {
  if (candidate !== undefined) checkItem(currentKey(key), key, candidate.value);
  return candidate?.value;
}
