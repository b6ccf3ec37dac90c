/**
 * Limits how many keys one transaction may scan, because a scan blocks all later commands on every
 * replica.
 */
import type { ApplyLimits, Applying, View } from '../apply-context.ts';
import { keyAfter, type KeyRange } from '../key-range.ts';
import type { Key } from '../key.ts';
import type { Pausable } from '../pausable.ts';
import { NO_KEYS, readBefore } from '../used-values.ts';
import type { ReadBudget } from './read-budget.ts';
import { SCANNED_PER_CHANGED } from './transaction.ts';

export interface Walk {
  scan(range: KeyRange, limit: number): Applying<readonly Key[]>;
  /** Whether a call to `visit` would now read the key's value, and not just its metadata. */
  usesValue(key: Key): boolean;
  /** Visits a key. Returns the size of the value read, or a generator with the remaining work. */
  visit(key: Key): number | Pausable<void>;
}

const MAX_PAGE_KEYS = 16_384;

export class ScanBudget {
  /** The transaction's budget in bytes, which all its budgets in keys share. */
  readonly reads: ReadBudget;
  readonly #max: number;
  readonly #pageKeys: number;
  #used = 0;

  constructor({ changedKeys }: ApplyLimits, reads: ReadBudget, perChanged = SCANNED_PER_CHANGED) {
    this.reads = reads;
    this.#max = perChanged * changedKeys;
    this.#pageKeys = Math.min(changedKeys, MAX_PAGE_KEYS);
  }

  get isExceeded(): boolean {
    return this.#used > this.#max || this.reads.isExceeded;
  }

  /** The answer once the budget is exceeded. `max` tells whether in keys or in bytes. */
  get refusal() {
    const max = this.reads.isExceeded ? this.reads.max : this.#max;
    return { type: 'tooManyScanned', max, actual: max + 1 } as const;
  }

  /** Visits each key of the range in order, until the budget is exceeded. */
  *walk(view: View, range: KeyRange, walk: Walk): Applying<void> {
    const usedBy = (key: Key): readonly Key[] => (walk.usesValue(key) ? [key] : NO_KEYS);
    let { start } = range;
    while (!this.isExceeded) {
      const keys = yield* walk.scan({ start, end: range.end }, this.#pageKeys);
      for (const [at, key] of keys.entries()) {
        this.#used += 1;
        this.reads.addKey(key);
        if (this.isExceeded) return;
        const read = readBefore(view, keys, at, usedBy);
        if (read !== undefined) yield read;
        const work = walk.visit(key);
        if (typeof work !== 'number') {
          for (const bytes of work) if (view.goesOn?.(bytes) !== true) yield bytes;
        } else if (view.goesOn?.(work) !== true) yield work;
      }
      const last = keys.at(-1);
      if (last === undefined || keys.length < this.#pageKeys) return;
      start = keyAfter(last);
    }
  }
}
