/**
 * Reads what changed after a revision, key by key and in order. Flushed changes come from the
 * change lists (change-list.ts), newer ones from the layers in memory. All changes of one revision
 * are returned together.
 */
import type { Item } from '../../kv/item.ts';
import { isInRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { Pausable } from '../../kv/pausable.ts';
import { type Change, OpenList } from './change-list.ts';
import type { Entry } from '../database/database.ts';
import { bytesAfter } from '../database/scans.ts';
import {
  checkItem,
  currentKey,
  decodeValue,
  END_OF_HISTORY,
  continuesInNextList,
  historyListKey,
  scanKey,
  supersededKey,
} from './state-records.ts';
import { changesOf, type StateSource } from './state-layer.ts';
import type { ChangedItem, ChangesDone, ChangesQuery } from '../state/state.ts';
import { revisionOf } from './long-items.ts';
import { readWhole } from './whole-items.ts';
import { inTurns } from '../state/event-loop-turns.ts';
import { caught, DamagedItemError, StorageError } from '../database/storage-error.ts';

const LISTS = 16;
const LIST_BYTES = 512 * 1024;

export function readChanges(
  source: () => StateSource,
  query: ChangesQuery,
  done: ChangesDone,
): void {
  new ChangeReader(source, query, done).start();
}

class ChangeReader {
  readonly #source: () => StateSource;
  readonly #query: ChangesQuery;
  readonly #done: ChangesDone;
  readonly #at: StateSource;
  #found: readonly Change[] = [];
  /**
   * Maps each change to the revision that superseded its item. A change is absent if its item is
   * still current, or was superseded after the changes that were read.
   */
  readonly #supersededAt = new Map<Change, number>();
  readonly #changes: ChangedItem[] = [];
  #bytes = 0;
  #upTo: number;

  constructor(source: () => StateSource, query: ChangesQuery, done: ChangesDone) {
    this.#source = source;
    this.#query = query;
    this.#done = done;
    this.#at = source();
    this.#upTo = Math.max(query.after, this.#at.revision);
  }

  start(): void {
    const { after } = this.#query;
    const { flushed, oldestRevision } = this.#at;
    if (after < oldestRevision) return this.#compacted();
    if (after >= flushed) return this.#resolve(this.#select([]));
    this.#read(historyListKey(after + 1), []);
  }

  /** Reads change lists from the database, continuing until one ends on a revision boundary. */
  #read(gte: Uint8Array, listed: Change[]): void {
    const range = { gte, lt: END_OF_HISTORY, limit: LISTS, maxBytes: LIST_BYTES };
    this.#at.database.scan(range, (error, entries, more) => {
      if (error !== undefined) return this.#fail(error);
      const problem = caught(() => decodeAll(entries, listed));
      if (problem instanceof StorageError) return this.#fail(problem);
      const last = entries.at(-1)?.[0];
      if (last !== undefined && continuesInNextList(last)) this.#read(bytesAfter(last), listed);
      else this.#resolve(this.#listed(listed, more));
    });
  }

  /** Selects the changes to return, including unflushed ones if no more change lists remain. */
  #listed(listed: readonly Change[], more: boolean): readonly Change[] {
    if (!more) return this.#select(listed);
    this.#upTo = Math.min(this.#upTo, listed.at(-1)?.revision ?? 0);
    return this.#within(listed);
  }

  #select(listed: readonly Change[]): readonly Change[] {
    const last = listed.at(-1)?.revision ?? 0;
    const after = Math.max(last, this.#query.after);
    const above = changesOf(this.#at.layers, after);
    if (listed.length === 0) return this.#within(above);
    return this.#within([...listed, ...above]);
  }

  #within(changes: readonly Change[]): readonly Change[] {
    const { after, limit, range } = this.#query;
    const within: Change[] = [];
    for (const change of changes) {
      const { key, revision } = change;
      if (revision <= after || revision > this.#upTo) continue;
      const last = within.at(-1)?.revision ?? revision;
      if (within.length >= limit && revision > last) {
        this.#upTo = revision - 1;
        break;
      }
      if (isInRange(key, range)) within.push(change);
    }
    return within;
  }

  #resolve(found: readonly Change[]): void {
    this.#found = found;
    inTurns(this.#at.database, this.#resolving(), () => this.#next());
  }

  *#resolving(): Pausable<void> {
    const last = new Map<Key, Change>();
    for (const change of this.#found) {
      const before = last.get(change.key);
      if (before !== undefined) this.#supersededAt.set(before, change.revision);
      last.set(change.key, change);
      yield 0;
    }
  }

  #next(): void {
    inTurns(this.#at.database, this.#resolveQuick(), (stop) => {
      if (stop === 'end') this.#end();
      else if (stop instanceof StorageError) this.#failUnlessCompacted(stop);
      else this.#scan(stop);
    });
  }

  /** Loads the changes' items by point lookups, stopping at the first that needs a scan. */
  *#resolveQuick(): Pausable<Change | StorageError | 'end'> {
    for (;;) {
      const change = this.#found[this.#changes.length];
      if (change === undefined || this.#isFullBefore(change)) return 'end';
      const changed = caught(() => this.#changed(change));
      if (changed instanceof StorageError) return changed;
      if (changed === undefined) return change;
      const bytes = this.#bytes;
      this.#push(changed);
      yield this.#bytes - bytes;
    }
  }

  #push(changed: ChangedItem): void {
    this.#changes.push(changed);
    this.#bytes += (changed.item?.value.length ?? 0) + (changed.before?.value.length ?? 0);
  }

  #isFullBefore({ revision }: Change): boolean {
    const last = this.#changes.at(-1)?.revision ?? revision;
    if (this.#bytes < this.#query.maxBytes || last === revision) return false;
    this.#upTo = revision - 1;
    return true;
  }

  /** Resolves a change by point lookups. Returns `undefined` if its item needs a history scan. */
  #changed(change: Change): ChangedItem | undefined {
    if (change.isDeleted) return this.#resultOf(change, undefined);
    const item = this.#layered(change) ?? this.#storedOf(change);
    return item === undefined ? undefined : this.#resultOf(change, item);
  }

  #resultOf(change: Change, item: Item | undefined): ChangedItem {
    const { key, revision } = change;
    const { isExpired } = change;
    return { revision, key, item, before: this.#before(change), isExpired };
  }

  /** Looks up the item that a change wrote in the in-memory layers. */
  #layered({ key, revision }: Change): Item | undefined {
    for (const layer of this.#at.layers) {
      const { stored, whole } = layer.supersededAfter(key, revision) ?? layer.get(key) ?? {};
      if (stored === undefined || revisionOf(stored) !== revision) continue;
      return decodeValue(readWhole(this.#at.database, key, { stored, whole }));
    }
    return undefined;
  }

  /**
   * Reads the item that a change wrote: from the history if the revision that superseded it is
   * known, or else from the key's current record.
   */
  #storedOf(change: Change): Item | undefined {
    const { key, revision } = change;
    const at = this.#supersededAt.get(change);
    const current = currentKey(key);
    const item = this.#stored(at === undefined ? current : supersededKey(current, at), key);
    return item?.revision === revision ? item : undefined;
  }

  #before({ key, revision, superseded }: Change): Item | undefined {
    if (!this.#query.withBefore || superseded === undefined) return undefined;
    for (const layer of this.#at.layers) {
      const before = layer.supersededAt(key, revision);
      if (before !== undefined) return decodeValue(readWhole(this.#at.database, key, before));
    }
    return this.#stored(supersededKey(currentKey(key), revision), key);
  }

  #stored(recordKey: Uint8Array, key: Key): Item | undefined {
    const value = this.#at.database.get(recordKey);
    return value === undefined ? undefined : itemOf([recordKey, value], key);
  }

  #scan(change: Change): void {
    const { key, revision } = change;
    const lt = bytesAfter(currentKey(key));
    const range = { gte: scanKey(key, revision + 1), lt, limit: 1 };
    this.#at.database.scan(range, (error, [entry]) => {
      if (error !== undefined) return this.#fail(error);
      const changed = caught(() => {
        const item = entry === undefined ? undefined : itemOf(entry, key);
        return item?.revision === revision ? this.#resultOf(change, item) : undefined;
      });
      if (changed instanceof StorageError) return this.#failUnlessCompacted(changed);
      if (this.#query.after < this.#source().oldestRevision) return this.#compacted();
      if (changed === undefined) return this.#fail(missing(change));
      this.#push(changed);
      this.#next();
    });
  }

  #end(): void {
    if (this.#query.after < this.#source().oldestRevision) return this.#compacted();
    this.#done(undefined, { type: 'changes', changes: this.#changes, upTo: this.#upTo });
  }

  #compacted(): void {
    const { oldestRevision } = this.#source();
    this.#done(undefined, { type: 'compacted', oldestRevision });
  }

  /** Fails the read, or reports `compacted` if the history it needs was pruned in the meantime. */
  #failUnlessCompacted(error: StorageError): void {
    if (this.#query.after < this.#source().oldestRevision) this.#compacted();
    else this.#fail(error);
  }

  #fail(error: Error): void {
    this.#done(error, { type: 'compacted', oldestRevision: this.#at.oldestRevision });
  }
}

/** Decodes change lists and appends their changes to `listed`. Throws a `DamagedStateError`. */
function decodeAll(entries: readonly Entry[], listed: Change[]): void {
  for (const [recordKey, value] of entries) {
    const list = new OpenList(recordKey, value);
    while (list.nextRevision !== undefined) listed.push(list.take());
  }
}

/** Verifies and decodes an item record. Throws a `DamagedStateError`. */
function itemOf([, value]: Entry, key: Key): Item {
  checkItem(currentKey(key), key, value);
  return decodeValue(value);
}

function missing({ key, revision }: Change): DamagedItemError {
  return new DamagedItemError(key, 'it is missing', revision);
}
