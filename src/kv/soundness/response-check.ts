/** Checks the stored responses of both layouts against the records that count and expire them. */
import { valueLength } from '../item.ts';
import { numberIn } from '../leases/lease-records.ts';
import {
  countersOf,
  encodeCounters,
  keyOfQueued,
  QUEUE,
  QUEUE_COUNTERS,
  queuedRecordKey,
  queueKey,
} from '../responses/expiry-queue.ts';
import {
  encodeGenerations,
  type Generation,
  GENERATION_LIST,
  GENERATION_RECORDS,
  generationsOf,
} from '../responses/generations.ts';
import { decodeResponse } from '../responses/stored-response.ts';
import type { RepairDraft } from './repair-draft.ts';

const FLAW = [
  'the index of idempotency keys is wrong',
  'rebuilt it. A retry whose stored response is lost takes effect again',
] as const;

export function checkResponses(draft: RepairDraft): void {
  checkGenerations(draft);
  checkQueue(draft);
}

function checkGenerations(draft: RepairDraft): void {
  const counted = new Map<number, Generation>();
  for (const [key, item] of draft.under(GENERATION_RECORDS.start)) {
    const endMs = numberIn(key, GENERATION_RECORDS.start.length);
    const generation = counted.get(endMs) ?? { endMs, entries: 0, bytes: 0 };
    generation.entries += 1;
    generation.bytes += valueLength(item);
    counted.set(endMs, generation);
  }
  const listed = generationsOf(draft);
  // A generation that has ended keeps its totals while its records are deleted.
  const isRight = ({ bytes, endMs, entries }: Generation): boolean =>
    endMs <= draft.stored.timeMs ||
    (entries === counted.get(endMs)?.entries && bytes === counted.get(endMs)?.bytes);
  const isListed = (endMs: number): boolean => listed.some((one) => one.endMs === endMs);
  if (listed.every(isRight) && [...counted.keys()].every(isListed)) return;
  const generations = [...counted.values()].toSorted((a, b) => a.endMs - b.endMs);
  draft.set(GENERATION_LIST, encodeGenerations(generations), ...FLAW);
}

function checkQueue(draft: RepairDraft): void {
  const counted = { entries: 0, bytes: 0, dueMs: Number.MAX_SAFE_INTEGER };
  for (const [record, { value }] of draft.under(queuedRecordKey(''))) {
    const key = record.slice(queuedRecordKey('').length);
    const { untilMs } = decodeResponse(value);
    counted.entries += 1;
    counted.bytes += key.length + value.length;
    counted.dueMs = Math.min(counted.dueMs, untilMs);
    const queued = queueKey(untilMs, key);
    if (draft.item(queued) === undefined) draft.set(queued, new Uint8Array(), ...FLAW);
  }
  for (const [queued] of draft.under(QUEUE)) {
    const key = keyOfQueued(queued);
    const item = draft.item(queuedRecordKey(key));
    if (item === undefined || queueKey(decodeResponse(item.value).untilMs, key) !== queued)
      draft.drop(queued, ...FLAW);
  }
  // The totals are upper bounds: the expiry of a generation does not lower them.
  const { bytes, dueMs, entries } = countersOf(draft);
  if (entries < counted.entries || bytes < counted.bytes || dueMs > counted.dueMs)
    draft.set(QUEUE_COUNTERS, encodeCounters(counted), ...FLAW);
}
