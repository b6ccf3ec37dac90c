/**
 * Each synced batch of the log includes one chain record. It lists what the batch wrote and holds
 * the checksum of the previous chain record. LevelDB may silently drop a batch in the middle, or a
 * part of one; the chain makes that visible when the log is opened.
 *
 * The record also stores how far each peer reported its log to be durable, so that a peer that
 * loses its log tail, and thus votes, can be notified (docs/internals/protocol.md).
 */
import type { Ballot, ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch, Incarnation } from '../../paxos/membership.ts';
import { readUint64, UINT32_BYTES, UINT64_BYTES, writeUint64 } from '../database/bytes.ts';
import {
  BALLOT_BYTES,
  CHECKSUM_BYTES,
  CHAIN_KEY_BYTES,
  type LogSeal,
  readBallot,
  sequenceOfKey,
  writeBallot,
} from './log-records.ts';
import { DamagedRecordError } from '../database/storage-error.ts';

/** Pseudo-slot that denotes an epoch's promise in a chain record. Real slots start at 1. */
export const PROMISE_SLOT = 0;

/** A vote or promise that a log batch wrote, as listed in its chain record. */
export interface ChainEntry {
  readonly epoch: Epoch;
  readonly slot: Slot;
  readonly ballot: Ballot;
}

/** The last batch known to be durable in a peer's log. `incarnation` is its data directory's id. */
export interface KnownSequence {
  readonly id: ReplicaId;
  readonly incarnation: Incarnation;
  readonly sequence: number;
}

export interface ChainRecord {
  /** The batch's sequence number. Starts at 1 and has no gaps. */
  readonly sequence: number;
  /** The checksum of the previous chain record. Zeros in the first one. */
  readonly previous: Buffer;
  readonly chosenUpTo: Slot;
  /** Cumulative bytes of keys and values written to the log, up to this batch. */
  readonly totalBytes: number;
  /** The highest timestamp of any command so far, in cluster time. */
  readonly timeMs: number;
  /** A copy of the trim floor, used to detect a lost floor record (trim-floor.ts). */
  readonly floor: Slot;
  readonly entries: readonly ChainEntry[];
  /** How far each peer's log is known to be durable. At most one entry per peer. */
  readonly known: readonly KnownSequence[];
}

export const NO_PREVIOUS = Buffer.alloc(CHECKSUM_BYTES);

const TIME_BYTES = 8;
const HEAD_BYTES =
  CHECKSUM_BYTES + CHECKSUM_BYTES + 3 * UINT64_BYTES + TIME_BYTES + 2 * UINT32_BYTES;
const ENTRY_BYTES = UINT32_BYTES + UINT64_BYTES + BALLOT_BYTES;
const INCARNATION_BYTES = 16;
const KNOWN_BYTES = UINT32_BYTES + INCARNATION_BYTES + UINT64_BYTES;

/** How many bytes the chain record of a batch adds to the log. */
export function chainRecordBytes(entries: number, known: number): number {
  return CHAIN_KEY_BYTES + valueBytes(entries, known);
}

function valueBytes(entries: number, known: number): number {
  return HEAD_BYTES + entries * ENTRY_BYTES + known * KNOWN_BYTES;
}

export function encodeChainRecord(
  seal: LogSeal,
  key: Buffer,
  record: Omit<ChainRecord, 'sequence'>,
): Buffer {
  const bytes = valueBytes(record.entries.length, record.known.length);
  return seal.seal(key, bytes, (value) => {
    let at = CHECKSUM_BYTES;
    at += record.previous.copy(value, at);
    at = writeUint64(value, record.chosenUpTo, at);
    at = writeUint64(value, record.totalBytes, at);
    at = writeUint64(value, record.floor, at);
    at = value.writeDoubleBE(record.timeMs, at);
    at = value.writeUInt32BE(record.entries.length, at);
    at = value.writeUInt32BE(record.known.length, at);
    for (const entry of record.entries) {
      at = value.writeUInt32BE(entry.epoch, at);
      at = writeUint64(value, entry.slot, at);
      at = writeBallot(value, entry.ballot, at);
    }
    for (const { id, incarnation, sequence } of record.known) {
      at = value.writeUInt32BE(id, at);
      at += value.write(incarnation, at, INCARNATION_BYTES, 'hex');
      at = writeUint64(value, sequence, at);
    }
  });
}

/** Verifies and decodes a chain record. Throws a `DamagedRecordError`. */
export function decodeChainRecord(
  seal: LogSeal,
  key: Uint8Array,
  stored: Uint8Array,
): { readonly record: ChainRecord; readonly checksum: Buffer } {
  const sequence = sequenceOfKey(key);
  const name = `chain record ${sequence}`;
  const value = seal.check(key, stored, name);
  if (value.length < HEAD_BYTES) throw new DamagedRecordError(name, 'it is truncated');
  let at = CHECKSUM_BYTES;
  const previous = value.subarray(at, (at += CHECKSUM_BYTES));
  const chosenUpTo = readUint64(value, at);
  const totalBytes = readUint64(value, at + UINT64_BYTES);
  const floor = readUint64(value, at + 2 * UINT64_BYTES);
  const timeMs = value.readDoubleBE(at + 3 * UINT64_BYTES);
  const entries = value.readUInt32BE(HEAD_BYTES - 2 * UINT32_BYTES);
  const known = value.readUInt32BE(HEAD_BYTES - UINT32_BYTES);
  if (value.length !== valueBytes(entries, known)) {
    throw new DamagedRecordError(name, 'its length is wrong');
  }
  const record = {
    sequence,
    previous,
    chosenUpTo,
    totalBytes,
    timeMs,
    floor,
    entries: readEntries(value, entries),
    known: readKnown(value, valueBytes(entries, 0), known),
  };
  return { record, checksum: value.subarray(0, CHECKSUM_BYTES) };
}

function readEntries(value: Buffer, count: number): readonly ChainEntry[] {
  return Array.from({ length: count }, (_, index) => {
    const at = HEAD_BYTES + index * ENTRY_BYTES;
    const epoch = value.readUInt32BE(at);
    const slot = readUint64(value, at + UINT32_BYTES);
    return { epoch, slot, ballot: readBallot(value, at + UINT32_BYTES + UINT64_BYTES) };
  });
}

function readKnown(value: Buffer, from: number, count: number): readonly KnownSequence[] {
  return Array.from({ length: count }, (_, index) => {
    const at = from + index * KNOWN_BYTES;
    const life = at + UINT32_BYTES;
    return {
      id: value.readUInt32BE(at),
      incarnation: value.toString('hex', life, life + INCARNATION_BYTES),
      sequence: readUint64(value, life + INCARNATION_BYTES),
    };
  });
}
