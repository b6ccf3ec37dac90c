/**
 * A legacy store that migrates to the engine while in use. The migration runs only as part of a
 * flush, so it never writes between flushes:
 *
 * 1. Each flush of the legacy store is followed by a step of the copy (migration.ts).
 * 2. When the copy has caught up, the engine is marked complete on disk, so a restart opens it. It
 *    applies the slots that arrived since the flush began, and then takes over. Reads in progress
 *    finish on the legacy store, which no longer changes.
 * 3. Once those have finished, each flush deletes some legacy records (legacy-remains.ts).
 */
import type { KeyRange } from '../../../kv/key-range.ts';
import type { Key } from '../../../kv/key.ts';
import { type Pausable, runToEnd } from '../../../kv/pausable.ts';
import type { WriteDone } from '../../database/database.ts';
import type { WatchScan } from '../../database/scans.ts';
import { inTurns } from '../../state/event-loop-turns.ts';
import type { StateView, ViewContent } from '../../state/state-view.ts';
import type {
  AuthorsDone,
  AuthorsQuery,
  ChangesDone,
  ChangesQuery,
  CountDone,
  KeyHistoryDone,
  KeyHistoryQuery,
  KeysDone,
  KeysQuery,
  PageDone,
  PageQuery,
  ScrubPass,
  State,
  StateChange,
} from '../../state/state.ts';
import { LegacyRemains } from './legacy-remains.ts';
import { type MigrationParts, Migration, STEP_BYTES } from './migration.ts';

export class MigratingState implements State {
  onDamage: State['onDamage'] = () => undefined;
  readonly #parts: MigrationParts;
  readonly #remains: LegacyRemains;
  #current: State;
  /** The pending or running migration. `undefined` once the engine has taken over. */
  #migration: Migration | undefined;
  /** The slots applied to the legacy store since the current flush began. */
  #tail: StateChange[] | undefined;
  /** Number of reads and views that still need the legacy records. */
  #oldReads = 0;
  /** Whether the next slot uses items whose values are loaded lazily from the legacy store. */
  #hasLentItems = false;
  #isAnnounced = false;
  #flushing = false;

  /** `from` is either a legacy store's migration, or an engine with legacy records to delete. */
  constructor(parts: MigrationParts, from: Migration | State) {
    this.#parts = parts;
    this.#remains = new LegacyRemains(parts.database, parts.migration.stepBytes ?? STEP_BYTES);
    this.#migration = from instanceof Migration ? from : undefined;
    this.#current = from instanceof Migration ? from.old : from;
    this.#current.onDamage = (error) => this.onDamage(error);
  }

  get migration(): State['migration'] {
    return this.#migration;
  }

  get appliedUpTo(): number {
    return this.#current.appliedUpTo;
  }

  get durablyApplied(): number {
    return this.#current.durablyApplied;
  }

  get base(): number {
    return this.#current.base;
  }

  get revision(): number {
    return this.#current.revision;
  }

  get flushedRevision(): number {
    return this.#current.flushedRevision;
  }

  get oldestRevision(): number {
    return this.#current.oldestRevision;
  }

  get compactedRevision(): number {
    return this.#current.compactedRevision;
  }

  get timeMs(): number {
    return this.#current.timeMs;
  }

  get lineage(): State['lineage'] {
    return this.#current.lineage;
  }
  get ballot(): State['ballot'] {
    return this.#current.ballot;
  }

  get epoch(): State['epoch'] {
    return this.#current.epoch;
  }

  get waiting(): State['waiting'] {
    return this.#current.waiting;
  }

  get timers(): State['timers'] {
    return this.#current.timers;
  }

  get hash(): string {
    return this.#current.hash;
  }

  get size(): State['size'] {
    return this.#current.size;
  }

  get historyBytes(): number {
    return this.#current.historyBytes;
  }

  get index(): State['index'] {
    return this.#current.index;
  }

  recordBytes(key: Key): number {
    return this.#current.recordBytes(key);
  }

  get memoryBytes(): number {
    return this.#current.memoryBytes;
  }

  get pendingBytes(): number {
    return (this.#migration ?? this.#current).pendingBytes;
  }

  /** Scales the flush threshold: 0 during migration or cleanup, so flushes run back to back. */
  get flushFactor(): number {
    const hasWork = this.#migration?.isCopying ?? (this.#remains.isDue && this.#mayDelete);
    return hasWork ? 0 : this.#current.flushFactor;
  }

  get hasPendingWork(): boolean {
    return this.#current.hasPendingWork || (this.#migration?.isAllowed ?? !this.#remains.isGone);
  }

  get flushing(): boolean {
    return this.#flushing;
  }

  get #mayDelete(): boolean {
    return this.#oldReads === 0 && !this.#hasLentItems;
  }

  agingRevision(nowMs: number): number {
    return this.#current.agingRevision(nowMs);
  }

  item(key: Key): ReturnType<State['item']> {
    return this.#current.item(key);
  }

