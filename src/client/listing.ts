/** Lists, page by page. All pages show the same revision, whichever replicas send them. */
import { Item, keyedOf } from './item.ts';
import { listIn, numberIn, objectOf } from './json.ts';
import type { Keyed } from './names.ts';
import type { Query } from './requests.ts';

/** Keys in the order of their bytes. */
export interface Range {
  readonly prefix?: string | undefined;
  /** Inclusive. */
  readonly start?: string | undefined;
  /** Exclusive. */
  readonly end?: string | undefined;
}

/** A range, the order of its keys, and which of them are wanted. All bounds are inclusive. */
export interface Selection extends Range {
  /** `key` unless given. Items that are equal in it come by their keys. */
  readonly order?: 'key' | 'version' | 'createRevision' | 'revision' | 'value' | undefined;
  readonly descending?: boolean | undefined;
  readonly minRevision?: number | undefined;
  readonly maxRevision?: number | undefined;
  readonly minCreateRevision?: number | undefined;
  readonly maxCreateRevision?: number | undefined;
}

/** A string is a prefix. Other members, such as the options of a watch, are left out. */
export function rangeQuery(range: string | Range): Query {
  const { end, prefix, start } = typeof range === 'string' ? { prefix: range } : range;
  return { prefix, start, end };
}

export function selectionQuery(selection: string | Selection): Query {
  if (typeof selection === 'string') return rangeQuery(selection);
  const { descending, maxCreateRevision, maxRevision, minCreateRevision, minRevision, order } =
    selection;
  const filter = { minRevision, maxRevision, minCreateRevision, maxCreateRevision };
  return { ...rangeQuery(selection), order, descending, ...filter };
}

type Page = (query: Query) => Promise<unknown>;

export class Listing<T> implements AsyncIterable<T> {
  readonly #page: Page;
  readonly #read: (json: unknown) => T;
  #revision: number | undefined;

  /** `page` asks for one page. */
  constructor(page: Page, read: (json: unknown) => T) {
    this.#page = page;
    this.#read = read;
  }

  /**
   * The revision that everything in the list is from. A watch with this `since` reports every change
   * after it. Known as soon as the loop over the list has begun.
   */
  get revision(): number {
    if (this.#revision === undefined) {
      throw new TypeError('the revision of a list is known once you have begun to read the list');
    }
    return this.#revision;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
    let cursor: unknown;
    do {
      const page = objectOf(await this.#page(typeof cursor === 'string' ? { cursor } : {}));
      this.#revision = numberIn(page, 'revision');
      for (const json of listIn(page, 'items')) yield this.#read(json);
      cursor = page['next'];
    } while (typeof cursor === 'string');
  }

  /** Everything at once. */
  async toArray(): Promise<T[]> {
    const all: T[] = [];
    for await (const one of this) all.push(one);
    return all;
  }
}

export function itemsOf(page: Page): Listing<Item> {
  return new Listing(page, (json) => new Item(objectOf(json)));
}

export function keysOf(page: Page): Listing<Keyed> {
  return new Listing(page, keyedOf);
}

/** What a key was at one revision. `item` is `undefined` if it was deleted then. */
export interface HistoryEntry {
  readonly revision: number;
  readonly item: Item | undefined;
}

export function historyOf(page: Page): Listing<HistoryEntry> {
  return new Listing(page, (json) => {
    const entry = objectOf(json);
    const item = entry['deleted'] === true ? undefined : new Item(entry);
    return { revision: numberIn(entry, 'revision'), item };
  });
}
