/**
 * From level 2 on, the legacy store kept an item of 1 KiB or more as two records:
 *
 *   the key's record (records.ts)           a header: everything but the value
 *   'v' revision  key of the current item   the full record, encoded like a small item
 *
 *   header: checksum (4 bytes)  format = 3 (1)  full record size (4)  digest (16)  item metadata
 */
import { decodeItem } from '../../kv/item.ts';
import { asBuffer, UINT32_BYTES, UINT64_BYTES, writeUint64 } from '../../storage/database/bytes.ts';
import { SUM_BYTES } from '../../storage/state/content-sum.ts';

const VALUE_TAG = 0x76;
/** Format byte of a large item's header. It follows the format numbers used in kv/item.ts. */
const HEAD_FORMAT = 3;
const FORMAT_AT = UINT32_BYTES;
const LENGTH_AT = FORMAT_AT + 1;
const DIGEST_AT = LENGTH_AT + UINT32_BYTES;
const ITEM_AT = DIGEST_AT + SUM_BYTES;

/** Database key of a large item's full record. `current` is the result of `currentKey`. */
export function longItemKey(current: Uint8Array, revision: number): Buffer {
  const bytes = Buffer.allocUnsafe(1 + UINT64_BYTES + current.length);
  bytes[0] = VALUE_TAG;
  bytes.set(current, writeUint64(bytes, revision, 1));
  return bytes;
}

/** Whether a record is a large item's header. `stored` must be the value of an item record. */
export function isHead(stored: Uint8Array): boolean {
  return stored[FORMAT_AT] === HEAD_FORMAT;
}

/** Size of an item's full record, given either that record or a large item's header. */
export function wholeLength(stored: Uint8Array): number {
  return isHead(stored) ? asBuffer(stored).readUInt32BE(LENGTH_AT) : stored.length;
}

export function revisionInHead(head: Uint8Array): number {
  return decodeItem(head.subarray(ITEM_AT)).revision;
}

/** An item's revision, given either its full record or a large item's header. */
export function revisionOf(stored: Uint8Array): number {
  return isHead(stored) ? revisionInHead(stored) : decodeItem(stored.subarray(FORMAT_AT)).revision;
}

/** Whether `whole` is the full record that belongs to this large item's header. */
export function isWholeOf(whole: Uint8Array, head: Uint8Array): boolean {
  if (!isHead(head)) return false;
  const item = asBuffer(head).subarray(ITEM_AT);
  const same = asBuffer(whole).subarray(FORMAT_AT, FORMAT_AT + item.length);
  return whole.length === wholeLength(head) && same.equals(item);
}
