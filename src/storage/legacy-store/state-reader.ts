/**
 * Reads the legacy store during concurrent writes: pages at a revision, the keys of a range,
 * changes after a revision, and the history of a key. A damaged record ends the read and is
 * reported.
 */
import type { Item } from '../../kv/item.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import { assert } from '../../runtime/assert.ts';
import { readChanges } from './change-reader.ts';
import type {
  AuthorsDone,
  AuthorsQuery,
  ChangesDone,
  ChangesQuery,
  KeyHistoryDone,
  KeyHistoryQuery,
} from '../state/state.ts';
import { readKeyHistory } from './key-history.ts';
import type {
  CountDone,
  KeysDone,
  KeysQuery,
  PageDone,
  PageEntry,
  PageQuery,
} from '../state/state.ts';
import { readItems } from './item-reader.ts';
import { RangeCounts } from './range-counts.ts';
import type { StateSource } from './state-layer.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import { watchedScans } from '../database/scans.ts';

export abstract class StateReader {
  /** Called when a read finds a damaged record. */
  onDamage: (error: DamagedStateError) => void = () => undefined;

  abstract get revision(): number;

  /** The revision of the last compaction that a client asked for (kv/revisions.ts), or 0. */
  abstract get compactedRevision(): number;

  /** The lowest revision that can be read. */
  get oldestRevision(): number {
    return Math.max(this.source().oldestRevision, this.compactedRevision);
  }

  /** Returns the database and in-memory layers that a read should use right now. */
  protected abstract source(): StateSource;

  readonly #source = (): StateSource => this.source();
  readonly #counts = new RangeCounts(this.#source);

  /** Current keys of the range in order, as of the call, including changes not yet flushed. */
  keys({ watchScan, ...range }: KeysQuery, done: KeysDone): void {
    const { start, end, limit } = range;
    assert(limit > 0, 'the key limit is at least 1');
    const keys: Key[] = [];
    const query = { start, end, revision: this.revision };
    const take = (key: Key): boolean => keys.push(key) < limit;
    const source = (): StateSource => {
      const { database, ...rest } = this.source();
      return { ...rest, database: watchedScans(database, watchScan) };
    };
    readItems(source, query, limit, take, (error, outcome) => {
      if (error !== undefined) return done(error, []);
      if (outcome === 'compacted') return this.keys({ watchScan, ...range }, done);
      done(undefined, keys);
    });
  }

  count(range: KeyRange, revision: number, done: CountDone): void {
    if (revision < this.compactedRevision) return done(undefined, 'compacted');
    this.#counts.count(range, revision, (error, count) => {
      if (error instanceof DamagedStateError) this.onDamage(error);
      done(error, count);
    });
  }

  /** Reads a page of items as of `query.revision`, isolated from concurrent writes and flushes. */
  page(query: PageQuery, done: PageDone): void {
    const { limit, maxBytes, revision } = query;
    const entries: PageEntry[] = [];
    let bytes = 0;
    let next: Key | undefined;
    const ended = (error: Error | undefined, outcome: 'read' | 'compacted'): void => {
      const { oldestRevision } = this;
      if (error instanceof DamagedStateError) this.onDamage(error);
      if (outcome === 'compacted') done(error, { type: 'compacted', oldestRevision });
      else done(error, { type: 'page', entries, next });
    };
    const take = (key: Key, item: Item): boolean => {
      bytes += key.length + item.value.length;
      const hasRoom = entries.length < limit && (bytes <= maxBytes || entries.length === 0);
      if (hasRoom) entries.push({ key, item });
      else next = key;
      return hasRoom;
    };
    if (revision > this.revision) done(undefined, { type: 'ahead', revision: this.revision });
    else if (revision < this.compactedRevision) ended(undefined, 'compacted');
    else readItems(this.#source, query, limit + 1, take, ended);
  }

  /** The last flushed revision. Later changes are still in memory. */
  get flushedRevision(): number {
    return this.source().flushed;
  }

  /**
   * Reads the changes after a revision. Completes synchronously if they are all newer than
   * `flushedRevision`, unless there are thousands.
   */
  changes(query: ChangesQuery, done: ChangesDone): void {
    readChanges(this.#source, query, (error, changes) => {
      if (error instanceof DamagedStateError) this.onDamage(error);
      done(error, changes);
    });
  }

  authors(_query: AuthorsQuery, done: AuthorsDone): void {
    done(undefined, new Map());
  }

  /** The history of a key, newest first. */
  keyHistory(query: KeyHistoryQuery, done: KeyHistoryDone): void {
    const source = (): StateSource => ({ ...this.source(), oldestRevision: this.oldestRevision });
    readKeyHistory(source, query, (error, page) => {
      if (error instanceof DamagedStateError) this.onDamage(error);
      done(error, page);
    });
  }
}
