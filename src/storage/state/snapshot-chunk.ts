/**
 * A snapshot is sent in chunks of records: `key length, key, value length, value`, with lengths in
 * four bytes. The digest of each chunk covers the previous digest and its own bytes, so the last
 * one covers all chunks in order.
 */
import { createHash, hash } from 'node:crypto';
import type { Slot } from '../../paxos/command.ts';
import { asBuffer, UINT32_BYTES } from '../database/bytes.ts';
import type { Entry } from '../database/database.ts';

export interface SnapshotTotals {
  readonly records: number;
  /** Total size of keys and values. */
  readonly bytes: number;
}

export function isSameTotal(one: SnapshotTotals, other: SnapshotTotals): boolean {
  return one.records === other.records && one.bytes === other.bytes;
}

export interface SnapshotChunk {
  /** Zero-based position of the chunk in the snapshot. */
  readonly index: number;
  readonly records: Uint8Array;
  /** Chained SHA-256 of this chunk and all earlier ones, in hexadecimal. */
  readonly digest: string;
  /** Totals for the whole snapshot. Present only in the last chunk. */
  readonly totals: SnapshotTotals | undefined;
}

/** Used as the previous digest for the first chunk. */
export function firstDigest(id: string, slot: Slot): string {
  return hash('sha256', `synod snapshot ${id} at slot ${slot}`, 'hex');
}

export function nextDigest(previous: string, records: Uint8Array): string {
  return createHash('sha256').update(previous, 'hex').update(records).digest('hex');
}

export function bytesOf(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const [key, value] of entries) bytes += key.length + value.length;
  return bytes;
}

export function encodeRecords(entries: readonly Entry[]): Buffer {
  const records = Buffer.allocUnsafe(bytesOf(entries) + 2 * UINT32_BYTES * entries.length);
  let at = 0;
  for (const entry of entries) {
    for (const part of entry) {
      at = records.writeUInt32BE(part.length, at);
      records.set(part, at);
      at += part.length;
    }
  }
  return records;
}

/**
 * Decodes a chunk's records, or returns `undefined` if they are malformed. The entries are copies,
 * so they outlive the message.
 */
export function decodeRecords(bytes: Uint8Array): readonly Entry[] | undefined {
  const records = asBuffer(bytes);
  const entries: Entry[] = [];
  let at = 0;
  const next = (): Buffer | undefined => {
    if (at + UINT32_BYTES > records.length) return undefined;
    const from = at + UINT32_BYTES;
    const end = from + records.readUInt32BE(at);
    if (end > records.length) return undefined;
    at = end;
    return Buffer.from(records.subarray(from, end));
  };
  while (at < records.length) {
    const key = next();
    const value = key === undefined ? undefined : next();
    if (key === undefined || value === undefined) return undefined;
    entries.push([key, value]);
  }
  return entries;
}

/** A copy of the last record's key; `undefined` if the bytes are not valid records. */
export function lastKeyOf(bytes: Uint8Array): Uint8Array | undefined {
  const records = asBuffer(bytes);
  const endOf = (at: number): number =>
    at + UINT32_BYTES > records.length ? Infinity : at + UINT32_BYTES + records.readUInt32BE(at);
  let last = 0;
  for (let at = 0; at < records.length; at = endOf(endOf(at))) last = at;
  if (endOf(endOf(last)) !== records.length) return undefined;
  return Buffer.from(records.subarray(last + UINT32_BYTES, endOf(last)));
}
