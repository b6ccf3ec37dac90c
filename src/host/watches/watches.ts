/**
 * Watches report the changes after a revision, in order, each one once, and all changes of a
 * revision together. The client of a watch pulls: it asks for changes, gets them or learns that the
 * history it needs is gone, and gets nothing more until it asks again. So a slow client costs no
 * memory. When it asks again, it continues from the history in the state.
 *
 * Watches that have seen all changes wait together, in an index of the keys and prefixes that they
 * watch. New changes are read once for all of them, and the index finds the watches for each
 * changed key. A watch that is behind reads the history separately until it has caught up with the
 * others. Only a few may read from the disk at a time, because the log is written by the same few
 * threads.
 *
 * A range delete can be too large to hold in memory. Each watch reads such a revision separately,
 * and reports it in pieces.
 */
import { MAX_CHANGED_KEYS } from '../../kv/apply-context.ts';
import { type KeyRange, rangeOfPrefix } from '../../kv/key-range.ts';
import type { ReplicaLimits } from '../../replica/limits.ts';
import type { Scheduler } from '../../runtime/clock.ts';
import {
  bytesOf,
  type ChangedItem,
  type Changes,
  type ChangesDone,
  type ChangesQuery,
} from '../../storage/state/state.ts';
import {
  type Concerned,
  rangeOfWatched,
  STEP_CHANGES,
  WatchIndex,
  type WatchOptions,
} from './watch-index.ts';

export interface WatchedStore {
  readonly revision: number;
  readonly compactedRevision: number;
  /** Changes above this revision are in memory, and `changes` delivers them synchronously. */
  readonly flushedRevision: number;
  changes(query: ChangesQuery, done: ChangesDone): void;
}

/**
 * The result of a pull. The watch has ended after an error, and after `compacted`, whose
 * `oldestRevision` is the lowest `after` that a new watch can have.
 */
export type WatchResult =
  | WatchedChanges
  | { readonly type: 'compacted'; readonly oldestRevision: number };

export interface WatchedChanges {
  readonly type: 'changes';
  readonly changes: readonly ChangedItem[];
  /** True if the changes are only part of one revision, which the next pull continues. */
  readonly isPartial?: boolean;
}

type WatchQuery = Pick<ChangesQuery, 'after' | 'range' | 'withBefore' | 'cursor' | 'resumes'>;

export type PullDone = (error: Error | undefined, result: WatchResult) => void;

export interface Watch {
  /** All changes up to this revision have been reported. It also rises while a pull is waiting. */
  readonly upTo: number;
  /** Pulls changes, one call at a time. Calls `done` once, asynchronously, never after `close`. */
  pull(done: PullDone): void;
  close(): void;
}

export interface WatchesOptions {
  /** While there is none, watches wait. */
  readonly store: () => WatchedStore | undefined;
  /** Whether this replica's state may have diverged. Watches then fail, and resume elsewhere. */
  readonly isInDoubt?: () => boolean;
  readonly scheduler: Pick<Scheduler, 'defer'>;
  readonly limits: Pick<ReplicaLimits, 'watchesPerTurn' | 'watchBytesPerTurn' | 'watchReads'> &
    Partial<Pick<ReplicaLimits, 'changedKeys'>>;
}

/** Soft limits on one read of the change history. A read always completes its last revision. */
const CHANGES = 256;
const CHANGED_BYTES = 1024 * 1024;
/** Maximum changes per read when a revision is too large to be read at once. */
const PIECE_CHANGES = 2_048;
/** Maximum watches removed from the index of waiting watches per event-loop turn. */
const MANY_WATCHES = 4_096;
const NO_CHANGES: WatchResult = { type: 'changes', changes: [] };
const EVERYTHING: KeyRange = rangeOfPrefix('');
/** A query for changes before revision 0. It fails at once, revealing the oldest kept revision. */
const BEFORE_ALL: ChangesQuery = {
  after: -1,
  range: EVERYTHING,
  withBefore: false,
  limit: 1,
  maxBytes: 1,
};

