/**
 * Keys are byte strings: each character is one byte. This file decodes them from URLs and writes
 * them as JSON. URLs are decoded exactly once, and `.`, `..` and double slashes have no special
 * meaning.
 */
import { isUtf8 } from 'node:buffer';

const PERCENT = 0x25;
const PLUS = 0x2b;

/** Text that needs no escapes in JSON: ASCII without control characters, quotes and backslashes. */
const PLAIN = /^[\x20\x21\x23-\x5b\x5d-\x7e]*$/;
const HIGH = /[\x80-\xff]/;
const NOT_ASCII = /[^\x20-\x7e]/;

/**
 * Percent-decodes to a byte string; `undefined` if a percent sign lacks its two hex digits.
 * `plusIsSpace` is for queries, where forms write a space as a plus.
 */
export function percentDecode(raw: string, plusIsSpace: boolean): string | undefined {
  if (!raw.includes('%') && !(plusIsSpace && raw.includes('+'))) return raw;
  let decoded = '';
  for (let i = 0; i < raw.length; i += 1) {
    const code = raw.charCodeAt(i);
    if (code === PERCENT) {
      const byte = hexDigit(raw.charCodeAt(i + 1)) * 16 + hexDigit(raw.charCodeAt(i + 2));
      if (Number.isNaN(byte)) return undefined;
      decoded += String.fromCharCode(byte);
      i += 2;
    } else {
      decoded += code === PLUS && plusIsSpace ? ' ' : raw.charAt(i);
    }
  }
  return decoded;
}

function hexDigit(code: number): number {
  if (code >= 48 && code <= 57) return code - 48;
  if (code >= 65 && code <= 70) return code - 55;
  if (code >= 97 && code <= 102) return code - 87;
  return Number.NaN;
}

export function isUtf8Bytes(bytes: string): boolean {
  return !HIGH.test(bytes) || isUtf8(Buffer.from(bytes, 'latin1'));
}

/** Converts a byte string that is valid UTF-8 to a JSON string literal. */
export function jsonOfUtf8(bytes: string): string {
  if (PLAIN.test(bytes)) return `"${bytes}"`;
  return JSON.stringify(Buffer.from(bytes, 'latin1').toString('utf8'));
}

/** Serializes a key as the JSON field `"key"`, or as `"key64"` (base64url) if it is not UTF-8. */
export function jsonKeyField(key: string): string {
  if (PLAIN.test(key)) return `"key":"${key}"`;
  if (isUtf8Bytes(key)) return `"key":${jsonOfUtf8(key)}`;
  return `"key64":"${Buffer.from(key, 'latin1').toString('base64url')}"`;
}

/** Serializes a byte string as a JSON field. If not UTF-8, it is base64url under `<name>64`. */
export function jsonBytesField(name: string, bytes: string): string {
  if (isUtf8Bytes(bytes)) return `"${name}":${jsonOfUtf8(bytes)}`;
  return `"${name}64":"${Buffer.from(bytes, 'latin1').toString('base64url')}"`;
}

/** Whether the text can be sent as `latin1`, which is faster. */
export function isAscii(text: string): boolean {
  return !NOT_ASCII.test(text);
}

/** Serializes a key for a keys-only list: a string, or a `key64` object if it is not UTF-8. */
export function jsonKey(key: string): string {
  return isUtf8Bytes(key) ? jsonOfUtf8(key) : `{${jsonKeyField(key)}}`;
}

const BASE64URL = /^[A-Za-z0-9_-]+$/;

/** Decodes base64url without padding; `undefined` if the text is not valid. */
export function parseKey64(text: string): string | undefined {
  if (!BASE64URL.test(text)) return undefined;
  const bytes = Buffer.from(text, 'base64url');
  return bytes.toString('base64url') === text ? bytes.toString('latin1') : undefined;
}
