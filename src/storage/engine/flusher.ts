/**
 * Makes the contents durable: first the segments, then the head that names them. Each flush then
 * does a share of the upkeep, in proportion to what was appended, so that the upkeep keeps up with
 * any load: it writes a piece of a checkpoint, cleans, and removes the files that nothing needs.
 */
import type { Database, DatabaseWrite } from '../database/database.ts';
import type { StateMeta } from '../state/state-meta.ts';
import { type Checkpoint, checkpointName, CheckpointWriter } from './checkpoint.ts';
import { Cleaner } from './cleaner.ts';
import type { Contents, Totals } from './contents.ts';
import { emptyHead, type Head, headWrite } from './head.ts';
import type { Readers } from './readers.ts';
import type { Segment } from './segments.ts';
import type { Task } from './task.ts';

export interface FlushLimits {
  /** A checkpoint is begun after at least so many bytes were appended. */
  readonly checkpointBytes: number;
  /** How much of a checkpoint, and of cleaning, a flush does at least. */
  readonly workBytes: number;
}

/** What a flush makes durable. */
export interface Flush {
  readonly totals: Totals;
  readonly meta: StateMeta;
  readonly compactedRevision: number;
  readonly progress: string | undefined;
  /** Whether the contents come from an import, which may have ended. */
  readonly isImported: boolean;
}

/** Of an import whose first records are not durable yet. No importer goes on from it. */
const NO_PROGRESS = '{}';

/** Upkeep goes this many times as fast as appending. */
const WORK_FACTOR = 4;
/** To look at a tombstone costs as much as this many bytes of other upkeep. */
const TOMBSTONE_BYTES = 1024;
/** A start replays about this much of a checkpoint's size. To replay takes far longer than to load. */
const REPLAYED_SHARE = 1 / 2;

export class Flusher {
  readonly #database: Database;
  readonly #contents: Contents;
  readonly #readers: Readers;
  readonly #limits: FlushLimits;
  readonly #cleaner: Cleaner;
  #head: Head;
  #isHeadStored: boolean;
  #writer: CheckpointWriter | undefined;
  /** It counts once the records up to `end`, to which its pages may point, are durable. */
  #complete: { readonly checkpoint: Checkpoint; readonly end: number } | undefined;
  /** The places of the segments that the head no longer names, but that are still there. */
  readonly #retired = new Set<number>();
  /** Files that go when the reads that may know of them have ended. Oldest first. */
  readonly #unneeded: { readonly isUnread: () => boolean; readonly remove: () => Task<void> }[] =
    [];
  /** `Contents.appended` at the last flush. */
  #seen = { bytes: 0, deletions: 0 };
  #hasWork: boolean;

  constructor(
    parts: { readonly database: Database; readonly contents: Contents; readonly readers: Readers },
    limits: FlushLimits,
    head: Head,
    isHeadStored: boolean,
  ) {
    this.#database = parts.database;
    this.#contents = parts.contents;
    this.#readers = parts.readers;
    this.#limits = limits;
    this.#cleaner = new Cleaner(parts.contents);
    this.#head = head;
    this.#isHeadStored = isHeadStored;
    this.#hasWork = this.#isWorkLeft();
  }

  /** As it is on the disk. */
  get head(): Head {
    return this.#head;
  }

  /** Whether flushes are needed although nothing is applied. */
  get hasWork(): boolean {
    return this.#hasWork;
  }

  *flush(flush: Flush): Task<void> {
    const { segments } = this.#contents;
    const before = this.#head;
    const { head, writes } = this.#nextHead(flush);
    // Then files without a head can only mean that the head was lost.
    if (!this.#isHeadStored) {
      const progress = flush.isImported ? NO_PROGRESS : undefined;
      yield* this.#write([headWrite({ ...emptyHead(head.identity, head.source), progress })]);
      this.#isHeadStored = true;
    }
    yield* segments.write(head.end);
    yield* this.#write([...writes, headWrite(head)]);
    this.#head = head;
    this.#release(before, flush.totals);
    yield* this.#upkeep();
    this.#hasWork = this.#isWorkLeft();
  }

