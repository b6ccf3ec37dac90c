/**
 * One page of the keys with a prefix. It starts at a key and not at a cursor, so that a link to it
 * never expires. It has no values, so it is small whatever the store holds.
 */
import type { Key } from '../../client/names.ts';
import type { Call } from '../../client/routes/call.ts';
import { type KeyJson, KV, type RangePage } from '../../client/routes/kv.ts';
import { byteString, keyIn, keyOf, keyParameter } from './key-name.ts';

export interface Search {
  readonly prefix: Key;
  /** Empty on the first page. */
  readonly start: Key;
  /** Lists every key, in place of one folder for all that continue after a slash. */
  readonly isFlat: boolean;
}

export interface Found {
  readonly entries: readonly { readonly key: Key; readonly isFolder: boolean }[];
  /** Where the next page starts. */
  readonly next: Key | undefined;
}

const PAGE_KEYS = 50;

export function searchIn(query: URLSearchParams): Search {
  return {
    prefix: keyIn(query, 'prefix'),
    start: keyIn(query, 'start'),
    isFlat: query.has('flat'),
  };
}

export function searchQuery({ isFlat, prefix, start }: Search): Readonly<Record<string, string>> {
  return {
    ...keyParameter('prefix', prefix),
    ...keyParameter('start', start),
    ...(isFlat && { flat: '1' }),
  };
}

/** Asks for one key more than a page shows: it is the start of the next one. */
export function searchRequest({ isFlat, prefix, start }: Search): Call<RangePage<KeyJson>> {
  const range = { ...(prefix.length > 0 && { prefix }), ...(start.length > 0 && { start }) };
  return KV.keys(range, { delimiter: isFlat ? undefined : '/', limit: PAGE_KEYS + 1 });
}

export function foundIn({ items, next, prefixes }: RangePage<KeyJson>): Found {
  const all = [
    ...prefixes.map((one) => ({ key: keyOf(one), isFolder: true })),
    ...items.map((one) => ({ key: keyOf(one), isFolder: false })),
  ].toSorted((a, b) => (byteString(a.key) < byteString(b.key) ? -1 : 1));
  const hasMore = all.length > PAGE_KEYS || next !== null;
  return hasMore
    ? { entries: all.slice(0, -1), next: all.at(-1)?.key }
    : { entries: all, next: undefined };
}
