/**
 * Fetches one page of the keys under a prefix. A page starts at a key instead of a cursor, so links
 * to it never expire. Only the start of each value is fetched, so pages stay small.
 */
import { durationMs } from '../../client/duration.ts';
import { pagesOf } from '../../client/listing.ts';
import type { Key } from '../../client/names.ts';
import type { ReadOptions } from '../../client/options.ts';
import type { Call } from '../../client/routes/call.ts';
import {
  type KeyJson,
  type KeyRange,
  KV,
  type PreviewJson,
  type RangeOptions,
  type RangePage,
} from '../../client/routes/kv.ts';
import { client } from '../kit/connection.ts';
import { byteString, keyIn, keyOf, keyOfItem, keyParameter, keyText } from './key-name.ts';
import { partPattern } from './part-pattern.ts';

export interface Search {
  readonly prefix: Key;
  /** Case-insensitive substring to find in key names. If set, keys are not grouped in folders. */
  readonly part: string;
  /** The key at which the page starts. Empty on the first page. */
  readonly start: Key;
  /** Lists every key, instead of grouping keys into folders at the next slash. */
  readonly isFlat: boolean;
}

export interface Entry {
  readonly key: Key;
  readonly isFolder: boolean;
  readonly preview?: PreviewJson | undefined;
}

export interface Found {
  readonly revision: number;
  readonly entries: readonly Entry[];
  /** The key at which the next page starts. */
  readonly next: Key | undefined;
  /** Number of key names scanned by a substring search. */
  readonly searched?: number;
}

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

function rangeOf({ prefix, start }: Search): KeyRange {
  return { ...(prefix.length > 0 && { prefix }), ...(start.length > 0 && { start }) };
}

export function namesRequest(search: Search, options?: RangeOptions): Call<RangePage<KeyJson>> {
  return KV.keys(rangeOf(search), options);
}

export function pageRequest(search: Search, options?: ReadOptions): Call<RangePage<PreviewJson>> {
  const delimiter = search.isFlat ? undefined : '/';
  // Fetch one extra key, which becomes the start of the next page.
  return KV.previews(rangeOf(search), { delimiter, limit: PAGE_KEYS + 1, ...options });
}

/** Returns one page of search results. */
export async function find(search: Search, options: ReadOptions): Promise<Found> {
  if (search.part === '') return foundIn(await client.send(pageRequest(search, options)));
  const found = await findPart(search, options);
  const first = { ...options, revision: found.revision, limit: 1 };
  const entries = found.entries.map(async ({ isFolder, key }) => {
    const { items } = await client.kv.previews({ prefix: key }, first);
    return { key, isFolder, preview: items[0] };
  });
  return { ...found, entries: await Promise.all(entries) };
}

/** The shortest TTL on a page. A lease may be renewed by then, without a change of its keys. */
export function shortestTtlMs({ entries }: Found): number {
  return Math.min(...entries.flatMap(({ preview }) => preview?.ttl ?? []).map(durationMs));
}

async function findPart(search: Search, options: ReadOptions): Promise<Found> {
  const pattern = partPattern(search.part);
  const pages = pagesOf((cursor) => client.send(namesRequest(search, { cursor, ...options })));
  const entries = [];
  let [revision, searched] = [0, 0];
  for await (const page of pages) {
    ({ revision } = page);
    for (const key of page.items.map(keyOf)) {
      const isMatch = pattern.test(keyText(key)) || (typeof key === 'string' && pattern.test(key));
      if (searched === SEARCHED_KEYS || (isMatch && entries.length === PAGE_KEYS)) {
        return { revision, entries, next: key, searched };
      }
      searched += 1;
      if (isMatch) entries.push({ key, isFolder: false });
    }
  }
  return { revision, entries, next: undefined, searched };
}

function foundIn({ items, next, prefixes, revision }: RangePage<PreviewJson>): Found {
  const all = [
    ...prefixes.map((one) => ({ key: keyOf(one), isFolder: true })),
    ...items.map((one) => ({ key: keyOfItem(one), isFolder: false, preview: one })),
  ].toSorted((a, b) => (byteString(a.key) < byteString(b.key) ? -1 : 1));
  const hasMore = all.length > PAGE_KEYS || next !== null;
  return hasMore
    ? { revision, entries: all.slice(0, -1), next: all.at(-1)?.key }
    : { revision, entries: all, next: undefined };
}
