/**
 * The state machine keeps its own records in the same store, after all keys of clients. Their keys
 * begin with a character that is not a byte, so no client can name them. They are part of the
 * state, its hash and its snapshots, but do not appear in lists, histories or watches.
 */
import type { Item } from './item.ts';
import type { Key } from './key.ts';

const SYSTEM = '\u0100';
const SYSTEM_CODE = SYSTEM.charCodeAt(0);

/** A sentinel that sorts after all client keys and before all system keys. */
export const END_OF_KEYS: Key = SYSTEM;

/** Builds a system key from `name`, which must be a byte string. */
export function systemKey(name: string): Key {
  return SYSTEM + name;
}

export function isSystemKey(key: Key): boolean {
  return key.length > 0 && key.charCodeAt(0) === SYSTEM_CODE;
}

/** The bytes of a client's key or of a system key, without the system prefix. */
export function unprefixed(key: Key): string {
  return isSystemKey(key) ? key.slice(SYSTEM.length) : key;
}

/** Builds the item to store when a system record is written at `revision`. */
export function systemItem(before: Item | undefined, value: Uint8Array, revision: number): Item {
  const createRevision = before?.createRevision ?? revision;
  return { value, contentType: '', createRevision, revision, version: (before?.version ?? 0) + 1 };
}
