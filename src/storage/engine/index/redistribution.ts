/** Plans an even redistribution of cells among sibling leaves, decoding only the boundary keys. */
import { assert, missing } from '../../../runtime/assert.ts';
import { commonLength, OFFSET_BYTES, PAGE_BYTES } from './cells.ts';
import type { CellRange, Page } from './page.ts';

/** The key prefix and cells of one leaf after redistribution. */
export interface Part {
  readonly prefix: string;
  readonly ranges: readonly CellRange[];
}

/**
 * Divides the leaves' cells into `pages` groups of about equal size. Returns more groups if needed
 * to fit each into a page, since cells cannot be split and common prefixes may get shorter.
 */
export function redistribute(leaves: readonly Page[], pages: number, maxCells: number): Part[] {
  /** Prefix sums of the cell sizes across all the leaves. */
  const offsets = [0];
  let total = 0;
  for (const leaf of leaves) {
    for (let i = 0; i < leaf.count; i += 1) {
      total += leaf.cellBytes(i);
      offsets.push(total);
    }
  }
  const offsetOf = (cell: number): number => offsets[cell] ?? missing('the offset of a cell');
  const parts: Part[] = [];
  for (let first = 0; first < offsets.length - 1;) {
    const from = offsetOf(first);
    const until = from + (total - from) / Math.max(1, pages - parts.length);
    let end = first + 1;
    while (end - first < maxCells && offsetOf(end) < until) end += 1;
    let part = partOf(leaves, first, end);
    while (!fits(part)) {
      end -= 1 + ((end - first) >> 4);
      part = partOf(leaves, first, end);
    }
    parts.push(part);
    first = end;
  }
  return parts;
}

/** Plans one new leaf that holds cells [`first`, `end`), numbered across all the old leaves. */
function partOf(leaves: readonly Page[], first: number, end: number): Part {
  const ranges: CellRange[] = [];
  let before = 0;
  for (const page of leaves) {
    const from = Math.max(0, first - before);
    const to = Math.min(page.count, end - before);
    if (from < to) ranges.push({ page, first: from, end: to });
    before += page.count;
  }
  const [head] = ranges;
  const tail = ranges.at(-1);
  assert(head !== undefined && tail !== undefined, 'a single cell fits into a page');
  const lowest = head.page.taggedKey(head.first);
  const highest = tail.page.taggedKey(tail.end - 1);
  return { prefix: lowest.slice(0, commonLength(lowest, highest)), ranges };
}

function fits({ prefix, ranges }: Part): boolean {
  let bytes = prefix.length + OFFSET_BYTES;
  for (const { end, first, page } of ranges) {
    for (let i = first; i < end; i += 1) bytes += page.cellBytes(i, prefix.length);
  }
  return bytes <= PAGE_BYTES;
}