  itemToReplace(key: Key): ReturnType<State['item']> {
    if (this.#migration !== undefined) this.#hasLentItems = true;
    return this.#current.itemToReplace(key);
  }

  get reclaimer(): State['reclaimer'] {
    return this.#current.reclaimer;
  }

  get timeline(): State['timeline'] {
    return this.#current.timeline;
  }

  hasKeyInIndex(key: Key): boolean {
    return this.#current.hasKeyInIndex(key);
  }

  isInMemory(key: Key): boolean {
    return this.#current.isInMemory(key);
  }

  load(keys: readonly Key[], done: WriteDone): void {
    this.#current.load(keys, done);
  }

  keys(query: KeysQuery, done: KeysDone): void {
    this.#current.keys(query, this.#reading(done));
  }

  count(range: KeyRange, revision: number, done: CountDone): void {
    this.#current.count(range, revision, this.#reading(done));
  }

  page(query: PageQuery, done: PageDone): void {
    this.#current.page(query, this.#reading(done));
  }

  changes(query: ChangesQuery, done: ChangesDone): void {
    this.#current.changes(query, this.#reading(done));
  }

  keyHistory(query: KeyHistoryQuery, done: KeyHistoryDone): void {
    this.#current.keyHistory(query, this.#reading(done));
  }

  authors(query: AuthorsQuery, done: AuthorsDone): void {
    this.#current.authors(query, done);
  }

  openView(watchScan?: WatchScan, content?: ViewContent): StateView | undefined {
    const view = this.#current.openView(watchScan, content);
    if (view === undefined || this.#migration === undefined) return view;
    const { epoch, revision, slot } = view;
    const release = this.#holdOld();
    return {
      slot,
      epoch,
      revision,
      read: (after, maxBytes, done) => {
        const ended = this.#holdOld();
        view.read(after, maxBytes, (error, part) => {
          ended();
          done(error, part);
        });
      },
      close: () => {
        view.close();
        release();
      },
    };
  }

  /** Starts a scrub. It stops early if the migration completes, since that verifies all data. */
  openScrub(watchScan?: WatchScan): ScrubPass | undefined {
    const pass = this.#current.openScrub(watchScan);
    if (pass === undefined || this.#migration === undefined) return pass;
    return {
      read: (maxBytes, done) => {
        if (this.#migration === undefined) done(undefined, { bytes: 0, isLast: true });
        else pass.read(maxBytes, this.#reading(done));
      },
      close: () => {
        pass.close();
        this.#announce();
      },
    };
  }

  /** Logs once what the migration will need, as soon as the first scrub has counted the keys. */
  #announce(): void {
    const migration = this.#migration;
    if (this.#isAnnounced || migration?.needs === undefined || migration.isAllowed) return;
    this.#isAnnounced = true;
    this.#parts.migration.log('info', migration.report);
  }

  /** Wraps a read's callback so that the legacy records it uses are kept until it finishes. */
  #reading<Result extends unknown[]>(done: (...result: Result) => void): typeof done {
    if (this.#migration === undefined) return done;
    const release = this.#holdOld();
    return (...result) => {
      release();
      done(...result);
    };
  }

  #holdOld(): () => void {
    let isHeld = true;
    this.#oldReads += 1;
    return () => {
      if (isHeld) this.#oldReads -= 1;
      isHeld = false;
    };
  }

  apply(change: StateChange): void {
    runToEnd(this.applySteps(change));
  }

  *applySteps(change: StateChange): Pausable<void> {
    const state = this.#current;
    for (const bytes of state.applySteps(change)) {
      yield bytes;
      if (this.#current !== state) break;
    }
    // If the migration finished mid-slot, redo the slot on the engine. No reader has seen it yet.
    if (this.#current !== state) yield* this.#current.applySteps(change);
    this.#tail?.push(change);
    this.#hasLentItems = false;
  }

  flush(done: WriteDone): void {
    const [state, migration] = [this.#current, this.#migration];
    const { pendingBytes } = state;
    const finish: WriteDone = (error) => {
      this.#tail = undefined;
      this.#flushing = false;
      done(error);
    };
    const work: WriteDone = (error) => {
      if (error !== undefined) finish(error);
      else if (migration === undefined) this.#deleteOld(finish);
      else if (this.#tail === undefined) finish(undefined);
      else this.#copy(migration, pendingBytes, finish);
    };
    this.#flushing = true;
    if (migration?.isAllowed === true) this.#tail = [];
    if (state.hasPendingWork || state.appliedUpTo !== state.durablyApplied) state.flush(work);
    else work(undefined);
  }

  #copy(migration: Migration, writtenBytes: number, done: WriteDone): void {
    migration.step(writtenBytes, (error, engine) => {
      if (error !== undefined || engine === undefined) done(error);
      else inTurns(this.#parts.database, this.#changeTo(engine), done);
    });
  }

  *#changeTo(engine: State): Pausable<undefined> {
    // More slots may be appended to `#tail` while this loop yields.
    for (const change of this.#tail ?? []) {
      yield* engine.applySteps(change);
      yield 0;
    }
    engine.onDamage = (error) => this.onDamage(error);
    this.#current = engine;
    this.#migration = undefined;
    const text = `the state has migrated to the new format at slot ${engine.appliedUpTo}`;
    this.#parts.migration.log('info', `${text}; deleting the old copy`);
  }

  #deleteOld(done: WriteDone): void {
    const remains = this.#remains;
    if (remains.isGone || !this.#mayDelete) return done(undefined);
    remains.step((error) => {
      if (remains.isGone) this.#parts.migration.log('info', 'the old copy of the state is deleted');
      done(error);
    });
  }
}
