/**
 * Counts, filters, sorts and limits the keys of a range, in that order. Shared by plain list
 * requests and by lists inside transactions.
 */
import { compareBytes } from './bytes.ts';
import type { Item } from './item.ts';
import { compareKeys, type Key } from './key.ts';
import { KEY_BYTES, type Pausable, runToEnd } from './pausable.ts';

export interface ListOptions {
  /** Whether to count all keys of the range, whatever the limit and the filter. */
  readonly count?: boolean;
  /** The sort order. Absent means ascending by key. */
  readonly order?: ListOrder;
  readonly filter?: RevisionFilter;
}

export const ORDERS = ['key', 'version', 'createRevision', 'revision', 'value'] as const;

/** The sort order of a list. Ties are broken by ascending key. */
export interface ListOrder {
  readonly by: (typeof ORDERS)[number];
  readonly descending: boolean;
}

/** Filters a list by revision. Bounds are inclusive, and 0 means no bound. */
export interface RevisionFilter {
  readonly minRevision: number;
  readonly maxRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
}

export interface Selected {
  readonly key: Key;
  readonly item: Item;
}

/** Whether the list must scan its whole range, because it counts, sorts or filters. */
export function needsWholeRange({ count, filter, order }: ListOptions): boolean {
  return count === true || order !== undefined || filter !== undefined;
}

/** Selects a list's first `limit` entries, holding at most twice that many in memory. */
export class ListSelection {
  readonly #limit: number;
  readonly #options: ListOptions;
  #entries: Selected[] = [];
  #count = 0;
  #passed = 0;
  #heldBytes = 0;

  /** `limit` is the maximum number of entries to select. It may be 0 or `Infinity`. */
  constructor(limit: number, options: ListOptions) {
    this.#limit = limit;
    this.#options = options;
  }

  /** Adds one key of the range. Without a sort order, keys must be added in ascending order. */
  add(entry: Selected): void {
    const steps = this.addInSteps(entry);
    if (steps !== undefined) runToEnd(steps);
  }

  /** Adds a key to the selection. If a generator is returned, finish it before adding another. */
  addInSteps(entry: Selected): Pausable<void> | undefined {
    const { filter, order } = this.#options;
    this.#count += 1;
    if (filter !== undefined && !passes(entry.item, filter)) return undefined;
    this.#passed += 1;
    const isFull = this.#entries.length >= this.#limit;
    if (isFull && (order === undefined || this.#limit === 0)) return undefined;
    this.#entries.push(entry);
    this.#heldBytes += bytesOf(entry);
    return this.#entries.length >= 2 * this.#limit ? this.#trim() : undefined;
  }

  /** How many keys were added, including those that the filter rejected. */
  get count(): number {
    return this.#count;
  }

  /** Whether the limit truncated the list. */
  get more(): boolean {
    return this.#passed > this.#limit;
  }

  /** Total size of the keys and values that the selection currently holds in memory. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  entries(): readonly Selected[] {
    return runToEnd(this.entriesInSteps());
  }

  *entriesInSteps(): Pausable<readonly Selected[]> {
    yield* this.#trim();
    return this.#entries;
  }

  *#trim(): Pausable<void> {
    const { order } = this.#options;
    if (order === undefined) return;
    this.#entries = (yield* sortInSteps(this.#entries, order)).slice(0, this.#limit);
    this.#heldBytes = this.#entries.reduce((bytes, entry) => bytes + bytesOf(entry), 0);
    yield 0;
  }
}

/** A comparison counts as this many bytes of work. Sorting yields after every `STEP_BYTES`. */
const COMPARISON_BYTES = 64;
const STEP_BYTES = 32 * KEY_BYTES;

/** Sorts with a merge sort that can yield, unlike `Array.sort`. Overwrites `entries`. */
export function* sortInSteps(entries: Selected[], order: ListOrder): Pausable<Selected[]> {
  const { length } = entries;
  let [from, to] = [entries, entries.slice()];
  let bytes = 0;
  for (let width = 1; width < length; width *= 2) {
    for (let start = 0; start < length; start += 2 * width) {
      const middle = Math.min(length, start + width);
      const end = Math.min(length, middle + width);
      for (let at = start, left = start, right = middle; at < end; at += 1) {
        const a = left < middle ? from[left] : undefined;
        const b = right < end ? from[right] : undefined;
        const isLeft = b === undefined || (a !== undefined && compareInOrder(order, a, b) < 0);
        const next = isLeft ? a : b;
        if (next === undefined) break;
        to[at] = next;
        if (isLeft) left += 1;
        else right += 1;
        bytes += COMPARISON_BYTES + (order.by === 'value' ? next.item.value.length : 0);
        if (bytes < STEP_BYTES) continue;
        yield bytes;
        bytes = 0;
      }
    }
    [from, to] = [to, from];
  }
  return from;
}

function bytesOf({ item, key }: Selected): number {
  return key.length + item.value.length;
}

export function passes({ createRevision, revision }: Item, filter: RevisionFilter): boolean {
  return (
    isBetween(revision, filter.minRevision, filter.maxRevision) &&
    isBetween(createRevision, filter.minCreateRevision, filter.maxCreateRevision)
  );
}

function isBetween(revision: number, min: number, max: number): boolean {
  return revision >= min && (max === 0 || revision <= max);
}

/** Compares two list entries in the requested sort order, breaking ties by key. */
export function compareInOrder({ by, descending }: ListOrder, a: Selected, b: Selected): number {
  return (descending ? -1 : 1) * compareBy(by, a, b) || compareKeys(a.key, b.key);
}

function compareBy(by: ListOrder['by'], a: Selected, b: Selected): number {
  if (by === 'key') return compareKeys(a.key, b.key);
  if (by === 'value') return compareBytes(a.item.value, b.item.value);
  return a.item[by] - b.item[by];
}
