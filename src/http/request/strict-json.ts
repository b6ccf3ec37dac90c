/**
 * A strict JSON parser for request bodies. Unlike JSON.parse, it refuses repeated fields, half
 * surrogate pairs, whole numbers that are too large to be exact, and text that is too deep or has
 * too many fields.
 *
 * JSON.parse makes the value, several times as fast as code of our own could. What it does not
 * check is checked by counting. If the counts do not rule out that something is wrong, `JsonChecker`
 * reads the text token by token, and says what it is.
 */
import { isUtf8 } from 'node:buffer';
import type { Steps } from '../../api/turns.ts';
import { runToEnd } from '../../kv/pausable.ts';
import { Problem } from '../problem.ts';
import { quoteName } from './quoting.ts';

export interface JsonLimits {
  readonly jsonDepth: number;
  readonly jsonMembers: number;
}

/** No request has so many. JSON.parse takes long for each name that it has not seen. */
const MAX_DIFFERENT_NAMES = 1000;

const SPACE = /[ \t\n\r]*/y;
/** Finds the end of a string. JSON.parse then checks what is inside. */
const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/sy;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const WORD = /true|false|null/y;
const LONE_SURROGATE = /\p{Surrogate}/u;
/** UTF-8 has no surrogates, so they can only come from such an escape. */
const SURROGATE_ESCAPE = /\\u[dD][89a-fA-F]/;

/** Returns what JSON.parse does, or throws a problem. `__proto__` is a field like any other. */
export function parseJson(bytes: Uint8Array, limits: JsonLimits): unknown {
  return runToEnd(parseJsonInSteps(bytes, limits));
}

/** Each step goes through the text once. */
export function* parseJsonInSteps(bytes: Uint8Array, limits: JsonLimits): Steps<unknown> {
  if (!isUtf8(bytes)) throw invalidJson('the body is not UTF-8');
  if (bytes.length === 0) throw invalidJson('the body is empty: send JSON');
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8');
  yield;
  const names = countNames(text, limits);
  yield;
  const value = names === undefined ? undefined : parsed(text);
  yield;
  const isStrict =
    value !== undefined && countFields(value) === names && !SURROGATE_ESCAPE.test(text);
  if (isStrict) return value;
  yield;
  try {
    new JsonChecker(text, limits).check();
  } catch (error) {
    if (error instanceof MalformedJson)
      throw invalidJson(`the body is not valid JSON: ${error.message}`);
    throw error;
  }
  yield;
  return value ?? JSON.parse(text);
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
/** The pattern is much faster on a long run, but slower on a short one, so it is only tried at times. */
const RUN = /[^",:[\]{}]+/y;
const RUN_CHARS = 256;

/**
 * The number of fields in all objects, counted before anything is made of the text. `undefined` if
 * the text may be beyond the limits.
 */
function countNames(text: string, { jsonDepth, jsonMembers }: JsonLimits): number | undefined {
  let names = 0;
  let depth = 0;
  /** At least the number of fields and elements. */
  let parts = 0;
  let [start, end] = [0, 0];
  const different = new Set<string>();
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) {
      start = at;
      at = end = endOfString(text, at);
    } else if (code === COLON) {
      names += 1;
      if (names > MAX_DIFFERENT_NAMES) different.add(text.slice(start, end));
      if (different.size > MAX_DIFFERENT_NAMES) return undefined;
    } else if (code === COMMA) {
      parts += 1;
    } else if (code === OPEN_BRACE || code === OPEN_BRACKET) {
      parts += 1;
      depth += 1;
    } else if (code === CLOSE_BRACE || code === CLOSE_BRACKET) {
      depth -= 1;
    } else if (at % RUN_CHARS === 0) {
      at = endOfRun(text, at);
    }
    if (depth < 0 || depth > jsonDepth || Math.max(names, parts) > jsonMembers) return undefined;
  }
  return names;
}

/** The last of the spaces, digits or letters that start at `from`. */
function endOfRun(text: string, from: number): number {
  RUN.lastIndex = from;
  RUN.test(text);
  return RUN.lastIndex - 1;
}

