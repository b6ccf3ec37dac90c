/**
 * Fetches one page of the keys under a prefix. A page starts at a key instead of a cursor, so links
 * to it never expire. Values are not fetched, so pages stay small.
 */
import { pagesOf } from '../../client/listing.ts';
import type { Key } from '../../client/names.ts';
import type { Call } from '../../client/routes/call.ts';
import { type KeyJson, KV, type RangeOptions, type RangePage } from '../../client/routes/kv.ts';
import { byteString, keyIn, keyOf, keyParameter, keyText } from './key-name.ts';

export interface Search {
  readonly prefix: Key;
  /** Case-insensitive substring to find in key names. If set, keys are not grouped in folders. */
  readonly part: string;
  /** The key at which the page starts. Empty on the first page. */
  readonly start: Key;
  /** Lists every key, instead of grouping keys into folders at the next slash. */
  readonly isFlat: boolean;
}

export interface Found {
  readonly entries: readonly { readonly key: Key; readonly isFolder: boolean }[];
  /** The key at which the next page starts. */
  readonly next: Key | undefined;
  /** Number of key names scanned by a substring search. */
  readonly searched?: number;
}

type ReadPage = (cursor: string | undefined) => Promise<RangePage<KeyJson>>;

const PAGE_KEYS = 50;
/** Maximum key names that a substring search scans per page. The store has no substring index. */
const SEARCHED_KEYS = 20_000;

export function searchIn(query: URLSearchParams): Search {
  return {
    prefix: keyIn(query, 'prefix'),
    part: query.get('part') ?? '',
    start: keyIn(query, 'start'),
    isFlat: query.has('flat'),
  };
}

export function searchQuery({
  isFlat,
  part,
  prefix,
  start,
}: Search): Readonly<Record<string, string>> {
  return {
    ...keyParameter('prefix', prefix),
    ...keyParameter('part', part),
    ...keyParameter('start', start),
    ...(isFlat && { flat: '1' }),
  };
}

export function searchRequest(
  { isFlat, part, prefix, start }: Search,
  options?: RangeOptions,
): Call<RangePage<KeyJson>> {
  const range = { ...(prefix.length > 0 && { prefix }), ...(start.length > 0 && { start }) };
  if (part !== '') return KV.keys(range, options);
  // Fetch one extra key, which becomes the start of the next page.
  return KV.keys(range, { delimiter: isFlat ? undefined : '/', limit: PAGE_KEYS + 1, ...options });
}

/** Returns one page of search results. `read` must send the request from `searchRequest`. */
export async function find({ part }: Search, read: ReadPage): Promise<Found> {
  return part === '' ? foundIn(await read(undefined)) : findPart(partPattern(part), read);
}

/** Builds the regex for a substring search. Its capture group makes `split` keep the matches. */
export function partPattern(part: string): RegExp {
  return new RegExp(`(${part.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`)})`, 'iu');
}

async function findPart(pattern: RegExp, read: ReadPage): Promise<Found> {
  const entries = [];
  let searched = 0;
  for await (const { items } of pagesOf(read)) {
    for (const key of items.map(keyOf)) {
      const isMatch = pattern.test(keyText(key)) || (typeof key === 'string' && pattern.test(key));
      if (searched === SEARCHED_KEYS || (isMatch && entries.length === PAGE_KEYS)) {
        return { entries, next: key, searched };
      }
      searched += 1;
      if (isMatch) entries.push({ key, isFolder: false });
    }
  }
  return { entries, next: undefined, searched };
}

function foundIn({ items, next, prefixes }: RangePage<KeyJson>): Found {
  const all = [
    ...prefixes.map((one) => ({ key: keyOf(one), isFolder: true })),
    ...items.map((one) => ({ key: keyOf(one), isFolder: false })),
  ].toSorted((a, b) => (byteString(a.key) < byteString(b.key) ? -1 : 1));
  const hasMore = all.length > PAGE_KEYS || next !== null;
  return hasMore
    ? { entries: all.slice(0, -1), next: all.at(-1)?.key }
    : { entries: all, next: undefined };
}
