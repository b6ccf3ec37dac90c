/** Finds the watches that match a changed key. */
import { keyAfter, type KeyRange, rangeOfPrefix } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import type { ChangedItem, Resumption } from '../../storage/state/state.ts';
import { RangeTree } from './range-tree.ts';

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

/** Indexes waiting watches by key, prefix and range, so that a lookup visits only those it finds. */
export class WatchIndex<Watch extends Indexed> {
  readonly #byKey = new Map<Key, Set<Watch>>();
  readonly #byPrefix = new Map<Key, Set<Watch>>();
  /** How many watched prefixes there are of each length. */
  readonly #lengths = new Map<number, number>();
  readonly #byRange = new RangeTree<Set<Watch>>();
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
    } else if (watched.type === 'range') {
      const { end = END_OF_KEYS, start } = watched;
      addTo(this.#byRange, { start, end }, watch);
    } else if (addTo(this.#byPrefix, watched.prefix, watch)) {
      const { length } = watched.prefix;
      this.#lengths.set(length, (this.#lengths.get(length) ?? 0) + 1);
    }
  }

  delete(watch: Watch): void {
    if (!this.#all.delete(watch)) return;
    if (watch.options.withBefore) this.#wantBefore -= 1;
    const { watched } = watch.options;
    if (watched.type === 'key') {
      deleteFrom(this.#byKey, watched.key, watch);
    } else if (watched.type === 'range') {
      const { end = END_OF_KEYS, start } = watched;
      deleteFrom(this.#byRange, { start, end }, watch);
    } else if (deleteFrom(this.#byPrefix, watched.prefix, watch)) {
      const { length } = watched.prefix;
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
   * `STEP_CHANGES` matches. A watch added meanwhile must already be past all of these changes.
   */
  *concernedBy(changes: readonly ChangedItem[]): Generator<void, readonly Concerned<Watch>[]> {
    const found = new Map<ReadonlySet<Watch>, ChangedItem[]>();
    for (let from = 0; from < changes.length;) {
      if (from > 0) yield;
      from = this.#sortInto(found, changes, from);
    }
    const left = [...found].filter(([watches]) => watches.size > 0);
    return left.map(([watches, theirs]) => ({ watches: [...watches], changes: theirs }));
  }

  /** Takes one step's worth of the changes, and returns the index of the next. */
  #sortInto(
    found: Map<ReadonlySet<Watch>, ChangedItem[]>,
    changes: readonly ChangedItem[],
    from: number,
  ): number {
    // Adjacent changes mostly match the same watches, so reuse the previous lookup.
    const hasOnlyPrefixes = this.#byKey.size === 0 && this.#byRange.isEmpty;
    const deciding = hasOnlyPrefixes ? Math.max(0, ...this.#lengths.keys()) : Infinity;
    let start: Key | undefined;
    let watching: readonly ReadonlySet<Watch>[] = [];
    let at = from;
    for (let matches = 0; matches < STEP_CHANGES; at += 1) {
      const change = changes[at];
      if (change === undefined) break;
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
      matches += Math.max(1, watching.length);
    }
    return at;
  }

  /**
   * The watches that cover a key. Returns an array, since a generator would be too slow for
   * 100,000 calls in a row.
   */
  #watching(key: Key): readonly ReadonlySet<Watch>[] {
    const watches = this.#byKey.size === 0 ? undefined : this.#byKey.get(key);
    const found = watches === undefined ? [] : [watches];
    for (const length of this.#lengths.keys()) {
      const those = length <= key.length ? this.#byPrefix.get(key.slice(0, length)) : undefined;
      if (those !== undefined) found.push(those);
    }
    this.#byRange.collect(key, found);
    return found;
  }
}

interface Places<Place, Watch> {
  get(place: Place): Set<Watch> | undefined;
  set(place: Place, watches: Set<Watch>): void;
  delete(place: Place): void;
}

/** Adds a watch under a key, prefix or range. Returns whether it is the first one there. */
function addTo<Place, Watch>(places: Places<Place, Watch>, place: Place, watch: Watch): boolean {
  if (places.get(place)?.add(watch) !== undefined) return false;
  places.set(place, new Set([watch]));
  return true;
}

/** Removes a watch from a key, prefix or range. Returns whether it was the last one there. */
function deleteFrom<Place, Watch>(
  places: Places<Place, Watch>,
  place: Place,
  watch: Watch,
): boolean {
  const there = places.get(place);
  if (there === undefined || !there.delete(watch) || there.size > 0) return false;
  places.delete(place);
  return true;
}
