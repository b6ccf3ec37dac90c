/**
 * The engine's state as a stream of entries in ascending order, for snapshots and backups:
 *
 *   'a'                 format marker of an engine stream
 *   'a' count (8)       digest, timers of leases up to this count (timer-bytes.ts)
 *   'b' 0|1 key         digest, content: a client's or a system item, as of the oldest revision
 *   'c' offset (8)      digest, cluster time (8), role (1), [wall clock (8)], [authorship],
 *                       digest, content: a later change
 *   'd'                 digest, summary of old deletions (old-deletions.ts)
 *   'm'                 the meta record
 *
 * The first digest of a change covers the rest of its entry. The offset only orders the changes. A
 * backup has no history: it holds the items at the current revision, and no changes or summary.
 */
import { missing } from '../../runtime/assert.ts';
import { type Allocate, allocateNew, oneAtATime } from '../../runtime/scratch.ts';
import type { Write } from '../../kv/apply-context.ts';
import type { Authorship } from '../../kv/authorship.ts';
import type { Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { type LeaseTimers, NO_TIMERS } from '../../kv/leases/lease-timers.ts';
import { isSystemKey, systemKey, unprefixed } from '../../kv/system-records.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import {
  asBuffer,
  readUint64,
  UINT64_BYTES,
  writeByteString,
  writeUint64,
} from '../database/bytes.ts';
import type { Entry } from '../database/database.ts';
import type { WatchScan } from '../database/scans.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import { RecordWriter } from '../state/snapshot-chunk.ts';
import { META_KEY, type StateMeta, writeMeta } from '../state/state-meta.ts';
import { encodeTimers } from '../state/timer-bytes.ts';
import type { PartDone, StatePart, StateView, ViewContent } from '../state/state-view.ts';
import { blockLengthAt, readBlock } from './authorship-block.ts';
import { adjacentSpans, visitChanges } from './change-feed.ts';
import type { Contents } from './contents.ts';
import type { Manifest } from './manifest.ts';
import type { RevisionSpan } from './history.ts';
import { itemsAt } from './key-reads.ts';
import type { Readers } from './readers.ts';
import {
  AUTHORED,
  authorshipBlock,
  type Content,
  DIGEST_BYTES,
  EXPIRED,
  hasDigest,
  portableParts,
  readContent,
  type StoredRecord,
  writeDigest,
} from './record.ts';
import { BATCH_RECORDS } from './record-reader.ts';
import { NEXT_TURN, type Task } from './task.ts';

const FIRST_TAG = 0x61;
const ITEM_TAG = 0x62;
const CHANGE_TAG = 0x63;
const DELETIONS_TAG = 0x64;
const NAME_AT = 2;
const ROLE_AT = DIGEST_BYTES + UINT64_BYTES;
const CHANGE_PREFIX_BYTES = ROLE_AT + 1;
/** Flag in a change entry: it includes the leader's wall-clock time. */
const DATED = 0x80;
/** Cap on the memory that a part reserves before it has entries. */
const MAX_RESERVED_BYTES = 2 * 1024 * 1024;
/** The receiver of a part imports it in one turn of the event loop. */
const MAX_PART_ENTRIES = 4_096;
const ENTRY_TIMERS = 32;
const NOTHING: StatePart = { entries: [], more: false };

export interface ImportedChange extends Write {
  readonly revision: number;
  readonly authorship?: Authorship | undefined;
}

/** Receives the decoded items and changes of an engine stream. */
export interface Importer {
  importItem(key: Key, item: Item): void;
  importChange(change: ImportedChange, timeMs: number, wallMs: number): void;
  importDeletions?(summary: Uint8Array): void;
  importTimers?(bytes: Buffer): void;
}

export function isEngineStream(firstKey: Uint8Array): boolean {
  return firstKey.length === 1 && firstKey[0] === FIRST_TAG;
}

/** Validates a stream entry other than the meta record. Throws a `DamagedStateError`. */
export function checkEntry(entry: Entry): void {
  importEntry({ importItem: () => undefined, importChange: () => undefined }, entry);
}

