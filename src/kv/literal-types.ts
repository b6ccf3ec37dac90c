/**
 * The content types of values that are no strings in JSON and YAML, and the rule by which a put keeps
 * them. The rule is part of level 9, so it must never change.
 */
import type { Item } from './item.ts';

export const BOOLEAN_TYPE = 'application/vnd.synod.boolean';
/** A number, a null or a list. */
export const LITERAL_TYPE = 'application/vnd.synod.literal';

/** A longer value keeps the type only if it begins as a list does. */
export const KEPT_TYPE_BYTES = 64;

/** What clients and HTTP libraries send when their user has not chosen a type. */
const DEFAULT_TYPE =
  /^(?:text\/plain|application\/(?:octet-stream|json|x-www-form-urlencoded))(?: *; *charset=[^;]*)?$/i;
/** A number, a null, or words, which may be a misspelt boolean. */
const SCALAR =
  /^[ \t\r\n]*(?:(?:[a-z"'!,; ]+|~|[-+.\de]+|0x[\da-f]+|[-+]?\.(?:inf|nan))[ \t\r\n]*)?$/i;
const BLANKS: ReadonlySet<number> = new Set([0x20, 0x09, 0x0d, 0x0a]);
const OPENING_BRACKET = 0x5b;

type Content = Pick<Item, 'contentType' | 'value'>;

export function isLiteralType(contentType: string | undefined): boolean {
  return contentType === BOOLEAN_TYPE || contentType === LITERAL_TYPE;
}

/** The content type that a put leaves, unless it insists on its own. */
export function keptType(before: Item | undefined, put: Content): string {
  if (before === undefined || !mayKeepType(put)) return put.contentType;
  const { contentType } = before;
  return isLiteralType(contentType) ? contentType : put.contentType;
}

/** Only such a put needs the key's old type, which may take a read from the disk. */
export function mayKeepType({ contentType, value }: Content): boolean {
  return mayBeLiteral(value) && DEFAULT_TYPE.test(contentType);
}

function mayBeLiteral(value: Uint8Array): boolean {
  let at = 0;
  while (at < KEPT_TYPE_BYTES && BLANKS.has(value[at] ?? 0)) at += 1;
  if (value[at] === OPENING_BRACKET) return true;
  if (value.length > KEPT_TYPE_BYTES) return false;
  return SCALAR.test(Reflect.apply(String.fromCharCode, undefined, value));
}
