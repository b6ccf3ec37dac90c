/**
 * Invariants of the key index (a B+tree):
 *
 * 1. The keys of a page are strictly ascending, and lie between the separators around it.
 * 2. No leaf is empty, and all leaves are equally deep.
 * 3. An inner page has one child more than it has keys, and is the parent of each.
 * 4. `live` and `deleted` count exactly the entries in and below a page. None of those has a revision
 *    above its `highestRevision`.
 * 5. A page's cells fit into its bytes (asserted in page.ts).
 * 6. A page is either in the tree or free, never both (asserted in page-pool.ts).
 *
 * A checkpoint asserts 1 to 4 for each page before it writes it, so a broken index never reaches the
 * disk, and a restart rebuilds a sound one.
 */
import { assert } from '../../../runtime/assert.ts';
import type { Page } from './page.ts';

/**
 * Asserts the invariants of a leaf, and of each ancestor whose leftmost leaf it is. Calling this
 * for every leaf therefore checks the whole tree.
 */
export function assertLeaf(leaf: Page): void {
  assert(leaf.count > 0, 'no leaf of the index is empty');
  assertBounds(leaf);
  assertCells(leaf);
  for (let page = leaf; page.parent?.child(0) === page; page = page.parent) {
    assertChildren(page.parent);
    assertCells(page.parent);
  }
}

function assertBounds(leaf: Page): void {
  const lowest = leaf.taggedKey(0);
  const highest = leaf.taggedKey(leaf.count - 1);
  for (let page = leaf; page.parent !== undefined; page = page.parent) {
    const { parent } = page;
    const index = parent.indexOf(page);
    const isAbove = index === 0 || parent.taggedKey(index - 1) <= lowest;
    const isBelow = index === parent.count || highest < parent.taggedKey(index);
    assert(isAbove && isBelow, 'the keys of a leaf lie between its separators');
  }
}

function assertCells(page: Page): void {
  assert(page.isSorted(), 'the keys of an index page are ascending');
  const { deleted, highestRevision, live } = page.summary();
  assert(page.live === live && page.deleted === deleted, 'an index page has correct entry counts');
  assert(page.highestRevision >= highestRevision, 'highestRevision covers the whole subtree');
}

function assertChildren(page: Page): void {
  assert(page.children?.length === page.count + 1, 'an inner page has one child more than keys');
  const height = heightOf(page);
  for (const child of page.children) {
    assert(child.parent === page, 'an index page points to its parent');
    assert(heightOf(child) === height - 1, 'all leaves of the index are equally deep');
  }
}

function heightOf(page: Page): number {
  return page.children === undefined ? 0 : 1 + heightOf(page.child(0));
}
