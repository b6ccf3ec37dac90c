/**
 * The append-only files that hold the records. Together they form one growing address space, so a
 * record's offset is a single number that is never reused. A segment is named after its first
 * offset. Records not yet written are buffered in memory and read from there.
 */
import type { Allocate } from '../../runtime/scratch.ts';
import { assert, missing } from '../../runtime/assert.ts';
import type { FileRange, Files } from '../database/files.ts';
import {
  damagedRecord,
  HEADER_BYTES,
  lengthAt,
  readRecord,
  type Reservation,
  type Span,
  type StoredRecord,
} from './record.ts';
import { NEXT_TURN, type Task } from './task.ts';

export interface Segment {
  readonly offset: number;
  length: number;
  /** Total size of the segment's live records: those that hold a key's current item. */
  liveBytes: number;
  /** The highest revision with a change in this segment. */
  lastRevision: number;
  /** The last revision that superseded a record here. Reads below it may need this segment. */
  lastSuperseded: number;
}

/** An in-memory write buffer for part of a segment. */
interface Chunk {
  readonly offset: number;
  readonly bytes: Buffer;
  length: number;
}

const CHUNK_BYTES = 1024 * 1024;
/** Maximum write buffers kept for reuse, because the garbage collector is slow to free them. */
const SPARE_CHUNKS = 8;
/** A segment's target size is 1/16 of all data, so that a small state wastes little space. */
const SEGMENT_SHARE = 16;
/** Records that are this close to each other are read together. */
const GAP_BYTES = 8 * 1024;
/** Records that a segment scan visits per event loop turn. */
const TURN_RECORDS = 512;
const OFFSET_DIGITS = 14;

export function segmentName({ offset }: Pick<Segment, 'offset'>): string {
  return `${offset.toString(16).padStart(OFFSET_DIGITS, '0')}.segment`;
}

/** Total garbage in these segments: bytes of records that no longer hold a current item. */
export function garbageOf(segments: readonly Segment[]): number {
  return segments.reduce((bytes, { length, liveBytes }) => bytes + length - liveBytes, 0);
}

/** A segment can be dropped only once the history is discarded up to the returned revision. */
export function neededBelow({ lastRevision, lastSuperseded }: Segment): number {
  return Math.max(lastRevision, lastSuperseded);
}

export class Segments {
  /** Salt mixed into each record's header checksum. */
  readonly salt: number;
  /** Upper bound on the size at which a segment counts as full. */
  readonly maxBytes: number;
  readonly #files: Files;
  readonly #chunkBytes: number;
  /** All segments in offset order, with gaps where some were removed. */
  readonly #all: Segment[];
  /** The active segment, which receives new records until it is full. */
  #open: Segment | undefined;
  #openUpTo = 0;
  #chunks: Chunk[] = [];
  readonly #spare: Buffer[] = [];
  #end: number;
  #written: number;

  constructor(files: Files, maxBytes: number, all: readonly Segment[], end: number, salt: number) {
    this.salt = salt;
    this.#files = files;
    this.maxBytes = maxBytes;
    this.#chunkBytes = Math.min(CHUNK_BYTES, maxBytes);
    this.#all = all.map((segment) => ({ ...segment }));
    this.#end = end;
    this.#written = end;
    const last = this.#all.at(-1);
    if (last !== undefined && last.offset + last.length === end) this.#appendTo(last);
  }

  get all(): readonly Segment[] {
    return this.#all;
  }

  /** The offset at which the next record will be appended. */
  get end(): number {
    return this.#end;
  }

  /** Everything before this offset is durable. */
  get written(): number {
    return this.#written;
  }

  get open(): Segment | undefined {
    return this.#open;
  }

  /** Lower bound on the size at which a segment counts as full. */
  get minBytes(): number {
    return this.maxBytes / SEGMENT_SHARE;
  }

  /** Seals the active segment, so that the next record starts a new one. */
  seal(): void {
    this.#open = undefined;
  }

