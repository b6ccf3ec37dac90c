/**
 * Validates and formats JSON as text. `JSON.parse` would round big numbers, reorder and merge keys,
 * and rewrite escapes. Browsers also differ in how they report an error's position.
 */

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

const SPACE = /[ \t\n\r]*/y;
/** Matches a JSON string up to its closing quote or its first invalid character. */
const OPEN_STRING = /"(?:[ !#-[\]-\uffff]+|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*/y;
const OTHER_TOKEN = /[{}[\]:,]|(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)\b/y;
/** Matches a likely start of JSON, but not `{{template}}`, `[section]` or `[2025-01-01] text`. */
const JSON_START =
  /^\s*(?:\{(?![{%])|\[\s*(?:[{"\]]|\[(?![a-z])|$|(?:-?[\d.]+|true|false|null)\s*,))/;
/** Default content types, which clients send when the user has not chosen one. */
const VAGUE_TYPE =
  /^(?:text\/plain|application\/(?:octet-stream|x-www-form-urlencoded))\s*(?:;|$)/i;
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
  return scan(text, () => undefined);
}

/** Pretty-prints JSON, changing only whitespace. Returns `undefined` if invalid or too long. */
export function formatJson(text: string): string | undefined {
  let [formatted, depth, before] = ['', 0, ''];
  const problem = scan(text, (token) => {
    if (formatted.length > FORMATTED_CHARACTERS) return;
    const [wasOpened, isClosed] = [
      before === '{' || before === '[',
      token === '}' || token === ']',
    ];
    depth += Number(wasOpened) - Number(isClosed);
    if (wasOpened !== isClosed || before === ',') formatted += `\n${INDENT.repeat(depth)}`;
    formatted += token === ':' ? ': ' : token;
    before = token;
  });
  if (problem !== undefined || formatted.length > FORMATTED_CHARACTERS) return undefined;
  return text.endsWith('\n') ? `${formatted}\n` : formatted;
}

/** Visits each JSON token in order, stopping at the first syntax error. */
function scan(text: string, visit: (token: string) => void): JsonProblem | undefined {
  const open: Expected[] = [];
  let expected: Expected = 'value';
  let [before, end] = ['', 0];
  for (;;) {
    const at = end + matchAt(SPACE, text, end).length;
    if (at === text.length) return expected === 'end' ? undefined : problemAt(text, end, expected);
    const string = matchAt(OPEN_STRING, text, at);
    const stop = at + string.length;
    if (string !== '' && text[stop] !== '"') {
      return problemAt(text, stop, text[stop] === '\\' ? 'escape' : 'quote');
    }
    const token = string === '' ? matchAt(OTHER_TOKEN, text, at) : `${string}"`;
    const isEmpty = (before === '{' && token === '}') || (before === '[' && token === ']');
    const next: Expected | undefined = isEmpty ? close(open) : after(expected, token, open);
    if (next === undefined) return problemAt(text, at, expected);
    visit(token);
    [expected, before, end] = [next, token, at + token.length];
  }
}

/** Returns what must follow `token`, or `undefined` on an error. `open` is the bracket stack. */
function after(expected: Expected, token: string, open: Expected[]): Expected | undefined {
  if (expected === 'name') return token.startsWith('"') ? 'colon' : undefined;
  if (expected === 'colon') return token === ':' ? 'value' : undefined;
  if (expected === 'restOfObject' || expected === 'restOfArray') {
    const [next, closing] =
      expected === 'restOfObject' ? (['name', '}'] as const) : (['value', ']'] as const);
    if (token === ',') return next;
    return token === closing ? close(open) : undefined;
  }
  if (expected === 'end' || ['', '}', ']', ':', ','].includes(token)) return undefined;
  if (token !== '{' && token !== '[') return open.at(-1) ?? 'end';
  open.push(token === '{' ? 'restOfObject' : 'restOfArray');
  return token === '{' ? 'name' : 'value';
}

function close(open: Expected[]): Expected {
  open.pop();
  return open.at(-1) ?? 'end';
}

function matchAt(pattern: RegExp, text: string, at: number): string {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0] ?? '';
}

function problemAt(text: string, at: number, expected: Expected): JsonProblem {
  const lines = text.slice(0, at).split('\n');
  return { expected, at, line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1 };
}
