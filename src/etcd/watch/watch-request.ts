/** Parses and validates a request to create a watch. */
import type { Watched } from '../../host/watches/watch-index.ts';
import { prefixEnd } from '../../kv/key-range.ts';
import { MAX_KEY_BYTES } from '../../kv/key.ts';
import { rangeOf } from '../keys.ts';
import { FILTER_TYPE, type Incoming } from '../protocol/messages.ts';

/** The `watch_id` of a response that refers to no watch, or to all of them. */
export const NO_WATCH_ID = -1;

export interface WatchRequest {
  /** The watch id chosen by the client, or `undefined` to have the stream assign one. */
  readonly id: number | undefined;
  readonly watched: Watched;
  /** The watch starts after this revision, or after the current one if `undefined`. */
  readonly after: number | undefined;
  readonly wantsPuts: boolean;
  readonly wantsDeletes: boolean;
  readonly wantsPrev: boolean;
  readonly wantsProgress: boolean;
  readonly wantsFragments: boolean;
}

type CreateRequest = Incoming<'WatchCreateRequest'>;

const ZERO_BYTE = Uint8Array.of(0);

/**
 * Parses a watch request, or returns the `cancel_reason` if it is invalid. The result holds no
 * reference to the request's buffers.
 */
export function watchRequestOf(request: CreateRequest): WatchRequest | string {
  const { filters, range_end: end, start_revision: start, watch_id: id } = request;
  const key = request.key.length === 0 ? ZERO_BYTE : request.key;
  const hasEnd = end.length > 0 && Buffer.compare(end, ZERO_BYTE) !== 0;
  if (hasEnd && Buffer.compare(key, end) >= 0) return 'mvcc: watcher range is empty';
  if (start < 0) return 'etcdserver: mvcc: required revision has been compacted';
  if (id === NO_WATCH_ID || !Number.isSafeInteger(id)) {
    return 'etcdserver: a watch ID must not be -1 or beyond 2^53 - 1';
  }
  return {
    id: id === 0 ? undefined : id,
    watched: watchedOf(key, end),
    after: start === 0 ? undefined : Math.min(start, Number.MAX_SAFE_INTEGER) - 1,
    wantsPuts: !filters.includes(FILTER_TYPE.NOPUT),
    wantsDeletes: !filters.includes(FILTER_TYPE.NODELETE),
    wantsPrev: request.prev_kv,
    wantsProgress: request.progress_notify,
    wantsFragments: request.fragment,
  };
}

/** Classifies a range as a key or prefix if possible: the watch index matches those faster. */
function watchedOf(key: Uint8Array, rangeEnd: Uint8Array): Watched {
  const range = rangeOf(cut(key), cut(rangeEnd));
  const { end, start } = range;
  if (start === end) return { type: 'range', ...range };
  if (rangeEnd.length === 0) return { type: 'key', key: start };
  return end === prefixEnd(start) ? { type: 'prefix', prefix: start } : { type: 'range', ...range };
}

/** Truncates a range bound. Bytes beyond this length cannot affect which keys match. */
function cut(bound: Uint8Array): Uint8Array {
  return bound.subarray(0, MAX_KEY_BYTES + 1);
}
