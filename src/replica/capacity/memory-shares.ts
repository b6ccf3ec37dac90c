/**
 * Divides the state engine's index memory among keys, tombstones and stored responses, so that new
 * keys are refused only when keys themselves fill it. A replica reserves twice the key limit, to
 * have space while it fetches a snapshot (config/memory-limit.ts). Tombstones and responses expire,
 * so they may borrow from the second half.
 */
import { RESPONSE_RECORDS } from '../../kv/idempotency.ts';
import { GENERATION_RECORDS } from '../../kv/responses/generations.ts';
import type { State } from '../../storage/state/state.ts';

/** Free-memory watermarks for keys. The hard one reserves 10% for pending writes, leases, locks. */
export const SOFT_SHARE = 0.25;
export const HARD_SHARE = 0.1;
/**
 * Tombstones beyond this fraction of the memory limit count against the memory for live keys.
 * That can happen while an open backup pins them.
 */
const TOMBSTONE_SHARE = 2 / 3;
/** Memory for responses stored for retries, on top of key memory. Enough for 1,000 writes/s. */
const RESPONSE_RESERVE_BYTES = 32 * 1024 * 1024;
/** Fraction of the unused key memory that responses stored for retries may also use. */
const BORROWED_SHARE = 1 / 4;
/**
 * Extra memory that stored responses to deletes, leases and locks may always use, as a fraction of
 * the memory limit for keys.
 */
const MAX_BORROWED_SHARE = 1 / 3;

export interface MemoryShares {
  /** Memory used by keys and their tombstones. */
  readonly keyBytes: number;
  /** Memory used by tombstones. Costly to measure, so 0 until keys use half of the limit. */
  readonly tombstoneBytes: number;
  /** Bytes that count toward the memory limit for keys. */
  readonly chargedBytes: number;
  /** Count and memory use of stored responses, in both the old and the new format. */
  readonly responses: number;
  readonly responseBytes: number;
  /**
   * Memory of responses stored in generations. Only these count toward response limits.
   */
  readonly generationBytes: number;
  /** Soft limit: above it, no more responses are stored for writes that add data. */
  readonly responseLimitBytes: number;
  /** Hard limit: above it, no more responses are stored at all. */
  readonly maxResponseBytes: number;
}

/** How much memory keys can use before new ones are refused. */
export function usableBytesOf(keyMemoryBytes: number): number {
  return Math.floor((1 - HARD_SHARE) * keyMemoryBytes);
}

export function memorySharesOf(
  { index, memoryBytes }: Pick<State, 'index' | 'memoryBytes'>,
  limitBytes: number,
): MemoryShares {
  const { end, start } = RESPONSE_RECORDS;
  const generationBytes = index.bytesIn(GENERATION_RECORDS.start, GENERATION_RECORDS.end);
  const queueBytes =
    index.bytesIn(start, GENERATION_RECORDS.start) + index.bytesIn(GENERATION_RECORDS.end, end);
  const reserveBytes = Math.min(limitBytes / 2, RESPONSE_RESERVE_BYTES);
  const maxResponseBytes = reserveBytes + MAX_BORROWED_SHARE * limitBytes;
  // Responses in the expiry queue can exceed their budget. Count the excess as key memory.
  const keyBytes = Math.ceil(
    memoryBytes - generationBytes - Math.min(queueBytes, maxResponseBytes),
  );
  const tombstoneBytes =
    keyBytes < limitBytes / 2
      ? 0
      : index.tombstoneBytesIn('', start) + index.tombstoneBytesIn(end, undefined);
  const chargedBytes = keyBytes - Math.min(tombstoneBytes, TOMBSTONE_SHARE * limitBytes);
  const unusedBytes = Math.max(0, usableBytesOf(limitBytes) - chargedBytes);
  return {
    keyBytes,
    tombstoneBytes,
    chargedBytes,
    responses: index.count(start, GENERATION_RECORDS.end),
    responseBytes: generationBytes + queueBytes,
    generationBytes,
    responseLimitBytes: Math.floor(reserveBytes + BORROWED_SHARE * unusedBytes),
    maxResponseBytes,
  };
}
