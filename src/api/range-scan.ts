/**
 * Reads a key range page by page, for one request on either port. The replica's other work runs
 * between pages. A scan ends at its deadline or key limit, and waits while memory is scarce.
 */
import type { ItemPage } from '../host/api.ts';
import { readableParts, type Rules } from '../kv/access/rules.ts';
import type { KeyRange } from '../kv/key-range.ts';
import type { Key } from '../kv/key.ts';
import type { Page, PageDone, PageQuery, StoreReader } from '../storage/state/state.ts';
import type { Capacity } from './admission/capacity.ts';
import type { Deadline } from './admission/deadline.ts';
import { loadLeases } from './item-leases.ts';
import { type Share, SMALL_BYTES } from './admission/memory-budget.ts';
import { memoryOf } from './admission/memory-estimates.ts';

export interface ScanOptions {
  readonly capacity: Capacity;
  readonly replica: { readonly store: StoreReader | undefined };
  readonly deadline?: Deadline | undefined;
  /** Until a scan has read this many bytes, it may run up to its fully extended deadline. */
  readonly modestBytes?: number;
  /** Maximum keys across all pages of the scan. */
  readonly maxKeys?: number;
  /** The caller's access rules. The scan skips forbidden keys without reading them. */
  readonly rules?: Rules | undefined;
  /** Whether to preload the leases of each page's items. */
  readonly withLeases?: boolean;
  readonly isAbandoned: () => boolean;
}

export interface Walk extends KeyRange, Pick<PageQuery, 'detailOf'> {
  readonly revision: number;
  /** Charges retained pages to the request's memory budget. The scan may wait for room. */
  readonly keptIn?: Share | undefined;
  /** The caller retains only keys, so values are not charged to the memory budget. */
  readonly keysOnly?: boolean;
  /** Maximum keys in the next page. */
  pageLimit?(): number;
  /** Consumes a page of items. Returns the next key to scan, or `undefined` to stop. */
  take(page: ItemPage): Key | undefined;
  /** Backpressure hook, called after each page. The scan waits until it calls `resume`. */
  afterPage?(resume: () => void): void;
}

export type ScanStop =
  | Exclude<Page, ItemPage>
  | { readonly type: 'unreadable'; readonly error: Error }
  | { readonly type: 'deadline' | 'tooManyKeys' | 'abandoned' | 'notReady' };

/** Keys per page. A request for up to twice as many, such as Kubernetes' 500, takes one page. */
const PAGE_KEYS = 256;
const PAGE_BYTES = 1024 * 1024;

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

  /**
   * Scans the range, reading at least one page. If the scan stops early, `done` gets the reason.
   */
  walk(walk: Walk, done: (stop?: ScanStop) => void): void {
    this.#keepPage(walk, (page) => {
      if (page.type !== 'page') return done(page);
      const next = walk.take(page);
      const resume = (): void => {
        if (next === undefined || (walk.end !== undefined && next >= walk.end)) done();
        else this.#options.capacity.turns.later(() => this.walk({ ...walk, start: next }, done));
      };
      if (walk.afterPage === undefined) resume();
      else walk.afterPage(resume);
    });
  }

  /** Counts the keys that the access rules allow, without reading their items. */
  count(range: KeyRange, revision: number, done: (result: number | ScanStop) => void): void {
    const { capacity, replica, rules } = this.#options;
    const parts = rules === undefined ? [range] : [...readableParts(rules, range)];
    const addNext = (sum: number): void => {
      // If the caller may read no key, query an empty range to still validate the revision.
      const part = parts.pop() ?? { start: range.start, end: range.start };
      const finish = (result: number | ScanStop): void => {
        capacity.endPage();
        if (typeof result !== 'number' || parts.length === 0) done(result);
        else capacity.turns.later(() => addNext(result));
      };
      capacity.beginPage(() => {
        const { store } = replica;
        const stop = this.#reasonToStop();
        if (stop !== undefined) return finish(stop);
        if (store === undefined) return finish({ type: 'notReady' });
        if (revision > store.revision) return finish({ type: 'ahead', revision: store.revision });
        store.count(part, revision, (error, count) => {
          if (error !== undefined) finish({ type: 'unreadable', error });
          else if (count !== 'compacted') finish(sum + count);
          else finish({ type: 'compacted', oldestRevision: store.oldestRevision });
        });
      });
    };
    addNext(0);
  }

  #keepPage(walk: Walk, done: (result: ItemPage | ScanStop) => void): void {
    const { deadline, maxKeys = Infinity } = this.#options;
    const { keptIn, keysOnly } = walk;
    this.#readPage(walk, (page) => {
      if (page.type !== 'page') return done(page);
      this.#keys += page.entries.length;
      this.#bytes += memoryOf(page.entries);
      if (this.#keys > maxKeys) return done({ type: 'tooManyKeys' });
      if (keptIn === undefined) return done(page);
      const bytes = memoryOf(page.entries, keysOnly);
      if (keptIn.take(bytes)) return done(page);
      // Drop the page and reread it later: holding it while waiting would bypass the memory budget.
      keptIn.takeLater(bytes, deadline, (hasRoom) => {
        if (hasRoom) this.#readPage(walk, done);
        else done(this.#reasonToStop() ?? { type: 'abandoned' });
      });
    });
  }

  #readPage(walk: Walk, done: (result: ItemPage | ScanStop) => void): void {
    const { capacity, replica, rules, withLeases = false } = this.#options;
    const { detailOf, end, revision, start } = walk;
    const wanted = walk.pageLimit?.() ?? PAGE_KEYS;
    const limit = wanted <= 2 * PAGE_KEYS ? wanted : PAGE_KEYS;
    const query = { start, end, revision, limit, maxBytes: PAGE_BYTES, detailOf };
    const finish = (result: ItemPage | ScanStop): void => {
      capacity.endPage();
      done(result);
    };
    capacity.beginPage(() => {
      const stop = this.#reasonToStop();
      if (stop !== undefined) return finish(stop);
      const { store } = replica;
      if (store === undefined) return finish({ type: 'notReady' });
      readablePage(store, rules, query, (error, page) => {
        if (error !== undefined) return finish({ type: 'unreadable', error });
        if (page.type !== 'page') return finish(page);
        if (store !== replica.store) return finish({ type: 'notReady' });
        loadLeases(store, withLeases ? page.entries : [], (failure) => {
          if (failure !== undefined) finish({ type: 'unreadable', error: failure });
          else if (memoryOf(page.entries) <= SMALL_BYTES) finish(page);
          else capacity.turns.soon(() => finish(page));
        });
      });
    });
  }

  #reasonToStop(): ScanStop | undefined {
    if (this.isLate) return { type: 'deadline' };
    return this.#options.isAbandoned() ? { type: 'abandoned' } : undefined;
  }
}

function readablePage(
  store: StoreReader,
  rules: Rules | undefined,
  query: PageQuery,
  done: PageDone,
): void {
  if (rules === undefined) return store.page(query, done);
  const [part, following] = readableParts(rules, query);
  // If the caller may read no key, query an empty range to still validate the revision.
  const { end, start } = part ?? { start: query.start, end: query.start };
  store.page({ ...query, start, end }, (error, page) => {
    const isAtEnd = page.type === 'page' && page.next === undefined;
    const next = following?.start;
    if (isAtEnd && next !== undefined) done(error, { ...page, next });
    else done(error, page);
  });
}
