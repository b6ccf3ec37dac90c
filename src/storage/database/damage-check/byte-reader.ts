/** A sequential reader for the integers and strings in LevelDB's files. */
const VARINT_BITS = 7;
const VARINT_LIMIT = 2 ** VARINT_BITS;
const MAX_VARINT_BYTES = 10;

/** Thrown when a file's bytes are not in LevelDB's format. */
export class FormatError extends Error {}

export class ByteReader {
  readonly #bytes: Buffer;
  readonly #end: number;
  #at: number;

  constructor(bytes: Buffer, start = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  get at(): number {
    return this.#at;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#end;
  }

  /** Reads a varint of at most 2^53 - 1. No size, offset or file number is larger. */
  varint(): number {
    let value = 0;
    let weight = 1;
    for (let count = 0; count < MAX_VARINT_BYTES; count += 1) {
      const byte = this.#bytes[this.#at];
      if (byte === undefined || this.#at >= this.#end) throw new FormatError('a truncated number');
      this.#at += 1;
      value += (byte % VARINT_LIMIT) * weight;
      if (byte < VARINT_LIMIT) {
        if (!Number.isSafeInteger(value)) break;
        return value;
      }
      weight *= VARINT_LIMIT;
    }
    throw new FormatError('a number is too large');
  }

  /** Returns the next `length` bytes as a view, without copying. */
  take(length: number): Buffer {
    if (length > this.#end - this.#at) throw new FormatError('a length beyond the end');
    const taken = this.#bytes.subarray(this.#at, this.#at + length);
    this.#at += length;
    return taken;
  }

  /** Reads a string that is preceded by its length. */
  string(): Buffer {
    return this.take(this.varint());
  }
}