  *#write(writes: readonly DatabaseWrite[]): Task<void> {
    yield (done) => this.#database.write(writes, { sync: true }, done);
  }

  #nextHead({ compactedRevision, meta, progress, totals }: Flush): {
    readonly head: Head;
    readonly writes: readonly DatabaseWrite[];
  } {
    const { history, index } = this.#contents;
    const { contentSum, end, size } = totals;
    let { checkpoint } = this.#head;
    if (this.#complete !== undefined && this.#complete.end <= end) {
      ({ checkpoint } = this.#complete);
      this.#complete = undefined;
    }
    const added = history.store(end);
    const flushedRevision = this.#head.meta.revision;
    const hasTombstones = index.size > index.live;
    const deleted = history.age({ ...meta, compactedRevision, flushedRevision, hasTombstones });
    const { bytes: historyBytes, oldestRevision, storedMarks: marks } = history;
    const head = {
      identity: this.#head.identity,
      source: this.#head.source,
      meta: { ...meta, contentSum, historyBytes, oldestRevision },
      end,
      segments: totals.segments.filter((segment) => this.#isNeeded(segment, checkpoint)),
      checkpoint,
      marks,
      size,
      progress,
    };
    return { head, writes: [...added, ...deleted] };
  }

  /** `segment` may be a copy from before a long slot began. */
  #isNeeded(segment: Segment, checkpoint: Checkpoint): boolean {
    const isReplayed = segment.place + segment.length > checkpoint.from;
    return isReplayed || !this.#isDead(segment);
  }

  #isDead({ lastRevision, lastSuperseded, length, liveBytes, place }: Segment): boolean {
    const { history, segments } = this.#contents;
    const now = segments.all.find((segment) => segment.place === place);
    if (now === undefined || this.#retired.has(place)) return true;
    if (now === segments.open || now.length > length || liveBytes > 0) return false;
    return Math.max(lastRevision, lastSuperseded, now.lastSuperseded) <= history.oldestRevision;
  }

  /** Notes the files that the new head no longer names. */
  #release(before: Head, totals: Totals): void {
    const { segments } = this.#contents;
    const isUnread = this.#readers.haveEnded();
    const named = new Set(this.#head.segments.map(({ place }) => place));
    for (const segment of segments.all) {
      const { place } = segment;
      if (place >= totals.end || named.has(place) || this.#retired.has(place)) continue;
      this.#retired.add(place);
      this.#unneeded.push({ isUnread, remove: () => this.#removeSegment(segment) });
    }
    if (before.checkpoint !== this.#head.checkpoint && before.checkpoint.bytes > 0) {
      this.#unneeded.push({ isUnread, remove: () => this.#removeCheckpoint(before.checkpoint) });
    }
  }

  *#removeSegment(segment: Segment): Task<void> {
    this.#retired.delete(segment.place);
    yield* this.#contents.segments.remove(segment);
  }

  *#removeCheckpoint(checkpoint: Checkpoint): Task<void> {
    yield (done) => this.#database.files.remove(checkpointName(checkpoint), done);
  }

  *#upkeep(): Task<void> {
    const { appended, index, segments } = this.#contents;
    const { workBytes } = this.#limits;
    const bytes = Math.max(workBytes, WORK_FACTOR * (appended.bytes - this.#seen.bytes));
    const deletions = WORK_FACTOR * (appended.deletions - this.#seen.deletions);
    const isBusy = appended.bytes > this.#seen.bytes;
    this.#seen = { ...appended };
    while (this.#unneeded[0]?.isUnread() === true) yield* this.#unneeded.shift()?.remove() ?? [];
    const tombstones = Math.ceil(workBytes / TOMBSTONE_BYTES) + deletions;
    yield* this.#cleaner.sweep(tombstones, this.#head.meta.revision);
    yield* this.#cleaner.clean(bytes, isBusy);
    if (this.#isCheckpointDue()) {
      const next = { number: this.#head.checkpoint.number + 1, from: segments.end };
      this.#writer = new CheckpointWriter(this.#database.files, index, next);
    }
    const writer = this.#writer;
    if (writer === undefined || !(yield* writer.write(bytes))) return;
    const checkpoint = { number: writer.number, from: writer.from, bytes: writer.bytes };
    this.#complete = { checkpoint, end: segments.end };
    this.#writer = undefined;
  }

  #isCheckpointDue(): boolean {
    if (this.#writer !== undefined || this.#complete !== undefined) return false;
    const { index, segments } = this.#contents;
    const { bytes, from } = this.#head.checkpoint;
    const { checkpointBytes } = this.#limits;
    const worthIt = REPLAYED_SHARE * bytes;
    if (segments.end - from >= Math.max(checkpointBytes, worthIt)) return true;
    // Most keys of the last checkpoint are gone.
    if (worthIt > Math.max(checkpointBytes, index.bytes)) return true;
    // A segment is kept only to be replayed.
    const waiting = segments.all.filter((it) => it.place + it.length > from && this.#isDead(it));
    return waiting.some(({ length }) => length >= worthIt);
  }

  #isWorkLeft(): boolean {
    const { checkpoint, end, segments } = this.#head;
    if (this.#writer !== undefined || this.#complete !== undefined) return true;
    if (this.#contents.segments.end > end || this.#unneeded.length > 0) return true;
    if (this.#cleaner.hasWork || this.#isCheckpointDue()) return true;
    return segments.some((segment) => !this.#isNeeded(segment, checkpoint));
  }
}
