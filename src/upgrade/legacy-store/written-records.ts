/** Finds the item that each change wrote, whether it is still current or has been superseded. */
import type { Database, Entry } from '../../storage/database/database.ts';
import { bytesAfter } from '../../storage/database/scans.ts';
import { caught, DamagedItemError } from '../../storage/database/storage-error.ts';
import type { Change } from './change-list.ts';
import { isHead, revisionOf } from './long-items.ts';
import { checkItem, currentKey, itemPlaceOf, scanKey } from './records.ts';
import { wholeScan } from './whole-items.ts';

export interface WrittenRecord {
  /** The item's full record, with its checksum verified. */
  readonly value: Uint8Array;
  readonly supersededAt: number;
}

type Done = (error: Error | undefined, records: ReadonlyMap<Change, WrittenRecord>) => void;

export function readWritten(database: Database, changes: readonly Change[], done: Done): void {
  const records = new Map<Change, WrittenRecord>();
  let problem: Error | undefined;
  let reads = 1;
  const ended = (): void => {
    reads -= 1;
    if (reads === 0) done(problem, records);
  };
  const search = (change: Change): void => {
    const { key, revision } = change;
    const range = { gte: scanKey(key, revision + 1), lt: bytesAfter(currentKey(key)), limit: 1 };
    reads += 1;
    wholeScan(database)(range, (error, [entry]) => {
      const record = error ?? caught(() => recordIn(entry, change)) ?? missing(change);
      if (record instanceof Error) problem ??= record;
      else records.set(change, record);
      ended();
    });
  };
  // Try the current items first: a scan costs ten times as much as a point lookup.
  database.getMany(
    changes.map(({ key }) => currentKey(key)),
    (error, values) => {
      if (error !== undefined) return done(error, records);
      for (const [at, change] of changes.entries()) {
        const value = values[at];
        const isShort = value !== undefined && !isHead(value);
        const record = isShort
          ? caught(() => recordIn([currentKey(change.key), value], change))
          : undefined;
        if (record instanceof Error) problem ??= record;
        else if (record === undefined) search(change);
        else records.set(change, record);
      }
      ended();
    },
  );
}

/** The change's record, or `undefined` if `entry` is another version. Throws if it is damaged. */
function recordIn(entry: Entry | undefined, { key, revision }: Change): WrittenRecord | undefined {
  if (entry === undefined) return undefined;
  const [recordKey, value] = entry;
  checkItem(currentKey(key), key, value);
  if (revisionOf(value) !== revision) return undefined;
  return { value, supersededAt: itemPlaceOf(recordKey).supersededAt };
}

function missing({ key, revision }: Change): DamagedItemError {
  return new DamagedItemError(key, 'it is missing', revision);
}
