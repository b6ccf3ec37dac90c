/** Says which values are literals (booleans, numbers, nulls and lists), and how they are stored. */
import type { Item } from '../../client/item.ts';
import { BOOLEAN_TYPE, isLiteralType, LITERAL_TYPE } from '../../kv/literal-types.ts';
import { unusable } from './names.ts';

type Stored = Pick<Item, 'contentType' | 'key' | 'text'>;

const BOOLEAN = /^(?:true|false)$/i;
const NULL = /^(?:null|Null|NULL|~|)$/;
const NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

/** The content type for the text of a literal. */
export function literalTypeOf(text: string): string {
  return BOOLEAN.test(text) ? BOOLEAN_TYPE : LITERAL_TYPE;
}

/**
 * The JSON of a stored literal, or `undefined` for a string. Throws for a boolean that was
 * overwritten with other text, since a program would take any string for true.
 */
export function literalOf(item: Stored): string | undefined {
  const json = jsonOf(item);
  if (json !== undefined || item.contentType !== BOOLEAN_TYPE) return json;
  throw unusable(
    item,
    'is a boolean, but its value is neither true nor false',
    'write true or false, or make it a string:  synod put KEY VALUE --type text/plain',
  );
}

/** A key keeps its type whatever is written to it, so its text may be no literal any more. */
function jsonOf({ contentType, text: whole }: Stored): string | undefined {
  if (!isLiteralType(contentType)) return undefined;
  const text = whole.trim();
  if (BOOLEAN.test(text)) return text.toLowerCase();
  if (NULL.test(text)) return 'null';
  if (NUMBER.test(text) || isList(text)) return text;
  if (contentType !== BOOLEAN_TYPE) return undefined;
  if (/^(?:yes|on)$/i.test(text)) return 'true';
  return /^(?:no|off)$/i.test(text) ? 'false' : undefined;
}

function isList(text: string): boolean {
  try {
    return text.startsWith('[') && Array.isArray(JSON.parse(text));
  } catch {
    return false;
  }
}
