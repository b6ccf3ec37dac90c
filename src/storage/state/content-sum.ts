/**
 * A checksum of records that does not depend on their order: the sum of their hashes, modulo 2^128.
 * The deferred writes have one, and so have the items of an old state.
 */
import { hash } from 'node:crypto';
import { UINT32_BYTES } from '../database/bytes.ts';

export const SUM_BYTES = 16;

export class ContentSum {
  #sum: bigint;

  /** Continues a checksum from its hexadecimal form. Defaults to that of no records. */
  constructor(hex = '00'.repeat(SUM_BYTES)) {
    this.#sum = numberIn(Buffer.from(hex, 'hex'));
  }

  get hex(): string {
    const bytes = Buffer.alloc(SUM_BYTES);
    bytes.writeBigUInt64LE(BigInt.asUintN(64, this.#sum));
    bytes.writeBigUInt64LE(BigInt.asUintN(64, this.#sum >> 64n), SUM_BYTES / 2);
    return bytes.toString('hex');
  }

  /** The key's length is hashed too, so that no two records hash the same bytes. */
  add(key: Uint8Array, value: Uint8Array): void {
    const length = Buffer.alloc(UINT32_BYTES);
    length.writeUInt32LE(key.length);
    this.#sum += numberIn(hash('sha256', Buffer.concat([length, key, value]), 'buffer'));
  }
}

function numberIn(bytes: Buffer): bigint {
  return bytes.readBigUInt64LE(0) + (bytes.readBigUInt64LE(SUM_BYTES / 2) << 64n);
}
