/**
 * One page of the B+tree: sorted cells without gaps between them.
 *
 *   prefix  cell 0  cell 1 ...  (free)  ... offset 2  offset 1  offset 0
 *   a cell: length of the suffix (1 or 2 bytes)  suffix of the key  entry
 *
 * Offset i is where cell i begins, and a final offset marks the end of the cells. The cells of a
 * leaf have entries. Those of an inner page are only keys: key i is above all keys of child i, and
 * not above any of child i + 1. Only the small `Page` object, one per roughly 100 keys, is on V8's
 * heap.
 */
import type { Key } from '../../../kv/key.ts';
import { assert, missing } from '../../../runtime/assert.ts';
import {
  type Cell,
  lengthBytes,
  LONG_SUFFIX,
  OFFSET_BYTES,
  PAGE_BYTES,
  prefixOf,
} from './cells.ts';
import type { EntryCodec } from './entry-codec.ts';
import type { IndexEntry } from './index-entry.ts';
import { type Probe, SHORT_BYTES, untagged } from './probe.ts';

/** One allocation that backs many index pages. */
export interface Slab {
  readonly bytes: Buffer;
  readonly view: DataView;
  readonly codec: EntryCodec;
}

/** A half-open range [`first`, `end`) of cells in a page. */
export interface CellRange {
  readonly page: Page;
  readonly first: number;
  readonly end: number;
}

const COUNT_BYTES = 2;
const WORD_BYTES = 4;

export class Page {
  parent: Page | undefined = undefined;
  /** The child pages, or `undefined` in a leaf. */
  children: Page[] | undefined = undefined;
  /** Number of cells. */
  count = 0;
  /** Number of live entries and of tombstones in this page's subtree. */
  live = 0;
  deleted = 0;
  /** Upper bound on the revisions in this page's subtree. */
  highestRevision = 0;
  /** The cell index expected for the next insert if keys arrive in ascending order. */
  nextInRun = 0;
  /** Cells inserted since the last `setCells`. */
  inserted = 0;
  isFree = true;
  readonly #slab: Slab;
  readonly #base: number;

  constructor(slab: Slab, base: number) {
    this.#slab = slab;
    this.#base = base;
  }

  get usedBytes(): number {
    return this.#offset(this.count) + (this.count + 1) * OFFSET_BYTES;
  }

