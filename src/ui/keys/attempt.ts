/** Tells whether a key has what a save was to give it, although no response has said so. */
import { durationMs } from '../../client/duration.ts';
import type { Item } from '../../client/item.ts';
import type { KeyState } from './key-reader.ts';
import type { Put } from './key-writes.ts';
import { isSameBytes } from './value-text.ts';
import type { Written } from './written-notice.tsx';

export interface Attempt {
  readonly put: Put;
  readonly bytes: Uint8Array;
  /** The `Date.now()` at which the save was first sent. */
  readonly sentAtMs: number;
}

/** Allows for the rounding of a time to live, and for the clocks of the replicas. */
const SLACK_MS = 2_000;

/** The write that gave the key the attempt's value, type and lifetime, if there was one. */
export function savedAs(attempt: Attempt, { item, readAtMs }: KeyState): Written | undefined {
  const { bytes, put, sentAtMs } = attempt;
  if (item === undefined || item.revision <= (put.revision ?? 0)) return undefined;
  const isSame =
    isSameBytes(item.bytes, bytes) &&
    item.contentType === put.contentType &&
    hasLifetime(item, put, readAtMs - sentAtMs);
  const result = { revision: item.revision };
  return isSame ? { type: 'saved', name: put.key, result } : undefined;
}

function hasLifetime({ lease, ttlMs }: Item, put: Put, elapsedMs: number): boolean {
  if (lease !== undefined || put.lease !== undefined) return lease === put.lease;
  if (put.ttl === undefined) return (ttlMs === undefined) === (put.untilMs === undefined);
  if (ttlMs === undefined) return false;
  const usedMs = durationMs(put.ttl) - ttlMs;
  return usedMs >= -SLACK_MS && usedMs <= elapsedMs + SLACK_MS;
}
