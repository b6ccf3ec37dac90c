/** Finds the watches that match a changed key. */
import { isInRange, keyAfter, type KeyRange, rangeOfPrefix } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { ChangedItem, Resumption } from '../../storage/state/state.ts';

/** One key, all keys with a prefix, or all keys of a range. */
export type Watched =
  | { readonly type: 'key'; readonly key: Key }
  | { readonly type: 'prefix'; readonly prefix: Key }
  | ({ readonly type: 'range' } & KeyRange);

export function rangeOfWatched(watched: Watched): KeyRange {
  if (watched.type === 'range') return watched;
  if (watched.type === 'prefix') return rangeOfPrefix(watched.prefix);
  return { start: watched.key, end: keyAfter(watched.key) };
}

/** The common prefix of all watched keys. For a range, it is the common prefix of its bounds. */
function prefixOf(watched: Exclude<Watched, { readonly type: 'key' }>): Key {
  if (watched.type === 'prefix') return watched.prefix;
  const { end = '', start } = watched;
  let length = 0;
  while (length < start.length && start[length] === end[length]) length += 1;
  return start.slice(0, length);
}

export interface WatchOptions {
  readonly watched: Watched;
  /** The watch reports changes at higher revisions than this. */
  readonly after: number;
  /** Whether each change should include the key's previous item. */
  readonly withBefore: boolean;
  readonly resumes?: Resumption | undefined;
}

export interface Concerned<Watch> {
  readonly watches: readonly Watch[];
  readonly changes: readonly ChangedItem[];
}

/** Maximum changes matched against watches per event-loop turn. More could delay a heartbeat. */
export const STEP_CHANGES = 10_000;

interface Indexed {
  readonly options: WatchOptions;
}

/**
 * Indexes waiting watches by key and prefix, so lookup time does not grow with their number. Range
 * watches are looked up by prefix and then filtered.
 */
export class WatchIndex<Watch extends Indexed> {
  readonly #byKey = new Map<Key, Set<Watch>>();
  readonly #byPrefix = new Map<Key, Set<Watch>>();
  /** How many watched prefixes there are of each length. */
  readonly #lengths = new Map<number, number>();
  readonly #all = new Set<Watch>();
  #wantBefore = 0;

  get size(): number {
    return this.#all.size;
  }

  get wantBefore(): boolean {
    return this.#wantBefore > 0;
  }

  has(watch: Watch): boolean {
    return this.#all.has(watch);
  }

  add(watch: Watch): void {
    this.#all.add(watch);
    if (watch.options.withBefore) this.#wantBefore += 1;
    const { watched } = watch.options;
    if (watched.type === 'key') {
      addTo(this.#byKey, watched.key, watch);
    } else if (addTo(this.#byPrefix, prefixOf(watched), watch)) {
      const { length } = prefixOf(watched);
      this.#lengths.set(length, (this.#lengths.get(length) ?? 0) + 1);
    }
  }

  delete(watch: Watch): void {
    if (!this.#all.delete(watch)) return;
    if (watch.options.withBefore) this.#wantBefore -= 1;
    const { watched } = watch.options;
    if (watched.type === 'key') {
      deleteFrom(this.#byKey, watched.key, watch);
    } else if (deleteFrom(this.#byPrefix, prefixOf(watched), watch)) {
      const { length } = prefixOf(watched);
      const left = (this.#lengths.get(length) ?? 0) - 1;
      if (left > 0) this.#lengths.set(length, left);
      else this.#lengths.delete(length);
    }
  }

  takeAll(): readonly Watch[] {
    const all = [...this.#all];
    for (const watch of all) this.delete(watch);
    return all;
  }

  /**
   * Finds the watches that match the changes, grouped by what they watch. Yields every
   * `STEP_CHANGES` changes. A watch added meanwhile must already be past all of these changes.
   */
  *concernedBy(changes: readonly ChangedItem[]): Generator<void, readonly Concerned<Watch>[]> {
    const found = new Map<ReadonlySet<Watch>, ChangedItem[]>();
    for (let from = 0; from < changes.length; from += STEP_CHANGES) {
      if (from > 0) yield;
      this.#sortInto(found, changes.slice(from, from + STEP_CHANGES));
    }
    return yield* concernedAmong(found);
  }

  #sortInto(found: Map<ReadonlySet<Watch>, ChangedItem[]>, changes: readonly ChangedItem[]): void {
    // Adjacent changes mostly match the same watches, so reuse the previous lookup.
    const deciding = this.#byKey.size === 0 ? Math.max(0, ...this.#lengths.keys()) : Infinity;
    let start: Key | undefined;
    let watching: readonly ReadonlySet<Watch>[] = [];
    for (const change of changes) {
      const { key } = change;
      if (start?.length !== deciding || !key.startsWith(start)) {
        start = key.slice(0, deciding);
        watching = this.#watching(key);
      }
      for (const watches of watching) {
        const theirs = found.get(watches);
        if (theirs === undefined) found.set(watches, [change]);
        else theirs.push(change);
      }
    }
  }

  /**
   * The watches on a key or its prefixes. Returns an array, since a generator would be too slow for
   * 100,000 calls in a row.
   */
  #watching(key: Key): readonly ReadonlySet<Watch>[] {
    const watches = this.#byKey.size === 0 ? undefined : this.#byKey.get(key);
    const found = watches === undefined ? [] : [watches];
    for (const length of this.#lengths.keys()) {
      const those = length <= key.length ? this.#byPrefix.get(key.slice(0, length)) : undefined;
      if (those !== undefined) found.push(those);
    }
    return found;
  }
}

/** Pairs candidate watches with their changes, filtered by each watch's key range. */
function* concernedAmong<Watch extends Indexed>(
  found: ReadonlyMap<ReadonlySet<Watch>, readonly ChangedItem[]>,
): Generator<void, readonly Concerned<Watch>[]> {
  const concerned: Concerned<Watch>[] = [];
  let looks = 0;
  for (const [watches, changes] of found) {
    const ofAll: Watch[] = [];
    const place = concerned.length;
    for (const watch of watches) {
      const { watched } = watch.options;
      const theirs =
        watched.type === 'range' ? changes.filter(({ key }) => isInRange(key, watched)) : changes;
      if (theirs.length === changes.length) ofAll.push(watch);
      else if (theirs.length > 0) concerned.push({ watches: [watch], changes: theirs });
      looks += watched.type === 'range' ? changes.length : 1;
      if (looks < STEP_CHANGES) continue;
      looks = 0;
      yield;
    }
    if (ofAll.length > 0) concerned.splice(place, 0, { watches: ofAll, changes });
  }
  return concerned;
}

/** Adds a watch under a key or prefix. Returns whether it is the first one there. */
function addTo<Watch>(places: Map<Key, Set<Watch>>, place: Key, watch: Watch): boolean {
  const there = places.get(place);
  if (there !== undefined) {
    there.add(watch);
    return false;
  }
  places.set(place, new Set([watch]));
  return true;
}

/** Removes a watch from a key or prefix. Returns whether it was the last one there. */
function deleteFrom<Watch>(places: Map<Key, Set<Watch>>, place: Key, watch: Watch): boolean {
  const there = places.get(place);
  if (there === undefined || !there.delete(watch) || there.size > 0) return false;
  places.delete(place);
  return true;
}
