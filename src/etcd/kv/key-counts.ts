/**
 * Counts the keys of a range without reading all of them.
 *
 * All possible keys are divided into stretches, and the number of keys in each follows every change of
 * the store. A count adds the stretches inside its range, reads the keys at both ends, and takes back
 * what has changed since its revision (key-journal.ts).
 *
 * `tidy` splits stretches that have grown. At first there is one, whose count is infinite because it is
 * not known. Counts are exact at any time; they are quick once `tidy` has been through all keys.
 */
import type { KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import { END_OF_KEYS, isSystemKey } from '../../kv/system-records.ts';
import type { Change } from '../../storage/old-state/change-list.ts';
import type { FirstKeys, KeySource } from '../../storage/old-state/key-reader.ts';
import { KeyJournal } from './key-journal.ts';

export interface CountLimits {
  /** The keys of a new stretch. One with more than twice as many is split. */
  readonly stretchKeys: number;
  /** The records of the database that one step reads. */
  readonly stepRecords: number;
  readonly journalBytes: number;
  /** To follow a slot with more changes would hold the event loop. */
  readonly slotKeys: number;
}

export const COUNT_LIMITS: CountLimits = {
  stretchKeys: 128,
  stepRecords: 1000,
  journalBytes: 16 * 1024 * 1024,
  slotKeys: 10_000,
};

/** `undefined` if the journal does not reach back to the revision, or the state could not be read. */
export type CountDone = (count: number | undefined) => void;

/** It ends where the next one starts. */
interface Stretch {
  readonly start: Key;
  count: number;
}

export class KeyCounts {
  readonly source: KeySource;
  readonly #limits: CountLimits;
  #journal: KeyJournal;
  /** In order. Only `tidy` and `#forget` add and remove them. */
  #stretches: Stretch[] = [{ start: '', count: Infinity }];
  #isUneven = true;
  #isTidying = false;
  #isClosed = false;

  constructor(source: KeySource, limits: CountLimits = COUNT_LIMITS) {
    this.source = source;
    this.#limits = limits;
    this.#journal = new KeyJournal(source.revision, limits.journalBytes);
    source.onChanges = (changes) => this.#onChanges(changes);
  }

  /** `revision` is at most that of the store. */
  count(range: KeyRange, revision: number, done: CountDone): void {
    if (this.#isClosed || !this.#journal.reaches(revision)) return done(undefined);
    const { end = END_OF_KEYS, start } = range;
    let at = this.#indexOf(start);
    if (this.#startOf(at) < start) at += 1;
    const from = this.#startOf(at);
    let sum = 0;
    for (; at < this.#stretches.length && this.#startOf(at + 1) <= end; at += 1) {
      const count = this.#stretches[at]?.count ?? Infinity;
      if (count === Infinity) break;
      sum += count;
    }
    const to = this.#startOf(at);
    if (from === to) return this.#addRead(0, range, revision, done);
    sum -= this.#journal.growth({ start: from, end: to }, revision, Infinity);
    this.#addRead(sum, { start, end: from }, revision, (withFirst) => {
      if (withFirst === undefined) done(undefined);
      else this.#addRead(withFirst, { start: to, end: range.end }, revision, done);
    });
  }

  /** Call it now and then. It returns at once, and continues in steps. */
  tidy(): void {
    if (!this.#isUneven || this.#isTidying) return;
    this.#isUneven = false;
    this.#isTidying = true;
    this.#joinSmall();
    this.#splitFrom(0);
  }

  close(): void {
    this.#isClosed = true;
    this.source.onChanges = undefined;
  }

  #onChanges(changes: readonly Change[]): void {
    if (changes.length > this.#limits.slotKeys) return this.#forget(changes);
    for (const change of changes) if (isCounted(change)) this.#note(change);
  }

  /** The stretches that the changes touch become one, which `tidy` counts again. */
  #forget(changes: readonly Change[]): void {
    let first = END_OF_KEYS;
    let last = '';
    for (const change of changes) {
      if (!isCounted(change)) continue;
      if (change.key > last) last = change.key;
      else if (change.key < first) first = change.key;
      if (first === END_OF_KEYS) first = last;
    }
    if (last === '') return;
    const at = this.#indexOf(first);
    const whole = { start: this.#startOf(at), count: Infinity };
    this.#stretches = this.#stretches.toSpliced(at, this.#indexOf(last) + 1 - at, whole);
    this.#journal = new KeyJournal(this.source.revision, this.#limits.journalBytes);
    this.#isUneven = true;
  }

  #note({ isDeleted, key, revision }: Change): void {
    const growth = isDeleted ? -1 : 1;
    this.#journal.add({ revision, key, growth });
    const stretch = this.#stretches[this.#indexOf(key)];
    if (stretch === undefined) return;
    stretch.count += growth;
    const isShrunk = isDeleted && stretch.count === this.#limits.stretchKeys >> 2;
    this.#isUneven ||= isShrunk || this.#isLarge(stretch);
  }

  /** Adds the number of keys that the range had at the revision to `sum`. */
  #addRead(sum: number, range: KeyRange, revision: number, done: CountDone): void {
    const { end, start } = range;
    if (start >= (end ?? END_OF_KEYS)) return done(sum);
    this.source.firstKeys(range, this.#limits.stepRecords, (found) => {
      if (found instanceof Error || this.#isClosed || !this.#journal.reaches(revision))
        return done(undefined);
      const { keys, next } = found;
      const growth = this.#journal.growth({ start, end: next ?? end }, revision, found.revision);
      const more = sum + keys.size - growth;
      if (next === undefined) done(more);
      else this.#addRead(more, { start: next, end }, revision, done);
    });
  }

  #joinSmall(): void {
    const joined: Stretch[] = [];
    for (const stretch of this.#stretches) {
      const last = joined.at(-1);
      if (last === undefined || last.count + stretch.count > this.#limits.stretchKeys)
        joined.push(stretch);
      else last.count += stretch.count;
    }
    this.#stretches = joined;
  }

  #splitFrom(first: number): void {
    let at = first;
    while (at < this.#stretches.length && !this.#isLarge(this.#stretches[at])) at += 1;
    const stretch = this.#stretches[at];
    if (stretch === undefined || this.#isClosed) {
      this.#isTidying = false;
      return;
    }
    const range = { start: stretch.start, end: this.#stretches[at + 1]?.start };
    this.source.firstKeys(range, this.#limits.stepRecords, (found) => {
      if (found instanceof Error || !this.#journal.reaches(found.revision)) {
        this.#isUneven = true;
        this.#isTidying = false;
        return;
      }
      this.#stretches = this.#stretches.toSpliced(at, 1, ...this.#partsOf(stretch, range, found));
      this.#splitFrom(at + 1);
    });
  }

  /** Stretches for the keys that were read, and one for the rest. */
  #partsOf(
    { count, start }: Stretch,
    { end }: KeyRange,
    { keys, next, revision }: FirstKeys,
  ): readonly Stretch[] {
    for (const { growth, key } of this.#journal.since(revision, { start, end: next ?? end })) {
      if (growth === 1) keys.add(key);
      else keys.delete(key);
    }
    const { stretchKeys } = this.#limits;
    const parts = [{ start, count: Math.min(stretchKeys, keys.size) }];
    for (const [at, key] of [...keys].toSorted().entries()) {
      if (at > 0 && at % stretchKeys === 0)
        parts.push({ start: key, count: Math.min(stretchKeys, keys.size - at) });
    }
    return next === undefined ? parts : [...parts, { start: next, count: count - keys.size }];
  }

  #isLarge(stretch: Stretch | undefined): boolean {
    return stretch !== undefined && stretch.count > 2 * this.#limits.stretchKeys;
  }

  #startOf(at: number): Key {
    return this.#stretches[at]?.start ?? END_OF_KEYS;
  }

  /** The stretch that holds the key. */
  #indexOf(key: Key): number {
    let low = 0;
    let high = this.#stretches.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (this.#startOf(middle) <= key) low = middle;
      else high = middle;
    }
    return low;
  }
}

/** Whether a client's key was created or deleted. */
function isCounted({ isDeleted, key, superseded }: Change): boolean {
  return (superseded === undefined || isDeleted) && !isSystemKey(key);
}
