/**
 * The JSON tokenizer for request bodies on both ports. It works in slices, so that a huge body does
 * not block the event loop. The parsers that use it enforce their own limits, including depth.
 */
import type { Steps } from './admission/turns.ts';

/** Number of characters to parse between yields. */
export const STEP_CHARS = 16_384;
/** Number of characters to scan between yields while looking for the end of a string. */
export const SCANNED_CHARS = 16 * STEP_CHARS;
/** A field or array element costs about as much as reading this many characters. */
const MEMBER_COST_CHARS = 32;
/** Unescaping a short string costs about as much as reading this many characters. */
const UNESCAPE_COST_CHARS = 64;

const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const LETTER_U = 0x75;
const SPACES = /[ \t\n\r]*/y;
/** Matches a run of ASCII string characters that need no unescaping. */
const PLAIN = /[\x20\x21\x23-\x5b\x5d-\x7f]*/y;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

export abstract class JsonTokenizer {
  /** The source text of the most recently parsed number, before any rounding. */
  lastNumber = '';
  readonly #text: string;
  #at = 0;
  #pauseAt = STEP_CHARS;

  constructor(text: string) {
    this.#text = text;
  }

  /** Throws the port's error for invalid JSON. */
  protected abstract refuse(problem: string): never;

  protected get offset(): number {
    return this.#at;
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
    if (!this.isAtEnd) this.refuse('there is more text after the value');
  }

  /** Consumes this token if it comes next, and returns whether it did. */
  takes(token: string): boolean {
    this.#skipSpaces();
    if (!this.#text.startsWith(token, this.#at)) return false;
    this.#at += token.length;
    return true;
  }

  /** After a field or element, consumes a comma (returns true) or the closing bracket (false). */
  hasMore(bracket: '}' | ']'): boolean {
    this.#pauseAt -= MEMBER_COST_CHARS;
    if (this.takes(',')) return true;
    return this.takes(bracket) ? false : this.refuse('a comma is missing');
  }

  /** Returns the first character of the next token without consuming it. */
  protected peek(): string {
    this.#skipSpaces();
    return this.#text.charAt(this.#at);
  }

  protected colon(): void {
    if (!this.takes(':')) this.refuse('a colon is missing');
  }

  protected literal(): number | boolean | null {
    if (this.takes('true')) return true;
    if (this.takes('false')) return false;
    if (this.takes('null')) return null;
    const from = this.#at;
    this.#at = this.#endOfMatch(NUMBER, from);
    if (this.#at === from) this.refuse('a value is expected');
    this.lastNumber = this.#text.slice(from, this.#at);
    return Number(this.lastNumber);
  }

  /** Reads a string of ASCII without escapes. Leaves any other string for `slicedString`. */
  protected plainString(): string | undefined {
    if (this.peek() !== '"') this.refuse('a string is expected');
    const from = this.#at + 1;
    const end = this.#endOfMatch(PLAIN, from);
    if (this.#text.charCodeAt(end) !== QUOTE) return undefined;
    this.#at = end + 1;
    return this.#text.slice(from, end);
  }

  /** Reads a string by passing its source to `decode`, in pieces that never split an escape. */
  protected *slicedString(decode: (piece: string, isLast: boolean) => string): Steps<string> {
    const [text, quote] = [this.#text, this.#at];
    const end = endOfPlainString(text, quote) ?? (yield* endOfString(text, quote));
    if (end >= text.length) this.refuse('a string is expected');
    this.#at = end + 1;
    this.#pauseAt -= UNESCAPE_COST_CHARS;
    for (let string = '', from = quote + 1; ;) {
      const to = endOfPiece(text, from, end);
      string += decode(text.slice(from, to), to === end);
      if (to === end) return string;
      from = to;
      yield;
    }
  }

  protected unescape(piece: string): string {
    const text = parsed(`"${piece}"`);
    if (typeof text === 'string') return text;
    return this.refuse('a string contains a control character or an invalid escape');
  }

  #skipSpaces(): void {
    if (this.#text.charCodeAt(this.#at) <= SPACE) this.#at = this.#endOfMatch(SPACES, this.#at);
  }

  #endOfMatch(pattern: RegExp, from: number): number {
    pattern.lastIndex = from;
    return pattern.test(this.#text) ? pattern.lastIndex : from;
  }
}

function endOfPiece(text: string, from: number, end: number): number {
  if (end - from <= STEP_CHARS) return end;
  let at = from;
  while (at < from + STEP_CHARS) {
    if (text.charCodeAt(at) !== BACKSLASH) at += 1;
    else at += text.charCodeAt(at + 1) === LETTER_U ? 6 : 2;
  }
  return Math.min(at, end);
}

/**
 * Returns the index of the closing quote of the string at `from`, or the input's length if there is
 * none. Returns `undefined` if the next quote may be escaped.
 */
export function endOfPlainString(text: string, from: number): number | undefined {
  const quote = text.indexOf('"', from + 1);
  if (quote === -1) return text.length;
  return text.charCodeAt(quote - 1) === BACKSLASH ? undefined : quote;
}

/** Like `endOfPlainString`, but handles escaped quotes, and yields during long strings. */
export function* endOfString(text: string, from: number): Steps<number> {
  for (let at = from + 1; ;) {
    const until = Math.min(at + SCANNED_CHARS, text.length);
    at = quoteBefore(text, at, until);
    if (at < until || until === text.length) return Math.min(at, text.length);
    yield;
  }
}

/** The index of the next unescaped quote before `until`, or else the index at which to resume. */
function quoteBefore(text: string, from: number, until: number): number {
  let at = from;
  while (at < until && text.charCodeAt(at) !== QUOTE)
    at += text.charCodeAt(at) === BACKSLASH ? 2 : 1;
  return at;
}

/** Like JSON.parse, but returns `undefined` for invalid JSON. */
export function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
