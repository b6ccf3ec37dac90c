/**
 * Caches recent records outside V8's heap, in a ring buffer with FIFO eviction. Records are
 * immutable and offsets are never reused, so entries never go stale. A record reuses the space of
 * the one it supersedes, so overwriting keys does not fill the ring.
 */
import { missing } from '../../runtime/assert.ts';
import type { Span } from './record.ts';

/** Associativity of the cache: an offset hashes to a set of this many slots. */
const SET_SLOTS = 4;
/** Sizes the cache's hash table: one slot for this many bytes of ring buffer. */
const SLOT_BYTES = 192;
/** Records above a quarter of the ring are not cached: they would evict too many others. */
const LONGEST_SHARE = 4;
/** Fields per cache slot: record offset plus one (0 if unused), ring position and capacity. */
const SLOT_NUMBERS = 3;
/** Index of the cache slot field that holds the record's ring buffer position (see `#added`). */
const ADDED = 1;
const ROOM = 2;
/** Padding per cached record, so the key's next version fits in place with an extra skip link. */
const SPARE_BYTES = 16;
const GOLDEN_RATIO = 0x9e3779b1;

export class RecordCache {
  readonly #ring: Buffer;
  readonly #slots: Float64Array;
  readonly #sets: number;
  /** The ring's write position: total bytes ever allocated, or skipped when wrapping around. */
  #added = 0;

  /** Allocates the whole ring up front. The OS commits the memory only as it is used. */
  constructor(bytes: number) {
    this.#ring = Buffer.allocUnsafeSlow(bytes);
    this.#sets = Math.max(1, Math.ceil(bytes / SLOT_BYTES / SET_SLOTS));
    this.#slots = new Float64Array(SLOT_NUMBERS * SET_SLOTS * this.#sets);
  }

  /** The fraction of the ring buffer that has ever been used. Exceeds 1 once it has wrapped. */
  get usedShare(): number {
    return this.#added / this.#ring.length;
  }

  has(offset: number): boolean {
    return this.#find(offset) >= 0;
  }

  /** Returns a cached record without copying. The next `add` may overwrite the bytes. */
  peek({ length, offset }: Span): Buffer | undefined {
    const slot = this.#find(offset);
    if (slot < 0) return undefined;
    const at = this.#field(slot, ADDED) % this.#ring.length;
    return this.#ring.subarray(at, at + length);
  }

  /** Caches a record. Evicts the one at offset `superseded`, reusing its space if possible. */
  add(offset: number, record: Uint8Array, superseded?: number): void {
    const size = this.#ring.length;
    if (record.length * LONGEST_SHARE > size || this.has(offset)) return;
    const slots = this.#slots;
    const old = superseded === undefined ? -1 : this.#find(superseded);
    let room = old < 0 ? 0 : this.#field(old, ROOM);
    let added = old < 0 ? 0 : this.#field(old, ADDED);
    if (old >= 0) slots[old] = 0;
    if (room < record.length) {
      room = Math.min(size, record.length + SPARE_BYTES);
      const left = size - (this.#added % size);
      added = room > left ? this.#added + left : this.#added;
      this.#added = added + room;
    }
    const slot = this.#freeSlot(offset);
    slots[slot] = offset + 1;
    slots[slot + ADDED] = added;
    slots[slot + ROOM] = room;
    this.#ring.set(record, added % size);
  }

  /**
   * Picks a cache slot for a record: a free one in its hash bucket, or else the bucket's oldest.
   */
  #freeSlot(offset: number): number {
    const slots = this.#slots;
    const first = this.#firstSlot(offset);
    let oldest = first;
    for (let slot = first; slot < first + SLOT_NUMBERS * SET_SLOTS; slot += SLOT_NUMBERS) {
      if (slots[slot] === 0) return slot;
      if (this.#field(slot, ADDED) < this.#field(oldest, ADDED)) oldest = slot;
    }
    return oldest;
  }

  /** The cache slot of the record at this offset, or -1 on a miss. */
  #find(offset: number): number {
    const first = this.#firstSlot(offset);
    for (let slot = first; slot < first + SLOT_NUMBERS * SET_SLOTS; slot += SLOT_NUMBERS) {
      if (this.#slots[slot] !== offset + 1) continue;
      if (this.#added - this.#field(slot, ADDED) <= this.#ring.length) return slot;
    }
    return -1;
  }

  #field(slot: number, field: number): number {
    return this.#slots[slot + field] ?? missing('a slot of the record cache');
  }

  #firstSlot(offset: number): number {
    const share = (Math.imul(offset, GOLDEN_RATIO) >>> 0) / 2 ** 32;
    return SLOT_NUMBERS * SET_SLOTS * Math.floor(share * this.#sets);
  }
}
