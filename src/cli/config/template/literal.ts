/**
 * A boolean, number, null, list or `{}` in a template. Conditions, loops and `json` see its type. All else
 * sees its text, so `1.10` and long numbers are written as they are stored.
 */
import { randomUUID } from 'node:crypto';
import { type Comparable, Drop, toValue, toValueSync } from 'liquidjs';
import { MAX_DEPTH } from '../file-limits.ts';

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*|[[\]{}]/g;
export const NUMBER = /^[+-]?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
export const INTEGER = /^[+-]?\d{1,1000}$/;

/** A template can read every property of a `Drop`, so the fields are private. */
export class Literal extends Drop implements Comparable {
  readonly #text: string;
  readonly #json: string;
  #parsed: unknown;

  constructor(text: string, json: string) {
    super();
    this.#text = text;
    this.#json = json;
  }

  get #hasItems(): boolean {
    return this.#json.startsWith('[') || this.#json.startsWith('{');
  }

  /** The JSON of a boolean, a number or null. */
  static scalarJson(value: unknown): string | undefined {
    return value instanceof Literal && !value.#hasItems ? value.#json : undefined;
  }

  /** What `if` and `for` see. Any text is true for them. */
  override valueOf(): unknown {
    if (this.#json === 'null') return null;
    if (this.#hasItems) return (this.#parsed ??= parseJson(this.#json));
    return this.#json !== 'false' && this.#text;
  }

  /** What has the properties, such as `size`. */
  toLiquid(): unknown {
    return this.#hasItems ? this.valueOf() : this.#text;
  }

  [Symbol.toPrimitive](): string {
    return this.#text;
  }

  toJSON(): string {
    return this.#text;
  }

  /** `8080` equals both `8080` and `"8080"`. */
  equals(other: unknown): boolean {
    if (typeof other === 'string') return other === this.#text;
    if (other instanceof Literal) return other.#json === this.#json || this.#order(other) === 0;
    if (typeof other === 'number') return this.#order(other) === 0;
    // `nil`, `empty` and `blank`. Liquid takes `false` for blank, which would drop a setting.
    if (other instanceof Drop && typeof other['equals'] === 'function')
      return this.#json !== 'false' && toValueSync(other['equals'](this.valueOf())) === true;
    const own = this.#hasItems ? JSON.stringify(this.valueOf()) : this.#json;
    return own === JSON.stringify(other ?? null);
  }

  gt(other: unknown): boolean {
    return this.#order(other) > 0;
  }

  geq(other: unknown): boolean {
    return this.#order(other) >= 0;
  }

  lt(other: unknown): boolean {
    return this.#order(other) < 0;
  }

  leq(other: unknown): boolean {
    return this.#order(other) <= 0;
  }

  /** By size if both are numbers, and else by text. NaN if they have no order. */
  #order(other: unknown): number {
    const theirs = other instanceof Literal ? other.#json : other;
    if (typeof theirs === 'number') return orderOfFloats(Number(this.#json), theirs);
    if (typeof theirs !== 'string') return Number.NaN;
    if (INTEGER.test(this.#json) && INTEGER.test(theirs))
      return signOf(BigInt(this.#json), BigInt(theirs));
    if (NUMBER.test(this.#json) && NUMBER.test(theirs))
      return orderOfFloats(Number(this.#json), Number(theirs));
    return signOf(this.#text, String(other));
  }
}

/** Throws for a number that may have been rounded to another integer. */
export function exact<Value>(value: Value): Value {
  if (typeof value !== 'number' || !(Math.abs(value) > Number.MAX_SAFE_INTEGER)) return value;
  throw new Error(
    `a number beyond ${Number.MAX_SAFE_INTEGER} would lose digits: write it as an integer in quotes, and use only plus, minus and times`,
  );
}

function orderOfFloats(a: number, b: number): number {
  return signOf(a === b ? exact(a) : a, b);
}

export function signOf<Value>(a: Value, b: Value): number {
  if (a === b) return 0;
  if (a < b) return -1;
  return a > b ? 1 : Number.NaN;
}

/** Replaces a literal by its text, also in a list. */
export function asText(value: unknown): unknown {
  if (value instanceof Literal) return String(value);
  return Array.isArray(value) ? value.map(asText) : value;
}

/** A number that JavaScript would write differently, or calculate wrongly, becomes a `Literal`. */
export function parseJson(text: string): unknown {
  let [depth, mark] = [0, ''];
  const parsed = parsedOrRefused(text);
  const marked = text.replaceAll(JSON_TOKEN, (token) => {
    if (token === '[' || token === '{') depth += 1;
    else if (token === ']' || token === '}') depth -= 1;
    else if (!token.startsWith('"') && !isPlainNumber(token))
      return `"${(mark ||= randomUUID())}${token}"`;
    if (depth <= MAX_DEPTH) return token;
    throw new Error(`the value is nested more than ${MAX_DEPTH} levels deep`);
  });
  if (mark === '') return parsed;
  // `uniq` and `group_by` tell values apart by their identity.
  const numbers = new Map<string, Literal>();
  return JSON.parse(marked, (_, value: unknown) => {
    if (typeof value !== 'string' || !value.startsWith(mark)) return value;
    const digits = value.slice(mark.length);
    if (!numbers.has(digits)) numbers.set(digits, new Literal(digits, digits));
    return numbers.get(digits);
  });
}

function isPlainNumber(token: string): boolean {
  return `${Number(token)}` === token && Math.abs(Number(token)) <= Number.MAX_SAFE_INTEGER;
}

/** The parser's own message could quote a secret. */
function parsedOrRefused(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error('the value is not JSON');
  }
}

/** Like `JSON.stringify`, but keeps the digits of literals. `onValue` gets the length so far. */
export function jsonOf(whole: unknown, space: unknown, onValue: (length: number) => void): string {
  const gap = /\n(.*)0/s.exec(JSON.stringify([0], null, indentOf(space)))?.[1];
  let text = '';
  const write = (given: unknown, indent: string): void => {
    onValue(text.length);
    const value: unknown = toValue(given);
    const scalar = Literal.scalarJson(given);
    if (scalar !== undefined || typeof value !== 'object' || value === null) {
      text += scalar ?? JSON.stringify(value) ?? 'null';
      return;
    }
    const [isList, inner] = [Array.isArray(value), indent + (gap ?? '')];
    let comma = '';
    text += isList ? '[' : '{';
    for (const [name, one] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
      text += comma + inner;
      if (!isList) text += `${JSON.stringify(name)}:${gap === undefined ? '' : ' '}`;
      write(one, inner);
      comma = ',';
    }
    text += `${comma && indent}${isList ? ']' : '}'}`;
  };
  write(whole, gap === undefined ? '' : '\n');
  return text;
}

function indentOf(space: unknown): string | number {
  return typeof space === 'string' ? space : Number(space);
}
