/** A view of the store with a transaction's uncommitted changes layered on top. */
import {
  type Applied,
  type Applying,
  type ApplyLimits,
  type ApplyRules,
  type Excess,
  type LifetimeChange,
  MAX_SUPERSEDED_BYTES,
  scanned,
  type View,
  type Write,
} from '../apply-context.ts';
import { type Item, valueLength } from '../item.ts';
import { isInRange, type KeyRange } from '../key-range.ts';
import type { Key } from '../key.ts';
import type { Lifetime } from '../lifetime.ts';
import { mergeKeys } from '../merge-keys.ts';
import { Pace, type Pausable } from '../pausable.ts';
import { BulkDeletes } from '../range-deletes/bulk-deletes.ts';

interface Change extends Write {
  item: Item | undefined;
}

export class Overlay {
  readonly pace = new Pace();
  readonly #view: View;
  readonly #limits: ApplyLimits;
  readonly #rules: ApplyRules;
  readonly #changes = new Map<Key, Change>();
  /** The transaction's writes and bulk deletes, in action order. */
  readonly #writes: Write[] = [];
  #bulk: BulkDeletes | undefined;
  /** How many of the changed keys are currently deleted. */
  #deleted = 0;
  /** The leases or expiry times that changed keys had before the transaction. */
  readonly #lifetimes = new Map<Key, Lifetime>();
  /** Whether any key that the transaction changed has or had a TTL or lease. */
  #hasLifetimes = false;
  #supersededBytes = 0;

  constructor(view: View, limits: ApplyLimits, rules: ApplyRules) {
    this.#view = view;
    this.#limits = limits;
    this.#rules = rules;
  }

  item(key: Key): Item | undefined {
    const change = this.#changes.get(key);
    const item = change === undefined ? this.#stored(key) : change.item;
    this.pace.add(valueLength(item));
    return item;
  }

  #stored(key: Key): Item | undefined {
    return this.#bulk?.tombstones.hides(key) === true ? undefined : this.#view.item(key);
  }

  /** Deletes a range in bulk, and returns the number of keys. */
  *deleteInBulk(range: KeyRange): Applying<number | Excess> {
    this.#bulk ??= new BulkDeletes(this.#view, this.#limits);
    const result = yield* this.#bulk.delete(range, this.#changes);
    if ('max' in result) return result;
    this.#writes.push(...result.writes);
    let { deleted } = result;
    for (const { item, key } of this.#changes.values()) {
      if (item !== undefined && isInRange(key, range)) {
        this.write(key, item, undefined);
        deleted += 1;
      }
      if (this.#view.goesOn?.(0) !== true) yield 0;
    }
    return deleted;
  }

  /** Returns the first `limit` keys of the range, reflecting the transaction's changes so far. */
  *scan(range: KeyRange, limit: number): Applying<readonly Key[]> {
    const read = { range, limit: limit + this.#deleted };
    const scan = (part: KeyRange, count: number) => scanned(this.#view, part, count);
    const stored = yield* this.#bulk?.tombstones.scan(read, scan) ?? scan(range, read.limit);
    const changed = { written: this.#written(), has: (key: Key) => this.#changes.has(key) };
    return yield* mergeKeys(stored, changed, { range, limit }, this.#view);
  }

  /**
   * Buffers a write to a key whose current item is `before`. Returns the limit and the number of
   * changed keys if the transaction now changes too many keys or too much data.
   */
  write(key: Key, before: Item | undefined, item: Item | undefined): Excess | undefined {
    const change = this.#changes.get(key);
    if (change === undefined) {
      const first = { key, item };
      this.#changes.set(key, first);
      this.#writes.push(first);
      if (before !== undefined) this.#supersede(first, before);
    } else {
      if (change.item === undefined) this.#deleted -= 1;
      change.item = item;
    }
    if (item === undefined) this.#deleted += 1;
    else if (item.lifetime !== undefined) this.#hasLifetimes = true;
    const { size } = this.#changes;
    const isTooLong = this.#supersededBytes > MAX_SUPERSEDED_BYTES;
    const max = isTooLong ? size - 1 : this.#limits.changedKeys;
    return size > max ? { max, actual: size } : undefined;
  }

  /** All changes of the transaction. */
  *changed(): Pausable<Pick<Applied, 'writes' | 'lifetimes' | 'released'>> {
    const [writes, released] = [this.#writes, this.#bulk?.released];
    if (!this.#hasLifetimes) return { writes, released };
    const lifetimes: LifetimeChange[] = [];
    for (const { item, key } of this.#changes.values()) {
      const [before, after] = [this.#lifetimes.get(key), item?.lifetime];
      if (before !== undefined || after !== undefined) lifetimes.push({ key, before, after });
      this.pace.add(0);
      if (this.pace.isPauseDue) yield this.pace.take();
    }
    return { writes, lifetimes, released };
  }

  /** Records the size, and the TTL or lease, of a stored item that the transaction replaces. */
  #supersede({ item, key }: Write, before: Item): void {
    const isCounted = item !== undefined || !this.#rules.bulkDeletes;
    if (isCounted) this.#supersededBytes += valueLength(before);
    if (before.lifetime === undefined) return;
    this.#lifetimes.set(key, before.lifetime);
    this.#hasLifetimes = true;
  }

  /** The keys that the transaction has written and not deleted since. */
  *#written(): Generator<Key> {
    for (const { item, key } of this.#changes.values()) if (item !== undefined) yield key;
  }
}
