/**
 * Writes `.env` files that Node, dotenv, python-dotenv, Compose, systemd and a shell all read alike.
 * They agree on no escape, so a value is written as it is, in quotes that it cannot end, or not at all.
 * A file for shells alone can hold any value.
 */
import type { Item } from '../../client/item.ts';
import { MAX_VARIABLE_BYTES, textOf, unusable } from './names.ts';

const BARE = /^[\w.,:/@%+=-]*$/;

/** What some reader changes in quotes of either kind. */
const NEVER: readonly (readonly [RegExp, string])[] = [
  [/\r/, 'a carriage return'],
  [/\\(?:\\|$)/, 'two backslashes in a row, or one at its end'],
  [/\p{Noncharacter_Code_Point}/u, 'a code point that is no Unicode character'],
];
/** Only double quotes can hold an apostrophe, and these have a meaning in them. */
const NOT_IN_DOUBLE_QUOTES: readonly (readonly [RegExp, string])[] = [
  [/"/, 'an apostrophe and a double quote'],
  [/`/, 'an apostrophe and a backtick'],
  [/\$[^\t\n %&')+,./:;<=>\\\]^|}~]/, 'an apostrophe and a $ that could begin a variable'],
  [/\\[\n$'0abcfnrtv]/, 'an apostrophe and a backslash that could begin an escape'],
];

export function envText(variables: ReadonlyMap<string, Item>): string {
  return Array.from(variables, ([name, item]) => {
    const text = valueOf(name, item);
    const problem = problemOf(text);
    if (problem !== undefined)
      throw unusable(
        item,
        `has ${problem}, which the readers of .env files do not agree on`,
        'if only a shell reads the file:  --format shell',
        'or pass the variables without a file:  synod exec --prefix P -- COMMAND',
        'or use --format json, yaml or folder, or store the value in base64',
      );
    const quote = text.includes("'") ? '"' : "'";
    return `${name}=${BARE.test(text) ? text : quote + text + quote}\n`;
  }).join('');
}

export function shellText(variables: ReadonlyMap<string, Item>): string {
  return Array.from(
    variables,
    ([name, item]) => `export ${name}=${inShellQuotes(valueOf(name, item))}\n`,
  ).join('');
}

export function inShellQuotes(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

function valueOf(name: string, item: Item): string {
  const text = textOf(item);
  if (Buffer.byteLength(`${name}=${text}`) < MAX_VARIABLE_BYTES) return text;
  throw unusable(
    item,
    'is too large for the environment of a program',
    'write it to a file:  --format folder, json or yaml',
  );
}

function problemOf(text: string): string | undefined {
  // python-dotenv expands `${NAME}` and `${NAME:-default}` even in single quotes.
  if (/\$\{(?:(?!\$\{)[^:}])*(?:\}|:-)/.test(text.slice(0, text.lastIndexOf('}') + 1)))
    return 'a ${...}';
  const rules = text.includes("'") ? [...NEVER, ...NOT_IN_DOUBLE_QUOTES] : NEVER;
  return rules.find(([pattern]) => pattern.test(text))?.[1];
}
