/**
 * Scans a legacy store with each large item's full record in place of its header (long-items.ts).
 * If that record is missing, the bare header stays, and `checkItem` rejects it.
 */
import {
  type Database,
  type Entry,
  MAX_SCAN_ENTRIES,
  type ScanDone,
  type ScanRange,
} from '../../storage/database/database.ts';
import { bytesAfter } from '../../storage/database/scans.ts';
import { resultOf, type Task } from '../../storage/engine/task.ts';
import { isWholeOf, longItemKey, revisionInHead, wholeLength } from './long-items.ts';
import { currentKey, hasHead, itemPlaceOf } from './records.ts';

/** Maximum bytes of reassembled items per scan. A single larger item is still returned. */
const MAX_SCAN_BYTES = 1024 * 1024;

export type Scan = (range: ScanRange, done: ScanDone) => void;

export interface Scanned {
  readonly entries: readonly Entry[];
  /** Where the range continues; `undefined` at its end. */
  readonly next: Uint8Array | undefined;
}

/** Reads the first records of a range. */
export function firstRecords(scan: Scan, gte: Uint8Array, lt: Uint8Array): Task<Scanned> {
  return resultOf((done) =>
    scan({ gte, lt, limit: MAX_SCAN_ENTRIES, maxBytes: MAX_SCAN_BYTES }, (error, entries, more) => {
      const last = more ? entries.at(-1) : undefined;
      done(error, { entries, next: last && bytesAfter(last[0]) });
    }),
  );
}

export function wholeScan(database: Database): Scan {
  return (range, done) =>
    database.scan(range, (error, found, more) => {
      if (error !== undefined || !found.some(hasHead)) return done(error, found, more);
      const entries = firstOf(found);
      const heads = entries.filter(hasHead);
      database.getMany(heads.map(keyOfWhole), (error, values) => {
        if (error !== undefined) return done(error, [], false);
        const whole = new Map(heads.map((entry, at) => [entry, values[at]]));
        const read = entries.map((entry): Entry => [entry[0], wholeOr(entry[1], whole.get(entry))]);
        done(undefined, read, more || entries.length < found.length);
      });
    });
}

/** Truncates scan results once their keys and reassembled items total `MAX_SCAN_BYTES`. */
function firstOf(entries: readonly Entry[]): readonly Entry[] {
  let bytes = 0;
  const end = entries.findIndex((entry) => {
    const [key, value] = entry;
    bytes += key.length + (hasHead(entry) ? wholeLength(value) : value.length);
    return bytes >= MAX_SCAN_BYTES;
  });
  return end < 0 ? entries : entries.slice(0, end + 1);
}

function keyOfWhole([recordKey, head]: Entry): Uint8Array {
  return longItemKey(currentKey(itemPlaceOf(recordKey).key), revisionInHead(head));
}

/** Returns `whole` if it is the full record for the header `stored`, and otherwise `stored`. */
function wholeOr(stored: Uint8Array, whole: Uint8Array | undefined): Uint8Array {
  return whole !== undefined && isWholeOf(whole, stored) ? whole : stored;
}
