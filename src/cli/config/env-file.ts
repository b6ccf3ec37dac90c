/**
 * Reads and writes `.env` files. Nothing is expanded. What is written means the same to a shell and
 * to systemd.
 */
import { type Entry, refusedAt } from './entry.ts';

const BLANK = /\s*(?:#[^\n]*\s*)*/y;
const NAME = /(?:export[ \t]+)?([\w.-]+)[ \t]*=/y;
const SINGLE = /[ \t]*'([^']*)'/y;
const OPENING = /[ \t]*["']/y;
const BARE = /[^\n]*/y;
const END = /[ \t\r]*(?:#[^\n]*)?(?=\n|$)/y;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '\n': '' };

export function envText(variables: ReadonlyMap<string, string>): string {
  return Array.from(variables, ([name, text]) => `${name}=${quoted(text)}\n`).join('');
}

function quoted(text: string): string {
  if (/^[\w.,:/@%+=-]*$/.test(text)) return text;
  return text.includes("'") ? `"${text.replaceAll(/["$\\`]/g, '\\$&')}"` : `'${text}'`;
}

export function* envEntries(file: string): Iterable<Entry> {
  // If only some lines end with CRLF, those inside quotes belong to their values.
  const text = /(?<!\r)\n/.test(file) ? file : file.replaceAll('\r\n', '\n');
  let [at, line] = [0, 1];
  const skip = (length: number): void => {
    line += text.slice(at, at + length).split('\n').length - 1;
    at += length;
  };
  const take = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = at;
    const [whole, part = whole] = pattern.exec(text) ?? [];
    skip(whole?.length ?? 0);
    return part;
  };
  const inQuotes = (from: number): string | undefined => {
    const single = take(SINGLE);
    const opening = single === undefined ? take(OPENING) : undefined;
    if (opening === undefined) return single;
    let end = at;
    while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1;
    if (end >= text.length || opening.endsWith("'"))
      throw refusedAt(from, 'the quote is never closed');
    const inside = text.slice(at, end);
    skip(inside.length + 1);
    return inside.replaceAll(/\\([nrt\n"$\\`])/g, (_, next: string) => ESCAPES[next] ?? next);
  };
  for (take(BLANK); at < text.length; take(BLANK)) {
    const from = line;
    const name = take(NAME);
    if (name === undefined) throw refusedAt(from, 'expected NAME=VALUE');
    const value = inQuotes(from);
    if (value !== undefined && take(END) === undefined)
      throw refusedAt(
        line,
        'there is more after the closing quote',
        'put the whole value into one pair of quotes',
      );
    const bare = value === undefined ? (take(BARE) ?? '') : '';
    if (/\r(?!$)/.test(bare))
      throw refusedAt(from, 'there is a carriage return inside', 'use one kind of line ending');
    yield {
      name,
      text: value ?? bare.replace(/[ \t]#.*/s, '').trim(),
      isLiteral: false,
      line: from,
    };
  }
}
