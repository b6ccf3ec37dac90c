/**
 * Deletes ranges of up to a million keys without allocating per-key objects or reading values. A
 * whole range is represented by one `Write`, which is expanded lazily as the store consumes it.
 */
import {
  type Applying,
  type ApplyLimits,
  DELETED_PER_CHANGED,
  type Excess,
  scanned,
  type View,
  type Write,
  type Writes,
} from '../apply-context.ts';
import { valueLength } from '../item.ts';
import { keyAfter, type KeyRange } from '../key-range.ts';
import type { Key } from '../key.ts';
import { heldKey, keyDueKey } from '../leases/lease-records.ts';
import type { LeaseId, Lifetime } from '../lifetime.ts';
import { systemKey, unprefixed } from '../system-records.ts';
import { PackedKeys } from './packed-keys.ts';
import { RangeTombstones } from './range-tombstones.ts';

const PAGE_KEYS = 4096;

/** The range deletes of one command. */
export class BulkDeletes {
  readonly tombstones = new RangeTombstones();
  /** Number of deleted keys that were attached to each lease. */
  readonly released = new Map<LeaseId, number>();
  readonly #view: View;
  readonly #maxKeys: number;
  /** Maximum leases affected. Rewriting a lease's record costs as much as changing a key. */
  readonly #maxLeases: number;
  #keys = 0;

  constructor(view: View, { changedKeys }: ApplyLimits) {
    this.#view = view;
    this.#maxKeys = DELETED_PER_CHANGED * changedKeys;
    this.#maxLeases = changedKeys;
  }

  /** Deletes a range, except for the keys in `changed`, which the command writes separately. */
  *delete(
    range: KeyRange,
    changed?: ReadonlyMap<Key, unknown>,
  ): Applying<{ readonly deleted: number; readonly writes: readonly Write[] } | Excess> {
    const view = this.#view;
    const tooMany = { max: this.#maxKeys, actual: this.#maxKeys + 1 };
    if ((view.minKeysIn?.(range) ?? 0) - (changed?.size ?? 0) > this.#maxKeys) return tooMany;
    const bulk = { range, keys: new PackedKeys(), records: new PackedKeys() };
    for (let { start } = range; ;) {
      const read = { range: { start, end: range.end }, limit: PAGE_KEYS };
      const page = yield* this.tombstones.scan(read, (rest, limit) => scanned(view, rest, limit));
      for (const key of page) {
        if (changed !== undefined && changed.size > 0 && changed.has(key)) continue;
        const item = view.item(key);
        bulk.keys.push(key);
        if (item?.lifetime !== undefined) bulk.records.push(this.#release(key, item.lifetime));
        this.#keys += 1;
        if (this.#keys > this.#maxKeys) return tooMany;
        if (view.goesOn?.(valueLength(item)) !== true) yield valueLength(item);
      }
      const last = page[PAGE_KEYS - 1];
      if (last === undefined) break;
      start = keyAfter(last);
    }
    const leases = this.released.size;
    if (leases > this.#maxLeases) return { max: this.#maxLeases, actual: leases };
    const [key] = bulk.keys;
    if (key === undefined) return { deleted: 0, writes: [] };
    this.tombstones.add(range);
    return { deleted: bulk.keys.length, writes: [{ key, item: undefined, bulk }] };
  }

  /** Detaches a deleted key from its TTL or lease. Returns the index record to delete with it. */
  #release(key: Key, lifetime: Lifetime): string {
    if (lifetime.type === 'until') return unprefixed(keyDueKey(lifetime.untilMs, key));
    const { released } = this;
    const isRefused = released.size > this.#maxLeases;
    if (!isRefused) released.set(lifetime.lease, (released.get(lifetime.lease) ?? 0) + 1);
    return unprefixed(heldKey(lifetime.lease, key));
  }
}

/** Expands bulk deletes into one write per key, skipping keys that have a write of their own. */
export function expanded(writes: readonly Write[]): Writes {
  const single = new Set<Key>();
  let length = 0;
  for (const { bulk, key } of writes) {
    length += bulk === undefined ? 1 : bulk.keys.length + bulk.records.length;
    if (bulk === undefined) single.add(key);
  }
  return {
    length,
    *[Symbol.iterator]() {
      for (const write of writes) {
        const { bulk } = write;
        if (bulk === undefined) {
          yield write;
          continue;
        }
        for (const key of bulk.keys) if (!single.has(key)) yield { key, item: undefined };
        for (const name of bulk.records) {
          const key = systemKey(name);
          if (!single.has(key)) yield { key, item: undefined };
        }
      }
    },
  };
}
