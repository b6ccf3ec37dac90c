/**
 * The order of each queue (queue-keys.ts) for which calls wait at this replica. Keys sort by lease,
 * so finding a key's predecessor takes a scan of the whole queue. That is done once. Afterwards the
 * order follows the queue's changes: a new key always joins at the end.
 */
import { compareKeys, type Key } from '../../kv/key.ts';
import type { ChangedItem, StoreReader } from '../../storage/state/state.ts';

export interface Position {
  readonly key: Key;
  readonly createRevision: number;
}

interface Place extends Position {
  before: Place | undefined;
  after: Place | undefined;
}

export class QueueOrder {
  /** The store whose state at `revision` this is. */
  readonly store: StoreReader;
  revision: number;
  readonly #places = new Map<Key, Place>();
  #first: Place | undefined;
  #last: Place | undefined;

  /** `positions` are in key order, which decides between keys that were created together. */
  constructor(store: StoreReader, revision: number, positions: readonly Position[]) {
    this.store = store;
    this.revision = revision;
    for (const one of positions.toSorted((a, b) => a.createRevision - b.createRevision))
      this.#append(one);
  }

  /** The key that holds the lock or the leadership. */
  get first(): Key | undefined {
    return this.#first?.key;
  }

  has({ createRevision, key }: Position): boolean {
    return this.#places.get(key)?.createRevision === createRevision;
  }

  /** The newest key that was created before this one. */
  ahead({ createRevision, key }: Position): Key | undefined {
    let place = this.#places.get(key);
    while (place !== undefined && place.createRevision >= createRevision) place = place.before;
    return place?.key;
  }

  /** `changes` has all changes of the queue from `revision` or earlier, up to `upTo`. */
  advance(changes: readonly ChangedItem[], upTo: number): void {
    const unseen = changes.filter(({ revision }) => revision > this.revision && revision <= upTo);
    unseen.sort((a, b) => a.revision - b.revision || compareKeys(a.key, b.key));
    for (const { item, key } of unseen) {
      if (item !== undefined && this.has({ key, createRevision: item.createRevision })) continue;
      this.#remove(key);
      if (item !== undefined) this.#append({ key, createRevision: item.createRevision });
    }
    this.revision = Math.max(this.revision, upTo);
  }

  #append({ createRevision, key }: Position): void {
    const place = { key, createRevision, before: this.#last, after: undefined };
    if (this.#last === undefined) this.#first = place;
    else this.#last.after = place;
    this.#last = place;
    this.#places.set(key, place);
  }

  #remove(key: Key): void {
    const place = this.#places.get(key);
    if (place === undefined) return;
    const { after, before } = place;
    if (before === undefined) this.#first = after;
    else before.after = after;
    if (after === undefined) this.#last = before;
    else after.before = before;
    this.#places.delete(key);
  }
}

interface Reader {
  onEnd(listener: () => void): unknown;
}

interface Shared {
  order: QueueOrder | undefined;
  readonly readers: Set<Reader>;
}

export class QueueOrders {
  readonly #byPrefix = new Map<Key, Shared>();

  /** The slot for a queue's order, which is kept until the last call that has used it ends. */
  of(prefix: Key, reader: Reader): Pick<Shared, 'order'> {
    const shared = this.#byPrefix.get(prefix) ?? { order: undefined, readers: new Set() };
    if (shared.readers.has(reader)) return shared;
    this.#byPrefix.set(prefix, shared);
    shared.readers.add(reader);
    reader.onEnd(() => {
      shared.readers.delete(reader);
      if (shared.readers.size === 0) this.#byPrefix.delete(prefix);
    });
    return shared;
  }
}
