/**
 * The state checksum, or content sum, is an incremental hash: the sum, modulo 2^128, of the hashes
 * of all records. A replaced record is subtracted and a new one added, so the result depends only
 * on the content and not on the order of writes.
 */
import { hash } from 'node:crypto';

export const DIGEST_WORDS = 4;
const WORD_BYTES = 4;
const SUM_BYTES = DIGEST_WORDS * WORD_BYTES;
const WORD = 2 ** 32;

/**
 * One record's contribution to the state checksum, as 32-bit words, least significant first. The
 * words are signed, because V8 stores such integers without a heap allocation.
 */
export type Digest = readonly [number, number, number, number];

export class ContentSum {
  /** The 128-bit state checksum, least significant word first. */
  readonly #words = new Uint32Array(DIGEST_WORDS);

  /** Restores a state checksum from its hexadecimal form. Defaults to that of an empty state. */
  constructor(hex = '') {
    if (hex === '') return;
    const bytes = Buffer.from(hex, 'hex');
    for (let at = 0; at < DIGEST_WORDS; at += 1) {
      this.#words[at] = bytes.readUInt32LE(at * WORD_BYTES);
    }
  }

  get hex(): string {
    const bytes = Buffer.allocUnsafe(SUM_BYTES);
    for (let at = 0; at < DIGEST_WORDS; at += 1) {
      bytes.writeUInt32LE(this.#wordAt(at), at * WORD_BYTES);
    }
    return bytes.toString('hex');
  }

  copy(): ContentSum {
    const copy = new ContentSum();
    copy.#words.set(this.#words);
    return copy;
  }

  add(key: Uint8Array, value: Uint8Array): void {
    this.addDigest(digestOf(key, value));
  }

  subtract(key: Uint8Array, value: Uint8Array): void {
    this.subtractDigest(digestOf(key, value));
  }

  addDigest(digest: Digest): void {
    let carry = 0;
    for (let at = 0; at < DIGEST_WORDS; at += 1) {
      const word = this.#wordAt(at) + ((digest[at] ?? 0) >>> 0) + carry;
      this.#words[at] = word;
      carry = word >= WORD ? 1 : 0;
    }
  }

  subtractDigest(digest: Digest): void {
    let borrow = 0;
    for (let at = 0; at < DIGEST_WORDS; at += 1) {
      const word = this.#wordAt(at) - ((digest[at] ?? 0) >>> 0) - borrow;
      this.#words[at] = word;
      borrow = word < 0 ? 1 : 0;
    }
  }

  #wordAt(at: number): number {
    return this.#words[at] ?? 0;
  }
}

const SCRATCH_BYTES = 128 * 1024;
/** Reusable hash input buffer: allocating costs more than copying. Larger records get their own. */
const scratch = Buffer.allocUnsafeSlow(SCRATCH_BYTES);

/**
 * Hashes key and value, preceded by the key's length, so that no two records hash the same bytes.
 */
export function digestOf(key: Uint8Array, value: Uint8Array): Digest {
  const length = WORD_BYTES + key.length + value.length;
  const bytes = length <= scratch.length ? scratch : Buffer.allocUnsafe(length);
  bytes.writeUInt32LE(key.length, 0);
  bytes.set(key, WORD_BYTES);
  bytes.set(value, WORD_BYTES + key.length);
  // Latin-1 (`binary`) is among the cheapest forms in which Node returns a digest.
  const text = hash('sha256', bytes.subarray(0, length), 'binary');
  return [wordOf(text, 0), wordOf(text, 1), wordOf(text, 2), wordOf(text, 3)];
}

function wordOf(digest: string, at: number): number {
  const first = at * WORD_BYTES;
  return (
    digest.charCodeAt(first) |
    (digest.charCodeAt(first + 1) << 8) |
    (digest.charCodeAt(first + 2) << 16) |
    (digest.charCodeAt(first + 3) << 24)
  );
}