export class Watches {
  readonly #options: WatchesOptions;
  readonly #waiting = new WatchIndex<OpenWatch>();
  /** Up-to-date watches that could not join the waiting watches. They retry at the next change. */
  #ahead: OpenWatch[] = [];
  /** Watches that must read from the disk, in the order in which they asked. */
  readonly #behind = new Set<OpenWatch>();
  #reads = 0;
  /** The latest revision too large to read at once. Watches behind it use the disk read queue. */
  #oversized = 0;
  /** The waiting watches have seen all changes up to this revision. */
  #upTo = 0;
  /** Whether new changes are being read for, or delivered to, the waiting watches. */
  #isReporting = false;
  /** Whether the read in progress omits the previous items of the changed keys. */
  #lacksBefore = false;
  /** The revision up to which changes are being matched against watches; 0 when idle. */
  #takingUpTo = 0;
  #isDeferred = false;

  constructor(options: WatchesOptions) {
    this.#options = options;
  }

  get hasWaiters(): boolean {
    return this.#waiting.size > 0 || this.#ahead.length > 0;
  }

  /**
   * Opens a watch, unless its first change would be below the compacted revision. A compaction
   * requested by a client does not cancel watches that are already open.
   */
  open(options: WatchOptions): Watch {
    const store = this.#options.store();
    const isCompacted = store !== undefined && options.after < store.compactedRevision - 1;
    if (!isCompacted) return new OpenWatch(this, options);
    return this.#refused(options);
  }

  /** The result for a watch whose history is gone. `deletedUpTo` is the last pruned revision. */
  compacted(deletedUpTo: number): WatchResult {
    const compactedRevision = this.#options.store()?.compactedRevision ?? 0;
    return { type: 'compacted', oldestRevision: Math.max(deletedUpTo, compactedRevision - 1) };
  }

