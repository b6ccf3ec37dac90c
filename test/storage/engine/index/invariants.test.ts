import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { assertLeaf } from '../../../../src/storage/engine/index/invariants.ts';
import { PageTree } from '../../../../src/storage/engine/index/page-tree.ts';
import type { Page } from '../../../../src/storage/engine/index/page.ts';

/** Flags and revision, which is all of an entry that the tree looks at. */
const cellsOf = (...keys: string[]) => keys.map((key) => ({ key, entry: '\0\x07' }));

test.each<[string, (leaf: Page, root: Page) => unknown]>([
  ['is empty', (leaf) => leaf.setCells([])],
  ['are ascending', (leaf) => leaf.setCells(cellsOf('b', 'a'))],
  ['between its separators', (leaf) => leaf.setCells(cellsOf('a', 'c'))],
  ['has correct entry counts', (leaf) => leaf.add(-1, 1, 0)],
  ['has correct entry counts', (_, root) => root.add(1, 0, 0)],
  ['highestRevision covers', (leaf) => (leaf.highestRevision = 6)],
  ['one child more', (_, root) => root.children?.pop()],
  ['points to its parent', (_, root) => (root.child(1).parent = undefined)],
  ['equally deep', (leaf, root) => (root.child(1).children = [leaf])],
])('a broken index fails the assertion "%s" (%#)', (message, harm) => {
  const tree = new PageTree(8);
  const page = tree.pool.take();
  for (const cells of [cellsOf('a', 'b'), cellsOf('c', 'd')]) {
    page.setCells(cells);
    tree.append(page.export(0));
  }
  assert.ok(tree.root);
  const leaf = tree.root.child(0);
  assertLeaf(leaf);
  harm(leaf, tree.root);
  expect(() => assertLeaf(leaf)).toThrow(message);
});
