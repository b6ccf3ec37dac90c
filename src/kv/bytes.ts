/**
 * Binary readers and writers for the codecs in src/kv. A writer is given its length in advance, so
 * it allocates only once. A reader treats its input as untrusted: it throws instead of reading past
 * the end, and never allocates based on a length field alone.
 *
 * A count is a varint: 7-bit groups, least significant first. Overlong forms are rejected, so the
 * encoding is canonical: decoding and re-encoding gives the same bytes.
 */
import { missing } from '../runtime/assert.ts';

const NONE: readonly string[] = [];
/** Long strings are decoded in chunks of at most this many characters. */
const PIECE_CHARS = 1024;
/** Scratch buffer for decoding strings. Reused, since a new array would have to grow many times. */
const codes: number[] = [];
const MORE = 0x80;
/** The place value of a varint's last 7-bit group. A safe integer (53 bits) needs 8 groups. */
const MAX_SCALE = MORE ** 7;

/** Arrays up to this size come from a shared pool. Larger ones get their own buffer. */
const MAX_SHARED_BYTES = 2_048;
const SHARED_BYTES = 16_384;
let shared = new ArrayBuffer(SHARED_BYTES);
let sharedUsed = 0;

/**
 * Allocates small arrays from a shared pool. At 300 bytes, allocating a separate buffer is four
 * times slower than using the pool, and takes longer than writing the data.
 */
function arrayOf(length: number): Uint8Array {
  if (length > MAX_SHARED_BYTES) return new Uint8Array(length);
  if (sharedUsed + length > SHARED_BYTES) {
    shared = new ArrayBuffer(SHARED_BYTES);
    sharedUsed = 0;
  }
  const bytes = new Uint8Array(shared, sharedUsed, length);
  sharedUsed += length;
  return bytes;
}

/** Number of bytes that `writeCount` will use. */
export function countLength(count: number): number {
  let length = 1;
  for (let rest = count; rest >= MORE; rest = Math.floor(rest / MORE)) length += 1;
  return length;
}

/** Number of bytes that `writeString` will use. */
export function stringLength(text: string): number {
  return countLength(text.length) + text.length;
}

/** An encoder's output: either a buffer, or a counter that only measures the encoded size. */
export interface ByteSink {
  writeByte(byte: number): void;
  /** Writes a whole number from 0 to 2^53 - 1. */
  writeCount(count: number): void;
  /** Writes a byte string (see key.ts), preceded by its length. */
  writeString(text: string): void;
  writeBytes(bytes: Uint8Array): void;
}

/** Measures how many bytes a writer will need. */
export class ByteCounter implements ByteSink {
  length = 0;

  writeByte(): void {
    this.length += 1;
  }

  writeCount(count: number): void {
    this.length += countLength(count);
  }

  writeString(text: string): void {
    this.length += stringLength(text);
  }

  writeBytes(bytes: Uint8Array): void {
    this.length += bytes.length;
  }
}

export class ByteWriter implements ByteSink {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(length: number) {
    this.#bytes = arrayOf(length);
  }

  /** Skips `length` bytes of the output for the caller to fill in. Their content is undefined. */
  reserve(length: number): void {
    this.#at += length;
  }

  writeByte(byte: number): void {
    this.#bytes[this.#at] = byte;
    this.#at += 1;
  }

  /** Writes a whole number from 0 to 2^53 - 1. */
  writeCount(count: number): void {
    if (!Number.isSafeInteger(count) || count < 0) throw new Error(`invalid varint: ${count}`);
    let rest = count;
    for (; rest >= MORE; rest = Math.floor(rest / MORE)) this.writeByte((rest % MORE) + MORE);
    this.writeByte(rest);
  }

  /** Writes a byte string (see key.ts), preceded by its length. */
  writeString(text: string): void {
    this.writeCount(text.length);
    const bytes = this.#bytes;
    const at = this.#at;
    for (let i = 0; i < text.length; i += 1) {
      const code = text.charCodeAt(i);
      if (code > 0xff) throw new Error(`not a byte: character code ${code}`);
      bytes[at + i] = code;
    }
    this.#at = at + text.length;
  }

