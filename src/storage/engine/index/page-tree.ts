/**
 * Maintains the B+tree's structure: splits full pages and merges nearly empty ones. Before changing
 * an entry, the caller must update the counts of its leaf and ancestors with `account`. The tree
 * maintains those counts when cells move. See invariants.ts for the invariants.
 *
 * Splits and merges alone leave pages between 25% and 100% full, so deleting scattered keys would
 * free nothing. As in a B*-tree, cells are therefore redistributed among neighbouring leaves, both
 * when one is full and after removals. That keeps memory proportional to the number of keys.
 */
import { assert, missing } from '../../../runtime/assert.ts';
import {
  type Cell,
  commonLength,
  cutOf,
  fitInPage,
  PAGE_BYTES,
  prefixOf,
  separatorOf,
} from './cells.ts';
import { PagePool } from './page-pool.ts';
import type { Page } from './page.ts';
import { Probe } from './probe.ts';
import { type Part, redistribute } from './redistribution.ts';

/** Fill factor for sequential inserts. The remaining space lets entries grow later. */
const RUN_FILL = 0.8;
const NEARLY_EMPTY = 0.25;
/** Maximum fill factor after a merge, so that the next few keys do not split the page again. */
const MERGED_FILL = 0.75;
/** When a leaf is full: how many leaves to rebalance, and their maximum fill factor. */
const SPILL = { leaves: 6, fill: 0.85 } as const;
/** After removals, leaves are repacked more tightly, so memory shrinks with the key count. */
const COMPACTION = { leaves: 16, fill: 0.92 } as const;
/** A leaf with fewer free bytes counts as full, since an overwrite may add a skip link. */
const SPARE_BYTES = 16;
/** A leaf is a hot spot if it got over this fraction of recent inserts among nearby leaves. */
const HOT_SHARE = 0.6;

export class PageTree {
  readonly pool = new PagePool();
  readonly #maxCells: number;
  readonly #separator = new Probe();
  #root: Page | undefined;
  /** Leaves that have lost cells since they were last compacted. */
  readonly #thinned = new Set<Page>();

  constructor(maxCells: number) {
    assert(maxCells >= 2, 'an index page holds at least two keys');
    this.#maxCells = maxCells;
  }

  /** The root page, or `undefined` if the tree is empty. */
  get root(): Page | undefined {
    return this.#root;
  }

  /** Finds the leaf that contains the search key, or into which it would be inserted. */
  leafOf(probe: Probe): Page | undefined {
    let page = this.#root;
    while (page?.children !== undefined) page = page.child(page.position(probe));
    return page;
  }

  /** Creates the root leaf of an empty tree. The caller must insert an entry. */
  plant(): Page {
    this.#root = this.pool.take();
    this.#root.summarize();
    return this.#root;
  }

  /** Adds to the entry counts of a page and all its ancestors. */
  account(from: Page | undefined, live: number, deleted: number, revision: number): void {
    for (let page = from; page !== undefined; page = page.parent) page.add(live, deleted, revision);
  }

  insert(page: Page, index: number, probe: Probe): void {
    const isInRun = index === page.nextInRun;
    page.nextInRun = index + 1;
    if (page.count < this.#maxCells && page.insert(index, probe)) {
      const isFull = page.usedBytes + page.cellBytes(index) + SPARE_BYTES > PAGE_BYTES;
      if (isFull && !isInRun && page.children === undefined) this.#spill(page);
      return;
    }
    const cells = page.cells();
    cells.splice(index, 0, probe.toCell());
    const runCut = isInRun ? cutOfRun(cells, index + 1) : 0;
    this.#refill(page, cells, Math.max(runCut, cells.length >> 1));
  }

  /** Replaces a cell's entry. Returns `false` if cells may have moved to other positions. */
  replace(leaf: Page, index: number, probe: Probe): boolean {
    const { usedBytes } = leaf;
    if (leaf.replace(index, probe)) {
      if (leaf.usedBytes <= Math.max(usedBytes, PAGE_BYTES - SPARE_BYTES)) return true;
      this.#spill(leaf);
    } else {
      this.#refill(leaf, leaf.cells().with(index, probe.toCell()), leaf.count >> 1);
    }
    return false;
  }

  remove(leaf: Page, index: number): void {
    leaf.remove(index);
    this.#thinned.add(leaf);
    if (leaf.count === 0) this.#drop(leaf);
    else this.#shrink(leaf);
  }

