/**
 * Parses hand-written JSON: configuration files, lists in environment variables and flags, and the
 * CLI's input files. Errors give the line and column and suggest a fix, but never quote a value,
 * which could be a secret. Unlike `JSON.parse`, it rejects duplicate field names.
 *
 * Requests are parsed by `http/request/strict-json.ts` instead, which enforces size limits.
 */

type ReadJson<T = unknown> =
  | { readonly type: 'json'; readonly value: T }
  | { readonly type: 'wrong'; readonly why: string };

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

/** The line number of the element at `path` in the `index`th value from `readJsonValues`. */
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
    if (error instanceof WrongJson) return { type: 'wrong', why: error.message };
    throw error;
  }
}

class WrongJson extends Error {}

const MAX_DEPTH = 32;
const SPACE = /[ \t\n\r]*/y;
/** Finds a quote, line break or escape. Matching a whole long string would overflow the stack. */
const STRING_MARK = /["\n\r]|\\[^\n\r]/g;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?(?![\w.+-])/y;
const WORD = /(?:true|false|null)(?!\w)/y;
const WORDS: Readonly<Record<string, boolean | null>> = { true: true, false: false, null: null };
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

class JsonReader {
  readonly #text: string;
  readonly #options: ReaderOptions;
  #at = 0;

  constructor(text: string, options: ReaderOptions = {}) {
    this.#text = text;
    this.#options = options;
  }

  *readEach(): Generator {
    for (this.#skipSpace(); !this.#isAtEnd; this.#skipSpace()) yield this.#readValue([]);
  }

  readAll(): unknown {
    this.#skipSpace();
    if (this.#isAtEnd) return this.#refuse('there is no value');
    const value = this.#readValue([]);
    this.#skipSpace();
    if (this.#isAtEnd) return value;
    return this.#refuse(this.#found(MISPLACED) ?? 'there is more text after the end of the value');
  }

  get #isAtEnd(): boolean {
    return this.#at === this.#text.length;
  }

  #readValue(path: readonly string[]): unknown {
    this.#skipSpace();
    if (path.length > MAX_DEPTH) return this.#refuse(`more than ${MAX_DEPTH} levels deep`);
    this.#options.onValue?.(path, this.#at);
    const first = this.#text.charAt(this.#at);
    if (first === '{') return this.#readObject(path);
    if (first === '[') return this.#readList(path);
    if (first === '"') return this.#readString();
    const word = this.#match(WORD);
    if (word !== undefined) return WORDS[word];
    const number = this.#match(NUMBER);
    if (number !== undefined) {
      const isLarge = !Number.isSafeInteger(Number(number)) && /^-?\d+$/.test(number);
      return isLarge && this.#options.isExact === true ? BigInt(number) : Number(number);
    }
    return this.#refuse(this.#found(MISWRITTEN) ?? 'a value is missing');
  }

  #readObject(path: readonly string[]): unknown {
    const begin = this.#at;
    this.#at += 1;
    const places = new Map<string, number>();
    const fields: [name: string, value: unknown][] = [];
    if (this.#takes('}')) return {};
    for (;;) {
      const at = this.#at;
      const name = this.#readName(begin);
      const here = [...path, name];
      const earlier = places.get(name);
      if (earlier !== undefined) this.#refuseRepeated(here, earlier, at);
      places.set(name, at);
      if (!this.#takes(':')) {
        this.#refuse(this.#found(MISPLACED) ?? 'a colon is missing after the name');
      }
      fields.push([name, this.#readValue(here)]);
      // `Object.fromEntries` turns `__proto__` into an ordinary field.
      if (this.#endsAfterItem('}', begin)) return Object.fromEntries(fields);
    }
  }

  #readName(begin: number): string {
    if (this.#isAtEnd) return this.#refuseOpen('}', begin);
    if (this.#text.charAt(this.#at) === '"') return this.#readString();
    return this.#refuse(this.#found(MISPLACED) ?? 'a name in double quotes is missing');
  }

  #readList(path: readonly string[]): unknown {
    const begin = this.#at;
    this.#at += 1;
    const items: unknown[] = [];
    if (this.#takes(']')) return items;
    for (;;) {
      if (this.#isAtEnd) return this.#refuseOpen(']', begin);
      items.push(this.#readValue([...path, String(items.length)]));
      if (this.#endsAfterItem(']', begin)) return items;
    }
  }

  /** After a field or element, consumes the closing bracket (returns true) or a comma (false). */
  #endsAfterItem(close: '}' | ']', begin: number): boolean {
    if (this.#takes(close)) return true;
    if (this.#isAtEnd) return this.#refuseOpen(close, begin);
    const comma = this.#at;
    if (!this.#takes(',')) {
      const { line } = this.#positionOf(begin);
      const missing = `a comma is missing before this, or the ${close} that closes line ${line}`;
      return this.#refuse(this.#found(MISPLACED) ?? missing);
    }
    if (this.#text.charAt(this.#at) !== close) return false;
    this.#at = comma;
    return this.#refuse(`a comma before the closing ${close}: remove it`);
  }

  #readString(): string {
    STRING_MARK.lastIndex = this.#at + 1;
    let mark = STRING_MARK.exec(this.#text)?.[0];
    while (mark?.length === 2) mark = STRING_MARK.exec(this.#text)?.[0];
    if (mark !== '"') return this.#refuse('a string without its closing double quote');
    const end = STRING_MARK.lastIndex;
    const text = parseString(this.#text.slice(this.#at, end));
    if (text !== undefined) {
      this.#at = end;
      return text;
    }
    return this.#refuse(
      'a string with a tab or a single \\: write \\t for a tab, and \\\\ for each \\',
    );
  }

  /** Describes a common mistake at the current position, if there is one. */
  #found(mistakes: typeof MISPLACED): string | undefined {
    return mistakes.find(([pattern]) => matchAt(pattern, this.#text, this.#at) !== undefined)?.[1];
  }

  #takes(character: string): boolean {
    this.#skipSpace();
    if (this.#text.charAt(this.#at) !== character) return false;
    this.#at += 1;
    this.#skipSpace();
    return true;
  }

  #skipSpace(): void {
    this.#match(SPACE);
  }

  #match(pattern: RegExp): string | undefined {
    const token = matchAt(pattern, this.#text, this.#at);
    this.#at += token?.length ?? 0;
    return token;
  }

  #refuseOpen(close: '}' | ']', begin: number): never {
    const { line, column } = this.#positionOf(begin);
    const open = close === '}' ? '{' : '[';
    return this.#refuse(
      `the text ends here, but a ${close} is missing for the ${open} in line ${line}, column ` +
        `${column}`,
    );
  }

  #refuseRepeated(path: readonly string[], earlier: number, at: number): never {
    const lines = [earlier, at].map((place) => `line ${this.#positionOf(place).line}`);
    throw new WrongJson(`${path.join('.')} is given twice, in ${lines.join(' and ')}: keep one`);
  }

  #refuse(problem: string): never {
    const { line, column } = this.#positionOf(this.#at);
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

function parseString(token: string): string | undefined {
  try {
    const text: unknown = JSON.parse(token);
    return typeof text === 'string' ? text : undefined;
  } catch {
    return undefined;
  }
}
