/**
 * A map from ranges of keys to values, which also finds the ranges that contain a key. It is an
 * interval tree: a treap ordered by start and end, in which each node knows the highest end below it.
 */
import { compareKeys, type Key } from '../../kv/key.ts';

export interface Bounds {
  readonly start: Key;
  readonly end: Key;
}

interface Node<Value> extends Bounds {
  readonly value: Value;
  readonly priority: number;
  highestEnd: Key;
  left: Tree<Value>;
  right: Tree<Value>;
}

type Tree<Value> = Node<Value> | undefined;

export class RangeTree<Value> {
  #root: Tree<Value>;
  /** The state of a xorshift generator, whose numbers balance the tree. */
  #priority = 1;

  get isEmpty(): boolean {
    return this.#root === undefined;
  }

  get(range: Bounds): Value | undefined {
    let node = this.#root;
    while (node !== undefined && compare(range, node) !== 0)
      node = compare(range, node) < 0 ? node.left : node.right;
    return node?.value;
  }

  /** The range must be new. */
  set(range: Bounds, value: Value): void {
    this.#priority ^= this.#priority << 13;
    this.#priority ^= this.#priority >>> 17;
    this.#priority ^= this.#priority << 5;
    const [{ end, start }, priority] = [range, this.#priority];
    const node = {
      start,
      end,
      value,
      priority,
      highestEnd: end,
      left: undefined,
      right: undefined,
    };
    const [below, above] = split(this.#root, range);
    this.#root = joined(joined(below, node), above);
  }

  delete(range: Bounds): void {
    this.#root = joined(...split(this.#root, range));
  }

  /** Adds the values of the ranges that contain the key to `found`. Returns the nodes it visited. */
  collect(key: Key, found: Value[]): number {
    return collect(this.#root, key, found);
  }
}

function compare(one: Bounds, other: Bounds): number {
  return compareKeys(one.start, other.start) || compareKeys(one.end, other.end);
}

function collect<Value>(node: Tree<Value>, key: Key, found: Value[]): number {
  if (node === undefined || node.highestEnd <= key) return 0;
  const visited = 1 + collect(node.left, key, found);
  if (node.start > key) return visited;
  if (key < node.end) found.push(node.value);
  return visited + collect(node.right, key, found);
}

/** The ranges below and above this one, which itself is left out. */
function split<Value>(node: Tree<Value>, range: Bounds): readonly [Tree<Value>, Tree<Value>] {
  if (node === undefined) return [undefined, undefined];
  const order = compare(range, node);
  if (order === 0) return [node.left, node.right];
  const [below, above] = split(order < 0 ? node.left : node.right, range);
  return order < 0
    ? [below, withChildren(node, above, node.right)]
    : [withChildren(node, node.left, below), above];
}

function joined<Value>(below: Tree<Value>, above: Tree<Value>): Tree<Value> {
  if (below === undefined || above === undefined) return below ?? above;
  return below.priority > above.priority
    ? withChildren(below, below.left, joined(below.right, above))
    : withChildren(above, joined(below, above.left), above.right);
}

function withChildren<Value>(
  node: Node<Value>,
  left: Tree<Value>,
  right: Tree<Value>,
): Node<Value> {
  node.left = left;
  node.right = right;
  node.highestEnd = node.end;
  if (left !== undefined && left.highestEnd > node.highestEnd) node.highestEnd = left.highestEnd;
  if (right !== undefined && right.highestEnd > node.highestEnd) node.highestEnd = right.highestEnd;
  return node;
}