  /** Repacks leaves that lost cells. Returns `false` if it stopped after `maxPages` of work. */
  compact(maxPages: number): boolean {
    let left = maxPages;
    for (const leaf of this.#thinned) {
      if (left <= 0) return false;
      this.#thinned.delete(leaf);
      const leaves = leavesAround(leaf, COMPACTION.leaves);
      const pages = this.#pagesFor(leaves, COMPACTION.fill);
      if (pages >= leaves.length) continue;
      left -= leaves.length;
      const parts = redistribute(leaves, pages, this.#maxCells);
      if (parts.length < leaves.length) this.#replaceLeaves(leaves, parts);
      else for (const one of leaves) this.#thinned.delete(one);
    }
    return true;
  }

  /** Appends a serialized leaf to the tree. Its keys must sort after all existing keys. */
  append(bytes: Uint8Array): void {
    const leaf = this.pool.take();
    leaf.load(bytes);
    leaf.summarize();
    let last = this.#root;
    while (last?.children !== undefined) last = last.child(last.count);
    if (last === undefined) this.#root = leaf;
    else this.#addLeaf(last, leaf);
  }

  /** Links a new leaf right after `last`, and adds its entries to the ancestors' counts. */
  #addLeaf(last: Page, leaf: Page): void {
    const below = last.taggedKey(last.count - 1);
    const above = leaf.taggedKey(0);
    assert(below < above, 'the pages of the index are not in order');
    this.account(last.parent, leaf.live, leaf.deleted, leaf.highestRevision);
    this.#addSibling(last, separatorOf(below, above), leaf);
  }

  /** Redistributes the cells of a full leaf among its neighbours, to avoid a split. */
  #spill(leaf: Page): void {
    const leaves = leavesAround(leaf, SPILL.leaves);
    // Do not rebalance a leaf that receives most inserts: it would fill up again immediately.
    const inserted = leaves.reduce((sum, one) => sum + one.inserted, 0);
    if (leaves.length === 1 || leaf.inserted > HOT_SHARE * inserted) return;
    const pages = Math.max(leaves.length, this.#pagesFor(leaves, SPILL.fill));
    const parts = redistribute(leaves, pages, this.#maxCells);
    if (parts.length <= pages) this.#replaceLeaves(leaves, parts);
  }

  #pagesFor(leaves: readonly Page[], fill: number): number {
    let pages = 0;
    for (const { count, usedBytes } of leaves) {
      pages += Math.max(usedBytes / PAGE_BYTES, count / this.#maxCells);
    }
    return Math.ceil(pages / fill);
  }

  /** Replaces adjacent B+tree leaves with new ones, dividing their entries as `parts` specifies. */
  #replaceLeaves(leaves: readonly Page[], parts: readonly Part[]): void {
    const [first, ...others] = parts.map(({ prefix, ranges }) => {
      const leaf = this.pool.take();
      leaf.copyCells(prefix, ranges);
      leaf.summarize();
      return leaf;
    });
    const [old] = leaves;
    assert(old?.parent !== undefined && first !== undefined, 'neighbouring leaves have a parent');
    const { parent } = old;
    const live = this.#root?.live;
    const index = parent.indexOf(old);
    for (const leaf of leaves) {
      this.account(parent, 0 - leaf.live, 0 - leaf.deleted, 0);
      if (leaf !== old) parent.remove(index);
      this.#release(leaf);
    }
    (parent.children ?? missing('a child page')).splice(index, leaves.length, first);
    first.parent = parent;
    this.account(parent, first.live, first.deleted, first.highestRevision);
    for (const [at, leaf] of others.entries()) this.#addLeaf(others[at - 1] ?? first, leaf);
    assert(this.#root?.live === live, 'rebalancing leaves loses no entry');
    if (parts.length < leaves.length) this.#shrink(parent);
  }

  #release(page: Page): void {
    this.#thinned.delete(page);
    this.pool.release(page);
  }

  /** Replaces the page's cells, splitting it near `wantedCut` if they do not fit. */
  #refill(page: Page, cells: readonly Cell[], wantedCut: number): void {
    if (cells.length <= this.#maxCells && fitInPage(cells)) return page.setCells(cells);
    const cut = cutOf(cells, wantedCut);
    const right = this.pool.take();
    const above = (cells[cut] ?? missing('the cell after a split')).key;
    const { children } = page;
    page.setCells(cells.slice(0, cut));
    // When an inner page splits, the key at the split point moves up to the parent.
    right.setCells(cells.slice(children === undefined ? cut : cut + 1));
    if (children !== undefined) adopt(right, children.splice(cut + 1));
    page.summarize();
    right.summarize();
    const below = (cells[cut - 1] ?? missing('the cell before a split')).key;
    this.#addSibling(page, children === undefined ? separatorOf(below, above) : above, right);
  }