  /** Reserves space for a record of at most `length` bytes. Call `appended` after writing it. */
  room(length: number): Reservation {
    const offset = this.#end;
    let chunk = this.#chunks.at(-1);
    if (this.#open === undefined || this.#open.length >= this.#openUpTo) {
      const segment = { offset, length: 0, liveBytes: 0, lastRevision: 0, lastSuperseded: 0 };
      this.#all.push(segment);
      this.#appendTo(segment);
      chunk = undefined;
    }
    if (chunk === undefined || chunk.length + length > chunk.bytes.length) {
      const spare = length <= this.#chunkBytes ? this.#spare.pop() : undefined;
      const bytes = spare ?? Buffer.allocUnsafeSlow(Math.max(length, this.#chunkBytes));
      chunk = { offset, bytes, length: 0 };
      this.#chunks.push(chunk);
    }
    return { bytes: chunk.bytes, at: chunk.length, offset, salt: this.salt };
  }

  /** Commits `length` bytes of the last reservation, and returns the segment that holds them. */
  appended(length: number): Segment {
    const chunk = this.#chunks.at(-1);
    assert(chunk !== undefined && this.#open !== undefined, 'space was reserved for the record');
    chunk.length += length;
    this.#open.length += length;
    this.#end += length;
    return this.#open;
  }

  #appendTo(segment: Segment): void {
    const share = this.#all.reduce((bytes, { length }) => bytes + length, 0) / SEGMENT_SHARE;
    this.#open = segment;
    this.#openUpTo = Math.min(this.maxBytes, Math.max(this.minBytes, share));
  }

  /** The segment that contains this offset. Throws a `DamagedStateError` if there is none. */
  holding(offset: number): Segment {
    const segment = this.#all[lastFrom(this.#all, offset)];
    if (segment !== undefined && offset < segment.offset + segment.length) return segment;
    throw damagedRecord(offset, 'its segment is missing');
  }

  isInMemory(offset: number): boolean {
    return offset >= (this.#chunks[0]?.offset ?? this.#end);
  }

  /** Reads a byte range that is still in the write buffers. Valid only in this event loop turn. */
  peek({ length, offset }: Span): Buffer {
    const parts = this.#partsOf(offset, offset + length);
    return parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts);
  }

  #partsOf(from: number, to: number): Buffer[] {
    const parts: Buffer[] = [];
    for (let at = lastFrom(this.#chunks, from); ; at += 1) {
      const chunk = this.#chunks[at];
      if (chunk === undefined || chunk.offset >= to) return parts;
      const { bytes, length, offset } = chunk;
      parts.push(bytes.subarray(Math.max(0, from - offset), Math.min(length, to - offset)));
    }
  }

  /** Writes and fsyncs everything before offset `end`. */
  *write(end: number): Task<void> {
    while (this.#written < end) {
      const from = this.#written;
      const segment = this.holding(from);
      const name = segmentName(segment);
      const to = Math.min(end, segment.offset + segment.length);
      yield (done) => this.#files.write(name, from - segment.offset, this.#partsOf(from, to), done);
      yield (done) => this.#files.sync(name, done);
      this.#written = to;
    }
    const free = this.#chunks.filter(({ length, offset }) => offset + length <= end);
    this.#chunks = this.#chunks.slice(free.length);
    for (const { bytes } of free) {
      const isSpare = bytes.length === this.#chunkBytes && this.#spare.length < SPARE_CHUNKS;
      if (isSpare) this.#spare.push(bytes);
    }
  }

  /** Reads byte ranges of the segments from disk. Returns one buffer per range, in order. */
  *read(spans: readonly Span[], allocate?: Allocate): Task<readonly Buffer[]> {
    const ranges: { -readonly [Field in keyof FileRange]: FileRange[Field] }[] = [];
    const slices: { readonly range: number; readonly at: number }[] = [];
    let last: Segment | undefined;
    const byOffset = [...spans.entries()].toSorted(([, a], [, b]) => a.offset - b.offset);
    for (const [number, { length, offset }] of byOffset) {
      const segment = this.holding(offset);
      const position = offset - segment.offset;
      let range = segment === last ? ranges.at(-1) : undefined;
      if (range === undefined || position > range.position + range.length + GAP_BYTES) {
        range = { name: segmentName(segment), position, length };
        ranges.push(range);
      }
      range.length = Math.max(range.length, position + length - range.position);
      slices[number] = { range: ranges.length - 1, at: position - range.position };
      last = segment;
    }
    if (allocate !== undefined) for (const range of ranges) range.into = allocate(range.length);
    const parts = yield ranges;
    return spans.map(({ length, offset }, number) => {
      const { at, range } = slices[number] ?? missing('the slice of a span');
      const bytes = parts[range]?.subarray(at, at + length);
      if (bytes?.length !== length) throw damagedRecord(offset, 'its segment is truncated');
      return bytes;
    });
  }

  *readOne(span: Span, allocate?: Allocate): Task<Buffer> {
    return (yield* this.read([span], allocate))[0] ?? missing('the bytes of a span');
  }

  /**
   * Visits about `maxBytes` of written records, and at least one, between two offsets of one
   * segment. Returns the offset just past the last one visited.
   */
  *scan(
    from: number,
    end: number,
    maxBytes: number,
    visit: (record: StoredRecord) => void,
    allocate?: Allocate,
  ): Task<number> {
    const length = Math.min(end - from, Math.max(HEADER_BYTES, maxBytes));
    let bytes = yield* this.readOne({ offset: from, length }, allocate);
    const firstLength = Math.min(end - from, lengthAt(bytes, 0));
    if (firstLength > length)
      bytes = yield* this.readOne({ offset: from, length: firstLength }, allocate);
    let at = 0;
    let records = 0;
    do {
      if (records > 0 && records % TURN_RECORDS === 0) yield NEXT_TURN;
      records += 1;
      const record = readRecord(bytes, at, from + at, this.salt);
      visit(record);
      at += record.length;
    } while (at + HEADER_BYTES <= bytes.length && at + lengthAt(bytes, at) <= bytes.length);
    return from + at;
  }

  /** Deletes a segment. No durable data and no read in progress may still refer to it. */
  *remove(segment: Segment): Task<void> {
    this.#all.splice(this.#all.indexOf(segment), 1);
    yield (done) => this.#files.remove(segmentName(segment), done);
  }
}

/** Binary search for the last element that starts at or before `offset`; 0 if there is none. */
function lastFrom(ascending: readonly { readonly offset: number }[], offset: number): number {
  let low = 0;
  let high = ascending.length - 1;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if ((ascending[middle] ?? missing('a segment or chunk')).offset <= offset) low = middle;
    else high = middle - 1;
  }
  return low;
}