/** Imports a stream entry other than the meta record. Throws a `DamagedStateError`. */
export function importEntry(importer: Importer, entry: Entry): void {
  if (isMarker(entry)) return;
  const value = asBuffer(entry[1]);
  const isWhole = value.length > DIGEST_BYTES && hasDigest(value, 0, DIGEST_BYTES, value.length);
  if (!isWhole) throw damaged('its checksum is wrong');
  importChecked(importer, entry);
}

function isMarker([key, value]: Entry): boolean {
  return isEngineStream(key) && value.length === 0;
}

/** Like `importEntry`, for an entry whose checksum was verified. */
export function importChecked(importer: Importer, entry: Entry): void {
  if (isMarker(entry)) return;
  const [entryKey] = entry;
  const value = asBuffer(entry[1]);
  if (entryKey[0] === ITEM_TAG) {
    const { item, key } = contentIn(value, 0);
    if (item === undefined || !isItemKey(entryKey, key)) throw damaged('it has the wrong key');
    importer.importItem(key, item);
  } else if (entryKey[0] === CHANGE_TAG && entryKey.length === 1 + UINT64_BYTES) {
    const role = value[ROLE_AT] ?? 0;
    const wallBytes = (role & DATED) === 0 ? 0 : UINT64_BYTES;
    const blockAt = CHANGE_PREFIX_BYTES + wallBytes;
    const blockBytes = (role & AUTHORED) === 0 ? 0 : blockLengthAt(value, blockAt);
    const { item, key, revision } = contentIn(value, blockAt + blockBytes);
    const authorship = blockBytes === 0 ? undefined : readBlock(value, blockAt);
    const change = { key, item, isExpired: (role & EXPIRED) !== 0, revision, authorship };
    const wallMs = wallBytes === 0 ? 0 : value.readDoubleBE(CHANGE_PREFIX_BYTES);
    importer.importChange(change, value.readDoubleBE(DIGEST_BYTES), wallMs);
  } else if (isTimersKey(entryKey)) {
    importer.importTimers?.(value.subarray(DIGEST_BYTES));
  } else if (entryKey[0] === DELETIONS_TAG && entryKey.length === 1) {
    importer.importDeletions?.(Buffer.from(value.subarray(DIGEST_BYTES)));
  } else {
    throw damaged('its key has an unknown format');
  }
}

function isTimersKey(key: Uint8Array): boolean {
  return key[0] === FIRST_TAG && key.length === 1 + UINT64_BYTES;
}

function contentIn(value: Buffer, digestAt: number): Content {
  const contentAt = digestAt + DIGEST_BYTES;
  if (value.length <= contentAt) throw damaged('it is truncated');
  return readContent(value, contentAt, value.length);
}

function damaged(problem: string): DamagedStateError {
  return new DamagedStateError('a record of the state', problem);
}

function itemKey(key: Key): Buffer {
  const name = unprefixed(key);
  const bytes = Buffer.allocUnsafe(NAME_AT + name.length);
  bytes[0] = ITEM_TAG;
  bytes[1] = Number(isSystemKey(key));
  writeByteString(bytes, name, NAME_AT);
  return bytes;
}

/** Whether the key of an item entry is `itemKey(key)`, which would take far longer to build. */
function isItemKey(entryKey: Uint8Array, key: Key): boolean {
  const name = unprefixed(key);
  if (entryKey.length !== NAME_AT + name.length) return false;
  for (let at = 0; at < name.length; at += 1)
    if (entryKey[NAME_AT + at] !== name.charCodeAt(at)) return false;
  return entryKey[1] === Number(isSystemKey(key));
}

/** The smallest key after the one in this item entry, for resuming a stream. */
function keyAfter(entryKey: Buffer): Key {
  const name = `${entryKey.toString('latin1', NAME_AT)}\0`;
  return entryKey[1] === 0 ? name : systemKey(name);
}

