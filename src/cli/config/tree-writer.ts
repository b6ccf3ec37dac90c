/** Writes keys as nested JSON or YAML. tree-reader.ts reverses it. */
import type { Item } from '../../client/item.ts';
import { printable } from '../../process/terminal-text.ts';
import { textOf, unusable } from './names.ts';
import { unescapedName } from './tree-names.ts';
import { JSON_STRING, literalOf, literalTextOf } from './typed-value.ts';

/** Writes a name at a depth, with its value, or without one if an object follows. */
type Line = (depth: number, name: string, item: Item | undefined) => string;

/** JSON allows these as they are, but YAML does not, or takes them for line breaks. */
const UNPRINTABLE = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/g;
/** YAML allows 1,024 characters for a name without `?`. */
const MAX_PLAIN_NAME = 1_000;
/** Each level indents all below it, so a short key with many `/` stands for a long text. */
const MAX_INDENTS = 10_000_000;
const LINES_AT_ONCE = 1_000;
const LIST_PART = new RegExp(`${JSON_STRING.source}|[,:]|-?\\d[\\d.eE+-]*`, 'g');
/** YAML 1.1 takes a number with an exponent for a string, unless it has a point and a sign. */
const EXPONENT = /^-?\d+(?:[eE][+-]?|\.\d+[eE])\d+$/;

export function jsonText(items: ReadonlyMap<string, Item>): string {
  let [open, comma] = [0, ''];
  const closeTo = (depth: number): string => {
    let text = '';
    for (; open > depth; open -= 1) text += `\n${'  '.repeat(open)}}`;
    return text;
  };
  const fields = lines(items, (depth, name, item) => {
    const start = `${closeTo(depth)}${comma}\n${'  '.repeat(depth + 1)}${quoted(name)}: `;
    comma = item === undefined ? '' : ',';
    if (item !== undefined) return start + jsonValue(item);
    open += 1;
    return `${start}{`;
  });
  return `{${fields}${closeTo(0)}\n}\n`;
}

export function yamlText(items: ReadonlyMap<string, Item>): string {
  if (items.size === 0) return '{}\n';
  return lines(items, (depth, name, item) => {
    const [indent, plain] = ['  '.repeat(depth), quoted(name)];
    const key = plain.length > MAX_PLAIN_NAME ? `? ${plain}\n${indent}` : plain;
    return `${indent}${key}:${item === undefined ? '' : ` ${yamlValue(item)}`}\n`;
  });
}

function jsonValue(item: Item): string {
  const text = textOf(item);
  const literal = literalOf(item);
  if (literal !== undefined) return escaped(literal);
  if (literalTextOf(item) === undefined) return quoted(text);
  throw unusable(item, 'is infinite or not a number, which JSON cannot hold', 'use --format yaml');
}

function yamlValue(item: Item): string {
  const text = textOf(item);
  const literal = literalTextOf(item);
  if (literal === undefined) return quoted(text);
  if (!literal.startsWith('[')) return yamlPart(literal || 'null');
  return jsonValue(item).replaceAll(LIST_PART, yamlPart);
}

function yamlPart(text: string): string {
  if (text === ',' || text === ':') return `${text} `;
  return EXPONENT.test(text) ? `!!float ${text}` : text;
}

/**
 * In their order, the names of one object follow each other, so no tree is needed. If `a` has a
 * value, it cannot be an object too, so `a/b` stays one name beside it.
 */
function lines(items: ReadonlyMap<string, Item>, line: Line): string {
  // Joining early spares the garbage collector from copying many small strings.
  let [text, indents, previous] = ['', 0, ''];
  const pending: string[] = [];
  /** The earlier names with which this one begins. */
  const shorter: string[] = [];
  const withSlash = new Map<string, Item>();
  /** Beside a value `a`, both `a/b` and `a~1b` would be written as `a/b`. */
  const nameAt = (key: string, from: number, end: number, item: Item): string => {
    const own = unescapedName(key.slice(from, end));
    if (!own.includes('/')) return own;
    const id = `${from} ${key.slice(0, from)}${own}`;
    const other = withSlash.get(id);
    if (other !== undefined)
      throw unusable(
        item,
        `gives the same name as "${printable(other.key)}"`,
        'delete one of them',
      );
    withSlash.set(id, item);
    return own;
  };
  for (const [name, item] of [...items].toSorted((a, b) => (a[0] < b[0] ? -1 : 1))) {
    while (!name.startsWith(shorter.at(-1) ?? '')) shorter.pop();
    let [from, depth] = [0, 0];
    for (let end = name.indexOf('/'); end >= 0; end = name.indexOf('/', end + 1)) {
      if (shorter.some(({ length }) => length === end)) continue;
      if (!previous.startsWith(name.slice(0, end + 1))) {
        pending.push(line(depth, nameAt(name, from, end, item), undefined));
        indents += depth;
      }
      [from, depth] = [end + 1, depth + 1];
    }
    if ((indents += depth) > MAX_INDENTS)
      throw unusable(item, 'is one of too many deep keys for one file', 'use fewer "/" in them');
    pending.push(line(depth, nameAt(name, from, name.length, item), item));
    if (pending.length >= LINES_AT_ONCE) text += pending.splice(0).join('');
    previous = name;
    shorter.push(name);
  }
  return text + pending.join('');
}

function quoted(text: string): string {
  return escaped(JSON.stringify(text));
}

function escaped(text: string): string {
  return text.replaceAll(
    UNPRINTABLE,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
