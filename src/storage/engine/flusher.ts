/**
 * Flushes the engine to disk: first the segments, then the manifest that lists them. Each flush
 * then does maintenance in proportion to what was appended, which keeps up with any load: it writes
 * part of a checkpoint, cleans segments, and removes unneeded files.
 *
 * Invariants, which manifest-invariants.ts asserts before each manifest is written:
 *
 * - F1. A manifest covers only durable records, in ascending segments that do not overlap.
 * - F2. Its end, slot, revision, oldest revision and checkpoint never go back.
 * - F3. It covers every record that startup replays: those from its checkpoint to its end.
 * - F4. It drops a segment only if that has no live items and the history does not need it.
 *
 * And these are asserted here:
 *
 * - F5. A file is removed only after a manifest without it is durable.
 * - F6. At most one checkpoint exists that is newer than the manifest's.
 */
import { assert, missing } from '../../runtime/assert.ts';
import type { Database, DatabaseWrite } from '../database/database.ts';
import type { StateMeta } from '../state/state-meta.ts';
import { type Checkpoint, checkpointName, CheckpointWriter } from './checkpoint.ts';
import { Cleaner } from './cleaner.ts';
import type { Contents, Totals } from './contents.ts';
import { DiskBudget } from './disk-budget.ts';
import { emptyManifest, type Manifest, manifestWrite } from './manifest.ts';
import { assertNextManifest } from './manifest-invariants.ts';
import { IndexCleaner } from './index-cleaner.ts';
import type { Readers } from './readers.ts';
import { garbageOf, type Segment } from './segments.ts';
import type { Task } from './task.ts';
import { timerWrites } from './timer-records.ts';

export interface FlushLimits {
  /** Minimum bytes appended between regular checkpoints. */
  readonly checkpointBytes: number;
  /** Minimum byte budget per flush for checkpointing, and likewise for cleaning. */
  readonly workBytes: number;
}

/** The engine state that one flush persists. */
export interface Flush {
  readonly totals: Totals;
  readonly meta: StateMeta;
  readonly compactedRevision: number;
  readonly progress: string | undefined;
  /** Whether the engine was filled by an import, either ongoing or finished. */
  readonly isImported: boolean;
}

/** Progress marker for an import with nothing on disk yet. It cannot be resumed. */
const NO_PROGRESS = '{}';

/** Bytes of maintenance per byte appended. */
const WORK_FACTOR = 4;
/** Cost of visiting one tombstone, in bytes of the maintenance budget. */
const TOMBSTONE_BYTES = 1024;
/**
 * A new checkpoint is due when the bytes to replay at startup reach this fraction of the last
 * checkpoint's size. Loading a checkpoint is much faster than replaying records.
 */
const REPLAYED_SHARE = 1 / 2;
/** Multiplies the minimum maintenance per flush while space is being reclaimed. */
const URGENT_FACTOR = 2;
/** When reclaiming space, a checkpoint is worthwhile if it frees this fraction of its own size. */
const URGENT_GAIN_SHARE = 1 / 8;

export class Flusher {
  readonly budget: DiskBudget;
  readonly #database: Database;
  readonly #contents: Contents;
  readonly #readers: Readers;
  readonly #limits: FlushLimits;
  readonly #cleaner: Cleaner;
  readonly #indexCleaner: IndexCleaner;
  #manifest: Manifest;
  #isManifestStored: boolean;
  #writer: CheckpointWriter | undefined;
  /** A finished checkpoint. Usable once the records it may point to, up to `end`, are durable. */
  #complete: { readonly checkpoint: Checkpoint; readonly end: number } | undefined;
  /** Offsets of the segments that were dropped from the manifest but not yet deleted. */
  readonly #retired = new Set<number>();
  /** Files to delete once the reads that may use them have finished. Oldest first. */
  readonly #unneeded: { readonly isUnread: () => boolean; readonly remove: () => Task<void> }[] =
    [];
  /** The counters of appended bytes and deletions, as of the last flush. */
  #seen = { bytes: 0, deletions: 0 };
  /** Number of index entries when the last checkpoint finished or the engine opened. */
  #checkpointEntries: number;
  /** Whether a defragmentation is running. It forces a checkpoint if needed to free a segment. */
  #isDefragmenting = false;
  #hasWork: boolean;

