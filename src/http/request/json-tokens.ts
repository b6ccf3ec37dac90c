/** An incremental JSON parser that yields periodically and reports precise syntax errors. */
import type { Steps } from '../../api/turns.ts';
import { quoteName } from './quoting.ts';

export interface JsonLimits {
  readonly jsonDepth: number;
  readonly jsonMembers: number;
}

/**
 * Maximum distinct field names in a JSON body. Each new name slows JSON.parse down, and no valid
 * request needs more.
 */
export const MAX_DIFFERENT_NAMES = 1000;

/** Number of characters to parse between yields. */
const STEP_CHARS = 16_384;
/** The cost of parsing one object field or array element, measured in characters of input. */
const CHARS_OF_MEMBER = 32;
/** Number of characters to scan between yields while looking for the end of a string. */
export const SCANNED_CHARS = 16 * STEP_CHARS;

const SPACE = /[ \t\n\r]*/y;
/** Matches a chunk of a string without splitting an escape. JSON.parse validates the chunk. */
const PIECE = /(?:[^\\]|\\u.{4}|\\.){1,8192}/gs;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const WORD = /true|false|null/y;
const LONE_SURROGATE = /\p{Surrogate}/u;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const NUMBER_CHARS = 24;

export class MalformedJson extends Error {}

/** Parses JSON incrementally, with the same result as JSON.parse. Throws `MalformedJson`. */
export function readJsonTokens(text: string, limits: JsonLimits): Steps<unknown> {
  return new JsonReader(text, limits).read();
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

function shortOf(token: string): string {
  return token.length > NUMBER_CHARS ? `${token.slice(0, NUMBER_CHARS)}...` : token;
}

class JsonReader {
  readonly #text: string;
  readonly #limits: JsonLimits;
  readonly #names = new Set<string>();
  #at = 0;
  #pauseAt = STEP_CHARS;
  #fields = 0;

  constructor(text: string, limits: JsonLimits) {
    this.#text = text;
    this.#limits = limits;
  }

  *read(): Steps<unknown> {
    const value = yield* this.#readValue(0);
    this.#skipSpace();
    if (this.#at !== this.#text.length) this.#refuse('there is more text after the value');
    return value;
  }

  *#readValue(depth: number): Steps<unknown> {
    this.#skipSpace();
    if (this.#at >= this.#pauseAt) {
      this.#pauseAt = this.#at + STEP_CHARS;
      yield;
    }
    switch (this.#text.charAt(this.#at)) {
      case '{':
        return yield* this.#readObject(depth + 1);
      case '[':
        return yield* this.#readArray(depth + 1);
      case '"':
        return yield* this.#readString();
      case 't':
      case 'f':
      case 'n':
        return parsed(this.#read(WORD, 'a value is expected'));
      default:
        return yield* this.#readNumber();
    }
  }

  *#readObject(depth: number): Steps<object> {
    this.#enter(depth);
    const fields = new Map<string, unknown>();
    if (this.#takes('}')) return {};
    for (;;) {
      this.#skipSpace();
      const name = yield* this.#readString();
      if (fields.has(name)) this.#refuse(`the field ${quoteName(name)} appears twice`);
      if (this.#names.add(name).size > MAX_DIFFERENT_NAMES) {
        this.#refuse(`it has more than ${MAX_DIFFERENT_NAMES} different names of fields`);
      }
      if (!this.#takes(':')) this.#refuse('a colon is missing');
      this.#count();
      fields.set(name, yield* this.#readValue(depth));
      if (this.#takes('}')) return Object.fromEntries(fields);
      if (!this.#takes(',')) this.#refuse('a comma is missing');
    }
  }

  *#readArray(depth: number): Steps<unknown[]> {
    this.#enter(depth);
    const elements: unknown[] = [];
    if (this.#takes(']')) return elements;
    for (;;) {
      this.#count();
      elements.push(yield* this.#readValue(depth));
      if (this.#takes(']')) return elements;
      if (!this.#takes(',')) this.#refuse('a comma is missing');
    }
  }

  *#readString(): Steps<string> {
    const from = this.#at;
    if (this.#text.charCodeAt(from) !== QUOTE) this.#refuse('a string is expected');
    const end = endOfPlainString(this.#text, from) ?? (yield* endOfString(this.#text, from));
    if (end >= this.#text.length) this.#refuse('a string is expected');
    this.#at = end + 1;
    const escaped = this.#text.slice(from + 1, end);
    let text = '';
    if (escaped.length <= STEP_CHARS) text = this.#unescape(escaped);
    else {
      for (const [piece] of escaped.matchAll(PIECE)) {
        text += this.#unescape(piece);
        yield;
      }
    }
    if (LONE_SURROGATE.test(text)) this.#refuse('a string contains half of a surrogate pair');
    return text;
  }

  #unescape(piece: string): string {
    const text = parsed(`"${piece}"`);
    if (typeof text === 'string') return text;
    return this.#refuse('a string contains a control character or an invalid escape');
  }

  *#readNumber(): Steps<number> {
    const token = this.#read(NUMBER, 'a value is expected');
    if (token.length > STEP_CHARS) yield;
    const value = Number(token);
    if (!Number.isFinite(value)) this.#refuse(`the number ${shortOf(token)} is too large`);
    if (Number.isInteger(value) && !Number.isSafeInteger(value)) {
      this.#refuse(`the number ${shortOf(token)} is too large to be exact: it must be below 2^53`);
    }
    return value;
  }

  #enter(depth: number): void {
    if (depth > this.#limits.jsonDepth) {
      this.#refuse(`it is nested deeper than ${this.#limits.jsonDepth} levels (\`jsonDepth\`)`);
    }
    this.#at += 1;
  }

  #count(): void {
    this.#fields += 1;
    this.#pauseAt -= CHARS_OF_MEMBER;
    const { jsonMembers } = this.#limits;
    if (this.#fields <= jsonMembers) return;
    this.#refuse(`it has more than ${jsonMembers} fields and elements (\`jsonMembers\`)`);
  }

  #takes(character: string): boolean {
    this.#skipSpace();
    if (this.#text.charAt(this.#at) !== character) return false;
    this.#at += 1;
    return true;
  }

  #skipSpace(): void {
    SPACE.lastIndex = this.#at;
    SPACE.exec(this.#text);
    this.#at = SPACE.lastIndex;
  }

  #read(pattern: RegExp, expectation: string): string {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text);
    if (match === null) return this.#refuse(expectation);
    this.#at = pattern.lastIndex;
    return match[0];
  }

  #refuse(problem: string): never {
    throw new MalformedJson(`${problem} (at character ${this.#at})`);
  }
}