  #refused({ after }: WatchOptions): Watch {
    let isClosed = false;
    const refuse = (done: PullDone): void => {
      if (isClosed) return;
      this.#changes(BEFORE_ALL, (error, changes) => {
        done(error, this.compacted(changes.type === 'compacted' ? changes.oldestRevision : 0));
      });
    };
    return {
      upTo: after,
      pull: (done) => this.defer(() => refuse(done)),
      close() {
        isClosed = true;
      },
    };
  }

  /**
   * Schedules delivery of new changes to watches. Call it when the state changes or is replaced.
   */
  applied(): void {
    const hasAny = this.#waiting.size > 0 || this.#ahead.length > 0;
    if (this.#isDeferred || !hasAny) return;
    this.#isDeferred = true;
    this.#options.scheduler.defer(() => {
      this.#isDeferred = false;
      this.#readForWaiting();
      for (const watch of this.#ahead.splice(0)) watch.resume();
    });
  }

  /** Adds a watch to those waiting for new changes. Returns false if it needs a separate read. */
  wait(watch: OpenWatch): boolean {
    if (this.#waiting.size === 0 && !this.#isReporting) this.#upTo = this.#startFor(watch);
    const lacks = this.#lacksBefore && watch.options.withBefore;
    if (watch.upTo < this.#upTo || lacks) return false;
    if (watch.upTo < this.#takingUpTo) return false;
    this.#waiting.add(watch);
    this.applied();
    return true;
  }

  /**
   * Picks the revision from which changes are read for all waiting watches, when the first one
   * joins. If that watch lags but its missing changes are in memory, reading starts at its
   * revision, so that other watches just as far behind can share the read.
   */
  #startFor({ upTo }: OpenWatch): number {
    const { flushedRevision = 0, revision = 0 } = this.#options.store() ?? {};
    return upTo < flushedRevision ? revision : Math.min(upTo, revision);
  }

  waitForMore(watch: OpenWatch): void {
    this.#ahead.push(watch);
  }

  leave(watch: OpenWatch): void {
    this.#waiting.delete(watch);
    this.#behind.delete(watch);
  }

  isWaiting(watch: OpenWatch): boolean {
    return this.#waiting.has(watch);
  }

  /** The waiting watches have seen all changes up to this revision. */
  get upTo(): number {
    return this.#upTo;
  }

  /** Reads one watch's next changes: at once if they are in memory, else via the disk queue. */
  catchUp(watch: OpenWatch): void {
    if (watch.upTo >= Math.max(this.#oversized, this.#options.store()?.flushedRevision ?? 0)) {
      this.#readFor(watch, (error, changes) => watch.read(error, changes));
    } else {
      this.#behind.add(watch);
      this.#readNext();
    }
  }

  #readNext(): void {
    for (const watch of this.#behind) {
      if (this.#reads >= this.#options.limits.watchReads) return;
      this.#behind.delete(watch);
      this.#reads += 1;
      this.#readFor(watch, (error, changes) => {
        watch.read(error, changes);
        this.#options.scheduler.defer(() => {
          this.#reads -= 1;
          this.#readNext();
        });
      });
    }
  }

  #readFor(watch: OpenWatch, done: ChangesDone): void {
    const { query } = watch;
    const store = this.#options.store();
    if (query.cursor !== undefined && watch.cursorStore !== store) {
      const error = new Error('the state was replaced in the middle of a revision');
      return done(error, { type: 'changes', changes: [], upTo: query.after });
    }
    watch.cursorStore = store;
    this.#read(query, done);
  }

  #read(query: WatchQuery, done: ChangesDone): void {
    if (this.#options.isInDoubt?.() === true) {
      const error = new Error('the state of this replica is in doubt');
      return done(error, { type: 'changes', changes: [], upTo: query.after });
    }
    const { changedKeys: wholeChanges = MAX_CHANGED_KEYS } = this.#options.limits;
    const limit = query.cursor === undefined ? CHANGES : Math.min(PIECE_CHANGES, wholeChanges);
    const bounds = { limit, maxBytes: CHANGED_BYTES, wholeChanges };
    this.#changes({ ...query, ...bounds }, done);
  }

  /** Without a state there are no changes yet. `applied` is called when there is one. */
  #changes(query: ChangesQuery, done: ChangesDone): void {
    const store = this.#options.store();
    if (store === undefined) done(undefined, { type: 'changes', changes: [], upTo: query.after });
    else store.changes(query, done);
  }

  defer(run: () => void): void {
    this.#options.scheduler.defer(run);
  }

  #readForWaiting(): void {
    const revision = this.#options.store()?.revision ?? 0;
    if (this.#isReporting || this.#waiting.size === 0 || revision <= this.#upTo) return;
    this.#isReporting = true;
    const withBefore = this.#waiting.wantBefore;
    this.#lacksBefore = !withBefore;
    this.#read({ after: this.#upTo, range: EVERYTHING, withBefore }, (error, changes) => {
      this.#lacksBefore = false;
      this.#reportSome(this.#reports(error, changes));
    });
  }

  /** Delivers changes to one watch per step, and yields the number of bytes delivered. */
  *#reports(error: Error | undefined, changes: Changes): Generator<number> {
    const isOversized = changes.type === 'changes' && changes.cursor !== undefined;
    if (isOversized) this.#oversized = changes.upTo + 1;
    if (error !== undefined || changes.type === 'compacted' || isOversized) {
      // The read for all waiting watches failed or was too large. Let each read separately, since
      // those further ahead may succeed. Advance `#upTo` first, so that an up-to-date watch waits
      // for new changes instead of repeating the failed read.
      const upTo = this.#upTo;
      this.#upTo = this.#options.store()?.revision ?? 0;
      for (const watch of this.#waiting.takeAll()) {
        watch.hasSeen(upTo);
        this.catchUp(watch);
        yield 0;
      }
      return;
    }
    this.#takingUpTo = changes.upTo;
    const concerned = yield* this.#take(changes.changes);
    this.#takingUpTo = 0;
    this.#upTo = changes.upTo;
    // Deliver a large set of changes in a later event-loop turn than the one that matched them.
    // Yield twice, because the first callback deferred after a disk read still runs in the same
    // turn.
    if (changes.changes.length > STEP_CHANGES) yield* [Infinity, Infinity];
    for (const { watches, changes: theirs } of concerned) {
      const bytes = bytesOf(theirs);
      for (const watch of watches) {
        watch.reportNew(theirs, changes.upTo);
        yield bytes;
      }
    }
  }

  /** Removes and returns the waiting watches that match the changes. */
  *#take(changes: readonly ChangedItem[]): Generator<number, readonly Concerned<OpenWatch>[]> {
    const search = this.#waiting.concernedBy(changes);
    let step = search.next();
    for (; step.done !== true; step = search.next()) yield Infinity;
    let taken = 0;
    for (const { watches } of step.value) {
      for (const watch of watches) {
        watch.hasSeen(this.#upTo);
        this.#waiting.delete(watch);
        taken += 1;
        if (taken % MANY_WATCHES === 0) yield Infinity;
      }
    }
    return step.value;
  }

  /** Notifies watches within a budget per event-loop turn, so that heartbeats are not delayed. */
  #reportSome(reports: Generator<number>): void {
    let { watchBytesPerTurn: bytes, watchesPerTurn: watches } = this.#options.limits;
    for (; watches > 0 && bytes > 0; watches -= 1) {
      const reported = reports.next();
      if (reported.done === true) return this.#endReporting();
      bytes -= reported.value;
    }
    this.#options.scheduler.defer(() => this.#reportSome(reports));
  }

  /**
   * Defers the next delivery of changes, so that the watches just notified can pull again first.
   */
  #endReporting(): void {
    this.#options.scheduler.defer(() => {
      this.#isReporting = false;
      this.applied();
    });
  }
}

