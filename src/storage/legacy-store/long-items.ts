/**
 * A large item ("long" in identifiers) is stored as two records, so that its value is written once,
 * and neither read nor copied when it is overwritten:
 *
 *   the key's record (state-records.ts)     a header: everything but the value
 *   'v' revision  key of the current item   the full record, encoded like a small item
 *
 * When the item is superseded, only its header is copied. The full record stays where it is until
 * the item's history is deleted. It is outside the key range that snapshots scan, because snapshots
 * and backups contain whole items (whole-items.ts).
 *
 *   header: checksum (4 bytes)  format = 3 (1)  full record size (4)  digest (16)  item metadata
 *
 * The digest is the item's contribution to the state checksum, so replicas get the same checksum
 * whether they store an item in one record or in two.
 */
import { crc32 } from 'node:zlib';
import { decodeItem, encodeItem, type Item } from '../../kv/item.ts';
import { asBuffer, UINT32_BYTES, UINT64_BYTES, writeUint64 } from '../database/bytes.ts';
import { type Digest, DIGEST_WORDS } from '../state/content-sum.ts';

/** Minimum record size of a large item. Below it, a second record costs more than it saves. */
export const LONG_RECORD_BYTES = 1024;

const VALUE_TAG = 0x76;
/** Format byte of a large item's header. It follows the format numbers used in kv/item.ts. */
const HEAD_FORMAT = 3;
const FORMAT_AT = UINT32_BYTES;
const LENGTH_AT = FORMAT_AT + 1;
const DIGEST_AT = LENGTH_AT + UINT32_BYTES;
const ITEM_AT = DIGEST_AT + DIGEST_WORDS * UINT32_BYTES;
const NO_VALUE = new Uint8Array();

/** Database key of a large item's full record. `current` is the result of `currentKey`. */
export function longItemKey(current: Uint8Array, revision: number): Buffer {
  const bytes = Buffer.allocUnsafe(1 + UINT64_BYTES + current.length);
  bytes[0] = VALUE_TAG;
  bytes.set(current, writeUint64(bytes, revision, 1));
  return bytes;
}

/** Database key range of the large items' full records. */
export const LONG_ITEM_RANGE = { gte: Buffer.of(VALUE_TAG), lt: Buffer.of(VALUE_TAG + 1) } as const;

/** Encodes and checksums a large item's header, which is stored in place of the item. */
export function sealHead(current: Buffer, item: Item, length: number, digest: Digest): Buffer {
  const head = asBuffer(encodeItem({ ...item, value: NO_VALUE }, ITEM_AT));
  head[FORMAT_AT] = HEAD_FORMAT;
  head.writeUInt32BE(length, LENGTH_AT);
  for (let word = 0; word < DIGEST_WORDS; word += 1) {
    head.writeInt32BE(digest[word] ?? 0, DIGEST_AT + word * UINT32_BYTES);
  }
  const keySum = crc32(current);
  head.writeUInt32BE(crc32(head.subarray(FORMAT_AT), keySum), 0);
  return head;
}

/** Whether a record is a large item's header. `stored` must be the value of an item record. */
export function isHead(stored: Uint8Array): boolean {
  return stored[FORMAT_AT] === HEAD_FORMAT;
}

/** Size of an item's full record, given either that record or a large item's header. */
export function wholeLength(stored: Uint8Array): number {
  return isHead(stored) ? asBuffer(stored).readUInt32BE(LENGTH_AT) : stored.length;
}

export function digestInHead(head: Uint8Array): Digest {
  const bytes = asBuffer(head);
  const wordAt = (word: number): number => bytes.readInt32BE(DIGEST_AT + word * UINT32_BYTES);
  return [wordAt(0), wordAt(1), wordAt(2), wordAt(3)];
}

export function revisionInHead(head: Uint8Array): number {
  return itemInHead(head).revision;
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

/** Computes the size of a large item's value from its header. */
export function valueLengthIn(head: Uint8Array): number {
  return wholeLength(head) - FORMAT_AT - (head.length - ITEM_AT);
}

/** Decodes a large item's header into an item with an empty value. */
export function itemInHead(head: Uint8Array): Item {
  return decodeItem(head.subarray(ITEM_AT));
}
