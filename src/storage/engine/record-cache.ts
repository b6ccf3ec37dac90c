/**
 * Caches recent records outside V8's heap, in a ring buffer with FIFO eviction. Records are
 * immutable and offsets are never reused, so entries never go stale. A record reuses the space of
 * the one it supersedes, so overwriting keys does not fill the ring. The hash table grows with the
 * number of records, so a cache takes only as much memory as its content needs.
 */
import { missing } from '../../runtime/assert.ts';
import type { Span } from './record.ts';

/** Associativity of the cache: an offset hashes to a set of this many slots. */
const SET_SLOTS = 16;
/** At its largest, the hash table has one slot for this many bytes of ring buffer. */
const SLOT_BYTES = 192;
/** Records above a quarter of the ring are not cached: they would evict too many others. */
const LONGEST_SHARE = 4;
/** Fields per cache slot: record offset plus one (0 if unused), ring position and capacity. */
const SLOT_NUMBERS = 3;
const SET_NUMBERS = SET_SLOTS * SLOT_NUMBERS;
/** Index of the cache slot field that holds the record's ring buffer position (see `#added`). */
const ADDED = 1;
const ROOM = 2;
/** Padding per cached record, so the key's next version fits in place with an extra skip link. */
const SPARE_BYTES = 16;
const GOLDEN_RATIO = 0x9e3779b1;

export class RecordCache {
  readonly #ring: Buffer;
  readonly #maxSets: number;
  #sets = 1;
  #slots = new Float64Array(SET_NUMBERS);
  /** The ring's write position: total bytes ever allocated, or skipped when wrapping around. */
  #added = 0;

  /** Allocates the whole ring up front. The OS commits the memory only as it is used. */
  constructor(bytes: number) {
    this.#ring = Buffer.allocUnsafeSlow(bytes);
    this.#maxSets = Math.max(1, Math.ceil(bytes / SLOT_BYTES / SET_SLOTS));
  }

  get capacityBytes(): number {
    return this.#ring.length;
  }

  get tableBytes(): number {
    return this.#slots.byteLength;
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
    const old = superseded === undefined ? -1 : this.#find(superseded);
    let room = old < 0 ? 0 : this.#field(old, ROOM);
    let added = old < 0 ? 0 : this.#field(old, ADDED);
    if (old >= 0) this.#slots[old] = 0;
    if (room < record.length) {
      room = Math.min(size, record.length + SPARE_BYTES);
      const left = size - (this.#added % size);
      added = room > left ? this.#added + left : this.#added;
      this.#added = added + room;
    }
    this.#enter(offset, added, room);
    this.#ring.set(record, added % size);
  }

  /** A record pushes another out of its set only once the table has its largest size. */
  #enter(offset: number, added: number, room: number): void {
    let slot = this.#freeSlot(offset);
    while (this.#sets < this.#maxSets && this.#isUsed(slot)) {
      this.#grow();
      slot = this.#freeSlot(offset);
    }
    this.#slots[slot] = offset + 1;
    this.#slots[slot + ADDED] = added;
    this.#slots[slot + ROOM] = room;
  }

  /** Doubles the table. Sets keep their order, so both tables are passed through only once. */
  #grow(): void {
    const old = this.#slots;
    this.#sets = Math.min(this.#maxSets, 2 * this.#sets);
    this.#slots = new Float64Array(SET_NUMBERS * this.#sets);
    for (let slot = 0; slot < old.length; slot += SLOT_NUMBERS) {
      if (!this.#isUsed(slot, old)) continue;
      const offset = this.#field(slot, 0, old) - 1;
      this.#enter(offset, this.#field(slot, ADDED, old), this.#field(slot, ROOM, old));
    }
  }

  /**
   * Picks a cache slot for a record: a free one in its hash bucket, or else the bucket's oldest.
   */
  #freeSlot(offset: number): number {
    const first = this.#firstSlot(offset);
    let oldest = first;
    for (let slot = first; slot < first + SET_NUMBERS; slot += SLOT_NUMBERS) {
      if (!this.#isUsed(slot)) return slot;
      if (this.#field(slot, ADDED) < this.#field(oldest, ADDED)) oldest = slot;
    }
    return oldest;
  }

  /** The cache slot of the record at this offset, or -1 on a miss. */
  #find(offset: number): number {
    const first = this.#firstSlot(offset);
    for (let slot = first; slot < first + SET_NUMBERS; slot += SLOT_NUMBERS) {
      if (this.#slots[slot] === offset + 1 && this.#isUsed(slot)) return slot;
    }
    return -1;
  }

  /** Whether the slot has a record that the ring has not overwritten yet. */
  #isUsed(slot: number, slots = this.#slots): boolean {
    return slots[slot] !== 0 && this.#added - this.#field(slot, ADDED, slots) <= this.#ring.length;
  }

  #field(slot: number, field: number, slots = this.#slots): number {
    return slots[slot + field] ?? missing('a slot of the record cache');
  }

  #firstSlot(offset: number): number {
    const share = (Math.imul(offset, GOLDEN_RATIO) >>> 0) / 2 ** 32;
    return SET_NUMBERS * Math.floor(share * this.#sets);
  }
}
