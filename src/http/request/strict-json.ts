/**
 * A strict JSON parser for request bodies. Unlike JSON.parse, it rejects duplicate fields, lone
 * surrogates, integers too large to be exact, and input that is too deep or has too many fields.
 *
 * The fast path uses JSON.parse, which is several times faster than our own parser, and makes the
 * extra checks by counting fields. If the counts are inconclusive, or JSON.parse would block for
 * too long, it falls back to `readJsonTokens`.
 */
import { isUtf8 } from 'node:buffer';
import { endOfPlainString, endOfString, parsed, SCANNED_CHARS } from '../../api/json-tokenizer.ts';
import type { Steps } from '../../api/admission/turns.ts';
import { runToEnd } from '../../kv/pausable.ts';
import { Problem } from '../problem.ts';
import {
  type JsonLimits,
  MalformedJson,
  MAX_DIFFERENT_NAMES,
  readJsonTokens,
} from './json-reader.ts';

/** Input with more escape sequences avoids JSON.parse: a million would stall the event loop. */
const MAX_ESCAPES = 250_000;
/** Matches an escaped surrogate, the only way that valid UTF-8 input can produce a lone one. */
const SURROGATE_ESCAPE = /\\u[dD][89a-fA-F]/;

/** Drops a byte order mark, which RFC 8259 lets a parser ignore. */
const UTF8 = new TextDecoder();

/** Parses a JSON request body, or throws a `Problem`. Treats `__proto__` as an ordinary field. */
export function parseJson(bytes: Uint8Array, limits: JsonLimits): unknown {
  return runToEnd(parseJsonInSteps(bytes, limits));
}

/** Like `parseJson`, but yields between passes over the input. */
export function* parseJsonInSteps(bytes: Uint8Array, limits: JsonLimits): Steps<unknown> {
  if (!isUtf8(bytes)) throw invalidJson('the body is not UTF-8');
  if (bytes.length === 0) throw invalidJson('the body is empty: send JSON');
  const text = UTF8.decode(bytes);
  yield;
  const names = yield* countNames(text, limits);
  yield;
  const value = names === undefined || hasManyEscapes(text) ? undefined : parsed(text);
  yield;
  const isStrict =
    value !== undefined && countFields(value) === names && !SURROGATE_ESCAPE.test(text);
  if (isStrict) return value;
  yield;
  try {
    return yield* readJsonTokens(text, limits);
  } catch (error) {
    if (error instanceof MalformedJson)
      throw invalidJson(`the body is not valid JSON: ${error.message}`);
    throw error;
  }
}

function hasManyEscapes(text: string): boolean {
  if (text.length <= 2 * MAX_ESCAPES) return false;
  let escapes = 0;
  for (let at = text.indexOf('\\'); at !== -1; at = text.indexOf('\\', at + 2)) {
    escapes += 1;
    if (escapes > MAX_ESCAPES) return true;
  }
  return false;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
/** Input with more characters outside strings avoids JSON.parse: a million digits stall it. */
const MAX_COUNTED_CHARS = 100_000;
/** Characters to scan between yields when counting JSON fields. A whole string counts as one. */
const COUNTED_IN_STEP = 16_384;

/**
 * Counts the fields of all objects without parsing the JSON. Returns `undefined` if the input may
 * exceed the limits, or takes too long to count.
 */
function* countNames(
  text: string,
  { jsonDepth, jsonMembers }: JsonLimits,
): Steps<number | undefined> {
  let names = 0;
  let depth = 0;
  /** An upper bound on the number of fields and elements. */
  let parts = 0;
  let [start, end] = [0, 0];
  const different = new Set<string>();
  for (let at = 0, counted = 0; at < text.length; at += 1, counted += 1) {
    if (counted > MAX_COUNTED_CHARS) return undefined;
    if ((counted + 1) % COUNTED_IN_STEP === 0) yield;
    const code = text.charCodeAt(at);
    if (code === QUOTE) {
      start = at;
      at = end = endOfPlainString(text, at) ?? (yield* endOfString(text, at));
      if (Math.floor(start / SCANNED_CHARS) < Math.floor(end / SCANNED_CHARS)) yield;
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
    }
    if (depth < 0 || depth > jsonDepth || Math.max(names, parts) > jsonMembers) return undefined;
  }
  return names;
}

/** Counts the object fields in parsed JSON, recursively. Returns `NaN` if a number is inexact. */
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

export function invalidJson(detail: string): Problem {
  return new Problem('invalid_json', detail);
}
