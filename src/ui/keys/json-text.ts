/**
 * Validates and formats JSON as text. `JSON.parse` would round big numbers, reorder and merge keys,
 * and rewrite escapes. Browsers also differ in how they report an error's position.
 */
import { createScanner, type JSONVisitor, visit } from 'jsonc-parser';

export type Expected =
  | 'value'
  | 'name'
  | 'colon'
  | 'restOfObject'
  | 'restOfArray'
  | 'end'
  | 'quote'
  | 'escape';

export interface JsonProblem {
  readonly expected: Expected;
  /** Offset of the error in the input. */
  readonly at: number;
  /** 1-based line and column of the error. */
  readonly line: number;
  readonly column: number;
}

/** Matches a JSON string up to its closing quote or its first invalid character. */
const OPEN_STRING = /^"(?:[ !#-[\]-\uffff]+|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*/;
/** Matches a likely start of JSON, but not `{{template}}`, `[section]` or `[2025-01-01] text`. */
const JSON_START =
  /^\s*(?:\{(?![{%])|\[\s*(?:[{"\]]|\[(?![a-z])|$|(?:-?[\d.]+|true|false|null)\s*,))/;
/** The content types that clients send by default, and that of a number, a null or a list. */
const VAGUE_TYPE =
  /^(?:text\/plain|application\/(?:octet-stream|x-www-form-urlencoded|vnd\.synod\.literal))\s*(?:;|$)/i;
/** Maximum nesting to search for an error, because jsonc-parser is recursive. */
const MAX_DEPTH = 1000;
const INDENT = '  ';
/** Maximum length of formatted JSON, which grows quadratically with nesting depth. */
const FORMATTED_CHARACTERS = 4_194_304;

export function isJsonType(contentType: string): boolean {
  return /^[^;]*[/+]json\s*(?:;|$)/i.test(contentType);
}

/** Guesses whether a value is JSON from its content type or, if that is generic, its start. */
export function isMeantAsJson(text: string, contentType: string): boolean {
  return isJsonType(contentType) || (VAGUE_TYPE.test(contentType) && JSON_START.test(text));
}

export function jsonProblem(text: string): JsonProblem | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch {
    return firstProblem(text);
  }
}

/** Pretty-prints JSON, changing only whitespace. Returns `undefined` if invalid or too long. */
export function formatJson(text: string): string | undefined {
  if (jsonProblem(text) !== undefined) return undefined;
  const scanner = createScanner(text, true);
  let [formatted, depth, before] = ['', 0, ''];
  for (scanner.scan(); scanner.getTokenOffset() < text.length; scanner.scan()) {
    const token = text.slice(scanner.getTokenOffset(), scanner.getPosition());
    const [wasOpened, isClosed] = [
      before === '{' || before === '[',
      token === '}' || token === ']',
    ];
    depth += Number(wasOpened) - Number(isClosed);
    if (wasOpened !== isClosed || before === ',') formatted += `\n${INDENT.repeat(depth)}`;
    formatted += token === ':' ? ': ' : token;
    before = token;
    if (formatted.length > FORMATTED_CHARACTERS) return undefined;
  }
  return text.endsWith('\n') ? `${formatted}\n` : formatted;
}

/** Locates the first syntax error in invalid JSON. Stops where nesting exceeds `MAX_DEPTH`. */
function firstProblem(text: string): JsonProblem {
  const open: Expected[] = [];
  let expected: Expected = 'value';
  let problem: JsonProblem | undefined;
  const stop = (at: number): never => {
    problem = problemInToken(text, at, expected);
    // Throwing is the only way to stop jsonc-parser.
    throw new SyntaxError('invalid JSON');
  };
  const begin = (first: Expected, rest: Expected) => (at: number) => {
    expected = open.push(rest) > MAX_DEPTH ? stop(at) : first;
  };
  const close = (at: number): void => {
    open.pop();
    expected = at === text.length ? stop(at) : (open.at(-1) ?? 'end');
  };
  const visitor: JSONVisitor = {
    onObjectBegin: begin('name', 'restOfObject'),
    onArrayBegin: begin('value', 'restOfArray'),
    onObjectEnd: close,
    onArrayEnd: close,
    onObjectProperty: () => void (expected = 'colon'),
    onSeparator: () => void (expected = expected === 'restOfObject' ? 'name' : 'value'),
    onLiteralValue(value, at, length) {
      const isBadNumber = typeof value === 'number' && /\w/.test(text.charAt(at + length));
      expected = isBadNumber ? stop(at) : (open.at(-1) ?? 'end');
    },
    onError(_code, at) {
      // jsonc-parser reads `true;` as one unknown token, but the mistake comes after the keyword.
      const word = expected === 'value' ? /^(?:true|false|null)\b/.exec(text.slice(at)) : null;
      if (word !== null) expected = open.at(-1) ?? 'end';
      stop(at + (word?.[0].length ?? 0));
    },
  };
  try {
    visit(text, visitor, { disallowComments: true });
  } catch (error) {
    if (problem === undefined) throw error;
  }
  return problem ?? problemAt(text, 0, 'value');
}

/** Narrows an error in a string to the offending character. jsonc-parser reports whole tokens. */
function problemInToken(text: string, at: number, expected: Expected): JsonProblem {
  if (at === text.length) return problemAt(text, text.trimEnd().length, expected);
  const end = at + (OPEN_STRING.exec(text.slice(at))?.[0].length ?? 0);
  if (end === at || text[end] === '"') return problemAt(text, at, expected);
  return problemAt(text, end, text[end] === '\\' ? 'escape' : 'quote');
}

function problemAt(text: string, at: number, expected: Expected): JsonProblem {
  const lines = text.slice(0, at).split('\n');
  return { expected, at, line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1 };
}
