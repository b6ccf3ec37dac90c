/**
 * A layer is an in-memory write buffer on top of the legacy store's database. It holds the changes
 * for the next flush or the one in progress. A layer only grows, so a reader can keep using it.
 */
import type { Write } from '../../kv/apply-context.ts';
import type { Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import { assert } from '../../runtime/assert.ts';
import type { Change } from './change-list.ts';
import { type ContentSum, type Digest, digestOf } from '../state/content-sum.ts';
import type { DatabaseWrite } from '../database/database.ts';
import {
  digestInHead,
  isHead,
  longItemKey,
  revisionInHead,
  sealHead,
  wholeLength,
} from './long-items.ts';
import { currentKey, decodeValue, sealItem, supersededKey } from './state-records.ts';
import { addRecords, emptySize, type LegacySize } from './state-size.ts';
import type { ReadableDatabase } from '../database/scans.ts';

/** An item in its encoded, on-disk form. */
export interface ItemRecord {
  /** The record stored under the key: a small item, or a large item's header (long-items.ts). */
  readonly stored: Uint8Array;
  /** The item's full record, including its value. `undefined` if only its header was read. */
  readonly whole: Uint8Array | undefined;
}

/** A key's record in memory. All fields are `undefined` if the key does not exist. */
export interface Held {
  readonly stored: Uint8Array | undefined;
  readonly whole: Uint8Array | undefined;
  /** The decoded item, filled in on first use. */
  item: Item | undefined;
  /** The item's digest, which is its term in the state checksum. `undefined` if unknown. */
  readonly digest: Digest | undefined;
}

/** Builds a key's in-memory entry from its stored record (`undefined` for a missing key). */
export function heldOf(stored: Uint8Array | undefined, digest?: Digest): Held {
  const whole = stored === undefined || isHead(stored) ? undefined : stored;
  return { stored, whole, item: undefined, digest };
}

/** An item that was superseded or deleted at this revision. */
export interface Superseded extends ItemRecord {
  readonly revision: number;
}

/** A key's current and superseded items in this layer. */
interface KeyChange {
  readonly recordKey: Buffer;
  current: Held;
  /** The key's earlier items, in revision order. */
  readonly superseded: Superseded[];
}

/** Estimated heap overhead per change: map entries, objects and buffer headers. */
const CHANGE_OVERHEAD_BYTES = 128;
const BLOCK_CHANGES = 256;

export class StateLayer {
  readonly #changes = new Map<Key, KeyChange>();
  /** All changes in this layer, in revision order. */
  readonly changes: Change[] = [];
  /** The minimum and maximum key of each block of `BLOCK_CHANGES` changes, for range filtering. */
  readonly #blocks: { first: Key; last: Key }[] = [];
  /** Approximate memory used by this layer, including all writes and superseded items. */
  bytes = 0;
  /** Size of the superseded items. */
  supersededBytes = 0;
  /** Net change that this layer makes to the size of the state. */
  readonly growth: LegacySize = emptySize();
  /** Whether each item was put into the cache when it was written. */
  readonly isCached: boolean;
  /** Database writes for the separately stored values of this layer's large items. */
  readonly #longItems: DatabaseWrite[] = [];
  readonly #longBytes: number;

  /** `longBytes`: record size from which an item is split into two records (long-items.ts). */
  constructor(longBytes: number, { isCached = false } = {}) {
    this.isCached = isCached;
    this.#longBytes = longBytes;
  }

  get(key: Key): Held | undefined {
    return this.#changes.get(key)?.current;
  }

  /**
   * Records a write and updates the state checksum, encoding the item only once. `below` is what
   * the key held before this layer. Returns the number of record bytes processed.
   */
  put(
    { isExpired = false, item, key }: Write,
    below: Held,
    revision: number,
    sum: ContentSum,
  ): number {
    const known = this.#changes.get(key);
    const before = known?.current ?? below;
    const recordKey = known?.recordKey ?? currentKey(key);
    const whole = item === undefined ? undefined : sealItem(recordKey, item);
    const digest = whole === undefined ? undefined : digestOf(recordKey, whole);
    if (digest !== undefined) sum.addDigest(digest);
    let stored = whole;
    if (item !== undefined && whole !== undefined && digest !== undefined) {
      if (whole.length >= this.#longBytes) {
        stored = sealHead(recordKey, item, whole.length, digest);
        this.#longItems.push({ key: longItemKey(recordKey, revision), value: whole });
      }
    }
    const current = { stored, whole, item: undefined, digest };
    const superseded = known?.superseded ?? [];
    if (known === undefined) this.#changes.set(key, { recordKey, current, superseded });
    else known.current = current;
    let beforeBytes: number | undefined;
    if (before.stored !== undefined) {
      sum.subtractDigest(digestOfHeld(recordKey, before));
      beforeBytes = wholeLength(before.stored);
      superseded.push({ revision, stored: before.stored, whole: before.whole });
      this.bytes += before.whole?.length ?? before.stored.length;
      this.supersededBytes += beforeBytes;
    }
    if (beforeBytes !== undefined || whole !== undefined) {
      const longItem = before.stored === undefined ? undefined : revisionIfLong(before.stored);
      const isDeleted = whole === undefined;
      this.#add({ revision, key, superseded: beforeBytes, longItem, isDeleted, isExpired });
    }
    const records = Number(whole !== undefined) - Number(beforeBytes !== undefined);
    addRecords(this.growth, key, records, (whole?.length ?? 0) - (beforeBytes ?? 0));
    this.bytes += key.length + (whole?.length ?? 0) + CHANGE_OVERHEAD_BYTES;
    return (before.whole?.length ?? 0) + (whole?.length ?? 0);
  }

  /** Splits a key's current large item into two records, without changing its content. */
  move(key: Key, whole: Uint8Array): void {
    const recordKey = currentKey(key);
    const item = decodeValue(whole);
    const digest = digestOf(recordKey, whole);
    const stored = sealHead(recordKey, item, whole.length, digest);
    this.#changes.set(key, { recordKey, current: { stored, whole, item, digest }, superseded: [] });
    this.#longItems.push({ key: longItemKey(recordKey, item.revision), value: whole });
  }

  /** The layer's changes after this revision, in revision order. */
  changesAfter(revision: number): readonly Change[] {
    if ((this.changes[0]?.revision ?? 0) > revision) return this.changes.slice();
    const last = this.changes.findLastIndex((change) => change.revision <= revision);
    return this.changes.slice(last + 1);
  }

  /** The current items in this layer. */
  current(): Iterable<readonly [Key, { readonly current: Held }]> {
    return this.#changes;
  }

  /**
   * Returns the changes in a key range, in revision order. `end` defaults to the end of the client
   * keys. Bulk commands change keys in sorted order, so most blocks of changes can be skipped.
   */
  changesIn(start: Key, end: Key = END_OF_KEYS): readonly Change[] {
    const found: Change[] = [];
    for (const [block, { first, last }] of this.#blocks.entries()) {
      if (last < start || first >= end) continue;
      for (const change of this.changes.slice(block * BLOCK_CHANGES, (block + 1) * BLOCK_CHANGES)) {
        if (change.key >= start && change.key < end) found.push(change);
      }
    }
    return found;
  }

  #add(change: Change): void {
    const { key } = change;
    const block = this.#blocks[Math.floor(this.changes.length / BLOCK_CHANGES)];
    if (block === undefined) this.#blocks.push({ first: key, last: key });
    else if (key > block.last) block.last = key;
    else if (key < block.first) block.first = key;
    this.changes.push(change);
  }

  /** Returns the key's oldest item in this layer that was superseded after `revision`. */
  supersededAfter(key: Key, revision: number): ItemRecord | undefined {
    const superseded = this.#changes.get(key)?.superseded;
    return superseded?.find((item) => item.revision > revision);
  }

  /** The item that this revision superseded, or `undefined` if this layer has none. */
  supersededAt(key: Key, revision: number): ItemRecord | undefined {
    const superseded = this.#changes.get(key)?.superseded;
    return superseded?.find((item) => item.revision === revision);
  }

  /** The earlier items of the key, newest first, with the revisions that superseded them. */
  supersededOf(key: Key): readonly Superseded[] {
    return this.#changes.get(key)?.superseded.toReversed() ?? [];
  }

  /** Yields the database writes that flush this layer: current, superseded and large items. */
  *writes(): Generator<DatabaseWrite> {
    for (const { recordKey, current, superseded } of this.#changes.values()) {
      if (current.stored === undefined) yield { key: recordKey };
      else yield { key: recordKey, value: current.stored };
      for (const { revision, stored } of superseded) {
        yield { key: supersededKey(recordKey, revision), value: stored };
      }
    }
    yield* this.#longItems;
  }
}