class OpenWatch implements Watch {
  readonly options: WatchOptions;
  readonly #watches: Watches;
  readonly #range: KeyRange;
  #upTo: number;
  /** The position within a partly read revision. Valid only in the store that returned it. */
  #cursor: number | undefined;
  cursorStore: WatchedStore | undefined;
  #done: PullDone | undefined;
  #isClosed = false;

  constructor(watches: Watches, options: WatchOptions) {
    this.options = options;
    this.#watches = watches;
    this.#upTo = options.after;
    this.#range = rangeOfWatched(options.watched);
  }

  get upTo(): number {
    const others = this.#watches.isWaiting(this) ? this.#watches.upTo : 0;
    return Math.max(this.#upTo, others);
  }

  pull(done: PullDone): void {
    if (this.#done !== undefined) throw new Error('a watch pull is already pending');
    this.#done = done;
    this.#watches.defer(() => this.resume());
  }

  close(): void {
    this.#isClosed = true;
    this.#watches.leave(this);
  }

  #report(error: Error | undefined, result: WatchResult, upTo: number): void {
    this.#upTo = upTo;
    const done = this.#done;
    this.#done = undefined;
    if (!this.#isClosed) done?.(error, result);
  }

  /** Advances the watch to revision `upTo`, up to which it has no more changes to report. */
  hasSeen(upTo: number): void {
    this.#upTo = Math.max(this.#upTo, upTo);
  }

  /** Reports the changes that this watch has not seen. If there are none, it keeps waiting. */
  reportNew(changes: readonly ChangedItem[], upTo: number): void {
    const first = changes.findIndex(({ revision }) => revision > this.#upTo);
    if (first === -1) {
      this.hasSeen(upTo);
      return this.resume();
    }
    const news = first === 0 ? changes : changes.slice(first);
    this.#report(undefined, { type: 'changes', changes: news }, upTo);
  }

  get query(): WatchQuery {
    const { resumes, withBefore } = this.options;
    return { after: this.#upTo, range: this.#range, withBefore, resumes, cursor: this.#cursor };
  }

  /** Waits with the other watches, or reads the history until it has caught up with them. */
  resume(): void {
    if (this.#isClosed || (this.#cursor === undefined && this.#watches.wait(this))) return;
    this.#watches.catchUp(this);
  }

  read(error: Error | undefined, changes: Changes): void {
    if (this.#isClosed) return;
    const after = this.#upTo;
    if (error !== undefined) return this.#report(error, NO_CHANGES, after);
    if (changes.type === 'compacted') {
      return this.#report(undefined, this.#watches.compacted(changes.oldestRevision), after);
    }
    this.#cursor = changes.cursor;
    const isPartial = changes.cursor !== undefined;
    if (!isPartial) this.cursorStore = undefined;
    const result = isPartial ? { isPartial, ...changes } : changes;
    if (changes.changes.length > 0) return this.#report(undefined, result, changes.upTo);
    this.#upTo = changes.upTo;
    if (changes.upTo > after || isPartial) this.#watches.defer(() => this.resume());
    else this.#watches.waitForMore(this);
  }
}
