/** Reads the changes after a revision, in revision order, which is also their order on disk. */
import type { Allocate } from '../../runtime/scratch.ts';
import { MAX_SUPERSEDED_BYTES } from '../../kv/apply-context.ts';
import type { Item } from '../../kv/item.ts';
import { isInRange } from '../../kv/key-range.ts';
import { isSystemKey } from '../../kv/system-records.ts';
import type { ChangedItem, Changes, ChangesQuery } from '../state/state.ts';
import type { ChangeFinder } from './change-finder.ts';
import type { Contents } from './contents.ts';
import { changesInGap } from './history-gap.ts';
import type { RevisionSpan } from './history.ts';
import {
  EXPIRED,
  lengthAt,
  readRecord,
  revisionAt,
  type Span,
  type StoredRecord,
} from './record.ts';
import { BATCH_BYTES, BATCH_RECORDS, type Pointer } from './record-reader.ts';
import { NEXT_TURN, type Task } from './task.ts';

/** After scanning this many bytes, a read stops at the next revision even if it found nothing. */
const MAX_SCANNED_BYTES = 8 * 1024 * 1024;
const SHORT_BYTES = 1024 * 1024;
const TURN_BYTES = BATCH_BYTES / 4;
/** Target size of one disk read when a history scan coalesces small adjacent ranges. */
const GROUPED_BYTES = 32 * 1024;

/** Adjacent ranges of change records in one segment file, which are read together. */
interface SpanRun extends Span {
  readonly spans: readonly [RevisionSpan, ...RevisionSpan[]];
}

/** Coalesces adjacent ranges of change records, since each disk read costs an event loop turn. */
export function adjacentSpans(
  { history, segments }: Contents,
  after: number,
  offset: number,
  maxBytes: number,
): SpanRun | undefined {
  const first = history.spanAfter(after, offset);
  if (first === undefined) return undefined;
  const spans: [RevisionSpan, ...RevisionSpan[]] = [first];
  let end = first.offset + first.length;
  while (end - Math.max(offset, first.offset) <= maxBytes && !segments.isInMemory(end)) {
    const next = history.spanAfter(after, end);
    if (next?.offset !== end || next.revision - first.revision > BATCH_RECORDS) break;
    if (segments.holding(end) !== segments.holding(first.offset)) break;
    spans.push(next);
    end += next.length;
  }
  return { offset: first.offset, length: end - first.offset, spans };
}

/**
 * Visits the change records in a byte range that are newer than revision `after`. Stops and returns
 * false if `visit` does. A record's buffer may be reused once `visit` returns.
 */
export function* visitChanges(
  { segments }: Contents,
  span: Span & { readonly allocate?: Allocate },
  after: number,
  visit: (record: StoredRecord) => boolean,
): Task<boolean> {
  const { offset } = span;
  const isInMemory = segments.isInMemory(offset);
  const bytes = isInMemory ? segments.peek(span) : yield* segments.readOne(span, span.allocate);
  for (let at = 0; at < bytes.length; at += lengthAt(bytes, at)) {
    if (isInMemory && revisionAt(bytes, at) <= after) continue;
    const record = readRecord(bytes, at, offset + at, segments.salt);
    if (record.revision > after && !visit(record)) return false;
  }
  return true;
}

/** A change whose previous item is filled in later, if the query asks for it. */
interface Found extends Omit<ChangedItem, 'before'> {
  before: Item | undefined;
}

/** Reads one page of changes, none of them newer than `revision`. */
export function* readChanges(
  contents: Contents,
  finder: ChangeFinder,
  query: ChangesQuery,
  revision: number,
): Task<Changes | 'compacted'> {
  const { after, cursor, range } = query;
  if (cursor !== undefined || isShort(contents, query)) {
    const piece = new ChangePage(contents, query, cursor === undefined ? revision : after + 1);
    return (yield* piece.scan()) ? yield* piece.finish() : 'compacted';
  }
  const { pointers, upTo } = yield* finder.find(range, after, revision);
  const page = new ChangePage(contents, query, pointers === undefined ? revision : upTo);
  const isRead = yield* pointers === undefined ? page.scan() : page.fetch(pointers);
  return isRead ? yield* page.finish() : 'compacted';
}

/** Whether the query ends so soon that a scan beats a search, which visits all later changes. */
function isShort({ history }: Contents, { after, upTo }: ChangesQuery): boolean {
  if (upTo === undefined) return false;
  const [first, next] = [history.spanAfter(after, 0), history.spanAfter(upTo, 0)];
  return first !== undefined && next !== undefined && next.offset - first.offset <= SHORT_BYTES;
}

/** Like `readChanges`, from before the oldest revision. The caller pins the history. */
export function* resumeChanges(
  contents: Contents,
  finder: ChangeFinder,
  query: ChangesQuery,
  revision: number,
): Task<Changes | 'compacted'> {
  const upTo = contents.history.oldestRevision;
  const changes = yield* changesInGap(contents, query);
  if (changes === undefined) return 'compacted';
  if (changes.length > 0) return { type: 'changes', changes, upTo };
  // Read on at once, or the history might have aged again by the time of the next read.
  return yield* readChanges(contents, finder, { ...query, after: upTo }, revision);
}

