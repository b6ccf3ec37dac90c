/**
 * Limits how many keys one transaction looks at in whole ranges. All later commands wait while it
 * does, on every replica.
 */
import type { ApplyLimits, Applying } from '../apply-context.ts';
import { keyAfter, type KeyRange } from '../key-range.ts';
import type { Key } from '../key.ts';
import { Pace, type Pausable } from '../pausable.ts';
import { SCANNED_PER_CHANGED } from './transaction.ts';

type Scan = (range: KeyRange, limit: number) => Applying<readonly Key[]>;

export class ScanBudget {
  readonly max: number;
  /** For the guards on single keys, which have no budget. */
  readonly pace = new Pace();
  readonly #pageKeys: number;
  #used = 0;

  constructor({ changedKeys }: ApplyLimits) {
    this.max = SCANNED_PER_CHANGED * changedKeys;
    this.#pageKeys = changedKeys;
  }

  get isExceeded(): boolean {
    return this.#used > this.max;
  }

  /**
   * Visits each key of the range in order, until the budget is exceeded. `visit` returns the size of
   * the value that it read, or steps that are still to do.
   */
  *walk(range: KeyRange, scan: Scan, visit: (key: Key) => number | Pausable<void>): Applying<void> {
    let { start } = range;
    while (!this.isExceeded) {
      const keys = yield* scan({ start, end: range.end }, this.#pageKeys);
      this.#used += keys.length;
      if (this.isExceeded) return;
      for (const key of keys) {
        const work = visit(key);
        if (typeof work === 'number') yield work;
        else yield* work;
      }
      const last = keys.at(-1);
      if (last === undefined || keys.length < this.#pageKeys) return;
      start = keyAfter(last);
    }
  }
}
