/**
 * The trailer of a backup saved by etcdctl: zero padding to a multiple of 512 bytes, then the
 * SHA-256 of all preceding bytes. etcdctl rejects a snapshot whose length does not fit this layout.
 */
import { createHash } from 'node:crypto';

const BLOCK_BYTES = 512;

export class EtcdTrailer {
  readonly #hash;
  #length;

  /** To start partway through a backup, pass the running hash and length of its earlier bytes. */
  constructor(hash = createHash('sha256'), length = 0) {
    this.#hash = hash;
    this.#length = length;
  }

  add(piece: Uint8Array): void {
    this.#hash.update(piece);
    this.#length += piece.length;
  }

  /** Returns the trailer. Call it once, after the last `add`. */
  bytes(): Buffer {
    const zeros = Buffer.alloc((BLOCK_BYTES - (this.#length % BLOCK_BYTES)) % BLOCK_BYTES);
    return Buffer.concat([zeros, this.#hash.update(zeros).digest()]);
  }
}
