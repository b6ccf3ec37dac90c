/**
 * Maps revisions to the offsets of their changes, and decides how much history is retained.
 * A revision span is a run of consecutive changes in a segment. Each has one database record:
 *
 *   'f' offset (8)    length  revision  cluster time  size of what was superseded  [wall clock]
 *
 * Each field has 8 bytes. Old spans lack the wall clock. One more record has the last
 * change that a limit has discarded early.
 *
 *   'c'               cause  revision  wall clock
 */
import { readUint64, UINT64_BYTES, writeUint64 } from '../database/bytes.ts';
import type { Database, DatabaseWrite, Entry } from '../database/database.ts';
import { scanRange } from '../database/scans.ts';
import { HistoryAges } from '../state/history-ages.ts';
import type { HistoryCutCause } from '../state/space-reclaimer.ts';
import { openRecord, sealRecord, type StateMeta } from '../state/state-meta.ts';
import { COMPACTED_MS, type HistoryLimits, SMALL_HISTORY_BYTES } from '../state/state-options.ts';
import type { ClockReading, DatedRevision, EarlyCut, Timeline } from '../state/state.ts';
import type { Segment, Segments } from './segments.ts';
import type { StoredRecord } from './record.ts';
import type { Task } from './task.ts';

export interface RevisionSpan {
  readonly offset: number;
  length: number;
  /** Revision of the last change in this span of history. A revision may cross spans. */
  revision: number;
  timeMs: number;
  /** The leader's latest wall clock among the span's changes, or 0 if it was not recorded. */
  wallMs: number;
  /** Total size of the records that the span's changes superseded. */
  superseded: number;
}

/** The inputs that decide, at each flush, how much history to discard. */
interface Now extends Pick<StateMeta, 'revision' | 'timeMs'> {
  /** The revision to which clients have compacted the history. */
  readonly compactedRevision: number;
  /** The revision of the last flush. Later changes cannot be discarded yet. */
  readonly flushedRevision: number;
}

interface SpanLimits extends HistoryLimits {
  readonly spanBytes: number;
  readonly recentSpans: number;
}

/** Precision of the history's wall-clock times: for recent changes, and for older ones. */
const RECENT_MS = 100;
const MERGED_MS = 1_000;
/** A wall clock may lose this share of the elapsed cluster time without having been set back. */
const DRIFT_SHARE = 0.001;

const SPAN_TAG = 0x66;
export const SPAN_KEYS = { gte: Buffer.of(SPAN_TAG), lt: Buffer.of(SPAN_TAG + 1) } as const;

export const CUT_KEY: Buffer = Buffer.from('c');
const CUT_CAUSES = ['historyBytes', 'historyRevisions', 'disk', 'memory'] as const;

interface StoredCut extends Pick<EarlyCut, 'cause' | 'revision'> {
  readonly wallMs: number;
}

export class History implements Timeline {
  readonly #limits: SpanLimits;
  readonly #ages: HistoryAges;
  /** The history as runs of changes, in offset order. The first `#stored` are in the database. */
  readonly #spans: RevisionSpan[];
  #stored: number;
  /** Index of the history span at which the merging of adjacent spans resumes. */
  #merging = 0;
  /** Revision and time of the last discarded change, so the oldest revision has a timestamp. */
  #expired: RevisionSpan | undefined;
  /** The newest run of changes, which the next change extends if its record is adjacent. */
  #open: RevisionSpan | undefined;
  readonly #kept = new Set<{ readonly revision: number }>();
  /** Size of the history: total bytes of the records that flushed changes have superseded. */
  #bytes = 0;
  /** The oldest readable revision. Changes up to and including it are no longer available. */
  oldestRevision: number;
  /** History up to this revision is to be discarded, regardless of the retention limits. */
  #discarded = 0;
  /** Absent if clients have compacted that history. */
  #discardedFor: HistoryCutCause | undefined;
  #cut: StoredCut | undefined;

