/** Merges uncommitted writes and deletes into the result of a range scan. */
import { missing } from '../runtime/assert.ts';
import type { RangeRead, View } from './apply-context.ts';
import type { KeyRange } from './key-range.ts';
import type { Key } from './key.ts';
import type { Pausable } from './pausable.ts';
import { END_OF_KEYS } from './system-records.ts';

/**
 * The keys that a transaction or a slot has changed. They are kept in order, so that a scan costs
 * only as much as the changes that it meets.
 */
export class ChangedKeys {
  readonly #written = new SortedKeys();
  readonly #deleted = new SortedKeys();
  readonly #exists: (key: Key) => boolean | undefined;

  /** `exists` tells what the last change has left of a key; `undefined` if there is none. */
  constructor(exists: (key: Key) => boolean | undefined) {
    this.#exists = exists;
  }

  add(key: Key, isDeleted: boolean): void {
    (isDeleted ? this.#deleted : this.#written).add(key);
  }

  /** The keys of the range that were written, including those that were deleted afterwards. */
  writtenIn(range: KeyRange): readonly Key[] {
    return this.#written.within(range);
  }

  /** The keys of the range that were deleted, including those that were written afterwards. */
  deletedIn(range: KeyRange): readonly Key[] {
    return this.#deleted.within(range);
  }

  /** Returns the first `limit` keys of the range, with the changes applied. */
  *scan<Pause>(
    { limit, range }: RangeRead,
    scanStore: (read: RangeRead) => Generator<Pause, readonly Key[], void>,
    view: Pick<View, 'goesOn'>,
  ): Generator<Pause | number, readonly Key[], void> {
    // Deleted keys are still in the store, so the limit is raised by their number.
    const deleted = this.deletedIn(range).length;
    const stored = yield* scanStore({ range, limit: limit + deleted });
    const written = this.writtenIn(range);
    if (deleted + written.length === 0) return stored;
    return yield* this.#merge({ stored, written }, limit, view);
  }

  *#merge(
    { stored, written }: Record<'stored' | 'written', readonly Key[]>,
    limit: number,
    view: Pick<View, 'goesOn'>,
  ): Pausable<readonly Key[]> {
    const keys: Key[] = [];
    for (let [nextStored, nextWritten] = [0, 0]; keys.length < limit;) {
      const [old, own] = [stored[nextStored], written[nextWritten]];
      if (own !== undefined && (old === undefined || own < old)) {
        if (this.#exists(own) === true) keys.push(own);
        nextWritten += 1;
      } else if (old === undefined) break;
      else {
        if (this.#exists(old) === undefined) keys.push(old);
        nextStored += 1;
      }
      if (view.goesOn?.(0) !== true) yield 0;
    }
    return keys;
  }
}

/** Sorts only when it is asked for a range, since most changes are followed by no scan. */
class SortedKeys {
  #keys: Key[] = [];
  /** Added since the last scan, and not yet among the keys. */
  #added: Key[] = [];

  add(key: Key): void {
    this.#added.push(key);
  }

  within({ end = END_OF_KEYS, start }: KeyRange): readonly Key[] {
    if (this.#added.length > 0) this.#insertAdded();
    return this.#keys.slice(this.#countBelow(start), this.#countBelow(end));
  }

  #insertAdded(): void {
    const old = this.#keys;
    const keys: Key[] = [];
    let next = 0;
    // The default order of strings is that of keys.
    for (const key of this.#added.toSorted()) {
      const at = this.#countBelow(key);
      for (; next < at; next += 1) keys.push(old[next] ?? missing('a changed key'));
      if (key !== old[at] && key !== keys.at(-1)) keys.push(key);
    }
    this.#keys = keys.concat(old.slice(next));
    this.#added = [];
  }

  #countBelow(bound: Key): number {
    let [low, high] = [0, this.#keys.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#keys[middle] ?? missing('a changed key')) < bound) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