function digestOfHeld(recordKey: Buffer, { digest, stored, whole }: Held): Digest {
  if (digest !== undefined) return digest;
  if (whole !== undefined) return digestOf(recordKey, whole);
  assert(stored !== undefined, 'the key has an item');
  return digestInHead(stored);
}

function revisionIfLong(stored: Uint8Array): number | undefined {
  return isHead(stored) ? revisionInHead(stored) : undefined;
}

/**
 * Looks up a key as of a revision in the layers, given oldest first. Returns the first item
 * superseded after that revision, or else the newest, or `undefined` if no layer has the key.
 */
export function heldAfter(
  layers: readonly StateLayer[],
  key: Key,
  revision: number,
): Pick<Held, 'stored' | 'whole'> | undefined {
  let newest: Held | undefined;
  for (const layer of layers) {
    const superseded = layer.supersededAfter(key, revision);
    if (superseded !== undefined) return superseded;
    newest = layer.get(key) ?? newest;
  }
  return newest;
}

/** The database, layers and revisions that a read sees at one moment. */
export interface StateSource {
  readonly database: ReadableDatabase;
  readonly oldestRevision: number;
  readonly revision: number;
  /** The last revision flushed to the database. */
  readonly flushed: number;
  /**
   * The in-memory layers, oldest first. They may grow during a read, but only by revisions newer
   * than the one being read.
   */
  readonly layers: readonly StateLayer[];
}

/** Concatenates the layers' changes, oldest first. `flatMap` is 10x slower for 100,000 keys. */
export function changesOf(layers: readonly StateLayer[], after = 0): readonly Change[] {
  const none: readonly Change[] = [];
  return none.concat(...layers.map((layer) => layer.changesAfter(after)));
}
