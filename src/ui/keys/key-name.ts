/** Formats keys for display and for links. A key that is not valid UTF-8 is kept as bytes. */
import { bytesOf, fromBase64, textOf, toBase64Url } from '../../client/bytes.ts';
import type { Key } from '../../client/names.ts';
import type { ItemJson, KeyJson } from '../../client/routes/kv.ts';

/** Invisible characters: control codes, bidi marks, and spaces that look like one or none. */
const INVISIBLE = /[\p{Cc}\p{Bidi_Control}\u00a0\u200b\ufeff]|^ +| +$| {2,}/gu;
const NOT_ASCII = /[^ -~]/g;

export function keyOf(json: KeyJson): Key {
  return typeof json === 'string' ? json : fromBase64(json.key64);
}

export function keyOfItem({ key, key64 = '' }: Pick<ItemJson, 'key' | 'key64'>): Key {
  return key ?? fromBase64(key64);
}

/** A key without the folders of `prefix`, which it must begin with. */
export function nameWithin(key: Key, prefix: Key): Key {
  const rest = bytesOf(key).subarray(byteString(prefix).lastIndexOf('/') + 1);
  return typeof key === 'string' ? textOf(rest) : rest;
}

/** A prefix that continues with `typed`. If that repeats the prefix, it is the whole new one. */
export function extended(prefix: Key, typed: string): Key {
  if (typeof prefix !== 'string') return Uint8Array.of(...prefix, ...bytesOf(typed));
  return typed.startsWith(prefix) ? typed : prefix + typed;
}

/** Formats a key for display, escaping unprintable bytes in the form `\xff`. */
export function keyText(key: Key): string {
  if (typeof key === 'string') {
    return key.replaceAll(INVISIBLE, (found) => Array.from(bytesOf(found), escaped).join(''));
  }
  return byteString(key).replaceAll(NOT_ASCII, (found) => escaped(found.charCodeAt(0)));
}

function escaped(byte: number): string {
  return `\\x${byte.toString(16).padStart(2, '0')}`;
}

/** Maps each byte of a key to one character, so that strings sort in the store's key order. */
export function byteString(key: Key): string {
  return Array.from(bytesOf(key), (byte) => String.fromCharCode(byte)).join('');
}

/** Encodes a key as a query parameter: `name` for text, `name64` for bytes, none if empty. */
export function keyParameter(name: string, key: Key): Readonly<Record<string, string>> {
  if (key.length === 0) return {};
  return typeof key === 'string' ? { [name]: key } : { [`${name}64`]: toBase64Url(key) };
}

/** Reads a key from a query parameter. Returns '' if it is missing or malformed. */
export function keyIn(query: URLSearchParams, name: string): Key {
  const encoded = query.get(`${name}64`);
  try {
    return encoded === null ? (query.get(name) ?? '') : fromBase64(encoded);
  } catch {
    return '';
  }
}

/** The prefixes of a key that end in a slash, the shortest first. */
export function foldersOf(key: Key): readonly Key[] {
  const text = typeof key === 'string' ? key : byteString(key);
  return [...text.matchAll(/\//g)].map(({ index }) => key.slice(0, index + 1));
}
