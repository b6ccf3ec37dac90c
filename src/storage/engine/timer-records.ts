/**
 * The leases' timers (kv/leases/lease-timers.ts) on disk. Each has one database record, which a
 * flush replaces together with the manifest. In a segment, the history would keep every version.
 *
 *   'g' lease (8)    the timer, as in state/timer-bytes.ts
 */
import { type LeaseTimers, NO_TIMERS } from '../../kv/leases/lease-timers.ts';
import { UINT64_BYTES, writeUint64 } from '../database/bytes.ts';
import type { Database, DatabaseWrite, Entry } from '../database/database.ts';
import { scanRange } from '../database/scans.ts';
import { caught } from '../database/storage-error.ts';
import { openRecord, sealRecord } from '../state/state-meta.ts';
import { encodeTimers, withEncoded } from '../state/timer-bytes.ts';
import type { Task } from './task.ts';

const TAG = 0x67;
export const TIMER_KEYS = { gte: Buffer.of(TAG), lt: Buffer.of(TAG + 1) } as const;

export function timerWrites(before = NO_TIMERS, now = NO_TIMERS): readonly DatabaseWrite[] {
  return Array.from(now.changesSince(before), ([lease, timer]) => {
    const key = Buffer.alloc(1 + UINT64_BYTES, TAG);
    writeUint64(key, lease, 1);
    return timer === undefined ? { key } : { key, value: sealRecord(key, encodeTimers([timer])) };
  });
}

/** Throws a `DamagedStateError` for a damaged record, unless `skipsDamaged`. */
export function* readTimers(database: Database, skipsDamaged = false): Task<LeaseTimers> {
  let timers = NO_TIMERS;
  yield* visitRecords(database, (entry) => {
    const content = skipsDamaged ? caught(() => contentOf(entry)) : contentOf(entry);
    if (!(content instanceof Error)) timers = withEncoded(timers, content);
  });
  return timers;
}

/** Verifies each record's checksum. */
export function scrubTimers(database: Database): Task<void> {
  return visitRecords(database, contentOf);
}

function* visitRecords(database: Database, visit: (entry: Entry) => unknown): Task<void> {
  const take = (entry: Entry): boolean => {
    visit(entry);
    return true;
  };
  yield (done) => scanRange(database, TIMER_KEYS, take, done);
}

function contentOf([key, value]: Entry): Buffer {
  return openRecord(key, value, "the timer of one of the state's leases");
}
