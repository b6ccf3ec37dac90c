/**
 * Deletes superseded items once they are old enough or there are too many. It needs no scan: each
 * flush writes a list of what it changed (change-list.ts), and later flushes work through these
 * lists, oldest first and a whole revision at a time.
 *
 * A list is deleted in the same batch as the last of its items.
 */
import { OpenList } from './change-list.ts';
import type { Database, DatabaseWrite, Entry } from '../database/database.ts';
import { bytesAfter } from '../database/scans.ts';
import { COMPACTED_MS, type HistoryLimits, SMALL_HISTORY_BYTES } from '../state/state-options.ts';
import { HistoryAges } from '../state/history-ages.ts';
import { END_OF_HISTORY, continuesInNextList, historyListKey } from './state-records.ts';
import { StorageError } from '../database/storage-error.ts';

/** The inputs that decide, at each flush, how much history to prune. */
export interface HistoryNow {
  readonly timeMs: number;
  readonly revision: number;
  /** Total size of the superseded items that are kept. */
  readonly historyBytes: number;
  /** The revision to which clients have compacted the history. */
  readonly compactedRevision: number;
}

export interface Deletions {
  /** The database deletes that prune the history, generated lazily because there may be many. */
  readonly writes: Iterable<DatabaseWrite>;
  /** The oldest revision still readable after pruning. 0 if nothing was ever pruned. */
  readonly oldestRevision: number;
  /** Total size of the deleted superseded items. */
  readonly bytes: number;
}

/** A range of entries in a change list that are due for pruning. */
interface ListPart {
  readonly list: OpenList;
  readonly from: number;
  readonly to: number;
  /** Whether this range reaches the end of its change list. */
  readonly isWhole: boolean;
}

/** Limits on the change lists held in memory. */
const MAX_OPEN_LISTS = 64;
const MAX_OPEN_BYTES = 512 * 1024;

export class HistoryPruner {
  readonly #database: Database;
  readonly #limits: HistoryLimits;
  readonly #ages: HistoryAges;
  #open: OpenList[] = [];
  /** Database key of the last change list that was loaded. */
  #after: Uint8Array = historyListKey(0);
  #mayHaveMore = true;
  readonly #kept = new Set<{ readonly revision: number }>();
  #loading = false;
  /** The revision up to which the history has been pruned. */
  #deletedUpTo: number;

  constructor(database: Database, limits: HistoryLimits, oldestRevision: number) {
    this.#database = database;
    this.#limits = limits;
    this.#ages = new HistoryAges(limits);
    this.#deletedUpTo = oldestRevision;
  }

  /** Starts tracking the age of the history. Call it once, after the first `load`. */
  begin({ historyBytes, revision, timeMs }: Omit<HistoryNow, 'compactedRevision'>): void {
    this.#ages.add(this.#open[0]?.timeMs ?? timeMs, revision, historyBytes);
  }

  /** The newest revision whose history is gone, or is at least halfway to being pruned. */
  agingUpTo(nowMs: number, revision: number): number {
    const byNumber = revision - Math.ceil(this.#limits.historyRevisions / 2);
    return Math.max(this.#deletedUpTo, this.#ages.agingUpTo(nowMs), byNumber);
  }

  /** Registers a new change list, whose changes superseded `bytes` bytes. */
  hasMore({ revision, timeMs }: Pick<HistoryNow, 'revision' | 'timeMs'>, bytes: number): void {
    this.#mayHaveMore = true;
    this.#ages.add(timeMs, revision, bytes);
  }

  /** Pins the history after `revision` against pruning. Returns a function that unpins it. */
  keepAbove(revision: number): () => void {
    const kept = { revision };
    this.#kept.add(kept);
    return () => {
      this.#kept.delete(kept);
    };
  }

  /** Picks the history to prune in this flush: up to `max` changes, rounded up to a revision. */
  takeDue(now: HistoryNow, max: number): Deletions {
    const keepAbove = Math.min(...Array.from(this.#kept, ({ revision }) => revision));
    const parts: ListPart[] = [];
    let taken = 0;
    let bytes = 0;
    const last = this.#deletedUpTo;
    for (let list = this.#open[0]; list !== undefined; list = this.#open[0]) {
      list.skipBelow(last + 1);
      const from = list.position;
      for (let next = list.nextRevision; next !== undefined; next = list.nextRevision) {
        const isBegun = next === this.#deletedUpTo && next > last;
        const isDue = this.#isDue(list, next, now, bytes);
        if (!isBegun && (taken >= max || !isDue || next > keepAbove)) break;
        const { revision, superseded = 0 } = list.pass();
        this.#deletedUpTo = revision;
        taken += 1;
        bytes += superseded;
      }
      const isWhole = list.nextRevision === undefined;
      parts.push({ list, from, to: list.position, isWhole });
      if (!isWhole) break;
      this.#open.shift();
    }
    return { writes: deletionsOf(parts), oldestRevision: this.#deletedUpTo, bytes };
  }

  /** Whether a change may be pruned. `freed`: bytes of history this flush already deletes. */
  #isDue(
    { lastRevision, timeMs }: OpenList,
    change: number,
    now: HistoryNow,
    freed: number,
  ): boolean {
    const { historyBytes, historyMs, historyRevisions } = this.#limits;
    // etcd's Go client resumes a watch at the last revision it saw, so that one must stay readable
    // even in an idle store. A revision's age therefore counts from the next write.
    const isSpared = change === lastRevision && now.historyBytes - freed <= SMALL_HISTORY_BYTES;
    const sinceMs = isSpared ? (this.#open[1]?.timeMs ?? now.timeMs) : timeMs;
    if (now.timeMs - sinceMs > historyMs) return true;
    if (change < now.compactedRevision && now.timeMs - timeMs > COMPACTED_MS) return true;
    return now.revision - change >= historyRevisions || now.historyBytes - freed > historyBytes;
  }

  /**
   * Loads more change lists, up to a revision boundary, if at most one is left in memory. Must not
   * be called during a flush.
   */
  load(done: (error: Error | undefined) => void): void {
    if (this.#open.length > 1 || !this.#mayHaveMore || this.#loading) return done(undefined);
    this.#loading = true;
    this.#mayHaveMore = false;
    this.#read((error) => {
      this.#loading = false;
      done(error);
    });
  }

  #read(done: (error: Error | undefined) => void): void {
    const range = {
      gte: this.#after,
      lt: END_OF_HISTORY,
      limit: MAX_OPEN_LISTS,
      maxBytes: MAX_OPEN_BYTES,
    };
    this.#database.scan(range, (error, entries, more) => {
      const problem = error ?? this.#take(entries);
      const last = entries.at(-1)?.[0];
      const isWhole = last === undefined || !continuesInNextList(last);
      if (problem === undefined && !isWhole) return this.#read(done);
      if (more) this.#mayHaveMore = true;
      done(problem);
    });
  }

  #take(entries: readonly Entry[]): Error | undefined {
    try {
      for (const [recordKey, value] of entries) {
        this.#open.push(new OpenList(recordKey, value));
        this.#after = bytesAfter(recordKey);
      }
      return undefined;
    } catch (error) {
      if (error instanceof StorageError) return error;
      throw error;
    }
  }
}

/** Deletes the superseded items, and each list together with its last change. */
function* deletionsOf(parts: readonly ListPart[]): Generator<DatabaseWrite> {
  for (const { from, isWhole, list, to } of parts) {
    for (const key of list.supersededKeys(from, to)) yield { key };
    if (isWhole) yield { key: list.recordKey };
  }
}
