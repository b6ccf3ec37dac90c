/**
 * A bounded summary of the deletions whose tombstones the index has dropped: key ranges, each with
 * its newest deletion. It may report a deletion where there was none, but never misses one. That
 * lets a watch resume from before the history (history-gap.ts).
 *
 * Snapshots carry it, and it is stored whenever the manifest names a new checkpoint. Startup finds
 * the tombstones that were dropped since in that checkpoint, or replays them.
 *
 *   summary     since  per range: first key  last key  revision
 *   record 'd'  number of the checkpoint (8)  summary
 */
import { ByteReader, written } from '../../kv/bytes.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import { compareKeys, type Key, MAX_KEY_BYTES } from '../../kv/key.ts';
import { END_OF_KEYS, isSystemKey } from '../../kv/system-records.ts';
import { missing } from '../../runtime/assert.ts';
import { readUint64, UINT64_BYTES, writeUint64 } from '../database/bytes.ts';
import type { Database, DatabaseWrite } from '../database/database.ts';
import { openRecord, sealRecord, type StateMeta } from '../state/state-meta.ts';
import { commonLength } from './index/cells.ts';

/** Keys from `first` to `last` inclusive may have been deleted, at `revision` at the latest. */
interface DeletedRange {
  readonly first: Key;
  last: Key;
  revision: number;
}

const DELETIONS_KEY: Buffer = Buffer.from('d');
const NAME = "the state's summary of old deletions";
/** Estimated memory of a range, without its keys. */
const RANGE_BYTES = 64;

