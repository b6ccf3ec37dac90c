/**
 * Checks and formats JSON as text. `JSON.parse` would round big numbers, reorder and merge names and
 * rewrite escapes, and each browser has other words for where it failed.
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
  /** An offset in the text. */
  readonly at: number;
  /** Both from 1. */
  readonly line: number;
  readonly column: number;
}

const SPACE = /[ \t\n\r]*/y;
/** Up to its closing quote, or to what is wrong in it. */
const OPEN_STRING = /"(?:[ !#-[\]-\uffff]+|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*/y;
const OTHER_TOKEN = /[{}[\]:,]|(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)\b/y;
/** Not `{{template}}`, `[section]` or `[2025-01-01] started`. */
const JSON_START =
  /^\s*(?:\{(?![{%])|\[\s*(?:[{"\]]|\[(?![a-z])|$|(?:-?[\d.]+|true|false|null)\s*,))/;
/** What clients send when nobody has chosen a type. */
const VAGUE_TYPE =
  /^(?:text\/plain|application\/(?:octet-stream|x-www-form-urlencoded))\s*(?:;|$)/i;
const INDENT = '  ';
/** Deep nesting makes the formatted text grow with the square of its length. */
const FORMATTED_CHARACTERS = 4_194_304;

export function isJsonType(contentType: string): boolean {
  return /^[^;]*[/+]json\s*(?:;|$)/i.test(contentType);
}

/** By its content type or, if that says nothing, by how it begins. */
export function isMeantAsJson(text: string, contentType: string): boolean {
  return isJsonType(contentType) || (VAGUE_TYPE.test(contentType) && JSON_START.test(text));
}

export function jsonProblem(text: string): JsonProblem | undefined {
  return scan(text, () => undefined);
}

/** Changes only the space between tokens. `undefined` if the text is broken or would be too long. */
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

/** Visits the tokens up to the first problem. */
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

/** What must follow the token; `undefined` if it is wrong here. `open` has the open brackets. */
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
