/**
 * Everything known about the changes of a store, from the answers to writes and from all watch
 * streams.
 */
import type { Attempt } from '../attempt.ts';
import { countFirst } from '../binary-search.ts';
import type { Write, Writes } from '../writes.ts';
import { isWatched, type StreamEvent, type Watched } from './stream.ts';

export interface Change {
  readonly type: StreamEvent['type'];
  readonly key: string;
  readonly revision: number;
  /** Only for a put. */
  readonly value: string | undefined;
  readonly version: number | undefined;
  readonly createRevision: number | undefined;
  /** The call that first reported the change. */
  readonly from: Attempt;
}

export type Told =
  | { readonly type: 'change'; readonly change: Change }
  /** Another call has reported this change differently. */
  | { readonly type: 'contradicted'; readonly change: Change }
  /** No write explains the change. */
  | { readonly type: 'unwritten' };

const NO_CHANGES: readonly Change[] = [];

/** Deletes of one key with unknown outcomes. */
interface UnknownDeletes {
  readonly first: Write;
  /** How many of them no stream has reported yet. */
  left: number;
}

export class StoreHistory {
  readonly #writes: Writes;
  readonly #byKey = new Map<string, Map<number, Change>>();
  /** For writes without an answer, the revision that was reported first. */
  readonly #toldRevisions = new Map<Write, number>();
  readonly #unknownDeletes = new Map<string, UnknownDeletes>();
  readonly #mayExpire = new Set<string>();
  readonly #mayBeRevoked = new Set<string>();
  /** Changes by what was watched, sorted by revision. Only used once everything is recorded. */
  readonly #sorted = new Map<string, readonly Change[]>();

  constructor(writes: Writes) {
    this.#writes = writes;
    for (const write of writes.all) this.#addWrite(write);
  }

  /** Records a reported change. Call this for all changes before the first `changesOf`. */
  tell(change: Change): Told {
    const write = this.#writes.at(change.revision);
    if (write !== undefined && !beganInTime(write, change.from)) return { type: 'unwritten' };
    const known = this.#byKey.get(change.key)?.get(change.revision);
    if (known === undefined) {
      if (!this.#isExplained(change)) return { type: 'unwritten' };
      this.#set(change);
      return { type: 'change', change };
    }
    if (!agree(known, change)) return { type: 'contradicted', change: known };
    const { version = change.version, createRevision = change.createRevision } = known;
    const merged = { ...known, version, createRevision };
    const isMore = version !== known.version || createRevision !== known.createRevision;
    if (isMore) this.#set(merged);
    return { type: 'change', change: isMore ? merged : known };
  }

  at(key: string, revision: number): Change | undefined {
    return this.#byKey.get(key)?.get(revision);
  }

  /** The last change of the key before this revision. */
  before(key: string, revision: number): Change | undefined {
    const changes = this.changesOf({ type: 'key', key });
    return changes[placeIn(changes, revision - 1) - 1];
  }

  /** Whether the key may have been deleted without any stream reporting it. */
  mayEndUnseen(key: string): boolean {
    const unknown = this.#unknownDeletes.get(key)?.left ?? 0;
    return unknown > 0 || this.#mayExpire.has(key) || this.#mayBeRevoked.has(key);
  }

  /** Sorted by revision. */
  changesOf(watched: Watched): readonly Change[] {
    const name = watched.type === 'key' ? `=${watched.key}` : `^${watched.prefix}`;
    const known = this.#sorted.get(name);
    if (known !== undefined) return known;
    const keys = watched.type === 'key' ? [watched.key] : [...this.#byKey.keys()];
    const sorted = keys
      .filter((key) => isWatched(watched, key))
      .flatMap((key) => [...(this.#byKey.get(key)?.values() ?? NO_CHANGES)])
      .toSorted((a, b) => a.revision - b.revision);
    this.#sorted.set(name, sorted);
    return sorted;
  }

  #addWrite(write: Write): void {
    const { attempt, outcome, revision, puts, deletes, deleted } = write;
    if (outcome === 'refused') return;
    const known = { revision: revision ?? 0, createRevision: undefined, from: attempt };
    for (const [key, { value, version, mayExpire, mayBeRevoked }] of puts) {
      if (mayExpire) this.#mayExpire.add(key);
      if (mayBeRevoked) this.#mayBeRevoked.add(key);
      if (revision !== undefined) this.#set({ ...known, type: 'put', key, value, version });
    }
    for (const key of revision === undefined ? [] : deleted) {
      this.#set({ ...known, type: 'delete', key, value: undefined, version: undefined });
    }
    for (const key of outcome === 'unknown' ? deletes : []) {
      const others = this.#unknownDeletes.get(key);
      if (others === undefined) this.#unknownDeletes.set(key, { first: write, left: 1 });
      else others.left += 1;
    }
  }

  #set(change: Change): void {
    const { key, revision } = change;
    const ofKey = this.#byKey.get(key) ?? new Map<number, Change>();
    this.#byKey.set(key, ofKey.set(revision, change));
  }

  /**
   * All changes of an answered write are known, so other changes at its revision cannot be
   * explained.
   */
  #isExplained(change: Change): boolean {
    const { type, key, revision } = change;
    if (this.#writes.at(revision) !== undefined) return false;
    if (type === 'expire') return this.#mayExpire.has(key);
    return type === 'put' ? this.#isPut(change) : this.#isDeleted(change);
  }

  /** If one put of a write is reported, all its puts took effect. */
  #isPut({ key, value, revision, from }: Change): boolean {
    const write = this.#writes.putOf(key, value ?? '');
    if (write?.outcome !== 'unknown' || !beganInTime(write, from)) return false;
    const told = this.#toldRevisions.get(write);
    if (told !== undefined) return told === revision;
    this.#toldRevisions.set(write, revision);
    for (const [other, put] of write.puts) {
      const change = { key: other, revision, value: put.value, version: undefined, from };
      this.#set({ ...change, type: 'put', createRevision: undefined });
    }
    return true;
  }

  /** Each delete without an answer explains one deletion. */
  #isDeleted({ key, from }: Change): boolean {
    if (this.#mayBeRevoked.has(key)) return true;
    const unknown = this.#unknownDeletes.get(key);
    if (unknown === undefined || unknown.left === 0) return false;
    if (!beganInTime(unknown.first, from)) return false;
    unknown.left -= 1;
    return true;
  }
}

/** The number of changes at or below a revision. */
export function placeIn(changes: readonly Change[], revision: number): number {
  return countFirst(changes, (change) => change.revision <= revision);
}

function agree(a: Change, b: Change): boolean {
  return a.type === b.type && a.value === b.value && goTogether(a, b);
}

function goTogether(a: Change, b: Change): boolean {
  const { version = a.version, createRevision = a.createRevision } = b;
  return (
    version === (a.version ?? version) && createRevision === (a.createRevision ?? createRevision)
  );
}

function beganInTime(write: Write, from: Attempt): boolean {
  return write.attempt.invoked < (from.ending?.at ?? 0);
}
