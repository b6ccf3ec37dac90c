/** Reads `.env` files. Nothing is expanded. */
import { type Entry, newlinesIn, refusedAt } from './entry.ts';
import { type FolderTotals, Tally } from './file-limits.ts';

const BLANK = /\s+|#[^\n]*/y;
const NAME = /(?:export[ \t]+)?([\w.-]+)[ \t]*=/y;
const VERBATIM = /[ \t]*('[^']*'|`[^`]*`)/y;
const OPENING = /[ \t]*["'`]/y;
const BARE = /[^\n]*/y;
const END = /[ \t\r]*(?:#[^\n]*)?(?=\n|$)/y;
const ESCAPES: Readonly<Record<string, string>> = {
  n: '\n',
  r: '\r',
  t: '\t',
  '\n': '',
  '"': '"',
  $: '$',
  '\\': '\\',
  '`': '`',
};

export function* envEntries(file: string, totals?: FolderTotals): Iterable<Entry> {
  // If only some lines end with CRLF, those inside quotes belong to their values.
  const text = /(?<!\r)\n/.test(file) ? file : file.replaceAll('\r\n', '\n');
  let [at, line] = [0, 1];
  const skip = (length: number): void => {
    line += newlinesIn(text.slice(at, at + length));
    at += length;
  };
  const take = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = at;
    const [whole, part = whole] = pattern.exec(text) ?? [];
    skip(whole?.length ?? 0);
    return part;
  };
  const inQuotes = (from: number): string | undefined => {
    const verbatim = take(VERBATIM)?.slice(1, -1);
    const opening = verbatim === undefined ? take(OPENING) : undefined;
    if (opening === undefined) return verbatim;
    let end = at;
    while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1;
    if (end >= text.length || !opening.endsWith('"'))
      throw refusedAt(from, 'the quote is never closed');
    const inside = text.slice(at, end);
    skip(inside.length + 1);
    return unescaped(inside);
  };
  const tally = new Tally(false, totals?.entries);
  while (at < text.length) {
    if (take(BLANK) !== undefined) continue;
    const from = line;
    tally.add(from);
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
      line: from,
    };
  }
}

/** `replaceAll` would hold all matches at once, at over 100 bytes each. */
function unescaped(text: string): string {
  let [result, from] = ['', 0];
  for (let at = text.indexOf('\\'); at >= 0; at = text.indexOf('\\', at + 2)) {
    const meant = ESCAPES[text.charAt(at + 1)];
    if (meant === undefined) continue;
    result += text.slice(from, at) + meant;
    from = at + 2;
  }
  return result + text.slice(from);
}
