/** Paginated listings. All pages show the same revision, whichever replicas serve them. */
import { HistoryGone } from './errors.ts';

/** A range of keys, in byte order. */
export interface Range {
  readonly prefix?: string | undefined;
  /** The lower bound, inclusive. */
  readonly start?: string | undefined;
  /** The upper bound, exclusive. */
  readonly end?: string | undefined;
}

/** A key range with a sort order and revision filters. The revision bounds are inclusive. */
export interface Selection extends Range {
  /** The field to sort by; defaults to `key`. Ties are ordered by key. */
  readonly order?: 'key' | 'version' | 'createRevision' | 'revision' | 'value' | undefined;
  readonly descending?: boolean | undefined;
  readonly minRevision?: number | undefined;
  readonly maxRevision?: number | undefined;
  readonly minCreateRevision?: number | undefined;
  readonly maxCreateRevision?: number | undefined;
}

export type LimitedSelection = Selection & { readonly limit?: number | undefined };

export interface Page<Entry> {
  readonly revision: number;
  readonly items: readonly Entry[];
  /** The `cursor` of the next page. */
  readonly next: string | null;
}

/**
 * Iterates over all pages. `read` fetches the page at a cursor.
 *
 * @example
 * await store.put('users/7', 'anna');
 * for await (const page of pagesOf((cursor) => store.kv.keys({ prefix: 'users/' }, { cursor }))) {
 *   console.log(page.items); // [ 'users/7' ]
 * }
 */
export async function* pagesOf<One extends { readonly next?: string | null }>(
  read: (cursor: string | undefined) => Promise<One>,
): AsyncGenerator<One, void, undefined> {
  let cursor: string | undefined;
  do {
    const page = await read(cursor);
    yield page;
    cursor = page.next ?? undefined;
  } while (cursor !== undefined);
}

const READS = 5;

/** Starts a read of several requests again if a compaction takes its revision away meanwhile. */
export async function despiteCompaction<T>(
  read: () => Promise<T>,
  isPinned: () => boolean,
): Promise<T> {
  for (let reads = 1; ; reads += 1) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof HistoryGone) || isPinned() || reads === READS) throw error;
    }
  }
}

type ReadPage = (page: {
  readonly cursor: string | undefined;
  readonly limit: number | undefined;
}) => Promise<Page<unknown>>;

/** The page size, unless the request asks for fewer items. */
const PAGE_ITEMS = 1000;

export class Listing<T> implements AsyncIterable<T> {
  readonly #page: ReadPage;
  readonly #read: (json: unknown) => T | Promise<T>;
  readonly #limit: number;
  #revision: number | undefined;

  constructor(
    page: ReadPage,
    read: (json: unknown) => T | Promise<T>,
    limit = Number.POSITIVE_INFINITY,
  ) {
    this.#limit = limit;
    this.#page = page;
    this.#read = read;
  }

  static mapped<From, To>(from: Listing<From>, map: (one: From) => Promise<To>): Listing<To> {
    return new Listing(from.#page, async (json) => map(await from.#read(json)), from.#limit);
  }

  /**
   * The revision at which the listing was read, available once iteration has started. Pass it to a
   * watch as `since` to receive every later change.
   */
  get revision(): number {
    if (this.#revision === undefined) {
      throw new TypeError('the revision of a list is known once you have begun to read the list');
    }
    return this.#revision;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
    let left = this.#limit;
    const limit = left < PAGE_ITEMS ? left : undefined;
    for await (const { items, revision } of pagesOf((cursor) => this.#page({ cursor, limit }))) {
      this.#revision = revision;
      for (const json of items.slice(0, left)) yield this.#read(json);
      left -= items.length;
      if (left <= 0) return;
    }
  }

  /**
   * Collects the whole listing into an array.
   *
   * @example
   * const firstTen = await store.list('users/', { limit: 10 }).toArray();
   */
  async toArray(): Promise<T[]> {
    let all: T[] = [];
    const read = async (): Promise<T[]> => {
      all = [];
      for await (const one of this) all.push(one);
      return all;
    };
    // If even the first page is gone, the caller has asked for that revision.
    return despiteCompaction(read, () => all.length === 0);
  }
}