function addChange(part: Part, record: StoredRecord, { timeMs, wallMs }: RevisionSpan): boolean {
  const key = Buffer.allocUnsafe(1 + UINT64_BYTES);
  key[0] = CHANGE_TAG;
  writeUint64(key, record.offset, 1);
  const prefixBytes = CHANGE_PREFIX_BYTES + (wallMs > 0 ? UINT64_BYTES : 0);
  const value = part.add(key, [authorshipBlock(record), ...portableParts(record)], prefixBytes);
  if (value === undefined) return false;
  value.writeDoubleBE(timeMs, DIGEST_BYTES);
  value[ROLE_AT] = (record.role & (EXPIRED | AUTHORED)) | (wallMs > 0 ? DATED : 0);
  if (wallMs > 0) value.writeDoubleBE(wallMs, CHANGE_PREFIX_BYTES);
  writeDigest(value);
  return true;
}

/** Collects stream entries up to a byte limit, and `MAX_PART_ENTRIES`. Always accepts the first one. */
class Part {
  readonly #entries: Entry[] = [];
  readonly #writer: RecordWriter;
  left: number;

  constructor(maxBytes: number, allocate: Allocate | undefined) {
    this.left = maxBytes;
    // The limit does not count the lengths of keys and values.
    this.#writer = new RecordWriter(
      Math.min(MAX_RESERVED_BYTES, Math.ceil(1.125 * maxBytes)),
      allocate,
    );
  }

  /**
   * Adds an entry and returns its value: `prefixBytes` for the caller to fill in, then `pieces`.
   * Returns `undefined` if the entry does not fit.
   */
  add(key: Uint8Array, pieces: readonly Uint8Array[], prefixBytes = 0): Buffer | undefined {
    const bytes = pieces.reduce((sum, { length }) => sum + length, prefixBytes);
    this.left -= key.length + bytes;
    if (this.left < 0 && this.#entries.length > 0) return undefined;
    const value = this.#writer.add(key, bytes);
    let at = prefixBytes;
    for (const piece of pieces) {
      value.set(piece, at);
      at += piece.length;
    }
    if (this.#entries.push([key, value]) === MAX_PART_ENTRIES) this.left = 0;
    return value;
  }

  /** The stream's last part ends with the meta record, even beyond the limit. */
  finish(meta: Entry | undefined): StatePart {
    this.left = Infinity;
    if (meta !== undefined) this.add(meta[0], [meta[1]]);
    return { entries: this.#entries, records: this.#writer.records, more: meta === undefined };
  }
}

/** A consistent view of the engine as of one flush. Pins the history it needs until closed. */
export class EngineView implements StateView {
  readonly slot: Slot;
  readonly epoch: Epoch;
  readonly revision: number;
  readonly #contents: Contents;
  readonly #readers: Readers;
  readonly #watchRead: WatchScan | undefined;
  readonly #oldestRevision: number;
  readonly #meta: Entry;
  readonly #timers: LeaseTimers;
  /** The state's metadata, unless the view is without history. */
  readonly #historyMeta: StateMeta | undefined;
  /** The summary of old deletions, kept so that a part is the same when it is read again. */
  #summary: Uint8Array | undefined;
  readonly #release: () => void;
  /** Provides the buffer into which changes are read, unless reads of this view overlap. */
  readonly #allocate = oneAtATime();
  #reads = 0;
  #isClosed = false;

  constructor(
    contents: Contents,
    readers: Readers,
    manifest: Pick<Manifest, 'identity' | 'meta'> & { readonly content: ViewContent },
    watchRead?: WatchScan,
  ) {
    const { appliedUpTo, membership, oldestRevision, revision } = manifest.meta;
    this.slot = appliedUpTo;
    this.epoch = membership?.epoch ?? 1;
    this.revision = revision;
    this.#contents = contents;
    this.#readers = readers;
    this.#watchRead = watchRead;
    this.#oldestRevision = oldestRevision;
    const { timers = NO_TIMERS, ...meta } = manifest.meta;
    const { key, value = missing('the meta record') } = writeMeta(manifest.identity, meta);
    this.#timers = timers;
    this.#meta = [key, value];
    this.#historyMeta = manifest.content === 'items' ? undefined : manifest.meta;
    this.#release = contents.history.keep(oldestRevision);
  }

  read(after: Uint8Array | undefined, maxBytes: number, done: PartDone, allocate?: Allocate): void {
    this.#reads += 1;
    const part = new Part(maxBytes, allocate);
    const task = this.#part(after === undefined ? undefined : asBuffer(after), part);
    this.#readers.run(
      task,
      (outcome) => {
        this.#reads -= 1;
        if (this.#isClosed) this.close();
        if ('error' in outcome) done(outcome.error, NOTHING);
        else done(undefined, outcome.result);
      },
      this.#watchRead,
    );
  }

  /** Unpins the history once the reads in progress have finished. */
  close(): void {
    this.#isClosed = true;
    if (this.#reads === 0) this.#release();
  }

  *#part(after: Buffer | undefined, part: Part): Task<StatePart> {
    // Yield first, so that a caller that reads again from its callback cannot hog the event loop.
    yield NEXT_TURN;
    // A peer may request another chunk after the final record; return an empty one.
    if (after !== undefined && META_KEY.equals(after)) return NOTHING;
    if (after === undefined) part.add(Buffer.of(FIRST_TAG), []);
    if (after === undefined || after[0] === FIRST_TAG) {
      const sent = after !== undefined && isTimersKey(after) ? readUint64(after, 1) : 0;
      if (!this.#addTimers(sent, part)) return part.finish(undefined);
    }
    const isInChanges = after?.[0] === CHANGE_TAG && after.length === 1 + UINT64_BYTES;
    const start = after?.[0] === ITEM_TAG ? keyAfter(after) : '';
    const hasRoom = isInChanges
      ? yield* this.#addChanges(readUint64(after, 1) + 1, part)
      : (yield* this.#addItems(start, part)) && (yield* this.#addChanges(0, part));
    const isLast = hasRoom && this.#addDeletions(part);
    return part.finish(isLast ? this.#meta : undefined);
  }

  #addTimers(sent: number, part: Part): boolean {
    for (let count = sent; count < this.#timers.size;) {
      const timers = this.#timers.slice(count, ENTRY_TIMERS);
      const key = Buffer.alloc(1 + UINT64_BYTES, FIRST_TAG);
      count += timers.length;
      writeUint64(key, count, 1);
      const value = part.add(key, [encodeTimers(timers)], DIGEST_BYTES);
      if (value === undefined) return false;
      writeDigest(value);
    }
    return true;
  }

  #addDeletions(part: Part): boolean {
    this.#summary ??= this.#historyMeta && this.#contents.deletions.encode();
    if (this.#summary === undefined) return true;
    const value = part.add(Buffer.of(DELETIONS_TAG), [this.#summary], DIGEST_BYTES);
    if (value !== undefined) writeDigest(value);
    return value !== undefined;
  }

  *#addItems(from: Key, part: Part): Task<boolean> {
    // The receiver gets no tombstones from before the history, so the summary must have them all.
    const { deletions } = this.#contents;
    const onDeleted = this.#historyMeta && deletions.add.bind(deletions);
    for (let start = from; ; yield NEXT_TURN) {
      const limits = { limit: BATCH_RECORDS, maxBytes: Math.max(0, part.left), onDeleted };
      const range = { start, end: undefined };
      const { next, records } = yield* itemsAt(this.#contents, range, this.#oldestRevision, limits);
      const add = (it: StoredRecord): boolean =>
        part.add(itemKey(it.key), portableParts(it)) !== undefined;
      if (!records.every(add)) return false;
      if (next === undefined) return true;
      start = next;
    }
  }

  *#addChanges(from: number, part: Part): Task<boolean> {
    const after = this.#oldestRevision;
    for (let offset = from; ; yield NEXT_TURN) {
      const run = adjacentSpans(this.#contents, after, offset, part.left);
      if (run === undefined) return true;
      let isPast = false;
      const read = { allocate: this.#reads === 1 ? this.#allocate : allocateNew, ...run };
      const isWhole = yield* visitChanges(this.#contents, read, after, (record) => {
        isPast = record.revision > this.revision;
        const span = run.spans.findLast((one) => one.offset <= record.offset) ?? run.spans[0];
        return !isPast && (record.offset < offset || addChange(part, record, span));
      });
      if (!isWhole) return isPast;
      offset = run.offset + run.length;
    }
  }
}
