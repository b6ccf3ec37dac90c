/**
 * Removes tombstones from the index, and frees their pages.
 *
 * - A key's tombstone stays while its deletion is in the history, because reads at older revisions
 *   reach the key's earlier records through it. Then it is added to a summary (old-deletions.ts).
 * - Responses stored for retries are never read at older revisions, so their tombstones go once the
 *   deletion is durable and no open snapshot is older. A later snapshot then contains the deletion
 *   without the item, which the receiver ignores.
 */
import { RESPONSE_RECORDS } from '../../kv/idempotency.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { Contents } from './contents.ts';
import type { KeyIndex } from './index/key-index.ts';
import { NEXT_TURN, type Task } from './task.ts';

/** Maximum tombstones to visit, and pages to compact, per event loop turn. */
const TURN_TOMBSTONES = 1024;
const TURN_PAGES = 128;
/** Work charged for removing a tombstone, where skipping one costs 1. Low, to free memory fast. */
const REMOVAL_COST = 1 / 8;

export class IndexCleaner {
  readonly #sweeps: readonly Sweep[];
  #flushedRevision = 0;

  constructor(contents: Contents) {
    const { history } = contents;
    this.#sweeps = [
      new Sweep(contents, RESPONSE_RECORDS, () =>
        Math.min(this.#flushedRevision, history.pinnedRevision),
      ),
      new Sweep(contents, { start: '', end: undefined }, () => history.oldestRevision),
    ];
  }

  get hasWork(): boolean {
    return this.#sweeps.some(({ isDue }) => isDue);
  }

  /** Removes old tombstones. `budget` limits how many are visited; removed ones count for less. */
  *sweep(budget: number, flushedRevision: number): Task<void> {
    this.#flushedRevision = flushedRevision;
    for (const sweep of this.#sweeps) yield* sweep.run(budget, flushedRevision);
  }
}

/** Sweeps the tombstones of one key range in repeated, incremental passes. */
class Sweep {
  readonly #index: KeyIndex;
  readonly #deletions: Contents['deletions'];
  readonly #range: KeyRange;
  /** Returns the revision up to which tombstones may be removed. */
  readonly #horizon: () => number;
  /** The current pass: its next key, and the lowest revision among the tombstones it kept. */
  #pass: { start: Key; oldestLeft: number } | undefined;
  /** Lower bound on the revisions of the range's tombstones. */
  #oldestTombstone = 0;

  constructor({ deletions, index }: Contents, range: KeyRange, horizon: () => number) {
    this.#index = index;
    this.#deletions = deletions;
    this.#range = range;
    this.#horizon = horizon;
  }

  get isDue(): boolean {
    if (this.#pass !== undefined) return true;
    return this.#index.size > this.#index.live && this.#oldestTombstone <= this.#horizon();
  }

  *run(budget: number, flushedRevision: number): Task<void> {
    for (let left = budget; left > 0 && this.isDue;) {
      if (left < budget) yield NEXT_TURN;
      const limit = Math.min(Math.ceil(left), TURN_TOMBSTONES);
      const removed = this.#step(limit, flushedRevision);
      left -= limit - removed + REMOVAL_COST * removed;
      if (removed > 0) while (!this.#index.compact(TURN_PAGES)) yield NEXT_TURN;
    }
  }

  /** Visits up to `limit` tombstones, and returns how many it has removed. */
  #step(limit: number, flushedRevision: number): number {
    const { end, start } = this.#range;
    const pass = (this.#pass ??= { start, oldestLeft: flushedRevision + 1 });
    const horizon = this.#horizon();
    const old: Key[] = [];
    let seen = 0;
    this.#index.scanDeleted(pass.start, (key, entry) => {
      if (end !== undefined && key >= end) return false;
      pass.start = key;
      seen += 1;
      if (seen > limit) return false;
      if (entry.revision <= horizon) {
        old.push(key);
        this.#deletions.add(key, entry.revision);
      } else pass.oldestLeft = Math.min(pass.oldestLeft, entry.revision);
      return true;
    });
    for (const key of old) this.#index.delete(key);
    if (seen <= limit) {
      this.#oldestTombstone = pass.oldestLeft;
      this.#pass = undefined;
    }
    return old.length;
  }
}
