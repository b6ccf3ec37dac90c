/**
 * The content types of values that are no strings in JSON and YAML, and the rules by which a put keeps
 * them, and is refused if it does not fit. The rules are part of levels 9 and 10, so they must never change.
 */
import type { ApplyRules } from './apply-context.ts';
import { type Item, valueLength } from './item.ts';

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
const BOOLEAN = /^[ \t\r\n]*(?:true|false|yes|no|on|off)[ \t\r\n]*$/i;
/** `false` and a CRLF. A put over a longer value need not read its type from the disk. */
const BOOLEAN_BYTES = 7;
const EMPTY_OR_NOT_FINITE = /^(?:[-+]?\.(?:inf|nan))?$/i;
const BLANKS: ReadonlySet<number> = new Set([0x20, 0x09, 0x0d, 0x0a]);
const OPENING_BRACKET = 0x5b;

type Content = Pick<Item, 'contentType' | 'value'>;

export function isLiteralType(contentType: string | undefined): boolean {
  return contentType === BOOLEAN_TYPE || contentType === LITERAL_TYPE;
}

export type TypeRules = Pick<ApplyRules, 'checkedTypes' | 'keptTypes'>;

/**
 * The content type that a put leaves. `undefined` refuses the put: the value does not fit the
 * key's type. An exact put insists on its own type.
 */
export function typeAfter(
  before: Content | undefined,
  put: Content,
  rules: TypeRules,
  isExact: boolean,
): string | undefined {
  const old = rules.keptTypes && !isExact ? before : undefined;
  const type = keptType(old, put);
  if (!rules.checkedTypes) return type;
  if (type === LITERAL_TYPE) return !isExact && isMisread(put.value) ? undefined : type;
  const isForBoolean =
    type === BOOLEAN_TYPE || (mayReplaceBoolean(old, put) && old?.contentType === BOOLEAN_TYPE);
  return isForBoolean && !isBoolean(put.value) ? undefined : type;
}

/** Readers would take no text for null and a broken list for a string, and JSON has no `.inf`. */
function isMisread(value: Uint8Array): boolean {
  const text = new TextDecoder().decode(value).trim();
  return text.startsWith('[') ? !isList(text) : EMPTY_OR_NOT_FINITE.test(text);
}

export function isList(text: string): boolean {
  try {
    return text.startsWith('[') && Array.isArray(JSON.parse(text));
  } catch {
    return false;
  }
}

function isBoolean(value: Uint8Array): boolean {
  if (value.length > BOOLEAN_BYTES) return false;
  return BOOLEAN.test(Reflect.apply(String.fromCharCode, undefined, value));
}

/** Such a put needs the key's old type too. */
export function mayReplaceBoolean(before: Content | undefined, { contentType }: Content): boolean {
  if (before === undefined || valueLength(before) > BOOLEAN_BYTES) return false;
  return DEFAULT_TYPE.test(contentType);
}

export function keptType(before: Content | undefined, put: Content): string {
  if (before === undefined || !mayKeepType(put)) return put.contentType;
  const { contentType } = before;
  return isLiteralType(contentType) ? contentType : put.contentType;
}

/** Such a put needs the key's old type, which may take a read from the disk. */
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
