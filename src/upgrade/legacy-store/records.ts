/**
 * The records of the legacy store, which held the state in LevelDB below level 4, and until its
 * migration had ended. Backups of that time have the same records.
 *
 *   'h' revision [place]      what one flush changed, up to that revision (change-list.ts)
 *   'i' key  0xff             the current item of a key
 *   'i' key  revision  check  an item that was superseded, or deleted, at that revision
 *   'j' ...                   the same, for system keys (kv/system-records.ts)
 *   'm'                       the meta record: applied slot and revision (state-meta.ts)
 *   's'                       progress of a snapshot that was still being fetched
 *   't'                       progress of splitting large items
 *   'v' revision  key         a large item, whose key's record is only a header (long-items.ts)
 *
 * All records of a key are next to each other, sorted by the revision that superseded them, with
 * the current one last. To read a key at revision r, take the first record whose revision is above
 * r. If its item is newer than r, the key did not exist.
 *
 * A key's bytes are followed by 00 01, and each 00 within them by ff. So keys keep their order, and
 * none is a prefix of another. A value starts with a CRC-32 of the key and the content; the content
 * includes the item's own revision. The value is the same for a current and a superseded item.
 * `check` is a CRC-32 of the bytes before it.
 */
import { crc32 } from 'node:zlib';
import { decodeItem, type Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { isSystemKey, unprefixed, systemKey } from '../../kv/system-records.ts';
import {
  asBuffer,
  readUint64,
  UINT32_BYTES,
  UINT64_BYTES,
  writeUint64,
} from '../../storage/database/bytes.ts';
import type { Entry } from '../../storage/database/database.ts';
import {
  caught,
  DamagedItemError,
  DamagedStateError,
} from '../../storage/database/storage-error.ts';
import { openRecord } from '../../storage/state/state-meta.ts';
import { isHead } from './long-items.ts';

/** The `supersededAt` value of a current item. Sorts after all of the key's older versions. */
export const CURRENT = Number.POSITIVE_INFINITY;

export interface ItemPlace {
  readonly key: Key;
  /** The revision that superseded the item, or `CURRENT`. */
  readonly supersededAt: number;
}

const HISTORY_TAG = 0x68;
const ITEM_TAG = 0x69;
const SYSTEM_TAG = 0x6a;
const META_TAG = 0x6d;

/** Key suffix of a current item's record. Sorts after any encoded revision. */
const CURRENT_MARK = 0xff;
const END_OF_KEY = Buffer.of(0x00, 0x01);
const END_OF_KEY_BYTES = 2;
const CHECK_BYTES = UINT32_BYTES;

export const FIRST_OF_STATE: Buffer = Buffer.of(HISTORY_TAG);
/** Exclusive upper bound on the history, the items and the meta record. */
export const END_OF_STATE: Buffer = Buffer.of(META_TAG, 0);
export const FIRST_ITEM_KEY: Buffer = Buffer.of(ITEM_TAG);
/** Exclusive upper bound on the database keys of all items, including system records. */
export const END_OF_SYSTEM: Buffer = Buffer.of(SYSTEM_TAG + 1);
export const END_OF_HISTORY: Buffer = Buffer.of(HISTORY_TAG + 1);

/** Where to start a scan for the change lists that end at this revision or later. */
export function historyListKey(revision: number): Buffer {
  return Buffer.concat([FIRST_OF_STATE, bytesOf(revision)]);
}

/** The database key of a key's current item. */
export function currentKey(key: Key): Buffer {
  return Buffer.from(`${startOf(key)}\xff`, 'latin1');
}

/** Where to start a scan for items that were superseded at this revision or later. */
export function scanKey(key: Key, revision: number): Buffer {
  return Buffer.concat([Buffer.from(startOf(key), 'latin1'), bytesOf(revision)]);
}

function startOf(key: Key): string {
  return `${isSystemKey(key) ? 'j' : 'i'}${unprefixed(key).replaceAll('\0', '\0\xff')}\0\x01`;
}

function bytesOf(revision: number): Buffer {
  const bytes = Buffer.alloc(UINT64_BYTES);
  writeUint64(bytes, revision, 0);
  return bytes;
}

/** Parses a record key into its key and superseding revision. Throws a `DamagedStateError`. */
export function itemPlaceOf(recordKey: Uint8Array): ItemPlace {
  const bytes = asBuffer(recordKey);
  const end = bytes.indexOf(END_OF_KEY, 1);
  const text = bytes.toString('latin1', 1, Math.max(1, end));
  const name = text.includes('\0') ? text.replaceAll('\0\xff', '\0') : text;
  const key = bytes[0] === SYSTEM_TAG ? systemKey(name) : name;
  const at = end + END_OF_KEY_BYTES;
  const isCurrent = bytes.length === at + 1 && bytes[at] === CURRENT_MARK;
  if (end > 0 && isCurrent) return { key, supersededAt: CURRENT };
  const checkAt = at + UINT64_BYTES;
  const isWhole = end > 0 && bytes.length === checkAt + CHECK_BYTES;
  if (isWhole && crc32(bytes.subarray(0, checkAt)) === bytes.readUInt32BE(checkAt)) {
    return { key, supersededAt: readUint64(bytes, at) };
  }
  throw new DamagedItemError(key, 'its key is damaged');
}

/** Decodes an item without copying. The record must be verified. */
export function decodeValue(value: Uint8Array): Item {
  return decodeItem(value.subarray(CHECK_BYTES));
}

/**
 * Throws a `DamagedStateError` if the checksum fails or the value is only a large item's header.
 */
export function checkItem(current: Buffer, key: Key, value: Uint8Array): void {
  checkStored(current, key, value);
  if (isHead(value)) throw new DamagedItemError(key, 'its value is missing');
}

/** Like `checkItem`, but also accepts the header of a large item. */
function checkStored(current: Buffer, key: Key, stored: Uint8Array): void {
  if (!isSealed(current, asBuffer(stored))) {
    throw new DamagedItemError(key, 'its checksum is wrong');
  }
}

/**
 * Whether the entry is the intact header of a large item. False for a damaged record, which
 * `checkItem` reports when the item is read.
 */
export function hasHead([recordKey, value]: Entry): boolean {
  if (!isItemTag(recordKey[0]) || !isHead(value)) return false;
  const damage = caught(() => {
    const { key } = itemPlaceOf(recordKey);
    checkStored(currentKey(key), key, value);
  });
  return damage === undefined;
}

function isSealed(recordKey: Uint8Array, value: Buffer): boolean {
  if (value.length < CHECK_BYTES) return false;
  const keySum = crc32(recordKey);
  return crc32(value.subarray(CHECK_BYTES), keySum) === value.readUInt32BE(0);
}

/** Verifies an item or change list record. Throws a `DamagedStateError`. */
export function checkStateRecord([recordKey, value]: Entry): void {
  if (recordKey[0] === HISTORY_TAG) {
    openRecord(recordKey, value, 'a list of changes');
  } else if (isItemTag(recordKey[0])) {
    const { key } = itemPlaceOf(recordKey);
    checkItem(currentKey(key), key, value);
  } else {
    throw new DamagedStateError('a record of the state', 'its key has an unknown format');
  }
}

/** Whether the record holds a key's current item. It must already be verified. */
export function isCurrentItem(recordKey: Uint8Array): boolean {
  return isItemTag(recordKey[0]) && itemPlaceOf(recordKey).supersededAt === CURRENT;
}

function isItemTag(tag: number | undefined): boolean {
  return tag === ITEM_TAG || tag === SYSTEM_TAG;
}
