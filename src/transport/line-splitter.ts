/** Splits a stream of bytes into lines, however the chunks divide them. */
import { Buffer } from 'node:buffer';

const NEWLINE = 0x0a;
const MIN_PENDING_BYTES = 4 * 1024;
/**
 * A buffer grown for long lines is released after `KEPT_FOR_LINES` short ones. Long lines often
 * come in a row, and allocating a buffer for each would cost ten times as much as filling it.
 */
const LONG_LINE_BYTES = 128 * 1024;
const KEPT_FOR_LINES = 100;
const NOTHING = Buffer.alloc(0);

export class LineSplitter {
  /** The start of an incomplete line, in a buffer that grows by doubling. */
  #pending = NOTHING;
  #pendingBytes = 0;
  /** Number of consecutive short lines, used to decide when to free an enlarged buffer. */
  #shortLines = 0;

  get isMidLine(): boolean {
    return this.#pendingBytes > 0;
  }

  /**
   * Calls `onLine` for each complete line, without its line break. The line is a view that is only
   * valid during the call. Stops when `onLine` returns false. Returns false as soon as a line is
   * longer than `maxBytes`, complete or not; that limit is read again for each line.
   */
  push(chunk: Buffer, maxBytes: () => number, onLine: (line: Buffer) => boolean): boolean {
    let at = 0;
    for (;;) {
      const end = chunk.indexOf(NEWLINE, at);
      const piece = chunk.subarray(at, end === -1 ? chunk.length : end);
      if (this.#pendingBytes + piece.length > maxBytes()) return false;
      if (end === -1) {
        this.#keep(piece);
        return true;
      }
      at = end + 1;
      if (!onLine(this.#complete(piece))) return true;
    }
  }

  #keep(piece: Buffer): void {
    const length = this.#pendingBytes + piece.length;
    if (length > this.#pending.length) {
      const grown = Buffer.allocUnsafe(Math.max(MIN_PENDING_BYTES, 2 * length));
      this.#pending.copy(grown, 0, 0, this.#pendingBytes);
      this.#pending = grown;
    }
    piece.copy(this.#pending, this.#pendingBytes);
    this.#pendingBytes = length;
  }

  #complete(piece: Buffer): Buffer {
    if (this.#pendingBytes > 0) this.#keep(piece);
    const line = this.#pendingBytes > 0 ? this.#pending.subarray(0, this.#pendingBytes) : piece;
    this.#pendingBytes = 0;
    this.#shortLines = line.length > LONG_LINE_BYTES ? 0 : this.#shortLines + 1;
    const isLarge = this.#pending.length > 2 * LONG_LINE_BYTES;
    if (isLarge && this.#shortLines >= KEPT_FOR_LINES) this.#pending = NOTHING;
    return line;
  }
}

/** Strips the newline from an HTTP body. Returns `undefined` unless it is exactly one line. */
export function lineOf(body: Buffer): Buffer | undefined {
  const end = body.indexOf(NEWLINE);
  return end !== -1 && end === body.length - 1 ? body.subarray(0, end) : undefined;
}

export function bytesOfLine(pieces: readonly Buffer[]): number {
  return pieces.reduce((bytes, piece) => bytes + piece.length, 0);
}
