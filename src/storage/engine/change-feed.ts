/** Reads what changed after a revision. That is the order in which the segments have it. */
import type { Item } from '../../kv/item.ts';
import { isInRange } from '../../kv/key-range.ts';
import { isSystemKey } from '../../kv/system-records.ts';
import type { ChangedItem, Changes, ChangesQuery } from '../state/state.ts';
import type { Contents } from './contents.ts';
import type { Mark } from './history.ts';
import { EXPIRED, lengthAt, readRecord, revisionAt, type StoredRecord } from './record.ts';
import { BATCH_BYTES, BATCH_RECORDS, type Pointer } from './record-reader.ts';
import { NEXT_TURN, type Task } from './task.ts';

/** A read begins no further revision after it has gone through this much, whatever it has found. */
const MAX_SCANNED_BYTES = 8 * 1024 * 1024;
const TURN_BYTES = BATCH_BYTES / 4;

/**
 * Visits the changes of a mark that are above the revision, until `visit` returns false, and then
 * returns false too. The bytes of a record may be overwritten after its visit.
 */
export function* visitChanges(
  { segments }: Contents,
  mark: Mark,
  after: number,
  visit: (record: StoredRecord) => boolean,
): Task<boolean> {
  const { place } = mark;
  const isInMemory = segments.isInMemory(place);
  const [bytes = Buffer.of()] = isInMemory ? [segments.peek(mark)] : yield* segments.read([mark]);
  for (let at = 0; at < bytes.length; at += lengthAt(bytes, at)) {
    if (isInMemory && revisionAt(bytes, at) <= after) continue;
    const record = readRecord(bytes, at, place + at, segments.salt);
    if (record.revision > after && !visit(record)) return false;
  }
  return true;
}

/** A change, and where the item is that it replaced, if that is wanted. */
interface Found extends Omit<ChangedItem, 'before'> {
  before: Item | undefined;
}

/** All changes of one revision are returned together, and none above `revision`. */
export function* readChanges(
  contents: Contents,
  query: ChangesQuery,
  revision: number,
): Task<Changes | 'compacted'> {
  const { history } = contents;
  const { after, limit, maxBytes, range, withBefore } = query;
  const changes: Found[] = [];
  const replaced: (Pointer & { readonly change: Found })[] = [];
  let upTo = Math.max(after, revision);
  let last = after;
  let bytes = 0;
  let scanned = 0;
  let place = 0;
  const visit = (record: StoredRecord): boolean => {
    const { item, key, links, role } = record;
    const isFull = changes.length >= limit || bytes >= maxBytes || scanned >= MAX_SCANNED_BYTES;
    if (isFull && last > after && record.revision > last)
      upTo = Math.min(upTo, record.revision - 1);
    if (record.revision > upTo) return false;
    last = record.revision;
    scanned += record.length;
    place = record.place + record.length;
    if (isSystemKey(key) || !isInRange(key, range)) return true;
    const copy = item === undefined ? undefined : { ...item, value: copyOf(item.value) };
    const isExpired = (role & EXPIRED) !== 0;
    const change = { revision: last, key, item: copy, before: undefined, isExpired };
    changes.push(change);
    bytes += item?.value.length ?? 0;
    const [link] = links;
    if (withBefore && link !== undefined && item?.version !== 1) {
      replaced.push({ change, ...link });
      bytes += link.length;
    }
    return true;
  };
  for (let pauseAt = TURN_BYTES; ;) {
    if (after < history.oldestRevision) return 'compacted';
    const mark = after < upTo ? history.markAfter(after, place) : undefined;
    // The last mark may have grown since it was visited.
    const isNew = (record: StoredRecord): boolean => record.place < place || visit(record);
    if (mark === undefined || !(yield* visitChanges(contents, mark, after, isNew))) break;
    if (scanned < pauseAt) continue;
    pauseAt = scanned + TURN_BYTES;
    yield NEXT_TURN;
  }
  for (let at = 0; at < replaced.length;) {
    if (at > 0) yield NEXT_TURN;
    const batch = replaced.slice(at, at + BATCH_RECORDS);
    const records = yield* contents.reader.batch(batch);
    for (const [number, { change }] of batch.entries()) change.before = records[number]?.item;
    at += records.length;
  }
  return { type: 'changes', changes, upTo };
}

/** Short values share a larger piece of memory, which is several times cheaper. */
function copyOf(value: Uint8Array): Uint8Array {
  const { buffer, byteOffset, length } = Buffer.from(value);
  return new Uint8Array(buffer, byteOffset, length);
}
