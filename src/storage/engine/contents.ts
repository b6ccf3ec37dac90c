/**
 * The engine's keys and records. Each change appends one record to a segment and replaces one index
 * entry. Writes never read the disk: the entry has all they need of the previous record.
 */
import type { Write } from '../../kv/apply-context.ts';
import type { Authorship } from '../../kv/authorship.ts';
import type { Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { GENERATION_RECORDS } from '../../kv/responses/generations.ts';
import { isSystemKey } from '../../kv/system-records.ts';
import { assert } from '../../runtime/assert.ts';
import type { Size } from '../state/state.ts';
import { xxh64 } from '../xxh64.ts';
import type { History } from './history.ts';
import type { IndexEntry, Jump } from './index/index-entry.ts';
import type { KeyIndex } from './index/key-index.ts';
import type { OldDeletions } from './old-deletions.ts';
import {
  CHANGE,
  type Content,
  entryOf,
  EXPIRED,
  linksAfter,
  maxLength,
  NO_LINKS,
  REBORN,
  type StoredRecord,
  writeRecord,
} from './record.ts';
import type { RecordCache } from './record-cache.ts';
import { RecordReader } from './record-reader.ts';
import type { Segment, Segments } from './segments.ts';

/** A point-in-time summary of the engine's contents. */
export interface Totals {
  /** The offset at which the next record will be appended. */
  readonly end: number;
  readonly segments: readonly Segment[];
  readonly size: Size;
  /** The sum of the digests of all current items, modulo 2^64: 16 hexadecimal digits. */
  readonly contentSum: string;
}

export const EMPTY_SUM = '0'.repeat(16);
const WORD = 2 ** 32;
/** Largest record that is cached on write. Larger ones are read from disk on demand. */
const CACHED_BYTES = 4096;

export class Contents {
  readonly index: KeyIndex;
  readonly segments: Segments;
  readonly history: History;
  readonly deletions: OldDeletions;
  readonly reader: RecordReader;
  readonly #cache: RecordCache;
  readonly #size: Size;
  /** The 64-bit sum of all item digests, as two 32-bit words, low word first. */
  readonly #sum = new Uint32Array(2);
  /** Bytes of changes and number of deletions appended since the engine was opened. */
  readonly appended = { bytes: 0, deletions: 0 };

  constructor(
    parts: Pick<Contents, 'index' | 'segments' | 'history' | 'deletions'> & {
      readonly cache: RecordCache;
    },
    { contentSum, size }: Pick<Totals, 'contentSum' | 'size'>,
  ) {
    this.index = parts.index;
    this.segments = parts.segments;
    this.history = parts.history;
    this.deletions = parts.deletions;
    this.#cache = parts.cache;
    this.reader = new RecordReader(parts.segments, parts.cache);
    this.#size = { ...size };
    this.#sum.set([contentSum.slice(8), contentSum.slice(0, 8)].map((word) => parseInt(word, 16)));
  }

  get size(): Size {
    return { ...this.#size };
  }

  get contentSum(): string {
    return hexOf(this.#sum);
  }

  /** Marks a flush boundary in the history, and returns a summary of the contents at that point. */
  cut(): Totals {
    this.history.closeSpan();
    const segments = this.segments.all.map((segment) => ({ ...segment }));
    return { end: this.segments.end, segments, size: this.size, contentSum: this.contentSum };
  }

  /** Appends a change and returns its record's size. Deleting a missing key is a no-op. */
  change(
    { isExpired, item, key }: Write,
    revision: number,
    timeMs: number,
    wallMs = 0,
    authorship?: Authorship,
  ): number {
    const { oldestRevision } = this.history;
    const found = this.index.get(key);
    // Ignore a tombstone that has left the history: it awaits sweeping and its segment may be gone.
    const before =
      found?.isDeleted === true && found.revision <= oldestRevision ? undefined : found;
    const isReplacing = before !== undefined && !before.isDeleted;
    const createRevision =
      item?.createRevision ?? (isReplacing ? before.createRevision : undefined);
    if (createRevision === undefined) return 0;
    assert(
      item === undefined || item.revision === revision,
      'an item has the revision that wrote it',
    );
    if (found !== undefined && before === undefined) this.deletions.add(key, found.revision);
    const isReborn = before !== undefined && (before.isDeleted || before.isReborn);
    const role = CHANGE | (isExpired === true ? EXPIRED : 0) | (isReborn ? REBORN : 0);
    const links = before === undefined ? NO_LINKS : linksAfter(before, oldestRevision);
    const content = { key, revision, createRevision, item };
    const record = this.#append(content, role, links, before, authorship);
    const segment = this.segments.holding(record.offset);
    segment.lastRevision = revision;
    if (before !== undefined) this.segments.holding(before.offset).lastSuperseded = revision;
    this.history.add(record, segment, timeMs, isReplacing ? before.length : 0, wallMs);
    this.appended.bytes += record.length;
    if (item === undefined) this.appended.deletions += 1;
    return record.length;
  }

  /**
   * Appends an item that predates the history: an imported one, or a live one that the cleaner
   * moves. The record is not a change event, and has no links to older versions.
   */
  keep(key: Key, item: Item): void {
    const { createRevision, revision } = item;
    const before = this.index.get(key);
    const record = this.#append({ key, revision, createRevision, item }, 0, NO_LINKS, before);
    if (before === undefined) this.appended.bytes += record.length;
  }

  /** Deletes a key as of the history's oldest revision. The record is not a change event. */
  drop(key: Key, revision: number): void {
    const before = this.index.get(key);
    if (before === undefined || before.isDeleted) return;
    const { createRevision } = before;
    this.#append({ key, revision, createRevision, item: undefined }, 0, NO_LINKS, before);
  }

  #append(
    content: Content,
    role: number,
    links: readonly Jump[],
    before: IndexEntry | undefined,
    authorship?: Authorship,
  ): StoredRecord {
    const { key } = content;
    const room = this.segments.room(maxLength(content, authorship));
    const record = writeRecord(room, content, role, links, authorship);
    const { at, bytes, length, offset } = record;
    this.segments.appended(length);
    const entry = entryOf(record);
    this.index.set(key, entry);
    this.#count(key, entry, 1);
    if (before !== undefined) this.#count(key, before, -1);
    if (!entry.isDeleted && length <= CACHED_BYTES && this.#isWanted(key, role, length, before)) {
      this.#cache.add(offset, bytes.subarray(at, at + length), before?.offset);
    }
    return record;
  }

  /**
   * Whether to cache a new record: a client's value, or a system record, which must sometimes be
   * read synchronously. Only retries read stored responses, which would evict the rest.
   */
  #isWanted(key: Key, role: number, length: number, before: IndexEntry | undefined): boolean {
    if (isSystemKey(key)) return !key.startsWith(GENERATION_RECORDS.start);
    if (before !== undefined && this.#cache.has(before.offset)) return true;
    return (role & CHANGE) !== 0 && this.reader.admitsWrite(length);
  }

  #count(key: Key, entry: IndexEntry, sign: 1 | -1): void {
    if (entry.isDeleted) return;
    this.segments.holding(entry.offset).liveBytes += sign * entry.length;
    addTo(this.#sum, sign * (entry.digestLow >>> 0), sign * entry.digestHigh);
    if (isSystemKey(key)) return;
    this.#size.keys += sign;
    this.#size.bytes += sign * (key.length + entry.valueBytes);
  }
}

/** The state hash: combines `contentSum`, which covers all items, with the state's metadata. */
export function stateHash(contentSum: string, meta: Uint8Array): string {
  const bytes = Buffer.concat([Buffer.from(contentSum, 'hex'), meta]);
  const digest = new Int32Array(2);
  xxh64(bytes, 0, bytes.length, digest);
  return hexOf(new Uint32Array(digest));
}

export function addTo(sum: Uint32Array, low: number, high: number): void {
  const lowSum = (sum[0] ?? 0) + low;
  sum[0] = lowSum;
  sum[1] = (sum[1] ?? 0) + high + Math.floor(lowSum / WORD);
}

export function hexOf([low = 0, high = 0]: Uint32Array): string {
  return high.toString(16).padStart(8, '0') + low.toString(16).padStart(8, '0');
}
