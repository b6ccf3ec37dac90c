/** Encodes keys and lock names for URLs and headers. */
import { bytesOf, fromBase64, textOf, toBase64Url } from './bytes.ts';
import type { JsonObject } from './json.ts';

/** A key is a string or arbitrary bytes. */
export type Key = string | Uint8Array;

/** The path and the query that address a key. */
export interface KeyTarget {
  readonly path: string;
  readonly query: { readonly key64?: string };
}

/** Builds the URL path and query for a key. `route` is `/v1/kv` or `/v1/history`. */
export function keyTarget(route: string, key: Key): KeyTarget {
  // `fetch` drops the path segments `.` and `..`, even when they are percent-encoded.
  if (typeof key === 'string' && key !== '.' && key !== '..') {
    return { path: `${route}/${encodeName(key)}`, query: {} };
  }
  return { path: route, query: { key64: toBase64Url(bytesOf(key)) } };
}

export const EMPTY_NAME = 'a key or a name needs at least one character';

/** Percent-encodes a key or name for a path or a header. */
export function encodeName(name: string): string {
  if (name === '') throw new TypeError(EMPTY_NAME);
  try {
    return encodeURIComponent(name);
  } catch {
    throw new TypeError('a key or a name is not valid Unicode: it has half a surrogate pair');
  }
}

/**
 * Encodes a name as a URL path segment. Throws for `.` and `..`, which URLs drop even if encoded.
 * `owner` is the subject of the error message, such as `a lock`.
 */
export function nameSegment(owner: string, name: string): string {
  if (name === '.' || name === '..') throw new TypeError(`${owner} cannot have the name "${name}"`);
  return encodeName(name);
}

/** Encodes a key as the `key` or `key64` field of a JSON body. */
export function keyField(key: Key): { readonly key: string } | { readonly key64: string } {
  return typeof key === 'string' ? { key } : { key64: toBase64Url(key) };
}

/** Base class for results that carry a key, such as items and watch events. */
export class Keyed {
  /** The key as a string. Invalid UTF-8 becomes U+FFFD, so use `keyBytes` for binary keys. */
  readonly key: string;
  readonly #key64: string | undefined;

  /** Reads the key from the `key` or `key64` field of an API object. */
  constructor(json: JsonObject) {
    const { key, key64 } = json;
    this.#key64 = typeof key64 === 'string' ? key64 : undefined;
    this.key = this.#key64 === undefined ? String(key) : textOf(fromBase64(this.#key64));
  }

  get keyBytes(): Uint8Array {
    return this.#key64 === undefined ? bytesOf(this.key) : fromBase64(this.#key64);
  }
}
