/** Converts keys, ranges and items between etcd's messages and the store's types. */
import type { Item } from '../kv/item.ts';
import { EMPTY_RANGE, keyAfter, type KeyRange, withShortBounds } from '../kv/key-range.ts';
import { type Key, MAX_KEY_BYTES } from '../kv/key.ts';
import { type Failure, FAILURES } from './failures.ts';
import type { Outgoing } from './protocol/messages.ts';

/** The content type of every value that is written through this port. */
export const CONTENT_TYPE = 'application/octet-stream';

/** Converts bytes to a key without checking its length. */
export function keyOf(bytes: Uint8Array): Key {
  const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes);
  return buffer.toString('latin1');
}

export function bytesOf(key: Key): Uint8Array {
  return Buffer.from(key, 'latin1');
}

/** Converts bytes to a key, or returns a failure if it is empty or too long. */
export function checkedKeyOf(bytes: Uint8Array): Key | Failure {
  if (bytes.length === 0) return FAILURES.emptyKey;
  return bytes.length > MAX_KEY_BYTES ? FAILURES.longKey : keyOf(bytes);
}

/**
 * Converts etcd's `key` and `range_end` to a range, shortening overlong bounds to fit a log entry.
 * Returns the `EMPTY_RANGE` constant if no key can match. The caller must handle an empty `key`.
 */
export function rangeOf(key: Uint8Array, rangeEnd: Uint8Array): KeyRange {
  const start = keyOf(key);
  const given = rangeEnd.length === 0 ? keyAfter(start) : keyOf(rangeEnd);
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  const range = withShortBounds({ start, end: isOpen ? undefined : given });
  if (range === undefined) return EMPTY_RANGE;
  return range.end !== undefined && range.end <= range.start ? EMPTY_RANGE : range;
}

/** The id of the item's lease, or 0. */
export function leaseOf({ lifetime }: Item): number {
  return lifetime?.type === 'lease' ? lifetime.lease : 0;
}

export function keyValueOf(key: Key, item: Item): Outgoing<'KeyValue'> {
  return {
    key: bytesOf(key),
    create_revision: item.createRevision,
    mod_revision: item.revision,
    version: item.version,
    value: item.value,
    lease: leaseOf(item),
  };
}
