/**
 * The shape of the B+tree: pages are split when they are full, and merged when they are nearly
 * empty. All leaves are equally deep, and none is empty. Whoever changes an entry first tells its
 * leaf and the pages above it (`account`). The tree keeps those counts right when cells move.
 */
import { assert } from '../../../paxos/assert.ts';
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

/** Keys in ascending order fill pages this far. The rest is for entries that grow later. */
const RUN_FILL = 0.8;
const NEARLY_EMPTY = 0.25;
/** A merged page has room left, or the next few keys would split it again. */
const MERGED_FILL = 0.75;

export class PageTree {
  readonly pool = new PagePool();
  readonly #maxCells: number;
  readonly #separator = new Probe();
  #root: Page | undefined;

  constructor(maxCells: number) {
    assert(maxCells >= 2, 'a page of the index holds at least two keys');
    this.#maxCells = maxCells;
  }

  /** `undefined` while there are no entries. */
  get root(): Page | undefined {
    return this.#root;
  }

  /** The leaf where the probe's key is or belongs. */
  leafOf(probe: Probe): Page | undefined {
    let page = this.#root;
    while (page?.children !== undefined) page = page.child(page.position(probe));
    return page;
  }

  /** Makes the first leaf. The caller gives it an entry. */
  plant(): Page {
    this.#root = this.pool.take();
    this.#root.summarize();
    return this.#root;
  }

  /** Adds to the counts of a page and of all above it. */
  account(from: Page | undefined, live: number, deleted: number, revision: number): void {
    for (let page = from; page !== undefined; page = page.parent) page.add(live, deleted, revision);
  }

  insert(page: Page, index: number, probe: Probe): void {
    const isInRun = index === page.nextInRun;
    page.nextInRun = index + 1;
    if (page.count < this.#maxCells && page.insert(index, probe)) return;
    const cells = page.cells();
    cells.splice(index, 0, probe.toCell());
    const runCut = isInRun ? cutOfRun(cells, index + 1) : 0;
    this.#refill(page, cells, Math.max(runCut, cells.length >> 1));
  }

  replace(leaf: Page, index: number, probe: Probe): void {
    if (leaf.replace(index, probe)) return;
    this.#refill(leaf, leaf.cells().with(index, probe.toCell()), leaf.count >> 1);
  }

  remove(leaf: Page, index: number): void {
    leaf.remove(index);
    if (leaf.count === 0) this.#drop(leaf);
    else this.#shrink(leaf);
  }

  /** Adds an exported leaf, whose keys are above all others. */
  append(bytes: Uint8Array): void {
    const leaf = this.pool.take();
    leaf.load(bytes);
    leaf.summarize();
    let last = this.#root;
    while (last?.children !== undefined) last = last.child(last.count);
    if (last === undefined) {
      this.#root = leaf;
      return;
    }
    const below = last.taggedKey(last.count - 1);
    const above = leaf.taggedKey(0);
    assert(below < above, 'the pages of the index are not in order');
    this.account(last.parent, leaf.live, leaf.deleted, leaf.highestRevision);
    this.#addSibling(last, separatorOf(below, above), leaf);
  }

  /** Gives the page these cells. If they are too many, those from about `wantedCut` on move out. */
  #refill(page: Page, cells: readonly Cell[], wantedCut: number): void {
    if (cells.length <= this.#maxCells && fitInPage(cells)) return page.setCells(cells);
    const cut = cutOf(cells, wantedCut);
    const right = this.pool.take();
    const above = cells[cut]?.key ?? '';
    const { children } = page;
    page.setCells(cells.slice(0, cut));
    // The key at the cut of an inner page moves up.
    right.setCells(cells.slice(children === undefined ? cut : cut + 1));
    if (children !== undefined) adopt(right, children.splice(cut + 1));
    page.summarize();
    right.summarize();
    const below = cells[cut - 1]?.key ?? '';
    this.#addSibling(page, children === undefined ? separatorOf(below, above) : above, right);
  }

  /** The pages above `left` already count the entries of `right`. */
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

  /** Takes a page out of the tree that has no entries in or below it any more. */
  #drop(page: Page): void {
    const { parent } = page;
    this.pool.release(page);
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
    if (left.children !== undefined) adopt(left, left.children.concat(right.children ?? []));
    left.add(right.live, right.deleted, right.highestRevision);
    this.#drop(right);
    return true;
  }
}

/**
 * Keys arrive in ascending order, and the newest is before `end`. If other keys after them spoil
 * their prefix, those get a page of their own. Otherwise every page would be filled without it.
 */
function cutOfRun(cells: readonly Cell[], end: number): number {
  const isSpoilt = prefixOf(cells.slice(0, end)).length > prefixOf(cells).length;
  return isSpoilt ? end : Math.min(end, Math.floor(cells.length * RUN_FILL));
}

function adopt(parent: Page, children: Page[]): void {
  parent.children = children;
  for (const child of children) child.parent = parent;
}

/** An estimate that looks at no cell. Each key grows by what its page's prefix loses. */
function mergedBytes(left: Page, right: Page): number {
  const bytes = left.usedBytes + right.usedBytes;
  if (bytes > PAGE_BYTES) return bytes;
  const leftPrefix = left.prefix();
  const rightPrefix = right.prefix();
  const common = commonLength(leftPrefix, rightPrefix);
  const leftGrowth = (left.count - 1) * (leftPrefix.length - common);
  return bytes - common + leftGrowth + (right.count - 1) * (rightPrefix.length - common);
}
