/** Says which values are literals (booleans, numbers, nulls, lists and `{}`), and how they are stored. */
import type { Item } from '../../client/item.ts';
import { BOOLEAN_TYPE, isList, isLiteralType, LITERAL_TYPE } from '../../kv/literal-types.ts';
import { unusable } from './names.ts';
import { EMPTY_OBJECT, isEmptyObject } from './tree-names.ts';
import type { Wanted } from './wanted.ts';
import { literalJson, literalType } from './yaml-literal.ts';

export type Stored = Pick<Item, 'contentType' | 'key' | 'text'>;

const STRING_TYPE = 'application/octet-stream';
const TRUE = /^(?:true|yes|on)$/i;
const FALSE = /^(?:false|no|off)$/i;
export const JSON_STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/;
const STRING_OR_SPACE = new RegExp(`(${JSON_STRING.source})|\\s+`, 'g');

/**
 * The text of a stored literal, or `undefined` for a string. Throws for a boolean that was
 * overwritten with other text, since a program would take any string for true.
 */
export function literalTextOf(item: Stored): string | undefined {
  const text = textIfLiteral(item);
  if (text !== undefined || item.contentType !== BOOLEAN_TYPE) return text;
  throw unusable(
    item,
    'is a boolean, but its value is neither true nor false',
    'write true or false, or make it a string:  synod put KEY VALUE --type text/plain',
  );
}

/** Like `literalTextOf`, in JSON. Also `undefined` for `.inf` and `.nan`, which JSON lacks. */
export function literalOf(item: Stored): string | undefined {
  const text = literalTextOf(item);
  return text === undefined ? undefined : jsonOf(text);
}

/**
 * Gives a key of a source the content type to store. A source without types, such as a folder, leaves
 * the key's as it is. What `render` has made of a value, such as `null` of `~`, means that value.
 */
export function withType(wanted: Wanted, before: Item | undefined): Wanted {
  if (wanted.isLiteral === undefined) return wanted;
  const text = wanted.value.toString();
  const stored = before && textIfLiteral(before);
  if (!wanted.isLiteral) {
    const staysString =
      before?.contentType === LITERAL_TYPE && stored === undefined && before.text === text;
    const losesType = isLiteralType(before?.contentType) && !staysString;
    return losesType ? { contentType: STRING_TYPE, ...wanted } : wanted;
  }
  if (before !== undefined && stored !== undefined) {
    const isRendered =
      text === stored || (text.startsWith('[') ? jsonOf(text) : text) === jsonOf(stored);
    if (isRendered) return { ...wanted, value: Buffer.from(before.bytes) };
  }
  return { contentType: literalType(text) === 'bool' ? BOOLEAN_TYPE : LITERAL_TYPE, ...wanted };
}

/** What a value is in JSON and YAML, in a word. */
export function typeNameOf(value: Omit<Stored, 'key'>): string {
  const text = textIfLiteral(value);
  if (text === undefined) return value.contentType === BOOLEAN_TYPE ? 'boolean' : 'string';
  if (text === EMPTY_OBJECT) return 'object';
  return { null: 'null', bool: 'boolean', int: 'number', float: 'number', list: 'list' }[
    literalType(text) ?? 'list'
  ];
}

/** A key keeps its type through a put, so its text can end in a newline, or be no literal at all. */
function textIfLiteral(value: Omit<Stored, 'key'>): string | undefined {
  if (!isLiteralType(value.contentType)) return undefined;
  const text = value.text.trim();
  if (literalType(text) !== undefined || isList(text) || isEmptyObject(value)) return text;
  if (value.contentType !== BOOLEAN_TYPE) return undefined;
  if (TRUE.test(text)) return 'true';
  return FALSE.test(text) ? 'false' : undefined;
}

/** A list loses its spaces and needless escapes, as when it is read from a file. */
function jsonOf(literal: string): string | undefined {
  if (literal === EMPTY_OBJECT) return literal;
  if (!literal.startsWith('[')) return literalJson(literal);
  return literal.replaceAll(STRING_OR_SPACE, (_, string?: string) =>
    string === undefined ? '' : JSON.stringify(JSON.parse(string)),
  );
}