/** Where the string that starts at `from` has its last quote, or the end of the text. */
function endOfString(text: string, from: number): number {
  const quote = text.indexOf('"', from + 1);
  if (quote === -1) return text.length;
  if (text.charCodeAt(quote - 1) !== BACKSLASH) return quote;
  for (let at = from + 1; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) return at;
    if (code === BACKSLASH) at += 1;
  }
  return text.length;
}

/** The number of fields in all objects. `NaN` if a number is not exact. */
function countFields(value: unknown): number {
  if (typeof value === 'number') return isExact(value) ? 0 : Number.NaN;
  if (typeof value !== 'object' || value === null) return 0;
  const fields: readonly unknown[] = Object.values(value);
  let count = Array.isArray(value) ? 0 : fields.length;
  for (const field of fields) count += countFields(field);
  return count;
}

function isExact(value: number): boolean {
  return Number.isFinite(value) && (!Number.isInteger(value) || Number.isSafeInteger(value));
}

/** `undefined` if the text is not JSON. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

export function invalidJson(detail: string): Problem {
  return new Problem('invalid_json', detail);
}

const NUMBER_CHARS = 24;

function shortOf(token: string): string {
  return token.length > NUMBER_CHARS ? `${token.slice(0, NUMBER_CHARS)}...` : token;
}

class MalformedJson extends Error {}

/** Reads JSON token by token, to find out what is wrong with it. */
class JsonChecker {
  readonly #text: string;
  readonly #limits: JsonLimits;
  readonly #names = new Set<string>();
  #at = 0;
  #fields = 0;

  constructor(text: string, limits: JsonLimits) {
    this.#text = text;
    this.#limits = limits;
  }

  /** Throws a `MalformedJson`. */
  check(): void {
    this.#readValue(0);
    this.#skipSpace();
    if (this.#at !== this.#text.length) this.#refuse('there is more text after the value');
  }

  #readValue(depth: number): void {
    this.#skipSpace();
    switch (this.#text.charAt(this.#at)) {
      case '{':
        this.#readObject(depth + 1);
        break;
      case '[':
        this.#readArray(depth + 1);
        break;
      case '"':
        this.#readString();
        break;
      case 't':
      case 'f':
      case 'n':
        this.#read(WORD, 'a value is expected');
        break;
      default:
        this.#readNumber();
    }
  }

  #readObject(depth: number): void {
    this.#enter(depth);
    const names = new Set<string>();
    if (this.#takes('}')) return;
    for (;;) {
      this.#skipSpace();
      const name = this.#readString();
      if (names.has(name)) this.#refuse(`the field ${quoteName(name)} appears twice`);
      names.add(name);
      if (this.#names.add(name).size > MAX_DIFFERENT_NAMES) {
        this.#refuse(`it has more than ${MAX_DIFFERENT_NAMES} different names of fields`);
      }
      if (!this.#takes(':')) this.#refuse('a colon is missing');
      this.#count();
      this.#readValue(depth);
      if (this.#takes('}')) return;
      if (!this.#takes(',')) this.#refuse('a comma is missing');
    }
  }

  #readArray(depth: number): void {
    this.#enter(depth);
    if (this.#takes(']')) return;
    for (;;) {
      this.#count();
      this.#readValue(depth);
      if (this.#takes(']')) return;
      if (!this.#takes(',')) this.#refuse('a comma is missing');
    }
  }

  #readString(): string {
    const text = parsed(this.#read(STRING, 'a string is expected'));
    if (typeof text !== 'string')
      return this.#refuse('a string contains a control character or an invalid escape');
    if (LONE_SURROGATE.test(text)) this.#refuse('a string contains half of a surrogate pair');
    return text;
  }

  #readNumber(): void {
    const token = this.#read(NUMBER, 'a value is expected');
    const value = Number(token);
    if (!Number.isFinite(value)) this.#refuse(`the number ${shortOf(token)} is too large`);
    if (Number.isInteger(value) && !Number.isSafeInteger(value)) {
      this.#refuse(`the number ${shortOf(token)} is too large to be exact: it must be below 2^53`);
    }
  }

  #enter(depth: number): void {
    if (depth > this.#limits.jsonDepth) {
      this.#refuse(`it is nested deeper than ${this.#limits.jsonDepth} levels (\`jsonDepth\`)`);
    }
    this.#at += 1;
  }

  #count(): void {
    this.#fields += 1;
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
