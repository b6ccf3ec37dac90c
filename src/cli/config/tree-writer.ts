/** Writes keys as nested JSON or YAML. tree-reader.ts reverses it. */
import type { Item } from '../../client/item.ts';
import { textOf, unusable } from './names.ts';
import { JSON_STRING, literalOf, literalTextOf } from './typed-value.ts';

/** Its strings are values as the file has them. */
type Tree = Map<string, string | Tree>;

/** JSON allows these as they are, but YAML does not, or takes them for line breaks. */
const UNPRINTABLE = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/g;
/** YAML allows 1,024 characters for a name without `?`. */
const MAX_PLAIN_NAME = 1_000;
const LIST_PART = new RegExp(`${JSON_STRING.source}|[,:]|-?\\d[\\d.eE+-]*`, 'g');
/** YAML 1.1 takes a number with an exponent for a string, unless it has a point and a sign. */
const EXPONENT = /^-?\d+(?:[eE][+-]?|\.\d+[eE])\d+$/;

export function jsonText(items: ReadonlyMap<string, Item>): string {
  return `${json(treeOf(items, jsonValue), '')}\n`;
}

export function yamlText(items: ReadonlyMap<string, Item>): string {
  return items.size === 0 ? '{}\n' : yaml(treeOf(items, yamlValue), '');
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

/** If `a` has a value, it cannot be an object too, so `a/b` stays one name beside it. */
function treeOf(items: ReadonlyMap<string, Item>, written: (item: Item) => string): Tree {
  const root: Tree = new Map();
  for (const [name, item] of [...items].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    let [tree, from] = [root, 0];
    for (let end = name.indexOf('/'); end >= 0; end = name.indexOf('/', end + 1)) {
      const inner = tree.get(name.slice(from, end)) ?? new Map<string, string | Tree>();
      if (typeof inner === 'string') continue;
      tree.set(name.slice(from, end), inner);
      [tree, from] = [inner, end + 1];
    }
    tree.set(name.slice(from), written(item));
  }
  return root;
}

function json(tree: Tree, indent: string): string {
  const inner = `${indent}  `;
  const fields = Array.from(tree, ([name, value]) => {
    return `\n${inner}${quoted(name)}: ${typeof value === 'string' ? value : json(value, inner)}`;
  });
  return `{${fields.join()}\n${indent}}`;
}

function yaml(tree: Tree, indent: string): string {
  const fields = Array.from(tree, ([name, value]) => {
    const key =
      quoted(name).length > MAX_PLAIN_NAME ? `? ${quoted(name)}\n${indent}` : quoted(name);
    return `${indent}${key}:${typeof value === 'string' ? ` ${value}\n` : `\n${yaml(value, `${indent}  `)}`}`;
  });
  return fields.join('');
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
