/**
 * Divides the memory of the index among keys, tombstones and stored responses, so that only keys
 * make the cluster refuse keys.
 *
 * A replica sets aside twice the keys' limit, for the time in which it fetches a snapshot
 * (config/memory-limit.ts). Tombstones and responses go away by themselves, so they may borrow from
 * the second half.
 */
import { RESPONSE_RECORDS } from '../kv/idempotency.ts';
import { GENERATION_RECORDS } from '../kv/responses/generations.ts';
import type { State } from '../storage/state/state.ts';

/** Free shares of the memory for keys. The last tenth takes writes in flight, leases and locks. */
export const SOFT_SHARE = 0.25;
export const HARD_SHARE = 0.1;
/** Tombstones beyond this share of the limit count as keys. An open backup can pin that many. */
const TOMBSTONE_SHARE = 2 / 3;
/** Responses have this beside the keys' limit: enough for 1,000 writes a second. */
const RESPONSE_RESERVE_BYTES = 32 * 1024 * 1024;
/** They may add this share of the room that keys do not use. */
const BORROWED_SHARE = 1 / 4;
/** Responses to deletes, leases and locks may add this share of the keys' limit in any case. */
const MAX_BORROWED_SHARE = 1 / 3;

export interface MemoryShares {
  /** Keys and their tombstones. */
  readonly keyBytes: number;
  /** Measured only while `keyBytes` is above half of the limit, since that visits their leaves. */
  readonly tombstoneBytes: number;
  /** What counts toward the keys' limit. */
  readonly chargedBytes: number;
  /** Number and memory of the stored responses of both layouts. */
  readonly responses: number;
  readonly responseBytes: number;
  /** Those stored from level 5 on. Only they are subject to the next two limits. */
  readonly generationBytes: number;
  /** No more responses are stored for writes that add data. */
  readonly responseLimitBytes: number;
  /** No more responses are stored at all. */
  readonly maxResponseBytes: number;
}

/** How much of the memory for keys they can take before new ones are refused. */
export function usableBytesOf(keyMemoryBytes: number): number {
  return Math.floor((1 - HARD_SHARE) * keyMemoryBytes);
}

export function memorySharesOf(
  { index, memoryBytes }: Pick<State, 'index' | 'memoryBytes'>,
  limitBytes: number,
): MemoryShares {
  const { end, start } = RESPONSE_RECORDS;
  const generationBytes = index?.bytesIn(GENERATION_RECORDS.start, GENERATION_RECORDS.end) ?? 0;
  const queueBytes =
    index === undefined
      ? 0
      : index.bytesIn(start, GENERATION_RECORDS.start) + index.bytesIn(GENERATION_RECORDS.end, end);
  const reserveBytes = Math.min(limitBytes / 2, RESPONSE_RESERVE_BYTES);
  const maxResponseBytes = reserveBytes + MAX_BORROWED_SHARE * limitBytes;
  // Below level 5 no leader refuses responses, so their excess has to count as keys.
  const keyBytes = Math.ceil(
    memoryBytes - generationBytes - Math.min(queueBytes, maxResponseBytes),
  );
  const tombstoneBytes =
    index === undefined || keyBytes < limitBytes / 2
      ? 0
      : index.tombstoneBytesIn('', start) + index.tombstoneBytesIn(end, undefined);
  const chargedBytes = keyBytes - Math.min(tombstoneBytes, TOMBSTONE_SHARE * limitBytes);
  const unusedBytes = Math.max(0, usableBytesOf(limitBytes) - chargedBytes);
  return {
    keyBytes,
    tombstoneBytes,
    chargedBytes,
    responses: index?.count(start, GENERATION_RECORDS.end) ?? 0,
    responseBytes: generationBytes + queueBytes,
    generationBytes,
    responseLimitBytes: Math.floor(reserveBytes + BORROWED_SHARE * unusedBytes),
    maxResponseBytes,
  };
}
