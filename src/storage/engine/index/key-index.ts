/**
 * The key index: an in-memory B+tree that maps each key to its index entry. Its pages are outside
 * V8's heap, where the garbage collector does not have to scan them.
 *
 * In every range, `start` is inclusive and `end` exclusive. Without `end`, the range includes the
 * system keys.
 */
import { keyAfter } from '../../../kv/key-range.ts';
import type { Key } from '../../../kv/key.ts';
import { missing } from '../../../runtime/assert.ts';
import { PAGE_BYTES } from './cells.ts';
import type { IndexEntry } from './index-entry.ts';
import { assertLeaf } from './invariants.ts';
import { KeptLookups } from './kept-lookups.ts';
import { PageTree } from './page-tree.ts';
import type { Page } from './page.ts';
import { Probe, untagged } from './probe.ts';

/** Scan callback; returns `false` to stop. It may read the index, but must not change it. */
export type Visit = (key: Key, entry: IndexEntry) => boolean;

export interface ExportedPage {
  readonly bytes: Uint8Array;
  readonly last: Key;
}

/** Maximum keys per page, to bound the cost of range counts. Leaves fill up before reaching it. */
const PAGE_ENTRIES = 256;

/** Which entries a scan visits. */
interface Filter {
  /** Whether the page's subtree may contain an entry that matches the filter. */
  mayHave(page: Page): boolean;
  wants(leaf: Page, index: number): boolean;
}

/** A key range within a page. A bound is `undefined` if it lies outside the page. */
interface Bounds {
  readonly start: Probe | undefined;
  readonly end: Probe | undefined;
}

/** Callback for a leaf's non-empty cell range [`first`, `end`). Returns `false` to stop. */
type VisitLeaf = (leaf: Page, first: number, end: number) => boolean;

const UNBOUNDED: Bounds = { start: undefined, end: undefined };

const DELETED: Filter = {
  mayHave: (page) => page.deleted > 0,
  wants: (leaf, index) => leaf.isDeleted(index),
};

export class KeyIndex {
  readonly #tree: PageTree;
  /** The last key looked up. Its position is cached, because a put calls `get` and then `set`. */
  readonly #probe = new Probe();
  #sought: Key | undefined;
  #leaf: Page | undefined;
  #found = ~0;
  /** Whether the last two lookups hit the same leaf, which suggests sequential access. */
  #isNear = false;
  readonly #kept = new KeptLookups();

  /** `pageEntries`: maximum keys per page, at least 2. A low value gives a deep tree. */
  constructor(options: { readonly pageEntries?: number } = {}) {
    this.#tree = new PageTree(options.pageEntries ?? PAGE_ENTRIES);
  }

