/** A JSON tokenizer. Every method throws `BadRequest` on invalid JSON. */
import { StringDecoder } from 'node:string_decoder';
import type { Steps } from '../../api/turns.ts';
import { BadRequest, type PartCount } from './part-count.ts';

/** Number of characters to read between yields. */
export const STEP_CHARS = 16_384;

const BYTE_ORDER_MARK = '\xef\xbb\xbf';
const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const LETTER_U = 0x75;
const SPACES = /[ \t\n\r]*/y;
/** Matches a run of ASCII string characters that need no unescaping. */
const PLAIN = /[\x20\x21\x23-\x5b\x5d-\x7f]*/y;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
/** A string with escapes is slow to parse, so it counts as this many fields towards the limit. */
const FIELDS_OF_ESCAPED = 4;
/** A string with escapes costs about as much as reading this many characters. */
const CHARS_OF_ESCAPED = 64;
/** A field or list element costs about as much as reading this many characters. */
const CHARS_OF_MEMBER = 32;

type Clean = (piece: string) => string;

export class JsonTokens {
  /** The source text of the most recently parsed number, before any rounding. */
  lastNumber = '';
  /** Counts each field and element. */
  readonly count: PartCount;
  /** The input decoded as Latin-1, so that each character is one byte. */
  readonly #text: string;
  #at: number;
  #pauseAt = STEP_CHARS;
  #decoder: StringDecoder | undefined;

  constructor(bytes: Buffer, count: PartCount) {
    this.count = count;
    this.#text = bytes.toString('latin1');
    this.#at = this.#text.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.length : 0;
  }

  get isAtEnd(): boolean {
    this.#skipSpaces();
    return this.#at === this.#text.length;
  }

  /** Whether the parser should yield: every `STEP_CHARS` characters, or sooner for costly input. */
  isPauseDue(): boolean {
    if (this.#at < this.#pauseAt) return false;
    this.#pauseAt = this.#at + STEP_CHARS;
    return true;
  }

  end(): void {
    if (!this.isAtEnd) refuse();
  }

  /** Consumes this token if it comes next, and returns whether it did. */
  takes(token: string): boolean {
    this.#skipSpaces();
    if (!this.#text.startsWith(token, this.#at)) return false;
    this.#at += token.length;
    return true;
  }

  /** After a field or element, consumes a comma (returns true) or the closing bracket (false). */
  goesOn(bracket: '}' | ']'): boolean {
    this.count.addFields(1);
    this.#pauseAt -= CHARS_OF_MEMBER;
    if (this.takes(',')) return true;
    return this.takes(bracket) ? false : refuse();
  }

  /** Reads a field name and the colon after it. */
  *name(): Steps<string> {
    const name = this.takes('"') ? (this.#plainString() ?? (yield* this.#anyString())) : refuse();
    return this.takes(':') ? name : refuse();
  }

  /**
   * Consumes a JSON value. Objects and arrays are skipped and return `undefined`. For a string that
   * is not plain ASCII, `clean` is applied to each piece.
   */
  *scalar(depth: number, clean?: Clean): Steps<unknown> {
    if (this.takes('"')) return this.#plainString() ?? (yield* this.#anyString(clean));
    if (this.takes('{')) return yield* this.#skipUpTo('}', depth);
    if (this.takes('[')) return yield* this.#skipUpTo(']', depth);
    if (this.takes('true')) return true;
    if (this.takes('false')) return false;
    if (this.takes('null')) return null;
    const from = this.#at;
    this.#skip(NUMBER);
    this.lastNumber = this.#text.slice(from, this.#at);
    return Number(this.lastNumber);
  }

  *#skipUpTo(bracket: '}' | ']', depth: number): Steps<undefined> {
    this.count.checkDepth(depth);
    for (let isMore = !this.takes(bracket); isMore; isMore = this.goesOn(bracket)) {
      if (this.isPauseDue()) yield;
      if (bracket === '}') yield* this.name();
      yield* this.scalar(depth + 1);
    }
    return undefined;
  }

  /** Fast path after an opening quote: reads the string if it is ASCII without escapes. */
  #plainString(): string | undefined {
    const from = this.#at;
    this.#skip(PLAIN);
    if (this.#text.charCodeAt(this.#at) === QUOTE) return this.#text.slice(from, this.#at++);
    this.#at = from;
    return undefined;
  }

  /** Unescapes a string piece by piece. The decoder handles a character that spans two pieces. */
  *#anyString(clean: Clean = String): Steps<string> {
    this.count.addFields(FIELDS_OF_ESCAPED);
    this.#pauseAt -= CHARS_OF_ESCAPED;
    const decoder = (this.#decoder ??= new StringDecoder());
    for (let string = ''; ;) {
      const piece = Buffer.from(this.#pieceOfString(), 'latin1');
      if (this.#text.charCodeAt(this.#at) === QUOTE) {
        this.#at += 1;
        return string + clean(unescaped(decoder.end(piece)));
      }
      if (this.#at >= this.#text.length) refuse();
      string += clean(unescaped(decoder.write(piece)));
      yield;
    }
  }

  /** Reads up to the closing quote or for `STEP_CHARS`, never splitting an escape sequence. */
  #pieceOfString(): string {
    const text = this.#text;
    const from = this.#at;
    const limit = Math.min(from + STEP_CHARS, text.length);
    let at = from;
    while (at < limit && text.charCodeAt(at) !== QUOTE) {
      if (text.charCodeAt(at) !== BACKSLASH) at += 1;
      else at += text.charCodeAt(at + 1) === LETTER_U ? 6 : 2;
    }
    this.#at = at;
    return text.slice(from, at);
  }

  #skipSpaces(): void {
    if (this.#text.charCodeAt(this.#at) <= SPACE) this.#skip(SPACES);
  }

  #skip(pattern: RegExp): void {
    pattern.lastIndex = this.#at;
    this.#at = pattern.test(this.#text) ? pattern.lastIndex : refuse();
  }
}

function unescaped(piece: string): string {
  try {
    return String(JSON.parse(`"${piece}"`));
  } catch {
    return refuse();
  }
}

function refuse(): never {
  throw new BadRequest('the request is not valid JSON');
}
