/** Finds records, in memory or on the disk, and follows their links back to older versions. */
import { missing } from '../../runtime/assert.ts';
import { damagedRecord, readRecord, type Span, type StoredRecord } from './record.ts';
import type { RecordCache } from './record-cache.ts';
import type { Segments } from './segments.ts';
import { NEXT_TURN, type Task } from './task.ts';

/** A record's location in the segments, and its expected revision. */
export interface Pointer extends Span {
  readonly revision: number;
}

/** Maximum records and bytes per read batch, and so per event loop turn. */
export const BATCH_RECORDS = 256;
export const BATCH_BYTES = 1024 * 1024;
/** Links to older versions to follow per event loop turn. */
const TURN_STEPS = 4;

/** Fraction of the record cache that writes may fill before any read has missed it. */
const UNREAD_SHARE = 1 / 64;
/** Each byte that a read fetches from the disk lets writes fill this many more. */
const WRITTEN_PER_MISSED = 64;

/** Reads records through the cache. Each result is verified and has its own copy of the bytes. */
export class RecordReader {
  readonly #segments: Segments;
  readonly #cache: RecordCache;
  /** How many more bytes of new values may enter the cache before anybody has read them. */
  #unreadBytes: number;

  constructor(segments: Segments, cache: RecordCache) {
    this.#segments = segments;
    this.#cache = cache;
    this.#unreadBytes = UNREAD_SHARE * cache.capacityBytes;
  }

  isInMemory({ offset }: Span): boolean {
    return this.#segments.isInMemory(offset) || this.#cache.has(offset);
  }

  /**
   * Decides whether to cache a new value as it is written. Only reads that miss make room for more,
   * so values that nobody reads take little memory, and most of those that are read never miss.
   */
  admitsWrite(length: number): boolean {
    if (length > this.#unreadBytes) return false;
    this.#unreadBytes -= length;
    return true;
  }

  fromMemory(pointer: Pointer): StoredRecord | undefined {
    const isUnwritten = this.#segments.isInMemory(pointer.offset);
    const bytes = isUnwritten ? this.#segments.peek(pointer) : this.#cache.peek(pointer);
    return bytes === undefined ? undefined : recordOf(pointer, bytes, this.#segments.salt);
  }

  /** Reads the records for as many leading pointers as fit in a batch, and at least one. */
  *batch(pointers: readonly Pointer[]): Task<readonly StoredRecord[]> {
    const batch = pointers.slice(0, countOfBatch(pointers));
    const found = batch.map((pointer) => this.fromMemory(pointer));
    const missing = batch.filter((_, at) => found[at] === undefined);
    const parts = missing.length === 0 ? [] : (yield* this.#segments.read(missing)).toReversed();
    return batch.map((pointer, at) => found[at] ?? this.#cached(pointer, parts.pop()));
  }

  #cached(pointer: Pointer, bytes: Buffer = missing('the bytes of a record')): StoredRecord {
    const record = recordOf(pointer, bytes, this.#segments.salt);
    const earned = this.#unreadBytes + WRITTEN_PER_MISSED * bytes.length;
    this.#unreadBytes = Math.min(earned, this.#cache.capacityBytes);
    this.#cache.add(pointer.offset, bytes);
    return record;
  }

  /**
   * Follows links from each key's newest record to its version at `revision`, or `undefined` if it
   * had none. The result covers as many leading keys as fit in a batch, and at least one. The
   * revision must be within the history.
   */
  *versionsAt(
    newest: readonly Pointer[],
    revision: number,
  ): Task<readonly (StoredRecord | undefined)[]> {
    let versions: (StoredRecord | undefined)[] = newest.map(() => undefined);
    let open = [...newest.entries()];
    for (let steps = 1; open.length > 0; steps += 1) {
      if (steps % TURN_STEPS === 0) yield NEXT_TURN;
      const records = yield* this.batch(open.map(([, pointer]) => pointer));
      versions = versions.slice(0, open[records.length]?.[0]);
      open = open.flatMap(([number], at) => {
        const record = records[at];
        if (record === undefined) return [];
        if (record.revision <= revision) versions[number] = record;
        const link = record.revision <= revision ? undefined : linkToward(record, revision);
        return link === undefined ? [] : [[number, link] satisfies [number, Pointer]];
      });
    }
    return versions;
  }
}

/** Picks the longest skip link that does not overshoot the key's version at this revision. */
function linkToward({ links }: StoredRecord, revision: number): Pointer | undefined {
  return links.findLast((link) => link.revision > revision) ?? links[0];
}

function countOfBatch(spans: readonly Span[]): number {
  let bytes = 0;
  const over = spans.findIndex(({ length }, at) => {
    bytes += length;
    return at === BATCH_RECORDS || (at > 0 && bytes > BATCH_BYTES);
  });
  return over < 0 ? spans.length : over;
}

function recordOf(
  { length, offset, revision }: Pointer,
  bytes: Buffer,
  salt: number,
): StoredRecord {
  const record = readRecord(Buffer.from(bytes), 0, offset, salt);
  if (record.length === length && record.revision === revision) return record;
  throw damagedRecord(offset, `it does not have the expected revision ${revision}`);
}
