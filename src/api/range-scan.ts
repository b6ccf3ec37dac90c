/**
 * Reads ranges of keys for one request, page by page. Other work of the replica runs between two
 * pages. The scan ends at its deadline or its budget of keys, and waits while memory is scarce.
 */
import type { ItemPage, StoreReader } from '../host/api.ts';
import { readableParts, type Rules } from '../kv/access/rules.ts';
import type { KeyRange } from '../kv/key-range.ts';
import type { Key } from '../kv/key.ts';
import type { Page, PageDone, PageEntry, PageQuery } from '../storage/state/state-reader.ts';
import type { Capacity } from './capacity.ts';
import type { Deadline } from './deadline.ts';
import { ENTRY_BYTES, type Share, SMALL_BYTES } from './memory-budget.ts';
import type { Steps } from './turns.ts';

export interface ScanOptions {
  readonly capacity: Capacity;
  readonly replica: { readonly store: StoreReader };
  readonly deadline?: Deadline | undefined;
  /** Until it has read so much, by `memoryOf`, a scan may use the time for waiting too. */
  readonly modestBytes?: number;
  /** The most keys that all pages together may have. */
  readonly maxKeys?: number;
  /** Leaves out the keys that these rules hide, without reading them. */
  readonly rules?: Rules | undefined;
  readonly isAbandoned: () => boolean;
}

export interface ScanQuery extends KeyRange {
  readonly revision: number;
  /** The most keys of the page. */
  readonly limit?: number | undefined;
  /** If the caller keeps the page: its size is taken from this share, which may mean waiting. */
  readonly keptIn?: Share | undefined;
  /** The caller keeps no values. */
  readonly keysOnly?: boolean;
}

export type ScanStop =
  | Exclude<Page, ItemPage>
  | { readonly type: 'unreadable'; readonly error: Error }
  | { readonly type: 'deadline' | 'tooManyKeys' | 'abandoned' };

export interface Visitor {
  /** The most keys of the next page. */
  pageLimit?(): number;
  /** Returns where to continue; `undefined` ends the walk. */
  take(page: ItemPage): Key | undefined;
  /** Long work that is due after a page. */
  afterPage?(): Steps<void>;
  done(stop?: ScanStop): void;
}

/** A page has twice as many keys if that saves a second one: Kubernetes lists 500 at a time. */
const PAGE_KEYS = 256;
const PAGE_BYTES = 1024 * 1024;

/** What these entries take of the memory budget. */
export function memoryOf(entries: readonly PageEntry[], keysOnly = false): number {
  let bytes = 0;
  for (const { item, key } of entries)
    bytes += ENTRY_BYTES + key.length + (keysOnly ? 0 : item.value.length);
  return bytes;
}

export class RangeScan {
  readonly #options: ScanOptions;
  #keys = 0;
  #bytes = 0;

  constructor(options: ScanOptions) {
    this.#options = options;
  }

  get isLate(): boolean {
    const { deadline, modestBytes = 0 } = this.#options;
    return (this.#bytes < modestBytes ? deadline?.isPastWaiting : deadline?.isPast) === true;
  }

  /** The first page of the range. */
  page(query: ScanQuery, done: (result: ItemPage | ScanStop) => void): void {
    const { deadline, maxKeys = Infinity } = this.#options;
    const { keptIn, keysOnly } = query;
    this.#read(query, (page) => {
      if (page.type !== 'page') return done(page);
      this.#keys += page.entries.length;
      this.#bytes += memoryOf(page.entries);
      if (this.#keys > maxKeys) return done({ type: 'tooManyKeys' });
      if (keptIn === undefined) return done(page);
      const bytes = memoryOf(page.entries, keysOnly);
      if (keptIn.take(bytes)) return done(page);
      // The page is read again, because it would be memory outside the budget while it waits.
      keptIn.takeLater(bytes, deadline, this.#readAgain(query, done));
    });
  }

  walk(query: ScanQuery, visitor: Visitor): void {
    const { end, start } = query;
    if (end !== undefined && start >= end) return visitor.done();
    this.page({ ...query, limit: visitor.pageLimit?.() }, (page) => {
      if (page.type !== 'page') return visitor.done(page);
      const next = visitor.take(page);
      const { turns } = this.#options.capacity;
      const goOn = (): void => {
        if (next === undefined) visitor.done();
        else turns.later(() => this.walk({ ...query, start: next }, visitor));
      };
      if (visitor.afterPage === undefined) goOn();
      else turns.run(visitor.afterPage(), goOn);
    });
  }

  #readAgain(query: ScanQuery, done: (result: ItemPage | ScanStop) => void) {
    return (hasRoom: boolean): void => {
      if (hasRoom) this.#read(query, done);
      else done(this.#reasonToStop() ?? { type: 'abandoned' });
    };
  }

  #read(query: ScanQuery, done: (result: ItemPage | ScanStop) => void): void {
    const { capacity, replica, rules } = this.#options;
    const { end, limit = PAGE_KEYS, revision, start } = query;
    const asked = {
      start,
      end,
      revision,
      limit: limit <= 2 * PAGE_KEYS ? limit : PAGE_KEYS,
      maxBytes: PAGE_BYTES,
    };
    const finish = (result: ItemPage | ScanStop): void => {
      capacity.endPage();
      done(result);
    };
    capacity.beginPage(() => {
      const stop = this.#reasonToStop();
      if (stop !== undefined) return finish(stop);
      readPage(replica.store, rules, asked, (error, page) => {
        if (error !== undefined) finish({ type: 'unreadable', error });
        else if (page.type !== 'page' || memoryOf(page.entries) <= SMALL_BYTES) finish(page);
        else capacity.turns.soon(() => finish(page));
      });
    });
  }

  #reasonToStop(): ScanStop | undefined {
    if (this.isLate) return { type: 'deadline' };
    return this.#options.isAbandoned() ? { type: 'abandoned' } : undefined;
  }
}

function readPage(
  store: StoreReader,
  rules: Rules | undefined,
  query: PageQuery,
  done: PageDone,
): void {
  if (rules === undefined) return store.page(query, done);
  const [part, following] = readableParts(rules, query);
  // Without a readable part, the empty range still tells whether the revision can be read.
  const { end, start } = part ?? { start: query.start, end: query.start };
  store.page({ ...query, start, end }, (error, page) => {
    const isAtEnd = page.type === 'page' && page.next === undefined;
    const next = following?.start;
    if (isAtEnd && next !== undefined) done(error, { ...page, next });
    else done(error, page);
  });
}
