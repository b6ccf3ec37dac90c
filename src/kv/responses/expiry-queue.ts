/**
 * The storage layout for idempotent responses without `responseGenerations`. With it, existing
 * records are still read and expired, but none are added.
 *
 *   'o' idempotency key                   the response
 *   'q' expiry time (8)  idempotency key  nothing
 *   'c'                                   the counters
 */
import { type Applying, scanned, type View } from '../apply-context.ts';
import { ByteReader, ByteWriter, countLength } from '../bytes.ts';
import { valueLength } from '../item.ts';
import type { Key } from '../key.ts';
import { NUMBER_BYTES, numberIn, numberText } from '../leases/lease-records.ts';
import { UnsoundStateError } from '../soundness/unsound-state.ts';
import { systemKey } from '../system-records.ts';
import { loaded } from '../used-values.ts';
import {
  decodeResponse,
  type Insertion,
  type NewResponse,
  type RecordChange,
} from './stored-response.ts';

/** Maximum number of expired responses to delete each time a new response is stored. */
const MAX_DUE = 8;

export const QUEUE_COUNTERS: Key = systemKey('c');
const RECORDS: Key = systemKey('o');
export const QUEUE: Key = systemKey('q');

interface Counters {
  readonly entries: number;
  readonly bytes: number;
  /** No stored response expires before this cluster time. */
  readonly dueMs: number;
}

const NO_COUNTERS: Counters = { entries: 0, bytes: 0, dueMs: 0 };

export function queuedRecordKey(key: string): Key {
  return RECORDS + key;
}

export function* findInQueue(view: View, key: string): Applying<Uint8Array | undefined> {
  const recordKey = queuedRecordKey(key);
  yield* loaded(view, [recordKey]);
  return view.item(recordKey)?.value;
}

/** Stores a response, replacing any under the same key. Deletes up to `MAX_DUE` expired ones. */
export function* insertIntoQueue(
  view: View,
  own: NewResponse,
  timeMs: number,
): Applying<Insertion> {
  const { due, nextMs } = yield* headOfQueue(view, timeMs, MAX_DUE);
  const gone = new Map(due.map((queued) => [keyOfQueued(queued), untilOf(queued)]));
  const earlier = yield* findInQueue(view, own.key);
  if (earlier !== undefined) gone.set(own.key, decodeResponse(earlier).untilMs);
  const counters = countersOf(view);
  let { bytes, entries } = counters;
  const changes: RecordChange[] = [];
  for (const [key, untilMs] of gone) {
    const item = view.item(queuedRecordKey(key));
    if (item === undefined) continue;
    entries -= 1;
    bytes -= key.length + valueLength(item);
    // Skip the deletes for records that the new response is about to overwrite.
    const isOwn = key === own.key;
    if (!isOwn || untilMs !== own.untilMs) changes.push([queueKey(untilMs, key), undefined]);
    if (!isOwn) changes.push([queuedRecordKey(key), undefined]);
  }
  const dueMs = nextMs ?? (due.length === 0 && entries > 0 ? counters.dueMs : own.untilMs);
  entries += 1;
  bytes += own.key.length + own.encoded.length;
  if (entries < 0 || bytes < 0) throw new UnsoundStateError('stored responses are not counted');
  changes.push(
    [queuedRecordKey(own.key), own.encoded],
    [queueKey(own.untilMs, own.key), new Uint8Array()],
    [QUEUE_COUNTERS, encodeCounters({ entries, bytes, dueMs })],
  );
  return { changes, entries, bytes };
}

/** Deletes up to `limit` expired responses, and the counters once the queue is empty. */
export function* expireQueue(view: View, timeMs: number, limit: number): Applying<RecordChange[]> {
  const { due, nextMs } = yield* headOfQueue(view, timeMs, limit);
  if (queueDueMs(view) > timeMs) return [];
  const changes = due.flatMap((queued): RecordChange[] => [
    [queued, undefined],
    [queuedRecordKey(keyOfQueued(queued)), undefined],
  ]);
  // Update only the next expiry time. The count and size totals can go stale: only inserts need
  // them, and with generations, nothing is inserted into this queue.
  const counters =
    nextMs === undefined ? undefined : encodeCounters({ ...countersOf(view), dueMs: nextMs });
  return [...changes, [QUEUE_COUNTERS, counters]];
}

/** No response in the queue expires before this cluster time. */
export function queueDueMs(view: Pick<View, 'item'>): number {
  const { dueMs, entries } = countersOf(view);
  return entries === 0 ? Infinity : dueMs;
}

/** Returns up to `limit` expired queue keys, and the next entry's expiry time if it was read. */
function* headOfQueue(
  view: View,
  timeMs: number,
  limit: number,
): Applying<{ readonly due: readonly Key[]; readonly nextMs: number | undefined }> {
  yield* loaded(view, [QUEUE_COUNTERS]);
  const dueMs = queueDueMs(view);
  if (dueMs > timeMs) return { due: [], nextMs: undefined };
  // Start the scan at `dueMs`, to skip the MVCC history of queue entries already deleted.
  const range = { start: queueKey(dueMs, ''), end: QUEUE + '\xff'.repeat(NUMBER_BYTES) };
  const queue = yield* scanned(view, range, limit + 1);
  const due = queue.slice(0, limit).filter((queued) => untilOf(queued) <= timeMs);
  const next = queue[due.length];
  return { due, nextMs: next === undefined ? undefined : untilOf(next) };
}

export function countersOf(view: Pick<View, 'item'>): Counters {
  const item = view.item(QUEUE_COUNTERS);
  if (item === undefined) return NO_COUNTERS;
  const reader = new ByteReader(item.value, 'counters');
  return { entries: reader.readCount(), bytes: reader.readCount(), dueMs: reader.readCount() };
}

export function encodeCounters({ bytes, dueMs, entries }: Counters): Uint8Array {
  const length = countLength(entries) + countLength(bytes) + countLength(dueMs);
  const writer = new ByteWriter(length);
  writer.writeCount(entries);
  writer.writeCount(bytes);
  writer.writeCount(dueMs);
  return writer.finish();
}

export function queueKey(untilMs: number, key: string): Key {
  return QUEUE + numberText(untilMs) + key;
}

export function keyOfQueued(queued: Key): string {
  return queued.slice(QUEUE.length + NUMBER_BYTES);
}

function untilOf(queued: Key): number {
  return numberIn(queued, QUEUE.length);
}