  constructor(
    parts: { readonly database: Database; readonly contents: Contents; readonly readers: Readers },
    limits: FlushLimits,
    manifest: Manifest,
    isManifestStored: boolean,
  ) {
    this.#database = parts.database;
    this.#contents = parts.contents;
    this.#readers = parts.readers;
    this.#limits = limits;
    const { index, segments } = parts.contents;
    this.budget = new DiskBudget(() => segments.end - segments.written);
    this.#indexCleaner = new IndexCleaner(parts.contents);
    this.#cleaner = new Cleaner(parts.contents, this.budget, () => ({
      from: this.#manifest.checkpoint.from,
      remainingBytes: this.#writer === undefined ? 0 : this.#remainingCheckpointBytes,
    }));
    this.#checkpointEntries = index.size;
    this.#manifest = manifest;
    this.#isManifestStored = isManifestStored;
    this.#hasWork = this.#isWorkLeft();
  }

  /** The last durable manifest. */
  get manifest(): Manifest {
    return this.#manifest;
  }

  /** Whether maintenance needs more flushes even if no slot is applied. */
  get hasWork(): boolean {
    return this.#hasWork;
  }

  /** Sets the segments to clean regardless of garbage ratio, and rechecks for pending work. */
  setTargets(targets: ReadonlySet<Segment> | undefined, isDefragmenting: boolean): void {
    this.#cleaner.targets = targets;
    this.#isDefragmenting = isDefragmenting;
    this.#hasWork ||= this.#isMaintenanceDue();
  }

  *flush(flush: Flush): Task<void> {
    const { segments } = this.#contents;
    const before = this.#manifest;
    const { manifest, writes } = this.#nextManifest(flush);
    // Write an empty manifest before any segment, so a crash cannot look like a lost manifest.
    if (!this.#isManifestStored) {
      const progress = flush.isImported ? NO_PROGRESS : undefined;
      yield* this.#write([
        manifestWrite({ ...emptyManifest(manifest.identity, manifest.source), progress }),
      ]);
      this.#isManifestStored = true;
    }
    yield* segments.write(manifest.end);
    assertNextManifest(before, manifest, segments);
    yield* this.#write([...writes, manifestWrite(manifest)]);
    this.#manifest = manifest;
    this.#release(before, flush.totals);
    yield* this.#maintenance();
    this.#hasWork = this.#isWorkLeft();
  }

  *#write(writes: readonly DatabaseWrite[]): Task<void> {
    yield (done) => this.#database.write(writes, { sync: true }, done);
  }

  #nextManifest({ compactedRevision, meta, progress, totals }: Flush): {
    readonly manifest: Manifest;
    readonly writes: readonly DatabaseWrite[];
  } {
    const { deletions, history } = this.#contents;
    const { contentSum, end, size } = totals;
    let { checkpoint } = this.#manifest;
    if (this.#complete !== undefined && this.#complete.end <= end) {
      ({ checkpoint } = this.#complete);
      this.#complete = undefined;
    }
    const merged = history.merge(this.#contents.segments);
    const added = history.store(end);
    const flushedRevision = this.#manifest.meta.revision;
    const deleted = history.age({ ...meta, compactedRevision, flushedRevision });
    const { bytes: historyBytes, oldestRevision, storedSpans: spans } = history;
    const manifest = {
      identity: this.#manifest.identity,
      source: this.#manifest.source,
      meta: { ...meta, contentSum, historyBytes, oldestRevision },
      end,
      segments: totals.segments.filter((segment) => this.#isNeeded(segment, checkpoint)),
      checkpoint,
      spans,
      size,
      progress,
    };
    const summary = progress === undefined ? deletions.store(checkpoint.number) : [];
    const timers = timerWrites(this.#manifest.meta.timers, meta.timers);
    return { manifest, writes: [...merged, ...added, ...deleted, ...summary, ...timers] };
  }

  /** Whether a segment must stay in the manifest. `segment` may be a stale copy of its metadata. */
  #isNeeded(segment: Segment, checkpoint: Checkpoint): boolean {
    const isReplayed = segment.offset + segment.length > checkpoint.from;
    return isReplayed || !this.#isDead(segment);
  }

  #isDead({ lastRevision, lastSuperseded, length, liveBytes, offset }: Segment): boolean {
    const { history, segments } = this.#contents;
    if (liveBytes > 0) return false;
    const now = segments.all.find((segment) => segment.offset === offset);
    if (now === undefined || this.#retired.has(offset)) return true;
    if (now === segments.open || now.length > length) return false;
    return Math.max(lastRevision, lastSuperseded, now.lastSuperseded) <= history.oldestRevision;
  }

  /** Queues the files that the new manifest no longer lists for deletion. */
  #release(before: Manifest, totals: Totals): void {
    const { segments } = this.#contents;
    const isUnread = this.#readers.haveEnded();
    const named = new Set(this.#manifest.segments.map(({ offset }) => offset));
    for (const segment of segments.all) {
      const { offset } = segment;
      if (offset >= totals.end || named.has(offset) || this.#retired.has(offset)) continue;
      this.#retired.add(offset);
      this.#unneeded.push({ isUnread, remove: () => this.#removeSegment(segment) });
    }
    if (before.checkpoint !== this.#manifest.checkpoint && before.checkpoint.bytes > 0) {
      this.#unneeded.push({ isUnread, remove: () => this.#removeCheckpoint(before.checkpoint) });
    }
  }

  *#removeSegment(segment: Segment): Task<void> {
    const isNamed = this.#manifest.segments.some(({ offset }) => offset === segment.offset);
    assert(!isNamed, 'F5: a removed segment is not in the manifest');
    this.#retired.delete(segment.offset);
    yield* this.#contents.segments.remove(segment);
  }

  *#removeCheckpoint(checkpoint: Checkpoint): Task<void> {
    assert(
      checkpoint.number !== this.#manifest.checkpoint.number,
      "F5: the manifest's checkpoint is not removed",
    );
    yield (done) => this.#database.files.remove(checkpointName(checkpoint), done);
  }

  *#maintenance(): Task<void> {
    const { appended } = this.#contents;
    const isUrgent = this.#cleaner.targets !== undefined;
    const workBytes = this.#limits.workBytes * (isUrgent ? URGENT_FACTOR : 1);
    const bytes = Math.max(workBytes, WORK_FACTOR * (appended.bytes - this.#seen.bytes));
    const deletions = WORK_FACTOR * (appended.deletions - this.#seen.deletions);
    const isBusy = appended.bytes > this.#seen.bytes;
    this.#seen = { ...appended };
    while (this.#unneeded[0]?.isUnread() === true)
      yield* (this.#unneeded.shift() ?? missing('an unneeded file')).remove();
    const tombstones = Math.ceil(workBytes / TOMBSTONE_BYTES) + deletions;
    yield* this.#indexCleaner.sweep(tombstones, this.#manifest.meta.revision);
    if (this.#mayClean) yield* this.#cleaner.clean(bytes, isBusy);
    yield* this.#writeCheckpoint(bytes);
  }

  /**
   * Cleaning waits for the end of an import, which sets the history's oldest revision. It would
   * free nothing before: the imported history needs every record that it has superseded.
   */
  get #mayClean(): boolean {
    return this.#manifest.progress === undefined;
  }

  /** Upper bound on the checkpoint bytes left to write. Checkpoints omit unused page space. */
  get #remainingCheckpointBytes(): number {
    return Math.max(0, this.#contents.index.bytes - (this.#writer?.bytes ?? 0));
  }

  *#writeCheckpoint(maxBytes: number): Task<void> {
    const { index, segments } = this.#contents;
    if (this.#isCheckpointDue()) {
      const next = { number: this.#manifest.checkpoint.number + 1, from: segments.end };
      this.#writer = new CheckpointWriter(this.#database.files, index, next);
    }
    const writer = this.#writer;
    if (writer === undefined) return;
    const isNext =
      this.#complete === undefined && writer.number === this.#manifest.checkpoint.number + 1;
    assert(isNext, 'F6: one checkpoint is written at a time');
    if (this.#remainingCheckpointBytes > this.budget.maxBytes) {
      // Something else has filled the disk. Abandon the checkpoint to leave space for the cleaner.
      this.#writer = undefined;
      yield* this.#removeCheckpoint(writer);
      return;
    }
    if (!(yield* writer.write(maxBytes))) return;
    this.#checkpointEntries = index.size;
    const checkpoint = { number: writer.number, from: writer.from, bytes: writer.bytes };
    this.#complete = { checkpoint, end: segments.end };
    this.#writer = undefined;
  }

  #isCheckpointDue(): boolean {
    if (this.#writer !== undefined || this.#complete !== undefined) return false;
    const neededBytes = this.#remainingCheckpointBytes + this.#cleaner.remainingBytes;
    if (neededBytes > this.budget.maxBytes) return false;
    if (this.#isCheckpointUrgent()) return true;
    const { index, segments } = this.#contents;
    const { bytes, from } = this.#manifest.checkpoint;
    const { checkpointBytes } = this.#limits;
    const worthIt = REPLAYED_SHARE * bytes;
    if (segments.end - from >= Math.max(checkpointBytes, worthIt)) return true;
    // Also checkpoint if most keys of the last checkpoint have been deleted.
    if (worthIt > Math.max(checkpointBytes, index.bytes)) return true;
    // Also checkpoint if a large segment without live records is kept only for replay at startup.
    const waiting = segments.all.filter((it) => it.offset + it.length > from && this.#isDead(it));
    return waiting.some(({ length }) => length >= worthIt);
  }

  #isCheckpointUrgent(): boolean {
    const { targets } = this.#cleaner;
    if (targets === undefined) return false;
    const { bytes, from } = this.#manifest.checkpoint;
    const replayed = [...targets].filter(({ length, offset }) => offset + length > from);
    if (garbageOf(replayed) > URGENT_GAIN_SHARE * bytes) return true;
    if (this.#cleaner.hasWork) return false;
    const hasShrunk = this.#contents.index.size < (1 - URGENT_GAIN_SHARE) * this.#checkpointEntries;
    return hasShrunk || (this.#isDefragmenting && replayed.length > 0);
  }

  #isWorkLeft(): boolean {
    if (this.#writer !== undefined || this.#complete !== undefined) return true;
    if (this.#contents.segments.end > this.#manifest.end || this.#unneeded.length > 0) return true;
    return this.#isMaintenanceDue();
  }

  #isMaintenanceDue(): boolean {
    const { checkpoint, segments } = this.#manifest;
    if (this.#contents.history.isDiscardDue) return true;
    if (this.#mayClean && this.#cleaner.hasWork) return true;
    if (this.#indexCleaner.hasWork || this.#isCheckpointDue()) return true;
    return segments.some((segment) => !this.#isNeeded(segment, checkpoint));
  }
}
