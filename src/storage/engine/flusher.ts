/**
 * Makes the contents durable: first the segments, then the head that names them. Each flush then
 * does a share of the maintenance, in proportion to what was appended, so that the maintenance keeps up with
 * any load: it writes a piece of a checkpoint, cleans, and removes the files that nothing needs.
 *
 * Invariants, which manifest-invariants.ts asserts before each head is written:
 *
 * - F1. A head names only durable records, in segments that ascend and do not overlap.
 * - F2. Its end, slot, revision, oldest revision and checkpoint never go back.
 * - F3. It names every record that a start replays: those from its checkpoint to its end.
 * - F4. It drops a segment only if nothing in it lives and the history does not need it.
 *
 * And these are asserted here:
 *
 * - F5. A file is removed only after a head without it is durable.
 * - F6. At most one checkpoint exists that is newer than the head's.
 */
import { assert } from '../../paxos/assert.ts';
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

/** Maintenance goes this many times as fast as appending. */
const WORK_FACTOR = 4;
/** To look at a tombstone costs as much as this many bytes of other maintenance. */
const TOMBSTONE_BYTES = 1024;
/** A start replays about this much of a checkpoint's size. To replay takes far longer than to load. */
const REPLAYED_SHARE = 1 / 2;
/** While space is wanted, a flush does this many times the least maintenance. */
const URGENT_FACTOR = 2;
/** While space is wanted, a checkpoint is written if that frees this share of its size. */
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
  /** It counts once the records up to `end`, to which its pages may point, are durable. */
  #complete: { readonly checkpoint: Checkpoint; readonly end: number } | undefined;
  /** The places of the segments that the head no longer names, but that are still there. */
  readonly #retired = new Set<number>();
  /** Files that go when the reads that may know of them have ended. Oldest first. */
  readonly #unneeded: { readonly isUnread: () => boolean; readonly remove: () => Task<void> }[] =
    [];
  /** `Contents.appended` at the last flush. */
  #seen = { bytes: 0, deletions: 0 };
  /** Entries of the index when the last checkpoint was completed, or the engine opened. */
  #checkpointEntries: number;
  /** Whether every target must go, even if that frees less than its checkpoint costs. */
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

  /** As it is on the disk. */
  get manifest(): Manifest {
    return this.#manifest;
  }

  /** Whether flushes are needed although nothing is applied. */
  get hasWork(): boolean {
    return this.#hasWork;
  }

  /** As in `Cleaner.targets`. Also notices work for which the disk has space again. */
  setTargets(targets: ReadonlySet<Segment> | undefined, isDefragmenting: boolean): void {
    this.#cleaner.targets = targets;
    this.#isDefragmenting = isDefragmenting;
    this.#hasWork ||= this.#isMaintenanceDue();
  }

  *flush(flush: Flush): Task<void> {
    const { segments } = this.#contents;
    const before = this.#manifest;
    const { manifest, writes } = this.#nextManifest(flush);
    // Then files without a head can only mean that the head was lost.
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
    const { history } = this.#contents;
    const { contentSum, end, size } = totals;
    let { checkpoint } = this.#manifest;
    if (this.#complete !== undefined && this.#complete.end <= end) {
      ({ checkpoint } = this.#complete);
      this.#complete = undefined;
    }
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
    return { manifest, writes: [...added, ...deleted] };
  }

  /** `segment` may be a copy from before a long slot began. */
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

  /** Notes the files that the new head no longer names. */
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
    assert(!isNamed, 'F5: the head does not name a segment that is removed');
    this.#retired.delete(segment.offset);
    yield* this.#contents.segments.remove(segment);
  }

  *#removeCheckpoint(checkpoint: Checkpoint): Task<void> {
    assert(
      checkpoint.number !== this.#manifest.checkpoint.number,
      "F5: the head's checkpoint stays",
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
    while (this.#unneeded[0]?.isUnread() === true) yield* this.#unneeded.shift()?.remove() ?? [];
    const tombstones = Math.ceil(workBytes / TOMBSTONE_BYTES) + deletions;
    yield* this.#indexCleaner.sweep(tombstones, this.#manifest.meta.revision);
    yield* this.#cleaner.clean(bytes, isBusy);
    yield* this.#writeCheckpoint(bytes);
  }

  /** An upper bound: a checkpoint leaves out the unused part of each page. */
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
      // Something else has filled the disk. The cleaner has more use for the space.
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
    // Most keys of the last checkpoint are gone.
    if (worthIt > Math.max(checkpointBytes, index.bytes)) return true;
    // A segment is kept only to be replayed.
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
    if (this.#cleaner.hasWork || this.#indexCleaner.hasWork || this.#isCheckpointDue()) return true;
    return segments.some((segment) => !this.#isNeeded(segment, checkpoint));
  }
}