  writeBytes(bytes: Uint8Array): void {
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  /** Returns the encoded bytes. Throws unless exactly the allocated length was written. */
  finish(): Uint8Array {
    if (this.#at !== this.#bytes.length) {
      throw new Error(`wrote ${this.#at} of ${this.#bytes.length} bytes`);
    }
    return this.#bytes;
  }

  /** Like `finish`, when the allocated length was an upper bound. Throws if it was exceeded. */
  finishEarly(): Uint8Array {
    return this.#at < this.#bytes.length ? this.#bytes.subarray(0, this.#at) : this.finish();
  }
}

export class ByteReader {
  readonly #bytes: Uint8Array;
  /** The name of the structure being decoded, such as "command", for error messages. */
  readonly #subject: string;
  #at = 0;

  constructor(bytes: Uint8Array, subject: string) {
    this.#bytes = bytes;
    this.#subject = subject;
  }

  readByte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) return this.refuse('unexpected end of input');
    this.#at += 1;
    return byte;
  }

  readCount(): number {
    const first = this.readByte();
    if (first < MORE) return first;
    let count = first - MORE;
    for (let scale = MORE; scale <= MAX_SCALE; scale *= MORE) {
      const byte = this.readByte();
      count += (byte % MORE) * scale;
      if (byte >= MORE) continue;
      if (byte === 0) return this.refuse('overlong varint');
      if (count > Number.MAX_SAFE_INTEGER) break;
      return count;
    }
    return this.refuse('varint is too large');
  }

  readFlag(): boolean {
    const byte = this.readByte();
    return byte <= 1 ? byte === 1 : this.refuse('flag must be 0 or 1');
  }

  /**
   * Reads a length-prefixed byte string of at most `maxLength` bytes. If it equals a string in
   * `usual`, returns that one to save an allocation.
   */
  readString(maxLength: number, usual: readonly string[] = NONE): string {
    const length = this.#readLength(maxLength);
    for (const text of usual) {
      if (text.length !== length || !this.#isNext(text)) continue;
      this.#at += length;
      return text;
    }
    let text = '';
    for (let left = length; left > 0; left -= PIECE_CHARS) {
      text += this.#readPiece(Math.min(left, PIECE_CHARS));
    }
    return text;
  }

  /** Copies bytes to a plain array first: V8 spreads that much faster than a typed array. */
  #readPiece(length: number): string {
    const bytes = this.#bytes;
    const at = this.#at;
    if (codes.length > length) codes.length = length;
    for (let i = 0; i < length; i += 1) codes[i] = bytes[at + i] ?? missing('a byte of a string');
    this.#at = at + length;
    return String.fromCharCode(...codes);
  }

  /** The next `length` bytes, as a view of the input, not a copy. */
  readBytes(length: number): Uint8Array {
    if (length > this.remaining) return this.refuse('unexpected end of input');
    const from = this.#at;
    this.#at += length;
    return this.#bytes.subarray(from, this.#at);
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  finish(): void {
    if (this.remaining > 0) this.refuse(`${this.remaining} trailing bytes`);
  }

  refuse(problem: string): never {
    throw new Error(`malformed ${this.#subject}: ${problem} (at byte ${this.#at})`);
  }

  #isNext(text: string): boolean {
    const bytes = this.#bytes;
    const at = this.#at;
    for (let i = 0; i < text.length; i += 1) if (bytes[at + i] !== text.charCodeAt(i)) return false;
    return true;
  }

  #readLength(maxLength: number): number {
    const length = this.readCount();
    if (length > maxLength) return this.refuse(`length ${length} exceeds ${maxLength}`);
    if (length > this.remaining) return this.refuse('unexpected end of input');
    return length;
  }
}

/** Compares two byte arrays lexicographically. Returns a negative number if `a` sorts first. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let at = length < LONG_BYTES ? 0 : equalWords(a, b, length); at < length; at += 1) {
    const order = (a[at] ?? missing('a byte')) - (b[at] ?? missing('a byte'));
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

/** From this length on, comparing four bytes at a time pays for making the views. */
const LONG_BYTES = 128;
const WORD_BYTES = 4;

/** The length of the common beginning, rounded down to whole words. */
function equalWords(a: Uint8Array, b: Uint8Array, length: number): number {
  const first = new DataView(a.buffer, a.byteOffset, length);
  const second = new DataView(b.buffer, b.byteOffset, length);
  let at = 0;
  while (at + WORD_BYTES <= length && first.getInt32(at) === second.getInt32(at)) at += WORD_BYTES;
  return at;
}

/** Encodes into an exactly sized buffer by calling `write` twice: to measure, then to write. */
export function written(write: (sink: ByteSink) => void): Uint8Array {
  const counter = new ByteCounter();
  write(counter);
  const writer = new ByteWriter(counter.length);
  write(writer);
  return writer.finish();
}