  /** Number of index entries, including tombstones. */
  get size(): number {
    return this.live + (this.#tree.root?.deleted ?? 0);
  }

  get live(): number {
    return this.#tree.root?.live ?? 0;
  }

  /** Memory taken by the pages in use. */
  get bytes(): number {
    return this.#tree.pool.usedBytes;
  }

  /** Memory taken by all pages, including free ones kept for reuse. */
  get allocatedBytes(): number {
    return this.#tree.pool.allocatedBytes;
  }

  get(key: Key): IndexEntry | undefined {
    this.#seek(key);
    return this.#found < 0 ? undefined : (this.#leaf ?? missing('a leaf')).entry(this.#found);
  }

  set(key: Key, entry: IndexEntry): void {
    this.#seek(key);
    this.#probe.setEntry(entry);
    this.#sought = undefined;
    const tree = this.#tree;
    const leaf = this.#leaf ?? tree.plant();
    const found = this.#found;
    const deleted = entry.isDeleted ? 1 : 0;
    if (found < 0) {
      tree.account(leaf, 1 - deleted, deleted, entry.revision);
      tree.insert(leaf, ~found, this.#probe);
      this.#kept.clear();
    } else {
      const change = deleted - (leaf.isDeleted(found) ? 1 : 0);
      tree.account(leaf, 0 - change, change, entry.revision);
      if (!tree.replace(leaf, found, this.#probe)) this.#kept.clear();
    }
    // Drop the cached leaf if rebalancing freed it or reused it as an inner page.
    if (leaf.isFree || leaf.children !== undefined) this.#leaf = undefined;
  }

  /** Removes the key from the index without leaving a tombstone. */
  delete(key: Key): void {
    this.#seek(key);
    const leaf = this.#leaf;
    if (leaf === undefined || this.#found < 0) return;
    this.#sought = undefined;
    // Drop the cached leaf, because the removal may merge it into a neighbour.
    this.#leaf = undefined;
    const deleted = leaf.isDeleted(this.#found) ? 1 : 0;
    this.#tree.account(leaf, deleted - 1, 0 - deleted, 0);
    this.#tree.remove(leaf, this.#found);
    this.#kept.clear();
  }

  /** Repacks sparse pages after deletions, in steps. Returns `true` when finished. */
  compact(maxPages: number): boolean {
    this.#sought = undefined;
    this.#leaf = undefined;
    this.#kept.clear();
    return this.#tree.compact(maxPages);
  }

  /** Memory used by the range's leaf pages, prorated for leaves that it only partly covers. */
  bytesIn(start: Key, end: Key | undefined): number {
    return this.#sumOverLeaves(boundsOf(start, end), undefined, () => 1);
  }

  /** Estimates the memory used by tombstones in the range, assuming equally sized entries. */
  tombstoneBytesIn(start: Key, end: Key | undefined): number {
    return this.#sumOverLeaves(boundsOf(start, end), DELETED, (leaf) => leaf.deleted / leaf.count);
  }

  #sumOverLeaves(
    bounds: Bounds,
    filter: Filter | undefined,
    shareOf: (leaf: Page) => number,
  ): number {
    const { root } = this.#tree;
    if (root === undefined) return 0;
    let pages = 0;
    walk(root, bounds, filter, (leaf, first, end) => {
      pages += (shareOf(leaf) * (end - first)) / leaf.count;
      return true;
    });
    return Math.round(pages * PAGE_BYTES);
  }

  /** Counts the live entries in the range, in time independent of the range's size. */
  count(start: Key, end: Key | undefined): number {
    const upToEnd = end === undefined ? this.live : this.#liveBelow(end);
    return Math.max(0, upToEnd - this.#liveBelow(start));
  }

  /** Visits the live entries, and the tombstones of deletes after `revision`. */
  scan(start: Key, end: Key | undefined, revision: number, visit: Visit): void {
    const filter: Filter = {
      mayHave: (page) => page.live > 0 || page.highestRevision > revision,
      wants: (leaf, index) => !leaf.isDeleted(index) || leaf.revision(index) > revision,
    };
    this.#scan(boundsOf(start, end), filter, visit);
  }

  /** Visits the entries that were written or deleted after `revision`. */
  scanChanged(start: Key, end: Key | undefined, revision: number, visit: Visit): void {
    const filter: Filter = {
      mayHave: (page) => page.highestRevision > revision,
      wants: (leaf, index) => leaf.revision(index) > revision,
    };
    this.#scan(boundsOf(start, end), filter, visit);
  }

  /** Visits the tombstones. */
  scanDeleted(start: Key, visit: Visit): void {
    this.#scan(boundsOf(start, undefined), DELETED, visit);
  }

  /**
   * Serializes up to one page of the entries that follow key `after`, or returns `undefined` if
   * there are none. The index may change between calls.
   */
  exportPage(after: Key | undefined): ExportedPage | undefined {
    const { root } = this.#tree;
    if (root === undefined) return undefined;
    let exported: ExportedPage | undefined;
    const bounds = after === undefined ? UNBOUNDED : boundsOf(keyAfter(after), undefined);
    walk(root, bounds, undefined, (leaf, first, end) => {
      assertLeaf(leaf);
      exported = { bytes: leaf.export(first), last: leaf.key(end - 1) };
      return false;
    });
    return exported;
  }

  /** Appends an exported page to a new index. Pages must be verified and arrive in key order. */
  appendPage(bytes: Uint8Array): void {
    this.#sought = undefined;
    this.#tree.append(bytes);
  }

  #seek(key: Key): void {
    if (key === this.#sought) return;
    this.#sought = key;
    const probe = this.#probe.setKey(key);
    const kept = this.#kept.get(key);
    if (kept !== undefined) {
      this.#leaf = kept.leaf;
      this.#found = kept.cell;
      return;
    }
    const last = this.#leaf;
    if (this.#isNear && last !== undefined) {
      this.#found = last.search(probe);
      // Reuse the previous leaf only if the key lies between its first and last keys.
      if (this.#found !== ~0 && this.#found !== ~last.count) return;
    }
    this.#leaf = this.#tree.leafOf(probe);
    this.#found = this.#leaf?.search(probe) ?? ~0;
    this.#isNear = this.#leaf === last;
    if (this.#leaf !== undefined && this.#found >= 0) this.#kept.add(key, this.#leaf, this.#found);
  }

  #liveBelow(key: Key): number {
    let page = this.#tree.root;
    if (page === undefined) return 0;
    this.#sought = undefined;
    const probe = this.#probe.setKey(key);
    let live = 0;
    while (page.children !== undefined) {
      const position = page.position(probe);
      for (let i = 0; i < position; i += 1) live += page.child(i).live;
      page = page.child(position);
    }
    const position = page.position(probe);
    if (page.deleted === 0) return live + position;
    for (let i = 0; i < position; i += 1) if (!page.isDeleted(i)) live += 1;
    return live;
  }

  #scan(bounds: Bounds, filter: Filter, visit: Visit): void {
    const { root } = this.#tree;
    if (root === undefined) return;
    walk(root, bounds, filter, (leaf, first, end) => {
      const prefix = leaf.prefix();
      const keyPrefix = prefix === '' ? undefined : untagged(prefix);
      for (let i = first; i < end; i += 1) {
        if (!filter.wants(leaf, i)) continue;
        const key = keyPrefix === undefined ? leaf.key(i) : keyPrefix + leaf.suffix(i);
        if (!visit(key, leaf.entry(i))) return false;
      }
      return true;
    });
  }
}

function boundsOf(start: Key, end: Key | undefined): Bounds {
  return {
    start: new Probe().setKey(start),
    end: end === undefined ? undefined : new Probe().setKey(end),
  };
}

/** Visits the leaves within the bounds in key order. Returns `false` if `visit` stops the walk. */
function walk(page: Page, bounds: Bounds, filter: Filter | undefined, visit: VisitLeaf): boolean {
  if (filter?.mayHave(page) === false) return true;
  const first = bounds.start === undefined ? 0 : page.position(bounds.start);
  const last = bounds.end === undefined ? page.count : page.position(bounds.end);
  if (page.children === undefined) return first >= last || visit(page, first, last);
  for (let i = first; i <= last; i += 1) {
    const start = i === first ? bounds.start : undefined;
    const end = i === last ? bounds.end : undefined;
    const within = i === first || i === last ? { start, end } : UNBOUNDED;
    if (!walk(page.child(i), within, filter, visit)) return false;
  }
  return true;
}