  /** Adds page `right` as the next sibling of `left`. Ancestor counts must already include it. */
  #addSibling(left: Page, separator: string, right: Page): void {
    const { parent } = left;
    if (parent?.children === undefined) {
      this.#root = this.pool.take();
      this.#root.setCells([{ key: separator, entry: '' }]);
      adopt(this.#root, [left, right]);
      this.#root.summarize();
      return;
    }
    const index = parent.children.lastIndexOf(left);
    parent.children.splice(index + 1, 0, right);
    right.parent = parent;
    this.insert(parent, index, this.#separator.setTagged(separator));
  }

  /** Removes a page whose subtree is empty from the tree. */
  #drop(page: Page): void {
    const { parent } = page;
    this.#release(page);
    if (parent?.children === undefined) {
      this.#root = undefined;
      return;
    }
    if (parent.count === 0) return this.#drop(parent);
    const index = parent.children.indexOf(page);
    parent.children.splice(index, 1);
    parent.remove(Math.max(0, index - 1));
    this.#shrink(parent);
  }

  /** Merges a page that has lost a cell with a neighbour, if it is nearly empty. */
  #shrink(page: Page): void {
    const { parent } = page;
    if (parent?.children === undefined) return this.#lowerRoot(page);
    if (page.usedBytes > PAGE_BYTES * NEARLY_EMPTY) return;
    if (page.count > Math.ceil(this.#maxCells * NEARLY_EMPTY)) return;
    const index = parent.children.indexOf(page);
    if (index > 0 && this.#merge(parent, index - 1)) return;
    if (index < parent.count) this.#merge(parent, index);
  }

  #lowerRoot(root: Page): void {
    if (root.count > 0) return;
    this.#root = root.child(0);
    this.#root.parent = undefined;
    this.pool.release(root);
    this.#lowerRoot(this.#root);
  }

  /** Moves all of child `index + 1` into child `index`, if there is room. */
  #merge(parent: Page, index: number): boolean {
    const left = parent.child(index);
    const right = parent.child(index + 1);
    if (left.count + right.count > this.#maxCells) return false;
    if (mergedBytes(left, right) > PAGE_BYTES * MERGED_FILL) return false;
    const between =
      left.children === undefined ? [] : [{ key: parent.taggedKey(index), entry: '' }];
    const cells = [...left.cells(), ...between, ...right.cells()];
    if (cells.length > this.#maxCells || !fitInPage(cells)) return false;
    left.setCells(cells);
    if (left.children !== undefined)
      adopt(left, left.children.concat(right.children ?? missing('a child page')));
    left.add(right.live, right.deleted, right.highestRevision);
    if (left.children === undefined) this.#thinned.add(left);
    this.#drop(right);
    return true;
  }
}

/**
 * Picks where to split a page during sequential inserts; cell `end - 1` is the newest. If the later
 * keys shorten the common prefix, they are split off to preserve prefix compression.
 */
function cutOfRun(cells: readonly Cell[], end: number): number {
  const isSpoilt = prefixOf(cells.slice(0, end)).length > prefixOf(cells).length;
  return isSpoilt ? end : Math.min(end, Math.floor(cells.length * RUN_FILL));
}

/** Up to `count` consecutive children of the leaf's parent, with the leaf near their middle. */
function leavesAround(leaf: Page, count: number): readonly Page[] {
  const siblings = leaf.parent?.children ?? [leaf];
  const centered = siblings.indexOf(leaf) - (count >> 1);
  const first = Math.max(0, Math.min(centered, siblings.length - count));
  return siblings.slice(first, first + count);
}

function adopt(parent: Page, children: Page[]): void {
  parent.children = children;
  for (const child of children) child.parent = parent;
}

/** Estimates a merged page's size without reading cells. Keys grow as the prefix shrinks. */
function mergedBytes(left: Page, right: Page): number {
  const bytes = left.usedBytes + right.usedBytes;
  if (bytes > PAGE_BYTES) return bytes;
  const leftPrefix = left.prefix();
  const rightPrefix = right.prefix();
  const common = commonLength(leftPrefix, rightPrefix);
  const leftGrowth = (left.count - 1) * (leftPrefix.length - common);
  return bytes - common + leftGrowth + (right.count - 1) * (rightPrefix.length - common);
}
