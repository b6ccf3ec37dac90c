/** A view of the store with a transaction's uncommitted changes layered on top. */
import {
  type Applied,
  type Applying,
  type ApplyLimits,
  type ApplyRules,
  type Excess,
  type LifetimeChange,
  MAX_SUPERSEDED_BYTES,
  type RangeRead,
  scanned,
  type View,
  type Write,
} from '../apply-context.ts';
import { type Item, valueLength } from '../item.ts';
import type { KeyRange } from '../key-range.ts';
import type { Key } from '../key.ts';
import type { Lifetime } from '../lifetime.ts';
import { ChangedKeys } from '../merge-keys.ts';
import { Pace, type Pausable } from '../pausable.ts';
import { BulkDeletes } from '../range-deletes/bulk-deletes.ts';

interface Change extends Write {
  item: Item | undefined;
}

export class Overlay {
  readonly pace = new Pace();
  readonly changedKeys = new ChangedKeys((key) => {
    const change = this.#changes.get(key);
    return change && change.item !== undefined;
  });
  readonly #view: View;
  readonly #limits: ApplyLimits;
  readonly #rules: ApplyRules;
  readonly #changes = new Map<Key, Change>();
  /** The transaction's writes and bulk deletes, in action order. */
  readonly #writes: Write[] = [];
  #bulk: BulkDeletes | undefined;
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
    for (const key of this.changedKeys.writtenIn(range)) {
      const item = this.#changes.get(key)?.item;
      if (item !== undefined) {
        this.write(key, item, undefined);
        deleted += 1;
      }
      if (this.#view.goesOn?.(0) !== true) yield 0;
    }
    return deleted;
  }

  /** Returns the first `limit` keys of the range, reflecting the transaction's changes so far. */
  scan(range: KeyRange, limit: number): Applying<readonly Key[]> {
    const scan = (part: KeyRange, count: number) => scanned(this.#view, part, count);
    const scanStore = (read: RangeRead): Applying<readonly Key[]> =>
      this.#bulk?.tombstones.scan(read, scan) ?? scan(read.range, read.limit);
    return this.changedKeys.scan({ range, limit }, scanStore, this.#view);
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
    } else change.item = item;
    this.changedKeys.add(key, item === undefined);
    if (item?.lifetime !== undefined) this.#hasLifetimes = true;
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
}
