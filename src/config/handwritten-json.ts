/**
 * Parses hand-written JSON: configuration files, lists in environment variables and flags, and the
 * CLI's input files. Errors give the line and column and suggest a fix, but never quote a value,
 * which could be a secret. Unlike `JSON.parse`, it rejects duplicate field names.
 *
 * Requests are parsed by `http/request/strict-json.ts` instead, which enforces size limits.
 */
import { type JSONVisitor, printParseErrorCode, visit } from 'jsonc-parser';

type ReadJson<T = unknown> =
  | { readonly type: 'json'; readonly value: T }
  | { readonly type: 'wrong'; readonly why: string; readonly isRepeatedName?: true };

export function readJson(text: string): ReadJson {
  return attempt(() => new JsonReader(text).readAll());
}

/**
 * Parses consecutive JSON values from a part of a file that starts at line `firstLine`. An integer
 * above 2^53 becomes a `bigint`.
 */
export function readJsonValues(text: string, firstLine: number): ReadJson<readonly unknown[]> {
  return attempt(() => [...new JsonReader(text, { firstLine, isExact: true }).readEach()]);
}

/** Returns the line number of the element at `path` within top-level JSON value number `index`. */
export function lineOfValue(text: string, index: number, path: readonly string[]): number {
  const places: number[] = [];
  let current = -1;
  const onValue = (here: readonly string[], at: number): void => {
    if (here.length === 0) current += 1;
    if (current === index && here.every((name, depth) => name === path[depth])) places.push(at);
  };
  Array.from(new JsonReader(text, { onValue }).readEach());
  return text.slice(0, places.at(-1)).split(LINE_BREAK).length;
}

function attempt<T>(read: () => T): ReadJson<T> {
  try {
    return { type: 'json', value: read() };
  } catch (error) {
    if (error instanceof RepeatedName)
      return { type: 'wrong', why: error.message, isRepeatedName: true };
    if (error instanceof WrongJson) return { type: 'wrong', why: error.message };
    throw error;
  }
}

class WrongJson extends Error {}
class RepeatedName extends Error {}

/** Thrown to stop jsonc-parser after one top-level value. It has no other way to stop early. */
const VALUE_COMPLETE = new Error('the value is complete');

const MAX_DEPTH = 32;
const SPACE = /[ \t\n\r]*/y;
const WORD = /(?:true|false|null)(?!\w)/y;
const LINE_BREAK = /\r\n|\r|\n/g;

