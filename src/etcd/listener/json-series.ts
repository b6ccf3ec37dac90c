/** Finds the boundaries between concatenated JSON objects as their bytes arrive. */
import type { ArrivedBytes } from './arrived-bytes.ts';

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN = 0x7b;
const CLOSE = 0x7d;
const SPACE = 0x20;
/** The UTF-8 byte order mark, which editors on Windows put at the start of a file. */
const BYTE_ORDER_MARK = [0xef, 0xbb, 0xbf];

export class JsonSeries {
  #at = 0;
  #depth = 0;
  #isInString = false;

  /** Consumes the next complete JSON object, or one invalid byte. Scans each byte only once. */
  next(arrived: ArrivedBytes): Buffer | undefined {
    if (this.#at === 0) skipBlanks(arrived);
    while (this.#at < arrived.length) {
      this.#step(arrived.byteAt(this.#at));
      if (this.#depth > 0) continue;
      const length = this.#at;
      this.#at = 0;
      return arrived.take(length);
    }
    return undefined;
  }

  #step(byte: number): void {
    this.#at += this.#isInString && byte === BACKSLASH ? 2 : 1;
    if (byte === QUOTE) this.#isInString = !this.#isInString;
    else if (!this.#isInString && byte === OPEN) this.#depth += 1;
    else if (!this.#isInString && byte === CLOSE) this.#depth -= 1;
  }
}

function skipBlanks(arrived: ArrivedBytes): void {
  let count = 0;
  while (count < arrived.length && isBlank(arrived.byteAt(count))) count += 1;
  if (count > 0) arrived.take(count);
}

function isBlank(byte: number): boolean {
  return byte <= SPACE || BYTE_ORDER_MARK.includes(byte);
}