/** Builds one page of changes. `scan` and `fetch` return false if the history was discarded. */
class ChangePage {
  readonly #contents: Contents;
  readonly #query: ChangesQuery;
  readonly #changes: Found[] = [];
  readonly #replaced: (Pointer & { readonly change: Found })[] = [];
  #upTo: number;
  /** The revision of the last record visited, and the offset just past it. */
  #last: number;
  #offset: number;
  /** The indexes in `#changes` and `#replaced` at which the page's last revision starts. */
  #lastStart = { changes: 0, replaced: 0 };
  #lastReplacedBytes = 0;
  #cursor: number | undefined;
  #bytes = 0;
  #scanned = 0;

  constructor(contents: Contents, query: ChangesQuery, upTo: number) {
    this.#contents = contents;
    this.#query = query;
    this.#upTo = Math.max(query.after, Math.min(upTo, query.upTo ?? upTo));
    this.#last = query.after;
    this.#offset = query.cursor ?? 0;
  }

  /** Fills the page by scanning the history sequentially. */
  *scan(): Task<boolean> {
    const contents = this.#contents;
    const { after } = this.#query;
    // Skip records already seen: the tail of the history is reread if it grew during the scan.
    const visit = (record: StoredRecord): boolean =>
      record.offset < this.#offset || this.#visit(record);
    for (let pauseAt = TURN_BYTES; after >= contents.history.oldestRevision;) {
      const span =
        after < this.#upTo
          ? adjacentSpans(contents, after, this.#offset, GROUPED_BYTES)
          : undefined;
      if (span === undefined || !(yield* visitChanges(contents, span, after, visit))) return true;
      if (this.#scanned < pauseAt) continue;
      pauseAt = this.#scanned + TURN_BYTES;
      yield NEXT_TURN;
    }
    return false;
  }

  /** Fills the page by reading only the records that `pointers` refer to. */
  *fetch(pointers: readonly Pointer[]): Task<boolean> {
    const { history, reader } = this.#contents;
    const { after, limit } = this.#query;
    let at = pointers.findIndex(({ revision }) => revision > after);
    while (after >= history.oldestRevision) {
      const next = pointers[at];
      if (next === undefined || !this.#includes(next.revision)) return true;
      const records = yield* reader.batch(pointers.slice(at, at + Math.min(limit, BATCH_RECORDS)));
      if (!records.every((record) => this.#visit(record))) return true;
      at += records.length;
      if (this.#changes.length >= BATCH_RECORDS || this.#scanned >= TURN_BYTES) yield NEXT_TURN;
    }
    return false;
  }

  /** Completes the page by loading the previous item of each change that needs one. */
  *finish(): Task<Changes> {
    for (let at = 0; at < this.#replaced.length;) {
      if (at > 0) yield NEXT_TURN;
      const batch = this.#replaced.slice(at, at + BATCH_RECORDS);
      const records = yield* this.#contents.reader.batch(batch);
      for (const [number, { change }] of batch.entries()) change.before = records[number]?.item;
      at += records.length;
    }
    const rest = this.#cursor === undefined ? {} : { cursor: this.#cursor };
    return { type: 'changes', changes: this.#changes, upTo: this.#upTo, ...rest };
  }

  /** Ends the page and returns true if this change's revision is too large to return whole. */
  #cutsRevision(revision: number, offset: number): boolean {
    const { cursor, limit, maxBytes, wholeChanges } = this.#query;
    if (wholeChanges === undefined) return false;
    const changes = this.#changes;
    if (changes.at(-1)?.revision !== revision) {
      this.#lastStart = { changes: changes.length, replaced: this.#replaced.length };
      this.#lastReplacedBytes = 0;
    }
    if (cursor === undefined) {
      const count = changes.length - this.#lastStart.changes;
      if (count < wholeChanges && this.#lastReplacedBytes <= MAX_SUPERSEDED_BYTES) return false;
      changes.length = this.#lastStart.changes;
      this.#replaced.length = this.#lastStart.replaced;
      if (changes.length === 0) this.#cursor = 0;
    } else {
      if (changes.length < limit && this.#bytes < maxBytes) return false;
      this.#cursor = offset;
    }
    this.#upTo = revision - 1;
    return true;
  }

  /** Whether to add this revision's changes. A full page accepts no further revisions. */
  #includes(revision: number): boolean {
    const { after, limit, maxBytes } = this.#query;
    const isFull =
      this.#changes.length >= limit ||
      this.#bytes >= maxBytes ||
      this.#scanned >= MAX_SCANNED_BYTES;
    if (isFull && this.#last > after && revision > this.#last)
      this.#upTo = Math.min(this.#upTo, revision - 1);
    return revision <= this.#upTo;
  }

  #visit({ item, key, length, links, offset, revision, role }: StoredRecord): boolean {
    if (!this.#includes(revision)) return false;
    this.#last = revision;
    this.#scanned += length;
    this.#offset = offset + length;
    if (isSystemKey(key) || !isInRange(key, this.#query.range)) return true;
    if (this.#cutsRevision(revision, offset)) return false;
    const copy = item === undefined ? undefined : { ...item, value: copyOf(item.value) };
    const isExpired = (role & EXPIRED) !== 0;
    const change = { revision, key, item: copy, before: undefined, isExpired };
    this.#changes.push(change);
    this.#bytes += item?.value.length ?? 0;
    const [link] = links;
    if (this.#query.withBefore && link !== undefined && item?.version !== 1) {
      this.#replaced.push({ change, ...link });
      this.#bytes += link.length;
      this.#lastReplacedBytes += link.length;
    }
    return true;
  }
}

/** Copies a value. Small ones use Node's buffer pool, which is several times cheaper. */
function copyOf(value: Uint8Array): Uint8Array {
  const { buffer, byteOffset, length } = Buffer.from(value);
  return new Uint8Array(buffer, byteOffset, length);
}
