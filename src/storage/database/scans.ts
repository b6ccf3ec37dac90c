/** Reads long ranges page by page. The pages are not from one snapshot. */
import type { Database, Entry } from './database.ts';
import { StorageError } from './storage-error.ts';

export interface LongRange {
  readonly gte: Uint8Array;
  readonly lt: Uint8Array;
  readonly keysOnly?: boolean;
  readonly reverse?: boolean;
}

const PAGE_ENTRIES = 1000;
const PAGE_BYTES = 4 * 1024 * 1024;

/**
 * Calls `take` with each entry, in order, until it returns false. If `take` throws a
 * `StorageError`, the scan ends and passes it to `done`.
 */
export function scanRange(
  database: Pick<Database, 'scan'>,
  range: LongRange,
  take: (entry: Entry) => boolean,
  done: (error: Error | undefined) => void,
): void {
  const page = { ...range, limit: PAGE_ENTRIES, maxBytes: PAGE_BYTES };
  database.scan(page, (error, entries, more) => {
    if (error !== undefined) return done(error);
    const stopped = takeAll(entries, take);
    if (stopped instanceof StorageError) return done(stopped);
    const last = entries.at(-1);
    if (stopped || !more || last === undefined) return done(undefined);
    const rest = range.reverse === true ? { lt: last[0] } : { gte: bytesAfter(last[0]) };
    scanRange(database, { ...range, ...rest }, take, done);
  });
}

function takeAll(
  entries: readonly Entry[],
  take: (entry: Entry) => boolean,
): boolean | StorageError {
  try {
    return !entries.every((entry) => take(entry));
  } catch (error) {
    if (error instanceof StorageError) return error;
    throw error;
  }
}

/** The next key in byte order: no other key fits between the two. */
export function bytesAfter(bytes: Uint8Array): Uint8Array {
  return Buffer.concat([bytes, Buffer.of(0)]);
}

/** Called when a scan starts. Call the returned function when it ends. */
export type WatchScan = () => () => void;
