/** Estimates the disk space and memory that a copy of a legacy store needs in the engine. */
import type { Key } from '../../kv/key.ts';
import type { Database } from '../../storage/database/database.ts';
import type { Task } from '../../storage/engine/task.ts';
import { wholeLength } from './long-items.ts';
import { CURRENT, END_OF_SYSTEM, FIRST_ITEM_KEY, hasHead, itemPlaceOf } from './records.ts';
import { firstRecords, type Scanned } from './whole-items.ts';

export interface Room {
  readonly diskBytes: number;
  readonly memoryBytes: number;
}

export interface Needs extends Room {
  /** The number of current and superseded items. */
  readonly records: number;
}

/** The engine's overhead per key in the index, and per record on disk. */
const INDEX_BYTES = 48;
const RECORD_BYTES = 64;
/** Checkpoints on disk at once: a new one is written before the old one is deleted. */
const CHECKPOINTS = 2;
const MARGIN = 1.25;

export function* needsOf(database: Database): Task<Needs> {
  let [records, diskBytes, memoryBytes] = [0, 0, 0];
  let last: Key | undefined;
  for (let gte: Scanned['next'] = FIRST_ITEM_KEY; gte !== undefined;) {
    const page: Scanned = yield* firstRecords(database.scan.bind(database), gte, END_OF_SYSTEM);
    for (const entry of page.entries) {
      const { key, supersededAt } = itemPlaceOf(entry[0]);
      // What has superseded an item may be a tombstone, which has no record here.
      diskBytes += (supersededAt === CURRENT ? 1 : 2) * (RECORD_BYTES + key.length);
      diskBytes += hasHead(entry) ? wholeLength(entry[1]) : entry[1].length;
      if (key !== last) memoryBytes += INDEX_BYTES + key.length;
      last = key;
      records += 1;
    }
    gte = page.next;
  }
  return {
    records,
    diskBytes: Math.ceil(MARGIN * (diskBytes + CHECKPOINTS * memoryBytes)),
    memoryBytes: Math.ceil(MARGIN * memoryBytes),
  };
}
