/** Key ranges. `start` is inclusive, `end` exclusive. No `end` means up to the last client key. */
import { type Key, MAX_KEY_BYTES } from './key.ts';
import { END_OF_KEYS } from './system-records.ts';

export interface KeyRange {
  readonly start: Key;
  readonly end: Key | undefined;
}

/** A range that contains no key. */
export const EMPTY_RANGE: KeyRange = { start: '\0', end: '\0' };

const MAX_BYTE = 0xff;

export function rangeOfPrefix(prefix: Key): KeyRange {
  return { start: prefix, end: prefixEnd(prefix) };
}

export function isInRange(key: Key, { end, start }: KeyRange): boolean {
  return key >= start && key < (end ?? END_OF_KEYS);
}

/**
 * Returns the exclusive upper bound of the keys with this prefix. Returns `undefined` (unbounded)
 * if the prefix is empty or consists only of 0xff bytes.
 */
export function prefixEnd(prefix: Key): Key | undefined {
  let length = prefix.length;
  while (length > 0 && prefix.charCodeAt(length - 1) === MAX_BYTE) length -= 1;
  if (length === 0) return undefined;
  const last = prefix.charCodeAt(length - 1);
  return prefix.slice(0, length - 1) + String.fromCharCode(last + 1);
}

/** The key's immediate successor in byte order. It may exceed the key length limit. */
export function keyAfter(key: Key): Key {
  return `${key}\0`;
}

/**
 * Returns an equivalent range whose bounds fit the key length limit, as commands require. A bound
 * can be longer because clients resume after a key by appending a byte. Returns `undefined` if the
 * range starts after the last possible key.
 */
export function withShortBounds({ end, start }: KeyRange): KeyRange | undefined {
  const from = shortBound(start);
  if (from === undefined) return undefined;
  return { start: from, end: end === undefined ? undefined : shortBound(end) };
}

function shortBound(bound: Key): Key | undefined {
  return bound.length <= MAX_KEY_BYTES ? bound : prefixEnd(bound.slice(0, MAX_KEY_BYTES));
}

export function hasPrefix(key: Key, prefix: Key): boolean {
  return key.startsWith(prefix);
}
