/**
 * Finds the changes of a key range without scanning the history. The key index identifies the keys
 * that have changed since a revision, deleted ones too, and the links of their records lead to
 * their earlier changes. So the cost depends on the changes within the range, and an unchanged
 * range needs no reads.
 *
 * A search gives up once it has found so many changes that a sequential scan is cheaper. Results
 * are cached, because a watch reads its changes page by page, and many watches have the same range.
 * They stay valid while their revisions are in the history, where no record moves.
 */
import type { KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import type { Contents } from './contents.ts';
import { BATCH_RECORDS, type Pointer } from './record-reader.ts';
import { NEXT_TURN, type Task } from './task.ts';

/** The changes to a key range in the revisions (`after`, `upTo`]. */
export interface FoundChanges {
  readonly after: number;
  readonly upTo: number;
  /** Pointers to the changes, oldest first. `undefined` if the caller should scan instead. */
  readonly pointers: readonly Pointer[] | undefined;
}

/** Fixed cost of a random record read, on top of its length, in sequentially scanned bytes. */
const SEEK_COST = 512;
const MAX_SEARCH_COST = 16 * 1024 * 1024;
const TURN_COST = 256 * 1024;
/** How many index entries are visited in one turn of the event loop. */
const TURN_ENTRIES = 4096;
const CACHE_BYTES = 4 * 1024 * 1024;
/** Estimated heap size of a cached pointer and of a cached result. */
const POINTER_BYTES = 64;
const RESULT_BYTES = 256;

export class ChangeFinder {
  readonly #contents: Contents;
  /** Caches the last search result for each key range, oldest entry first. */
  readonly #cache = new Map<string, FoundChanges>();
  #cachedBytes = 0;

  constructor(contents: Contents) {
    this.#contents = contents;
  }

  /**
   * Finds the changes in a range. The result covers at least revision `after + 1` and none above
   * `revision`. It is invalid if `after` has left the history meanwhile; the caller must check.
   */
  *find(range: KeyRange, after: number, revision: number): Task<FoundChanges> {
    const { history, segments } = this.#contents;
    const { end = END_OF_KEYS, start } = range;
    const first = history.spanAfter(after, 0);
    const scan = { after, upTo: revision, pointers: undefined };
    if (first === undefined || after >= revision || (start === '' && end === END_OF_KEYS))
      return scan;
    const name = `${start.length} ${start}${end}`;
    const cached = this.#cache.get(name);
    if (cached !== undefined && cached.after <= after && after < cached.upTo) return cached;
    const maxCost = Math.min(MAX_SEARCH_COST, (segments.end - first.offset) / 2);
    const search = new Search(this.#contents, after, maxCost);
    yield* search.addNewest(start, end);
    yield* search.followLinks();
    if (after < history.oldestRevision) return scan;
    const found = search.result(revision);
    this.#remember(name, found);
    return found;
  }

  #remember(name: string, found: FoundChanges): void {
    this.#evict(name);
    this.#cache.set(name, found);
    this.#cachedBytes += bytesOf(name, found);
    for (const oldest of this.#cache.keys()) {
      if (this.#cachedBytes <= CACHE_BYTES) return;
      this.#evict(oldest);
    }
  }

  #evict(name: string): void {
    const found = this.#cache.get(name);
    if (found !== undefined) this.#cachedBytes -= bytesOf(name, found);
    this.#cache.delete(name);
  }
}

function bytesOf(name: string, { pointers = [] }: FoundChanges): number {
  return RESULT_BYTES + 2 * name.length + POINTER_BYTES * pointers.length;
}

/** Finds changes by walking back each key's versions, which concurrent writes only extend. */
class Search {
  readonly #contents: Contents;
  readonly #after: number;
  readonly #pointers: Pointer[] = [];
  readonly #offsets = new Set<number>();
  #budget: number;

  constructor(contents: Contents, after: number, maxCost: number) {
    this.#contents = contents;
    this.#after = after;
    this.#budget = maxCost;
  }

  get #canContinue(): boolean {
    return this.#budget >= 0 && this.#after >= this.#contents.history.oldestRevision;
  }

  /** Collects the newest change of each key in the range from the key index. */
  *addNewest(start: Key, end: Key): Task<void> {
    for (let next: Key | undefined = start; next !== undefined && this.#canContinue;) {
      next = this.#addSome(next, end);
      if (next !== undefined) yield NEXT_TURN;
    }
  }

  /** Adds one event loop turn's worth of changed keys. Returns the key at which to resume. */
  #addSome(start: Key, end: Key): Key | undefined {
    const limit = this.#pointers.length + TURN_ENTRIES;
    let next: Key | undefined;
    this.#contents.index.scanChanged(start, end, this.#after, (key, entry) => {
      if (this.#pointers.length === limit) next = key;
      else this.#add(entry);
      return next === undefined && this.#budget >= 0;
    });
    return next;
  }

  /** Follows each record's links to its older versions. Skip links save disk reads. */
  *followLinks(): Task<void> {
    let turnCost = 0;
    for (let at = 0; at < this.#pointers.length && this.#canContinue;) {
      const batch = this.#pointers.slice(at, at + BATCH_RECORDS);
      for (const { length, links } of yield* this.#contents.reader.batch(batch)) {
        at += 1;
        turnCost += SEEK_COST + length;
        for (const link of links) this.#add(link);
      }
      if (turnCost < TURN_COST) continue;
      turnCost = 0;
      yield NEXT_TURN;
    }
  }

  #add({ length, offset, revision }: Pointer): void {
    if (revision <= this.#after || this.#offsets.has(offset)) return;
    this.#offsets.add(offset);
    this.#pointers.push({ length, offset, revision });
    this.#budget -= SEEK_COST + length;
  }

  result(revision: number): FoundChanges {
    const after = this.#after;
    const sorted = this.#pointers.toSorted((a, b) => a.offset - b.offset);
    if (this.#budget >= 0) {
      return { after, upTo: revision, pointers: sorted.filter((one) => one.revision <= revision) };
    }
    // The index search became too costly. Have the caller scan sequentially up to the median
    // revision found and then search again, since the key range may have fewer changes after that.
    const median = sorted[sorted.length >> 1]?.revision ?? revision;
    return { after, upTo: Math.min(median, revision), pointers: undefined };
  }
}
