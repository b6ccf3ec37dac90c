/** Detects duplicate writes to a key on any one execution path of a transaction. */
import { isInRange, type KeyRange, rangeOfPrefix } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { Action, Transaction } from '../../kv/transactions/transaction.ts';
import { unreachable } from '../../runtime/assert.ts';

/** The keys and ranges that one branch of a transaction writes. */
export class BranchWrites {
  readonly #outer: BranchWrites | undefined;
  readonly #keys = new Set<Key>();
  readonly #ranges: KeyRange[] = [];

  /** `outer` is the enclosing branch, if this one belongs to a nested transaction. */
  constructor(outer?: BranchWrites) {
    this.#outer = outer;
  }

  /** Records the keys that an action writes. Returns false if an earlier action writes one too. */
  add(action: Exclude<Action, Transaction>): boolean {
    switch (action.type) {
      case 'put':
      case 'delete':
      case 'increment':
        return this.#addKey(action.key);
      case 'deletePrefix':
        return this.#addRange(rangeOfPrefix(action.prefix));
      case 'deleteKeys':
        return this.#addRange({ start: action.start, end: action.end });
      case 'get':
      case 'list':
        return true;
      default:
        return unreachable(action);
    }
  }

  /** Adds the branches of an inner transaction. Only one of them runs, so they may overlap. */
  addBranches(...branches: readonly BranchWrites[]): void {
    for (const branch of branches) {
      for (const key of branch.#keys) this.#keys.add(key);
      this.#ranges.push(...branch.#ranges);
    }
  }

  #addKey(key: Key): boolean {
    if (this.#hasKey(key)) return false;
    this.#keys.add(key);
    return true;
  }

  #addRange(range: KeyRange): boolean {
    if (!isInRange(range.start, range)) return true;
    if (this.#overlaps(range)) return false;
    this.#ranges.push(range);
    return true;
  }

  #hasKey(key: Key): boolean {
    if (this.#keys.has(key) || this.#ranges.some((range) => isInRange(key, range))) return true;
    return this.#outer !== undefined && this.#outer.#hasKey(key);
  }

  #overlaps(range: KeyRange): boolean {
    const overlaps =
      [...this.#keys].some((key) => isInRange(key, range)) ||
      this.#ranges.some((other) => isInRange(other.start, range) || isInRange(range.start, other));
    return overlaps || (this.#outer !== undefined && this.#outer.#overlaps(range));
  }
}