export class OldDeletions {
  readonly #maxBytes: number;
  /** Nothing is known of the deletions up to this revision. */
  #since = 0;
  #ranges: DeletedRange[] = [];
  /** The ranges of one key that were added since the last merge. */
  readonly #singles = new Map<Key, DeletedRange>();
  #bytes = 0;
  /** The checkpoint for which the stored summary is valid. */
  #storedFor: number | undefined;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Records a deletion that has left the history. */
  add(key: Key, revision: number): void {
    if (revision <= this.#since || isSystemKey(key)) return;
    const known = this.#singles.get(key);
    if (known !== undefined) {
      known.revision = Math.max(known.revision, revision);
      return;
    }
    const range = { first: key, last: key, revision };
    this.#singles.set(key, range);
    this.#ranges.push(range);
    this.#bytes += bytesOf(range);
    if (this.#bytes > this.#maxBytes) this.#set(coarsened(this.#ranges, this.#maxBytes / 2));
  }

  /** False if it is certain that none of the deletions after this revision was in the range. */
  mayHave({ end = END_OF_KEYS, start }: KeyRange, after: number): boolean {
    if (after < this.#since) return true;
    return this.#ranges.some((one) => one.revision > after && one.last >= start && one.first < end);
  }

  /** Forgets everything up to this revision, which must be the oldest of the history. */
  reset(since: number): void {
    this.#since = since;
    this.#storedFor = undefined;
    this.#set([]);
  }

  #set(ranges: DeletedRange[]): void {
    this.#ranges = ranges;
    this.#singles.clear();
    this.#bytes = ranges.reduce((sum, range) => sum + bytesOf(range), 0);
  }

  /** The summary for the disk or a snapshot. */
  encode(): Uint8Array {
    return written((sink) => {
      sink.writeCount(this.#since);
      for (const { first, last, revision } of this.#ranges) {
        sink.writeString(first);
        sink.writeString(last);
        sink.writeCount(revision);
      }
    });
  }

  /** Replaces the summary with an encoded one, whose checksum the caller has verified. */
  decode(bytes: Uint8Array): void {
    const reader = new ByteReader(bytes, NAME);
    this.reset(reader.readCount());
    const ranges: DeletedRange[] = [];
    while (reader.remaining > 0) {
      const [first, last] = [reader.readString(MAX_KEY_BYTES), reader.readString(MAX_KEY_BYTES)];
      ranges.push({ first, last, revision: reader.readCount() });
    }
    this.#set(ranges);
  }

  /** Reads the summary that was stored for this checkpoint, if any. Throws a `StorageError`. */
  load(database: Database, checkpoint: number, { oldestRevision }: StateMeta): void {
    const record = readDeletionsRecord(database);
    if (record === undefined || readUint64(record, 0) !== checkpoint)
      return this.reset(oldestRevision);
    this.decode(record.subarray(UINT64_BYTES));
    this.#storedFor = checkpoint;
  }

  /** The writes that must be in one batch with a manifest that names this checkpoint. */
  store(checkpoint: number): readonly DatabaseWrite[] {
    if (checkpoint === this.#storedFor) return [];
    this.#storedFor = checkpoint;
    const record = Buffer.concat([Buffer.alloc(UINT64_BYTES), this.encode()]);
    writeUint64(record, checkpoint, 0);
    return [{ key: DELETIONS_KEY, value: sealRecord(DELETIONS_KEY, record) }];
  }
}

/** Reads and verifies the stored summary. Throws a `StorageError`. */
export function readDeletionsRecord(database: Database): Buffer | undefined {
  const stored = database.get(DELETIONS_KEY);
  return stored === undefined ? undefined : openRecord(DELETIONS_KEY, stored, NAME);
}

function bytesOf({ first, last }: DeletedRange): number {
  return RANGE_BYTES + first.length + last.length;
}

/** The keys between two neighbouring ranges, where nothing was deleted. */
interface Gap {
  readonly next: DeletedRange;
  /** The length of the prefix that the keys on both sides share. */
  readonly depth: number;
  /** The memory that closing the gap would free. */
  readonly bytes: number;
  share: number;
}

/** Merges neighbouring ranges until they fit into about `maxBytes`. */
function coarsened(all: readonly DeletedRange[], maxBytes: number): DeletedRange[] {
  const sorted = all.toSorted((one, other) => compareKeys(one.first, other.first));
  const ranges = merged(sorted, (before, { first }) => first <= before.last);
  const gaps = ranges.slice(1).map((next, at): Gap => {
    const { last } = ranges[at] ?? missing('the range before a gap');
    const bytes = RANGE_BYTES + last.length + next.first.length;
    return { next, depth: commonLength(last, next.first), bytes, share: 0 };
  });
  divide(gaps, 1);
  const apart = new Set<DeletedRange>();
  let left = maxBytes;
  for (const { bytes, next } of gaps.toSorted((one, other) => other.share - one.share)) {
    left -= bytes;
    if (left < 0) break;
    apart.add(next);
  }
  return merged(ranges, (_, range) => !apart.has(range));
}

/**
 * Ranks gaps as in a trie whose nodes divide their share equally among their branches. The gaps
 * among a million job ids thus close long before the gap between `jobs/` and `locks/`.
 */
function divide(gaps: readonly Gap[], share: number): void {
  const depth = gaps.reduce((lowest, gap) => Math.min(lowest, gap.depth), Infinity);
  const each = share / gaps.reduce((branches, gap) => branches + Number(gap.depth === depth), 1);
  for (let from = 0, at = 0; at <= gaps.length; at += 1) {
    const gap = gaps[at];
    if (gap !== undefined && gap.depth > depth) continue;
    if (gap !== undefined) gap.share = each;
    if (from < at) divide(gaps.slice(from, at), each);
    from = at + 1;
  }
}

function merged(
  sorted: readonly DeletedRange[],
  joins: (before: DeletedRange, range: DeletedRange) => boolean,
): DeletedRange[] {
  const ranges: DeletedRange[] = [];
  for (const range of sorted) {
    const before = ranges.at(-1);
    if (before === undefined || !joins(before, range)) ranges.push(range);
    else {
      if (range.last > before.last) before.last = range.last;
      before.revision = Math.max(before.revision, range.revision);
    }
  }
  return ranges;
}
