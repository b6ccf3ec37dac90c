/**
 * Limits how many keys one transaction may scan, because a scan blocks all later commands on every
 * replica.
 */
import type { ApplyLimits, Applying, View } from '../apply-context.ts';
import { keyAfter, type KeyRange } from '../key-range.ts';
import type { Key } from '../key.ts';
import { Pace, type Pausable } from '../pausable.ts';
import { ownValue, readBefore } from '../used-values.ts';
import { SCANNED_PER_CHANGED } from './transaction.ts';

export interface Walk {
  scan(range: KeyRange, limit: number): Applying<readonly Key[]>;
  /** Whether the next call to `visit` will read the key's value, and not just its metadata. */
  usesValue(): boolean;
  /** Visits a key. Returns the size of the value read, or a generator with the remaining work. */
  visit(key: Key): number | Pausable<void>;
}

const MAX_PAGE_KEYS = 16_384;

export class ScanBudget {
  readonly max: number;
  /** Decides when to yield between single-key guards, which are exempt from the scan budget. */
  readonly pace = new Pace();
  readonly #pageKeys: number;
  #used = 0;

  constructor({ changedKeys }: ApplyLimits, perChanged = SCANNED_PER_CHANGED) {
    this.max = perChanged * changedKeys;
    this.#pageKeys = Math.min(changedKeys, MAX_PAGE_KEYS);
  }

  get isExceeded(): boolean {
    return this.#used > this.max;
  }

  /** Visits each key of the range in order, until the budget is exceeded. */
  *walk(view: View, range: KeyRange, walk: Walk): Applying<void> {
    let { start } = range;
    while (!this.isExceeded) {
      const keys = yield* walk.scan({ start, end: range.end }, this.#pageKeys);
      this.#used += keys.length;
      if (this.isExceeded) return;
      for (const [at, key] of keys.entries()) {
        const read = walk.usesValue() ? readBefore(view, keys, at, ownValue) : undefined;
        if (read !== undefined) yield read;
        const work = walk.visit(key);
        if (typeof work === 'number') yield work;
        else yield* work;
      }
      const last = keys.at(-1);
      if (last === undefined || keys.length < this.#pageKeys) return;
      start = keyAfter(last);
    }
  }
}
