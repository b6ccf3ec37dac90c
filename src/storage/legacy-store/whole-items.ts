/**
 * A view of the state's database that reassembles large items. They are stored as a header and a
 * full record (long-items.ts); this view returns the full record in place of the header.
 *
 * If an item is pruned between the two reads, the bare header is returned, and `checkItem` rejects
 * it. Readers therefore check that the history still exists before they use an item.
 */
import type { Key } from '../../kv/key.ts';
import type { Database, Entry, ScanDone, ScanRange } from '../database/database.ts';
import type { ReadableDatabase } from '../database/scans.ts';
import { isWholeOf, longItemKey, revisionInHead, wholeLength } from './long-items.ts';
import type { ItemRecord } from './state-layer.ts';
import { checkItem, currentKey, hasHead, itemPlaceOf } from './state-records.ts';

/** Maximum bytes of reassembled items per scan. A single larger item is still returned. */
const MAX_SCAN_BYTES = 1024 * 1024;

type Reads = Pick<Database, 'get' | 'getMany' | 'scan'>;

export function wholeItems(database: ReadableDatabase): ReadableDatabase {
  return { ...wholeReads(database), defer: (run) => database.defer(run) };
}

export function wholeReads(database: Reads): Reads {
  return {
    get: (key) => {
      const stored = database.get(key);
      if (stored === undefined || !hasHead([key, stored])) return stored;
      return wholeOr(stored, database.get(keyOfWhole([key, stored])));
    },
    getMany: (keys, done) => database.getMany(keys, done),
    scan: (range, done) => {
      database.scan(range, (error, entries, more) => {
        if (error !== undefined || !entries.some(hasHead)) return done(error, entries, more);
        readLong(database, range, entries, more, done);
      });
    },
  };
}

function readLong(
  database: Reads,
  range: ScanRange,
  found: readonly Entry[],
  more: boolean,
  done: ScanDone,
): void {
  const { isWanted, maxBytes = MAX_SCAN_BYTES } = range;
  const isLong = (entry: Entry): boolean => hasHead(entry) && (isWanted?.(entry[0]) ?? true);
  const entries = firstOf(found, Math.min(maxBytes, MAX_SCAN_BYTES), isLong);
  const heads = entries.filter(isLong);
  database.getMany(heads.map(keyOfWhole), (error, values) => {
    if (error !== undefined) return done(error, [], false);
    const whole = new Map(heads.map((entry, at) => [entry, values[at]]));
    const read = entries.map((entry): Entry => [entry[0], wholeOr(entry[1], whole.get(entry))]);
    done(undefined, read, more || entries.length < found.length);
  });
}

/** Truncates scan results once their keys and reassembled items total at least `maxBytes`. */
function firstOf(
  entries: readonly Entry[],
  maxBytes: number,
  isLong: (entry: Entry) => boolean,
): readonly Entry[] {
  let bytes = 0;
  const end = entries.findIndex((entry) => {
    const [key, value] = entry;
    bytes += key.length + (isLong(entry) ? wholeLength(value) : value.length);
    return bytes >= maxBytes;
  });
  return end < 0 ? entries : entries.slice(0, end + 1);
}

function keyOfWhole([recordKey, head]: Entry): Uint8Array {
  return longItemKey(currentKey(itemPlaceOf(recordKey).key), revisionInHead(head));
}

/**
 * Returns an item's full record, with a blocking read if only its header is in memory. Throws a
 * `DamagedStateError`.
 */
export function readWhole(
  database: Pick<Database, 'get'>,
  key: Key,
  { stored, whole }: ItemRecord,
): Uint8Array {
  if (whole !== undefined) return whole;
  const current = currentKey(key);
  const read = wholeOr(stored, database.get(longItemKey(current, revisionInHead(stored))));
  checkItem(current, key, read);
  return read;
}

/** Returns `whole` if it is the full record for the header `stored`, and otherwise `stored`. */
export function wholeOr(stored: Uint8Array, whole: Uint8Array | undefined): Uint8Array {
  return whole !== undefined && isWholeOf(whole, stored) ? whole : stored;
}
