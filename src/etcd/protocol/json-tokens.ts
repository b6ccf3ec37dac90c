/** JSON, token by token. Every method throws `BadRequest` if it is not valid. */
import { BadRequest, type PartCount } from './part-count.ts';

const BYTE_ORDER_MARK = '\xef\xbb\xbf';
const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const SPACES = /[ \t\n\r]*/y;
/** What stands for itself in a string. */
const PLAIN = /[\x20\x21\x23-\x5b\x5d-\x7f]*/y;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
/** A string with escapes costs about as much as this many fields. */
const FIELDS_OF_ESCAPED = 4;

export class JsonTokens {
  /** The last number, as it was written. */
  lastNumber = '';
  /** Counts each field and element. */
  readonly count: PartCount;
  readonly #bytes: Buffer;
  /** One character a byte. */
  readonly #text: string;
  #at: number;

  constructor(bytes: Buffer, count: PartCount) {
    this.count = count;
    this.#bytes = bytes;
    this.#text = bytes.toString('latin1');
    this.#at = this.#text.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.length : 0;
  }

  get isAtEnd(): boolean {
    this.#skipSpaces();
    return this.#at === this.#text.length;
  }

  end(): void {
    if (!this.isAtEnd) refuse();
  }

  /** Takes this token, if it is the next. */
  takes(token: string): boolean {
    this.#skipSpaces();
    if (!this.#text.startsWith(token, this.#at)) return false;
    this.#at += token.length;
    return true;
  }

  /** After a field or an element: takes the comma, or else the bracket. */
  goesOn(bracket: '}' | ']'): boolean {
    this.count.addFields(1);
    if (this.takes(',')) return true;
    return this.takes(bracket) ? false : refuse();
  }

  /** The name of a field. Takes its colon too. */
  name(): string {
    const name = this.takes('"') ? this.#restOfString() : refuse();
    return this.takes(':') ? name : refuse();
  }

  /** Takes any value. An object or a list is skipped, and gives `undefined`. */
  scalar(depth: number): unknown {
    if (this.takes('"')) return this.#restOfString();
    if (this.takes('{')) return this.#skipUpTo('}', depth);
    if (this.takes('[')) return this.#skipUpTo(']', depth);
    if (this.takes('true')) return true;
    if (this.takes('false')) return false;
    if (this.takes('null')) return null;
    const from = this.#at;
    this.#skip(NUMBER);
    this.lastNumber = this.#text.slice(from, this.#at);
    return Number(this.lastNumber);
  }

  #skipUpTo(bracket: '}' | ']', depth: number): undefined {
    this.count.checkDepth(depth);
    for (let isMore = !this.takes(bracket); isMore; isMore = this.goesOn(bracket)) {
      if (bracket === '}') this.name();
      this.scalar(depth + 1);
    }
    return undefined;
  }

  #restOfString(): string {
    const text = this.#text;
    const from = this.#at;
    this.#skip(PLAIN);
    if (text.charCodeAt(this.#at) === QUOTE) return text.slice(from, this.#at++);
    this.count.addFields(FIELDS_OF_ESCAPED);
    const bytes = this.#bytes;
    const quote = text.indexOf('"', from);
    let end = quote !== -1 && bytes[quote - 1] !== BACKSLASH ? quote : this.#at;
    while (end < bytes.length && bytes[end] !== QUOTE) end += bytes[end] === BACKSLASH ? 2 : 1;
    this.#at = end + 1;
    try {
      return String(JSON.parse(bytes.toString('utf8', from - 1, this.#at)));
    } catch {
      return refuse();
    }
  }

  #skipSpaces(): void {
    if (this.#text.charCodeAt(this.#at) <= SPACE) this.#skip(SPACES);
  }

  #skip(pattern: RegExp): void {
    pattern.lastIndex = this.#at;
    this.#at = pattern.test(this.#text) ? pattern.lastIndex : refuse();
  }
}

function refuse(): never {
  throw new BadRequest('the request is not valid JSON');
}
