/**
 * Limits the bytes that the guards and ranges of one transaction read. The limits on its size and
 * on its results do not: a short guard can name a large value, or a million keys.
 *
 * What counts decides whether a slot's transaction is refused, so it must never change.
 */
import type { Key } from '../key.ts';

export const MAX_READ_BYTES = 64 * 1024 * 1024;
/** What it takes to find a key in a range, and to fetch a value, whatever their sizes. */
const PASSED_KEY_BYTES = 128;
const FETCHED_VALUE_BYTES = 1024;

export class ReadBudget {
  readonly max: number;
  #bytes = 0;

  constructor(max = MAX_READ_BYTES) {
    this.max = max;
  }

  get isExceeded(): boolean {
    return this.#bytes > this.max;
  }

  addKey(key: Key): void {
    this.#bytes += PASSED_KEY_BYTES + key.length;
  }

  addValue(length: number): void {
    this.#bytes += FETCHED_VALUE_BYTES + length;
  }
}