  /** Returns the search key's cell index, or the bitwise NOT of its insertion point if absent. */
  search(probe: Probe): number {
    const outside = this.#comparePrefix(probe);
    if (outside !== 0) return outside < 0 ? ~0 : ~this.count;
    const { view } = this.#slab;
    const base = this.#base;
    const offsets = base + PAGE_BYTES - OFFSET_BYTES;
    const sought = probe.view;
    const from = view.getUint16(offsets, true);
    const soughtLength = probe.keyEnd - from;
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >> 1;
      const cell = base + view.getUint16(offsets - middle * OFFSET_BYTES, true);
      const length = suffixLength(view, cell);
      const most = length < soughtLength ? length : soughtLength;
      const order =
        compare(sought, from, view, cell + lengthBytes(length), most) || soughtLength - length;
      if (order === 0) return middle;
      if (order < 0) high = middle;
      else low = middle + 1;
    }
    return ~low;
  }

  /**
   * In a leaf, the index of the first key >= the search key; otherwise, the child to descend to.
   */
  position(probe: Probe): number {
    const found = this.search(probe);
    if (found < 0) return ~found;
    return this.children === undefined ? found : found + 1;
  }

  child(index: number): Page {
    const child = this.children?.[index];
    assert(child !== undefined, 'an index page lacks a child');
    return child;
  }

  indexOf(child: Page): number {
    const index = this.children?.indexOf(child) ?? -1;
    assert(index >= 0, 'an index page is a child of its parent');
    return index;
  }

  isSorted(): boolean {
    const { view } = this.#slab;
    let lastAt = 0;
    let lastLength = 0;
    for (let i = 0; i < this.count; i += 1) {
      const cell = this.#base + this.#offset(i);
      const length = suffixLength(view, cell);
      const at = cell + lengthBytes(length);
      const order = compare(view, lastAt, view, at, Math.min(lastLength, length));
      if (i > 0 && (order || lastLength - length) >= 0) return false;
      lastAt = at;
      lastLength = length;
    }
    return true;
  }

  /** The common prefix of the page's keys, in tagged form (probe.ts). */
  prefix(): string {
    return this.#slab.bytes.toString('latin1', this.#base, this.#base + this.#offset(0));
  }

  suffix(index: number): string {
    const cell = this.#base + this.#offset(index);
    const length = suffixLength(this.#slab.view, cell);
    const at = cell + lengthBytes(length);
    return this.#slab.bytes.toString('latin1', at, at + length);
  }

  taggedKey(index: number): string {
    return this.prefix() + this.suffix(index);
  }

  key(index: number): Key {
    return untagged(this.taggedKey(index));
  }

  entry(index: number): IndexEntry {
    return this.#slab.codec.read(this.#entryAt(index));
  }

  isDeleted(index: number): boolean {
    return this.#slab.codec.isDeleted(this.#entryAt(index));
  }

  revision(index: number): number {
    return this.#slab.codec.revision(this.#entryAt(index));
  }

  /** Inserts a cell. Returns `false` if the page is full or the key lacks the page's prefix. */
  insert(index: number, probe: Probe): boolean {
    const isAtEdge = index === 0 || index === this.count;
    if (isAtEdge && this.#comparePrefix(probe) !== 0) return false;
    const from = this.#offset(0);
    const keyLength = probe.keyEnd - from;
    const length = lengthBytes(keyLength) + probe.end - from;
    if (this.usedBytes + length + OFFSET_BYTES > PAGE_BYTES) return false;
    this.#moveCells(index, length);
    for (let i = this.count; i >= index; i -= 1) this.#setOffset(i + 1, this.#offset(i) + length);
    this.count += 1;
    this.inserted += 1;
    this.#copy(probe, from, this.#writeLength(this.#base + this.#offset(index), keyLength));
    return true;
  }

  /**
   * Overwrites a cell's index entry with the one in `probe`. Returns `false` if it does not fit.
   */
  replace(index: number, probe: Probe): boolean {
    const at = this.#entryAt(index);
    const growth = probe.end - probe.keyEnd - (this.#base + this.#offset(index + 1) - at);
    if (growth !== 0) {
      if (this.usedBytes + growth > PAGE_BYTES) return false;
      this.#moveCells(index + 1, growth);
      for (let i = index + 1; i <= this.count; i += 1) this.#setOffset(i, this.#offset(i) + growth);
    }
    this.#copy(probe, probe.keyEnd, at);
    return true;
  }

  remove(index: number): void {
    const length = this.#offset(index + 1) - this.#offset(index);
    this.#moveCells(index + 1, -length);
    for (let i = index + 1; i < this.count; i += 1) {
      this.#setOffset(i, this.#offset(i + 1) - length);
    }
    this.count -= 1;
  }

  cells(): Cell[] {
    const base = this.#base;
    const text = this.#slab.bytes.toString('latin1', base, base + this.#offset(this.count));
    const prefix = text.slice(0, this.#offset(0));
    const cells: Cell[] = [];
    for (let i = 0; i < this.count; i += 1) {
      const entryAt = this.#entryAt(i) - base;
      const suffixAt = entryAt - suffixLength(this.#slab.view, base + this.#offset(i));
      const key = prefix + text.slice(suffixAt, entryAt);
      cells.push({ key, entry: text.slice(entryAt, this.#offset(i + 1)) });
    }
    return cells;
  }

  /** Replaces all cells. The new ones must fit. */
  setCells(cells: readonly Cell[]): void {
    const prefix = prefixOf(cells);
    let at = this.#writeText(this.#base, prefix, 0);
    this.count = 0;
    this.inserted = 0;
    for (const { entry, key } of cells) {
      this.#setOffset(this.count, at - this.#base);
      this.count += 1;
      at = this.#writeLength(at, key.length - prefix.length);
      at = this.#writeText(this.#writeText(at, key, prefix.length), entry, 0);
    }
    this.#setOffset(this.count, at - this.#base);
    assert(this.usedBytes <= PAGE_BYTES, 'an index page overflows');
  }

  /** Size of a cell plus its offset field, optionally in a page with another prefix length. */
  cellBytes(index: number, prefixLength?: number): number {
    const at = this.#offset(index);
    const bytes = this.#offset(index + 1) - at + OFFSET_BYTES;
    const growth = prefixLength === undefined ? 0 : this.#offset(0) - prefixLength;
    if (growth === 0) return bytes;
    const length = suffixLength(this.#slab.view, this.#base + at);
    return bytes + growth + lengthBytes(length + growth) - lengthBytes(length);
  }

  /** Fills an empty page with cells from other pages, which must fit and start with `prefix`. */
  copyCells(prefix: string, ranges: readonly CellRange[]): void {
    this.#setOffset(0, this.#writeText(this.#base, prefix, 0) - this.#base);
    for (const range of ranges) {
      if (range.page.#offset(0) === prefix.length) this.#appendUnchanged(range);
      else this.#appendWithNewPrefix(range);
    }
    assert(this.usedBytes <= PAGE_BYTES, 'an index page overflows');
  }

  #appendUnchanged({ end, first, page }: CellRange): void {
    const at = this.#offset(this.count);
    const from = page.#offset(first);
    const cells = page.#slab.bytes.subarray(page.#base + from, page.#base + page.#offset(end));
    this.#slab.bytes.set(cells, this.#base + at);
    for (let i = first + 1; i <= end; i += 1) {
      this.count += 1;
      this.#setOffset(this.count, at + page.#offset(i) - from);
    }
  }

  #appendWithNewPrefix({ end, first, page }: CellRange): void {
    const { bytes } = this.#slab;
    const source = page.#slab.bytes;
    const growth = page.#offset(0) - this.#offset(0);
    const gained = page.prefix().slice(this.#offset(0));
    let at = this.#base + this.#offset(this.count);
    for (let i = first; i < end; i += 1) {
      const cell = page.#base + page.#offset(i);
      const length = suffixLength(page.#slab.view, cell);
      at = this.#writeText(this.#writeLength(at, length + growth), gained, 0);
      const from = cell + lengthBytes(length) + Math.max(0, -growth);
      at += copyBytes(source, from, page.#base + page.#offset(i + 1), bytes, at);
      this.count += 1;
      this.#setOffset(this.count, at - this.#base);
    }
  }

  /** Recomputes the page's entry counts and highest revision from its cells or children. */
  summary(): Pick<Page, 'live' | 'deleted' | 'highestRevision'> {
    const sum = { live: 0, deleted: 0, highestRevision: 0 };
    if (this.children !== undefined) {
      for (const child of this.children) {
        sum.live += child.live;
        sum.deleted += child.deleted;
        sum.highestRevision = Math.max(sum.highestRevision, child.highestRevision);
      }
      return sum;
    }
    const { codec } = this.#slab;
    for (let i = 0; i < this.count; i += 1) {
      const at = this.#entryAt(i);
      if (codec.isDeleted(at)) sum.deleted += 1;
      else sum.live += 1;
      sum.highestRevision = Math.max(sum.highestRevision, codec.revision(at));
    }
    return sum;
  }

  summarize(): void {
    Object.assign(this, this.summary());
  }

  add(live: number, deleted: number, revision: number): void {
    this.live += live;
    this.deleted += deleted;
    if (revision > this.highestRevision) this.highestRevision = revision;
  }

  /** Serializes the cells from `first` on: a 2-byte count, then the page without its free space. */
  export(first: number): Uint8Array {
    const { bytes } = this.#slab;
    const base = this.#base;
    const count = this.count - first;
    const prefixLength = this.#offset(0);
    const skipped = this.#offset(first) - prefixLength;
    const copy = Buffer.allocUnsafe(COUNT_BYTES + this.usedBytes - skipped - first * OFFSET_BYTES);
    const view = new DataView(copy.buffer, copy.byteOffset, copy.length);
    view.setUint16(0, count, true);
    bytes.copy(copy, COUNT_BYTES, base, base + prefixLength);
    const cellsEnd = base + this.#offset(this.count);
    bytes.copy(copy, COUNT_BYTES + prefixLength, base + this.#offset(first), cellsEnd);
    for (let i = 0; i <= count; i += 1) {
      view.setUint16(copy.length - (i + 1) * OFFSET_BYTES, this.#offset(first + i) - skipped, true);
    }
    return copy;
  }

  /** Fills the page from the output of `export`. */
  load(copy: Uint8Array): void {
    const count = (copy[0] ?? 0) | ((copy[1] ?? 0) << 8);
    const offsetsBytes = (count + 1) * OFFSET_BYTES;
    const cellsEnd = copy.length - offsetsBytes;
    const isPage = count > 0 && cellsEnd > COUNT_BYTES && copy.length <= COUNT_BYTES + PAGE_BYTES;
    assert(isPage, 'these bytes are not an index page');
    this.#slab.bytes.set(copy.subarray(COUNT_BYTES, cellsEnd), this.#base);
    this.#slab.bytes.set(copy.subarray(cellsEnd), this.#base + PAGE_BYTES - offsetsBytes);
    this.count = count;
    assert(COUNT_BYTES + this.usedBytes === copy.length, 'an index page has the wrong length');
  }

  /** 0 if the search key has the page's prefix; negative if it sorts before, positive if after. */
  #comparePrefix(probe: Probe): number {
    const length = this.#offset(0);
    const most = Math.min(length, probe.keyEnd);
    return compare(probe.view, 0, this.#slab.view, this.#base, most) || most - length;
  }

  #offset(index: number): number {
    return this.#slab.view.getUint16(this.#base + PAGE_BYTES - (index + 1) * OFFSET_BYTES, true);
  }

  #setOffset(index: number, offset: number): void {
    this.#slab.view.setUint16(this.#base + PAGE_BYTES - (index + 1) * OFFSET_BYTES, offset, true);
  }

  #entryAt(index: number): number {
    const cell = this.#base + this.#offset(index);
    const length = suffixLength(this.#slab.view, cell);
    return cell + lengthBytes(length) + length;
  }

  /** Shifts cell `index` and all later cells within the page. The caller updates their offsets. */
  #moveCells(index: number, by: number): void {
    if (index === this.count) return;
    const from = this.#base + this.#offset(index);
    this.#slab.bytes.copyWithin(from + by, from, this.#base + this.#offset(this.count));
  }

  #writeLength(at: number, length: number): number {
    if (length < LONG_SUFFIX) this.#slab.view.setUint8(at, length);
    else this.#slab.view.setUint16(at, (LONG_SUFFIX << 8) | length);
    return at + lengthBytes(length);
  }

  #writeText(at: number, text: string, from: number): number {
    const { bytes } = this.#slab;
    const length = text.length - from;
    if (length > SHORT_BYTES) bytes.write(text.slice(from), at, length, 'latin1');
    else for (let i = 0; i < length; i += 1) bytes[at + i] = text.charCodeAt(from + i);
    return at + length;
  }

  #copy(probe: Probe, from: number, to: number): void {
    copyBytes(probe.bytes, from, probe.end, this.#slab.bytes, to);
  }
}

/** Copies a byte range and returns its length. */
function copyBytes(source: Buffer, from: number, end: number, target: Buffer, to: number): number {
  const length = end - from;
  if (length > 2 * SHORT_BYTES) source.copy(target, to, from, end);
  else for (let i = 0; i < length; i += 1) target[to + i] = source[from + i] ?? missing('a byte');
  return length;
}

function suffixLength(view: DataView, cell: number): number {
  const first = view.getUint8(cell);
  return first < LONG_SUFFIX ? first : ((first - LONG_SUFFIX) << 8) | view.getUint8(cell + 1);
}

/** Compares bytes like `memcmp`. Reads whole words, so it may read up to 3 bytes past the end. */
function compare(a: DataView, aAt: number, b: DataView, bAt: number, length: number): number {
  for (let i = 0; i < length; i += WORD_BYTES) {
    const beyond = length - i < WORD_BYTES ? 8 * (WORD_BYTES - length + i) : 0;
    const aWord = a.getUint32(aAt + i) >>> beyond;
    const bWord = b.getUint32(bAt + i) >>> beyond;
    if (aWord !== bWord) return aWord < bWord ? -1 : 1;
  }
  return 0;
}
