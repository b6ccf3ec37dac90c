/**
 * Records that were read lately, outside V8's heap. They are copied into a ring, where the oldest
 * give way. A record never changes and its place is never used again, so nothing here goes stale.
 */
import type { Span } from './record.ts';

/** A place may be in any slot of its set. */
const SET_SLOTS = 4;
/** There is a slot for every so many bytes of the ring. */
const SLOT_BYTES = 192;
/** A longer record would push out too many others. */
const LONGEST_SHARE = 8;
const GOLDEN_RATIO = 0x9e3779b1;

export class RecordCache {
  readonly #ring: Buffer;
  /** Pairs of a place plus one, or 0 in an unused slot, and the value of `#added` at its record. */
  readonly #slots: Float64Array;
  readonly #sets: number;
  /** How many bytes have gone into the ring, or were skipped at its end. */
  #added = 0;

  /** The system gives the memory only when it is used. */
  constructor(bytes: number) {
    this.#ring = Buffer.allocUnsafeSlow(bytes);
    this.#sets = Math.max(1, Math.ceil(bytes / SLOT_BYTES / SET_SLOTS));
    this.#slots = new Float64Array(2 * SET_SLOTS * this.#sets);
  }

  has(place: number): boolean {
    return this.#find(place) >= 0;
  }

  /** The bytes may be overwritten by the next `add`. */
  peek({ length, place }: Span): Buffer | undefined {
    const at = this.#find(place);
    return at < 0 ? undefined : this.#ring.subarray(at, at + length);
  }

  add(place: number, record: Buffer): void {
    const size = this.#ring.length;
    if (record.length * LONGEST_SHARE > size || this.has(place)) return;
    const left = size - (this.#added % size);
    if (record.length > left) this.#added += left;
    const slots = this.#slots;
    const first = this.#firstSlot(place);
    let oldest = first;
    for (let slot = first + 2; slot < first + 2 * SET_SLOTS && slots[oldest] !== 0; slot += 2) {
      if (slots[slot] === 0 || (slots[slot + 1] ?? 0) < (slots[oldest + 1] ?? 0)) oldest = slot;
    }
    slots[oldest] = place + 1;
    slots[oldest + 1] = this.#added;
    this.#ring.set(record, this.#added % size);
    this.#added += record.length;
  }

  /** Where the record is in the ring, or -1. */
  #find(place: number): number {
    const size = this.#ring.length;
    const first = this.#firstSlot(place);
    for (let slot = first; slot < first + 2 * SET_SLOTS; slot += 2) {
      const added = this.#slots[slot + 1] ?? 0;
      if (this.#slots[slot] === place + 1 && this.#added - added <= size) return added % size;
    }
    return -1;
  }

  #firstSlot(place: number): number {
    const share = (Math.imul(place, GOLDEN_RATIO) >>> 0) / 2 ** 32;
    return 2 * SET_SLOTS * Math.floor(share * this.#sets);
  }
}
