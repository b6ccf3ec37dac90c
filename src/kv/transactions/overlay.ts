/** The store with the changes that a transaction has made so far. */
import {
  type Applied,
  type Applying,
  type LifetimeChange,
  MAX_SUPERSEDED_BYTES,
  scanned,
  type View,
  type Write,
} from '../apply-context.ts';
import { type Item, valueLength } from '../item.ts';
import type { KeyRange } from '../key-range.ts';
import type { Key } from '../key.ts';
import type { Lifetime } from '../lifetime.ts';
import { mergeKeys } from '../merge-keys.ts';
import { Pace, type Pausable } from '../pausable.ts';

interface Change extends Write {
  item: Item | undefined;
}

export class Overlay {
  readonly pace = new Pace();
  readonly #view: View;
  readonly #maxChanged: number;
  readonly #changes = new Map<Key, Change>();
  /** How many of the changed keys hold no item now. */
  #deleted = 0;
  /** Limited lifetimes that changed keys had before. */
  readonly #lifetimes = new Map<Key, Lifetime>();
  /** Whether a changed key has or had a limited lifetime. */
  #hasLifetimes = false;
  #supersededBytes = 0;

  constructor(view: View, maxChanged: number) {
    this.#view = view;
    this.#maxChanged = maxChanged;
  }

  item(key: Key): Item | undefined {
    const change = this.#changes.get(key);
    const item = change === undefined ? this.#view.item(key) : change.item;
    this.pace.add(valueLength(item));
    return item;
  }

  /** The first keys of the range, including written and excluding deleted ones. */
  *scan(range: KeyRange, limit: number): Applying<readonly Key[]> {
    const stored = yield* scanned(this.#view, range, limit + this.#deleted);
    const changed = { written: this.#written(), has: (key: Key) => this.#changes.has(key) };
    return yield* mergeKeys(stored, changed, { range, limit }, this.#view);
  }

  /**
   * `before`: what the key holds now. Returns the limit and the number of changed keys if the
   * transaction changes too many keys or too much data.
   */
  write(
    key: Key,
    before: Item | undefined,
    item: Item | undefined,
  ): { readonly max: number; readonly actual: number } | undefined {
    const change = this.#changes.get(key);
    if (change === undefined) {
      this.#changes.set(key, { key, item });
      if (before !== undefined) this.#supersede(key, before);
    } else {
      if (change.item === undefined) this.#deleted -= 1;
      change.item = item;
    }
    if (item === undefined) this.#deleted += 1;
    else if (item.lifetime !== undefined) this.#hasLifetimes = true;
    const { size } = this.#changes;
    const isTooLong = this.#supersededBytes > MAX_SUPERSEDED_BYTES;
    const max = isTooLong ? size - 1 : this.#maxChanged;
    return size > max ? { max, actual: size } : undefined;
  }

  /** All changes of the transaction. */
  *changed(): Pausable<Pick<Applied, 'writes' | 'lifetimes'>> {
    const writes = [...this.#changes.values()];
    if (!this.#hasLifetimes) return { writes };
    const lifetimes: LifetimeChange[] = [];
    for (const { item, key } of writes) {
      const [before, after] = [this.#lifetimes.get(key), item?.lifetime];
      if (before !== undefined || after !== undefined) lifetimes.push({ key, before, after });
      this.pace.add(0);
      if (this.pace.isPauseDue) yield this.pace.take();
    }
    return { writes, lifetimes };
  }

  /** `before`: what the key held before the transaction. */
  #supersede(key: Key, before: Item): void {
    this.#supersededBytes += valueLength(before);
    if (before.lifetime === undefined) return;
    this.#lifetimes.set(key, before.lifetime);
    this.#hasLifetimes = true;
  }

  /** The changed keys that hold an item now. */
  *#written(): Generator<Key> {
    for (const { item, key } of this.#changes.values()) if (item !== undefined) yield key;
  }
}
