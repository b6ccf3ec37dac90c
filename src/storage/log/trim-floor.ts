/**
 * The trim floor. Slots up to it are deleted from the log, together with the chain records that
 * sort after them. The floor is a record of its own,
 *
 *   'F'   the epoch and slot, and the sequence and checksum of the last deleted chain record
 *
 * It is written with an ordinary batch, so it costs no extra sync, and before anything is deleted.
 * Checking the chain ends at the floor: the first remaining chain record must follow the one that
 * the floor names. Every chain record also stores the floor, so that a missing floor record is
 * noticed.
 *
 * Keys grow over time, from epoch to epoch. Trimming therefore deletes everything before one key:
 * the slots up to the floor in the floor's epoch, and all earlier epochs completely. What an
 * earlier epoch held above the floor is void.
 */
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import { readUint64, UINT32_BYTES, UINT64_BYTES, writeUint64 } from '../database/bytes.ts';
import { decodeChainRecord, NO_PREVIOUS } from './chain-record.ts';
import type { Database, Entry } from '../database/database.ts';
import {
  CHECKSUM_BYTES,
  epochOfKey,
  isChainKey,
  type LogSeal,
  slotKey,
  slotOfKey,
} from './log-records.ts';
import { caught, DamagedRecordError, StorageError } from '../database/storage-error.ts';

/** A point at which the log can be trimmed: right after the chain record that follows `slot`. */
export interface TrimFloor {
  readonly epoch: Epoch;
  readonly slot: Slot;
  /** Number of the last deleted chain record. 0 if none was deleted. */
  readonly sequence: number;
  readonly checksum: Buffer;
  /** Cumulative bytes written to the log up to this trim point, from its chain record. */
  readonly totalBytes: number;
  /** The highest command timestamp up to this trim point, in cluster time. */
  readonly timeMs: number;
}

export const NO_FLOOR: TrimFloor = {
  epoch: 0,
  slot: 0,
  sequence: 0,
  checksum: NO_PREVIOUS,
  totalBytes: 0,
  timeMs: 0,
};

const FLOOR_TAG = 0x46;
const FLOOR_BYTES = CHECKSUM_BYTES + UINT32_BYTES + 3 * UINT64_BYTES + 8 + CHECKSUM_BYTES;
const NAME = 'the trim floor';

export function floorKey(): Buffer {
  return Buffer.of(FLOOR_TAG);
}

/**
 * Whether this slot of this epoch has been trimmed. Epochs after the trim floor's need no special
 * case, because all their slots are above the floor.
 */
export function isGone(floor: TrimFloor, epoch: Epoch, slot: Slot): boolean {
  return epoch < floor.epoch || slot <= floor.slot;
}

export function encodeFloor(seal: LogSeal, key: Buffer, floor: TrimFloor): Buffer {
  return seal.seal(key, FLOOR_BYTES, (value) => {
    let at = value.writeUInt32BE(floor.epoch, CHECKSUM_BYTES);
    at = writeUint64(value, floor.slot, at);
    at = writeUint64(value, floor.sequence, at);
    at = writeUint64(value, floor.totalBytes, at);
    at = value.writeDoubleBE(floor.timeMs, at);
    floor.checksum.copy(value, at);
  });
}

/** Verifies and decodes the trim floor record. Throws a `DamagedRecordError`. */
export function decodeFloor(seal: LogSeal, key: Buffer, stored: Uint8Array): TrimFloor {
  const value = seal.check(key, stored, NAME);
  if (value.length !== FLOOR_BYTES) throw new DamagedRecordError(NAME, 'its length is wrong');
  const at = CHECKSUM_BYTES + UINT32_BYTES;
  return {
    epoch: value.readUInt32BE(CHECKSUM_BYTES),
    slot: readUint64(value, at),
    sequence: readUint64(value, at + UINT64_BYTES),
    totalBytes: readUint64(value, at + 2 * UINT64_BYTES),
    timeMs: value.readDoubleBE(at + 3 * UINT64_BYTES),
    checksum: Buffer.from(value.subarray(FLOOR_BYTES - CHECKSUM_BYTES)),
  };
}

/** Scan page limits for finding a chain record. They are small, since most slots have one. */
const PAGE_ENTRIES = 16;
const PAGE_BYTES = 256 * 1024;

export interface FloorSearch {
  readonly database: Database;
  readonly seal: LogSeal;
  readonly epoch: Epoch;
  /** Exclusive lower bound for the new trim floor. */
  readonly above: Slot;
  /** Inclusive upper bound for the new trim floor. The log must have a higher slot. */
  readonly upTo: Slot;
  /** Whether the log may be trimmed at a point. If so, any lower point is allowed too. */
  readonly isAllowed: (place: TrimFloor) => boolean;
}

export type FloorFound = (error: Error | undefined, floor?: TrimFloor) => void;

/** Binary search for the highest allowed trim floor. Yields `undefined` if there is none. */
export function findFloor(search: FloorSearch, done: FloorFound, best?: TrimFloor): void {
  const { above, isAllowed, upTo } = search;
  if (above >= upTo) return done(undefined, best);
  const middle = Math.ceil((above + upTo) / 2);
  const lt = slotKey(search.epoch, middle + 1);
  placeBefore(search, lt, (error, place) => {
    if (error !== undefined) done(error);
    else if (place === undefined) findFloor({ ...search, above: middle }, done, best);
    else if (isAllowed(place)) findFloor({ ...search, above: middle }, done, place);
    else findFloor({ ...search, upTo: place.slot - 1 }, done, best);
  });
}

/**
 * Finds the last intact chain record before key `lt` and above the search's lower bound. Skipping
 * damaged ones is safe: a running replica has its promise in memory, and has applied the slots
 * being trimmed. A damaged record is deleted once the log is trimmed past it.
 */
function placeBefore(search: FloorSearch, lt: Uint8Array, done: FloorFound): void {
  const { above, database, epoch } = search;
  const gte = slotKey(epoch, above + 1);
  const page = { gte, lt, limit: PAGE_ENTRIES, maxBytes: PAGE_BYTES, reverse: true };
  database.scan(page, (error, entries, more) => {
    if (error !== undefined) return done(error);
    const place = firstPlace(search.seal, entries);
    const last = entries.at(-1);
    if (place !== undefined || !more || last === undefined) return done(undefined, place);
    placeBefore(search, last[0], done);
  });
}

function firstPlace(seal: LogSeal, entries: readonly Entry[]): TrimFloor | undefined {
  for (const [key, value] of entries) {
    if (!isChainKey(key)) continue;
    const decoded = caught(() => decodeChainRecord(seal, key, value));
    if (decoded instanceof StorageError) continue;
    const { checksum, record } = decoded;
    const { sequence, timeMs, totalBytes } = record;
    return {
      epoch: epochOfKey(key),
      slot: slotOfKey(key),
      sequence,
      checksum: Buffer.from(checksum),
      totalBytes,
      timeMs,
    };
  }
  return undefined;
}