  constructor(limits: SpanLimits, spans: RevisionSpan[], oldestRevision: number, cut?: StoredCut) {
    this.#limits = limits;
    this.#cut = cut;
    this.#ages = new HistoryAges(limits);
    this.#spans = spans;
    this.#stored = spans.length;
    this.oldestRevision = oldestRevision;
    for (const span of spans) this.#count(span);
  }

  get bytes(): number {
    return this.#bytes;
  }

  get earlyCut(): EarlyCut | undefined {
    if (this.#cut === undefined) return undefined;
    const { cause, revision, wallMs } = this.#cut;
    return { cause, revision, untilWallMs: wallMs + this.#limits.historyMs / 2 };
  }

  get storedSpans(): number {
    return this.#stored;
  }

  /** The lowest revision pinned by `keep`, or infinity if there is none. */
  get pinnedRevision(): number {
    return Math.min(...Array.from(this.#kept, ({ revision }) => revision));
  }

  /** Whether a `discardUpTo` request is pending and not blocked by a pinned revision. */
  get isDiscardDue(): boolean {
    return Math.min(this.#discarded, this.pinnedRevision) > this.oldestRevision;
  }

  /** Schedules history up to `revision` to be discarded. Returns false if that changes nothing. */
  discardUpTo(revision: number, cause?: HistoryCutCause): boolean {
    if (revision <= Math.max(this.#discarded, this.oldestRevision)) return false;
    this.#discarded = revision;
    this.#discardedFor = cause;
    return true;
  }

  /** The newest revision whose history is gone, or is at least halfway to being discarded. */
  agingUpTo(nowMs: number, revision: number): number {
    const byNumber = revision - Math.ceil(this.#limits.historyRevisions / 2);
    return Math.max(this.oldestRevision, this.#discarded, this.#ages.agingUpTo(nowMs), byNumber);
  }

  /** Adds a change to the history. `superseded` is the size of the record that it replaced. */
  add(
    change: StoredRecord,
    segment: Segment,
    timeMs: number,
    superseded: number,
    wallMs: number,
  ): void {
    const { length, offset, revision } = change;
    let span = this.#open;
    const isNext =
      span !== undefined &&
      span.offset + span.length === offset &&
      isSameInterval(span.wallMs, wallMs, RECENT_MS);
    if (span === undefined || !isNext || segment.offset === offset) {
      span = { offset, length: 0, revision, timeMs, wallMs, superseded: 0 };
      this.#spans.push(span);
    }
    span.length += length;
    span.revision = revision;
    span.timeMs = timeMs;
    span.wallMs = Math.max(span.wallMs, wallMs);
    span.superseded += superseded;
    this.#open = span.length < this.#limits.spanBytes ? span : undefined;
  }

  /** Closes the current span (run of changes), so that a flush never writes part of one. */
  closeSpan(): void {
    this.#open = undefined;
  }

  /** Finds the first run of changes with one newer than `revision` and at or after `offset`. */
  spanAfter(revision: number, offset: number): RevisionSpan | undefined {
    let low = 0;
    let high = this.#spans.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const span = this.#spans[middle];
      const isAfter = span !== undefined && span.revision > revision;
      if (isAfter && span.offset + span.length > offset) high = middle;
      else low = middle + 1;
    }
    return this.#spans[low];
  }

  wallMsOf(revision: number): number | undefined {
    if (revision <= this.oldestRevision) return undefined;
    return this.spanAfter(revision - 1, 0)?.wallMs || undefined;
  }

  madeByMs(revision: number): number {
    const expired = this.#expired;
    if (expired !== undefined && revision <= expired.revision) return expired.timeMs;
    return this.spanAfter(revision - 1, 0)?.timeMs ?? Infinity;
  }

  revisionsAt(wallMs: number, now?: ClockReading): readonly DatedRevision[] {
    const found: DatedRevision[] = [];
    let last = this.#expired ?? { revision: this.oldestRevision, wallMs: 0, timeMs: 0 };
    if (wallMs < last.wallMs) found.push({ revision: last.revision - 1, wallMs: 0 });
    // A revision is current until the next write. The clock may have gone back at any point between.
    const check = (untilMs: number, backMs: number): void => {
      if (last.wallMs - backMs <= wallMs && wallMs < untilMs + backMs)
        found.push({ revision: last.revision, wallMs: last.wallMs });
    };
    for (const span of this.#spans) {
      check(span.wallMs, setBackMs(last, span));
      last = span;
    }
    check(Infinity, setBackMs(last, now ?? last));
    return found;
  }

  /**
   * Merges older spans (runs of changes) from the same second, and returns the database writes.
   * Each flush ends a span, so a day of light traffic would otherwise keep nearly a million in
   * memory. Call this before `store`, so that only spans already on disk are merged.
   */
  merge(segments: Pick<Segments, 'holding'>): readonly DatabaseWrite[] {
    const { recentSpans, spanBytes } = this.#limits;
    const writes: DatabaseWrite[] = [];
    while (this.#merging + 1 < this.#stored - recentSpans) {
      const [first, next] = this.#spans.slice(this.#merging, this.#merging + 2);
      if (first === undefined || next === undefined) break;
      const { offset } = first;
      const length = first.length + next.length;
      const isSameSecond = first.wallMs > 0 && isSameInterval(first.wallMs, next.wallMs, MERGED_MS);
      const fits = isSameSecond && offset + first.length === next.offset && length <= spanBytes;
      if (!fits || segments.holding(offset) !== segments.holding(next.offset)) {
        this.#merging += 1;
        continue;
      }
      const { revision, timeMs } = next;
      const wallMs = Math.max(first.wallMs, next.wallMs);
      const superseded = first.superseded + next.superseded;
      const merged = { offset, length, revision, timeMs, wallMs, superseded };
      this.#spans.splice(this.#merging, 2, merged);
      this.#stored -= 1;
      writes.push(spanWrite(merged), { key: spanKey(next.offset) });
    }
    return writes;
  }

  /** Keeps the history from this revision on until the returned function is called. */
  keep(revision: number): () => void {
    const kept = { revision };
    this.#kept.add(kept);
    return () => {
      this.#kept.delete(kept);
    };
  }

  /** Returns the database writes for new history before offset `end`, and marks it as stored. */
  store(end: number): readonly DatabaseWrite[] {
    const spans = this.#spans.slice(this.#stored).filter(({ offset }) => offset < end);
    this.#stored += spans.length;
    for (const span of spans) this.#count(span);
    return spans.map(spanWrite);
  }

  #count({ revision, superseded, timeMs }: RevisionSpan): void {
    this.#bytes += superseded;
    this.#ages.add(timeMs, revision, superseded);
  }

  /** Discards history that exceeds the retention limits, and returns the database writes. */
  age(now: Now): readonly DatabaseWrite[] {
    const due = Math.min(this.#dueUpTo(now), now.flushedRevision, this.pinnedRevision);
    const cut = due > this.oldestRevision ? this.#earlyCutAt(due, now) : undefined;
    this.#cut = cut ?? this.#cut;
    this.oldestRevision = Math.max(this.oldestRevision, due);
    const young = this.#spans.findIndex(({ revision }) => revision > this.oldestRevision);
    const gone = this.#spans.splice(0, young < 0 ? this.#stored : Math.min(young, this.#stored));
    this.#stored -= gone.length;
    this.#merging = Math.max(0, this.#merging - gone.length);
    this.#expired = gone.at(-1) ?? this.#expired;
    for (const { superseded } of gone) this.#bytes -= superseded;
    const deletes = gone.map(({ offset }) => ({ key: spanKey(offset) }));
    return cut === undefined ? deletes : [...deletes, cutWrite(cut)];
  }

  #earlyCutAt(revision: number, now: Now): StoredCut | undefined {
    const { historyMs, historyRevisions } = this.#limits;
    const span = this.spanAfter(revision - 1, 0);
    if (span === undefined || now.timeMs - span.timeMs >= historyMs / 2) return undefined;
    const limit = revision <= now.revision - historyRevisions ? 'historyRevisions' : 'historyBytes';
    const cause = revision <= this.#discarded ? this.#discardedFor : limit;
    if (cause === undefined || revision <= now.compactedRevision) return undefined;
    return { cause, revision, wallMs: span.wallMs };
  }

  #dueUpTo({ compactedRevision, revision, timeMs }: Now): number {
    const compacted = compactedRevision - 1;
    const { historyBytes, historyMs, historyRevisions } = this.#limits;
    let due = Math.max(this.oldestRevision, this.#discarded, revision - historyRevisions);
    let bytes = this.#bytes;
    for (const [at, span] of this.#spans.entries()) {
      const ageMs = timeMs - span.timeMs;
      // etcd's Go client resumes a watch at the last revision it saw, so that one must stay
      // readable even in an idle store. A revision's age therefore counts from the next write.
      const nextAgeMs = timeMs - (this.#spans[at + 1]?.timeMs ?? timeMs);
      const isSpared = bytes <= SMALL_HISTORY_BYTES && nextAgeMs <= historyMs;
      if (ageMs > historyMs) due = Math.max(due, span.revision - Number(isSpared));
      if (ageMs > COMPACTED_MS) due = Math.max(due, Math.min(span.revision, compacted));
      if (bytes > historyBytes) due = Math.max(due, span.revision);
      if (span.revision > due) break;
      bytes -= span.superseded;
    }
    return due;
  }
}

/** How far the wall clock went back between two readings, judged by the cluster time. */
function setBackMs(earlier: ClockReading, later: ClockReading): number {
  if (earlier.wallMs === 0 || later.wallMs === 0) return 0;
  const passedMs = later.timeMs - earlier.timeMs;
  const lostMs = passedMs - (later.wallMs - earlier.wallMs);
  return lostMs > MERGED_MS + passedMs * DRIFT_SHARE ? lostMs : 0;
}

function isSameInterval(oneMs: number, otherMs: number, intervalMs: number): boolean {
  return Math.ceil(oneMs / intervalMs) === Math.ceil(otherMs / intervalMs);
}

function spanKey(offset: number): Buffer {
  const key = Buffer.alloc(1 + UINT64_BYTES, SPAN_TAG);
  writeUint64(key, offset, 1);
  return key;
}

function spanWrite(span: RevisionSpan): DatabaseWrite {
  const { length, offset, revision, superseded, timeMs, wallMs } = span;
  const fields = [length, revision, timeMs, superseded, ...(wallMs > 0 ? [wallMs] : [])];
  return numbersWrite(spanKey(offset), fields);
}

function cutWrite({ cause, revision, wallMs }: StoredCut): DatabaseWrite {
  return numbersWrite(CUT_KEY, [CUT_CAUSES.indexOf(cause), revision, wallMs]);
}

function numbersWrite(key: Buffer, fields: readonly number[]): DatabaseWrite {
  const content = Buffer.allocUnsafe(fields.length * UINT64_BYTES);
  for (const [at, number] of fields.entries()) {
    content.writeDoubleBE(number, at * UINT64_BYTES);
  }
  return { key, value: sealRecord(key, content) };
}

/** Throws a `StorageError`. */
export function readEarlyCut(database: Database): StoredCut | undefined {
  const stored = database.get(CUT_KEY);
  if (stored === undefined) return undefined;
  const content = openRecord(CUT_KEY, stored, "the last early cut of the state's history");
  const field = (at: number): number => content.readDoubleBE(at * UINT64_BYTES);
  const cause = CUT_CAUSES[field(0)];
  return cause && { cause, revision: field(1), wallMs: field(2) };
}

export function* readRevisionSpans(database: Database): Task<RevisionSpan[]> {
  const spans: RevisionSpan[] = [];
  const take = ([key, value]: Entry): boolean => {
    const content = openRecord(key, value, "a revision span of the state's history");
    const field = (at: number): number => content.readDoubleBE(at * UINT64_BYTES);
    const offset = readUint64(Buffer.from(key), 1);
    spans.push({
      offset,
      length: field(0),
      revision: field(1),
      timeMs: field(2),
      wallMs: content.length > 4 * UINT64_BYTES ? field(4) : 0,
      superseded: field(3),
    });
    return true;
  };
  yield (done) => scanRange(database, SPAN_KEYS, take, done);
  return spans;
}
