/**
 * A key is a byte string: each character is one byte, with a code from 0 to 255. So comparing
 * strings with `<` gives byte order, as in the database, and a key can hold any bytes. Text becomes
 * a key in UTF-8.
 */
export type Key = string;

export const MIN_KEY_BYTES = 1;
/** Any two keys must fit into one page of the index, with their entries (storage/engine/index). */
export const MAX_KEY_BYTES = 1536;

/** The highest byte, and so the highest character code in a key. */
const MAX_BYTE = 0xff;
const MAX_ASCII = 0x7f;

/** Whether the string is a valid key: a byte string within the length limits. */
export function isKey(text: string): boolean {
  return text.length >= MIN_KEY_BYTES && isPrefix(text);
}

/** Whether the string is a valid key prefix. Like `isKey`, but allows the empty string. */
export function isPrefix(text: string): boolean {
  return text.length <= MAX_KEY_BYTES && isWithinCodes(text, MAX_BYTE);
}

/** Compares two keys in byte order. Returns a negative number if `a` sorts first, 0 if equal. */
export function compareKeys(a: Key, b: Key): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/**
 * Encodes a string as a UTF-8 key, without checking its length (use `isKey`). Returns `undefined`
 * if the string has a lone surrogate, which UTF-8 cannot represent.
 */
export function keyFromText(text: string): Key | undefined {
  if (isWithinCodes(text, MAX_ASCII)) return text;
  if (/\p{Surrogate}/u.test(text)) return undefined;
  let key = '';
  for (const byte of new TextEncoder().encode(text)) key += String.fromCharCode(byte);
  return key;
}

function isWithinCodes(text: string, max: number): boolean {
  for (let i = 0; i < text.length; i += 1) if (text.charCodeAt(i) > max) return false;
  return true;
}
