/**
 * Records that were read lately, outside V8's heap. They are copied into a ring, where the oldest
 * give way. A record never changes and its place is never used again, so nothing here goes stale.
 * The record that supersedes one takes over its room, so overwriting keys does not fill the ring.
 */
import type { Span } from './record.ts';

/** A place may be in any slot of its set. */
const SET_SLOTS = 4;
/** There is a slot for every so many bytes of the ring. */
const SLOT_BYTES = 192;
/** A longer record would push out too many others. */
const LONGEST_SHARE = 4;
/** A slot has the record's place plus one, or 0 if it is unused, then `ADDED` and `ROOM`. */
const SLOT_NUMBERS = 3;
/** The value of `#added` where the record's room begins. */
const ADDED = 1;
const ROOM = 2;
/** The next record of a key may have another link. */
const SPARE_BYTES = 16;
const GOLDEN_RATIO = 0x9e3779b1;

export class RecordCache {
  readonly #ring: Buffer;
  readonly #slots: Float64Array;
  readonly #sets: number;
  /** How many bytes have gone into the ring, or were skipped at its end. */
  #added = 0;

  /** The system gives the memory only when it is used. */
  constructor(bytes: number) {
    this.#ring = Buffer.allocUnsafeSlow(bytes);
    this.#sets = Math.max(1, Math.ceil(bytes / SLOT_BYTES / SET_SLOTS));
    this.#slots = new Float64Array(SLOT_NUMBERS * SET_SLOTS * this.#sets);
  }

  has(offset: number): boolean {
    return this.#find(offset) >= 0;
  }

  /** The bytes may be overwritten by the next `add`. */
  peek({ length, offset }: Span): Buffer | undefined {
    const slot = this.#find(offset);
    if (slot < 0) return undefined;
    const at = (this.#slots[slot + ADDED] ?? 0) % this.#ring.length;
    return this.#ring.subarray(at, at + length);
  }

  /** `superseded`: the place of a record that may be dropped for this one. */
  add(offset: number, record: Uint8Array, superseded?: number): void {
    const size = this.#ring.length;
    if (record.length * LONGEST_SHARE > size || this.has(offset)) return;
    const slots = this.#slots;
    const old = superseded === undefined ? -1 : this.#find(superseded);
    let room = old < 0 ? 0 : (slots[old + ROOM] ?? 0);
    let added = old < 0 ? 0 : (slots[old + ADDED] ?? 0);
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

  /** An unused slot of the place's set, or else its oldest. */
  #freeSlot(offset: number): number {
    const slots = this.#slots;
    const first = this.#firstSlot(offset);
    let oldest = first;
    for (let slot = first; slot < first + SLOT_NUMBERS * SET_SLOTS; slot += SLOT_NUMBERS) {
      if (slots[slot] === 0) return slot;
      if ((slots[slot + ADDED] ?? 0) < (slots[oldest + ADDED] ?? 0)) oldest = slot;
    }
    return oldest;
  }

  /** The slot of the record, or -1. */
  #find(offset: number): number {
    const first = this.#firstSlot(offset);
    for (let slot = first; slot < first + SLOT_NUMBERS * SET_SLOTS; slot += SLOT_NUMBERS) {
      if (this.#slots[slot] !== offset + 1) continue;
      if (this.#added - (this.#slots[slot + ADDED] ?? 0) <= this.#ring.length) return slot;
    }
    return -1;
  }

  #firstSlot(offset: number): number {
    const share = (Math.imul(offset, GOLDEN_RATIO) >>> 0) / 2 ** 32;
    return SLOT_NUMBERS * SET_SLOTS * Math.floor(share * this.#sets);
  }
}