const MISPLACED: readonly (readonly [pattern: RegExp, problem: string])[] = [
  [/\/\/|\/\*|#/y, 'JSON has no comments: remove this one'],
  [/`{3}/y, 'a Markdown code fence: remove it'],
  [/['\u2018\u2019\u201c\u201d]/y, 'strings need double quotes: "'],
  [/[^\S \t\n\r]|\u200b/y, 'an unusual space: replace it with an ordinary one'],
];
/** Common mistakes at a position where a value is expected, with their messages. */
const MISWRITTEN: readonly (readonly [pattern: RegExp, problem: string])[] = [
  ...MISPLACED,
  [/[-+.\d]/y, 'not a JSON number: write it as 5, -5 or 0.5'],
  [/\w/y, 'a string needs double quotes; only true, false and null have none'],
];

interface ReaderOptions {
  readonly firstLine?: number;
  readonly isExact?: boolean;
  readonly onValue?: (path: readonly string[], at: number) => void;
}

/** An object or array whose closing bracket has not been read yet. */
interface Container {
  readonly at: number;
  readonly close: '}' | ']';
  /** The offset of each field name. */
  readonly names: Map<string, number>;
  readonly entries: [name: string, value: unknown][];
  /** The name of the current field. Arrays have none. */
  name?: string;
}

/** Builds values from jsonc-parser's events, and turns its first error into a hint. */
class JsonReader {
  readonly #text: string;
  readonly #options: ReaderOptions;
  readonly #open: Container[] = [];
  #expected: 'member' | 'colon' | 'value' | 'comma' = 'value';
  #result: { readonly value?: unknown; readonly end: number } = { end: 0 };

  constructor(text: string, options: ReaderOptions = {}) {
    this.#text = text;
    this.#options = options;
  }

  *readEach(): Generator {
    while (this.#next < this.#text.length) yield this.#readValue(this.#next);
  }

  readAll(): unknown {
    if (this.#next === this.#text.length) this.#refuse('there is no value', this.#next);
    const value = this.#readValue(0);
    if (this.#next === this.#text.length) return value;
    return this.#hint(MISPLACED, 'there is more text after the end of the value', this.#next);
  }

  /** The offset of the next top-level value. */
  get #next(): number {
    return this.#result.end + (matchAt(SPACE, this.#text, this.#result.end)?.length ?? 0);
  }

  get #path(): readonly string[] {
    return this.#open.map(({ entries, name }) => name ?? String(entries.length));
  }

  #readValue(from: number): unknown {
    const visitor: JSONVisitor = {
      onObjectBegin: (at) => this.#begin(from + at, '}'),
      onArrayBegin: (at) => this.#begin(from + at, ']'),
      onObjectEnd: (at) => this.#close(from + at),
      onArrayEnd: (at) => this.#close(from + at),
      onObjectProperty: (name, at) => this.#name(name, from + at),
      onSeparator: (separator) => void (this.#expected = separator === ':' ? 'value' : 'member'),
      onLiteralValue: (value, at, length) => this.#literal(value, from + at, from + at + length),
      onError: (code, at) => this.#explain(printParseErrorCode(code), from + at),
    };
    try {
      this.#expected = 'value';
      visit(this.#text.slice(from), visitor, { disallowComments: true });
    } catch (error) {
      if (error !== VALUE_COMPLETE) throw error;
    }
    return this.#result.value;
  }

  #begin(at: number, close?: '}' | ']'): void {
    // jsonc-parser is recursive, so this limit also prevents a stack overflow.
    if (this.#open.length > MAX_DEPTH) this.#refuse(`more than ${MAX_DEPTH} levels deep`, at);
    this.#options.onValue?.(this.#path, at);
    if (close !== undefined) this.#open.push({ at, close, names: new Map(), entries: [] });
    this.#expected = 'member';
  }

  #name(name: string, at: number): void {
    const object = this.#open.at(-1);
    if (object === undefined) return;
    object.name = name;
    const earlier = object.names.get(name);
    if (earlier !== undefined) this.#refuseRepeated(this.#path, earlier, at);
    object.names.set(name, at);
    this.#expected = 'colon';
  }

  #literal(value: unknown, at: number, end: number): void {
    this.#begin(at);
    if (typeof value !== 'number') return this.#add(value, end);
    if (/[\w.+-]/.test(this.#text.charAt(end))) this.#hint(MISWRITTEN, 'not a JSON number', at);
    const source = this.#text.slice(at, end);
    const isLarge = !Number.isSafeInteger(value) && /^-?\d+$/.test(source);
    this.#add(isLarge && this.#options.isExact === true ? BigInt(source) : value, end);
  }

  #close(at: number): void {
    // At the end of the input, jsonc-parser closes a container before it reports the error.
    if (at === this.#text.length) return;
    const { close, entries = [] } = this.#open.pop() ?? {};
    // `Object.fromEntries` turns `__proto__` into an ordinary field.
    this.#add(close === '}' ? Object.fromEntries(entries) : entries.map(([, one]) => one), at + 1);
  }

  #add(value: unknown, end: number): void {
    this.#expected = 'comma';
    const parent = this.#open.at(-1);
    if (parent !== undefined) return void parent.entries.push([parent.name ?? '', value]);
    this.#result = { value, end };
    throw VALUE_COMPLETE;
  }

  #explain(code: ReturnType<typeof printParseErrorCode>, at: number): never {
    const parent = this.#open.at(-1);
    if (this.#expected === 'colon') this.#hint(MISPLACED, 'a colon is missing after the name', at);
    if (parent !== undefined && this.#expected !== 'value') this.#explainMember(parent, at);
    if (code === 'UnexpectedEndOfString')
      this.#refuse('a string without its closing double quote', at);
    if (this.#text[at] === '"') {
      this.#refuse(
        'a string with a tab or a single \\: write \\t for a tab, and \\\\ for each \\',
        at,
      );
    }
    const word = matchAt(WORD, this.#text, at);
    if (word === undefined) return this.#hint(MISWRITTEN, 'a value is missing', at);
    // jsonc-parser reads `true;` as one unknown token, but the mistake comes after the keyword.
    this.#literal(JSON.parse(word), at, at + word.length);
    return this.#explain(code, at + word.length);
  }

  /** Throws if the syntax error is in an object or array itself, rather than in a value inside. */
  #explainMember({ at: begin, close }: Container, at: number): void {
    const { line, column } = this.#positionOf(begin);
    const found = this.#text[at];
    if (found === undefined) {
      const open = `${this.#text[begin]} in line ${line}, column ${column}`;
      this.#refuse(`the text ends here, but a ${close} is missing for the ${open}`, at);
    } else if (this.#expected === 'comma') {
      const missing = `a comma is missing before this, or the ${close} that closes line ${line}`;
      this.#hint(MISPLACED, missing, at);
    } else if (found === close) {
      const comma = this.#text.lastIndexOf(',', at);
      this.#refuse(`a comma before the closing ${close}: remove it`, comma);
    } else if (close === '}' && found !== '"') {
      this.#hint(MISPLACED, 'a name in double quotes is missing', at);
    }
  }

  /** Throws a parse error with the hint for a known mistake at this offset, or with `fallback`. */
  #hint(mistakes: typeof MISPLACED, fallback: string, at: number): never {
    const mistake = mistakes.find(([pattern]) => matchAt(pattern, this.#text, at) !== undefined);
    return this.#refuse(mistake?.[1] ?? fallback, at);
  }

  #refuseRepeated(path: readonly string[], earlier: number, at: number): never {
    const lines = [earlier, at].map((place) => `line ${this.#positionOf(place).line}`);
    throw new RepeatedName(`${path.join('.')} is given twice, in ${lines.join(' and ')}: keep one`);
  }

  #refuse(problem: string, at: number): never {
    const { line, column } = this.#positionOf(at);
    throw new WrongJson(`is not JSON: line ${line}, column ${column}: ${problem}`);
  }

  #positionOf(at: number): { readonly line: number; readonly column: number } {
    const lines = this.#text.slice(0, at).split(LINE_BREAK);
    const { firstLine = 1 } = this.#options;
    return { line: firstLine - 1 + lines.length, column: (lines.at(-1)?.length ?? 0) + 1 };
  }
}

function matchAt(pattern: RegExp, text: string, at: number): string | undefined {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0];
}
