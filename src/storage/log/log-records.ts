/**
 * The records of the acceptor's log, and their keys.
 *
 *   'a' epoch slot            what was accepted in a slot: the ballot and the command
 *   'a' epoch slot sequence   the chain record of one synced batch (chain-record.ts)
 *   'P' epoch                 the highest ballot promised
 *   'F'                       the trim floor (trim-floor.ts)
 *   'B'                       the slot of the last state that was installed from a peer
 *
 * Each value starts with a checksum of the log's identity (cluster, replica, incarnation), the
 * record's key and its content. So a record from another log, or under the wrong key, counts as
 * damaged just like one with a flipped bit.
 *
 * The checksum is an XXH64, followed by `XXH64_MARK`. An old record has the first half of a SHA-256
 * instead, and one log may have both kinds.
 */
import { hash } from 'node:crypto';
import { allocateNew, oneAtATime } from '../../runtime/scratch.ts';
import type { Ballot, ReplicaId } from '../../paxos/ballot.ts';
import type { Command, EpochProposal, Slot } from '../../paxos/command.ts';
import type { Epoch, Incarnation } from '../../paxos/membership.ts';
import { unreachable } from '../../runtime/assert.ts';
import { decodeMembership, encodeMembership } from '../directory/membership-record.ts';
import {
  asBuffer,
  readUint64,
  UINT32_BYTES,
  UINT64_BYTES,
  writeUint64,
} from '../database/bytes.ts';
import { DamagedRecordError } from '../database/storage-error.ts';
import type { Database } from '../database/database.ts';
import { xxh64 } from '../xxh64.ts';

export interface LogIdentity {
  readonly clusterId: string;
  readonly replicaId: ReplicaId;
  readonly incarnation: Incarnation;
  readonly epoch: Epoch;
}

export const CHECKSUM_BYTES = 16;
export const BALLOT_BYTES = UINT64_BYTES + UINT32_BYTES;

/** Fills the second half of an XXH64 checksum. A SHA-256 matches it with probability 2^-64. */
const XXH64_MARK = 'by xxh64';
const XXH64_WORDS = new Int32Array(2);

const SLOT_TAG = 0x61;
/** Key tag of promise records. Sorts before the slots: see `chainKey`. */
const PROMISE_TAG = 0x50;

const SLOT_KEY_BYTES = 1 + UINT32_BYTES + UINT64_BYTES;
export const CHAIN_KEY_BYTES = SLOT_KEY_BYTES + UINT64_BYTES;

const BATCH_KIND = 1;
const NOOP_KIND = 2;
const STOP_KIND = 3;
const TIME_BYTES = 8;
const COMMAND_AT = CHECKSUM_BYTES + BALLOT_BYTES + 1 + TIME_BYTES;

/** The highest epoch that fits into a key (four bytes). */
export const MAX_EPOCH = 2 ** 32 - 1;

export function slotKey(epoch: Epoch, slot: Slot): Buffer {
  const key = Buffer.allocUnsafe(SLOT_KEY_BYTES);
  key[0] = SLOT_TAG;
  key.writeUInt32BE(epoch, 1);
  writeUint64(key, slot, 1 + UINT32_BYTES);
  return key;
}

/** Extracts the slot from the key of a slot record or a chain record. */
export function slotOfKey(key: Uint8Array): Slot {
  return readUint64(asBuffer(key), 1 + UINT32_BYTES);
}

export function epochOfKey(key: Uint8Array): Epoch {
  return asBuffer(key).readUInt32BE(1);
}

export function promiseKey(epoch: Epoch): Buffer {
  const key = Buffer.allocUnsafe(1 + UINT32_BYTES);
  key[0] = PROMISE_TAG;
  key.writeUInt32BE(epoch, 1);
  return key;
}

/**
 * The key of a chain record sorts after the highest slot that the log had when it was written. Keys
 * therefore only grow, whatever a batch writes. The SSTables never overlap, so LevelDB does not
 * have to merge them, which would cost as much CPU time as everything else it does for the log.
 */
export function chainKey(epoch: Epoch, highestSlot: Slot, sequence: number): Buffer {
  const key = Buffer.allocUnsafe(CHAIN_KEY_BYTES);
  key[0] = SLOT_TAG;
  key.writeUInt32BE(epoch, 1);
  writeUint64(key, highestSlot, 1 + UINT32_BYTES);
  writeUint64(key, sequence, SLOT_KEY_BYTES);
  return key;
}

/** Whether a key belongs to the hash chain of the log's batches, rather than to a slot. */
export function isChainKey(key: Uint8Array): boolean {
  return key.length === CHAIN_KEY_BYTES;
}

export function sequenceOfKey(key: Uint8Array): number {
  return readUint64(asBuffer(key), SLOT_KEY_BYTES);
}

export function writeBallot(bytes: Buffer, ballot: Ballot, at: number): number {
  return bytes.writeUInt32BE(ballot.leader, writeUint64(bytes, ballot.round, at));
}

export function readBallot(bytes: Buffer, at: number): Ballot {
  return { round: readUint64(bytes, at), leader: bytes.readUInt32BE(at + UINT64_BYTES) };
}

/**
 * Computes and verifies the checksums of log records. Each value is allocated with headroom for the
 * log's identity and the key, so all three are hashed in one call without copying the value.
 */
export class LogSeal {
  readonly #identity: Buffer;
  readonly #allocateForCheck = oneAtATime();

  constructor(identity: LogIdentity) {
    const replica = Buffer.alloc(UINT32_BYTES);
    replica.writeUInt32BE(identity.replicaId);
    const { clusterId, incarnation } = identity;
    this.#identity = Buffer.concat([
      Buffer.from(clusterId, 'hex'),
      replica,
      Buffer.from(incarnation, 'hex'),
    ]);
  }

  /** Builds a checksummed record of `bytes` bytes in total. `write` fills in the payload. */
  seal(key: Buffer, bytes: number, write: (value: Buffer) => void, allocate = allocateNew): Buffer {
    const bound = this.#identity.length + key.length;
    const room = Math.max(0, bound - CHECKSUM_BYTES);
    const whole = allocate(room + bytes);
    const value = whole.subarray(room);
    write(value);
    const from = room + CHECKSUM_BYTES - bound;
    this.#identity.copy(whole, from);
    key.copy(whole, from + this.#identity.length);
    value.write(xxh64Checksum(whole.subarray(from)), 0, CHECKSUM_BYTES, 'latin1');
    return value;
  }

  /** Verifies a record's checksum, which also covers its key. Throws a `DamagedRecordError`. */
  check(key: Uint8Array, stored: Uint8Array, record: string): Buffer {
    const value = asBuffer(stored);
    if (value.length < CHECKSUM_BYTES) throw new DamagedRecordError(record, 'it is truncated');
    const contentAt = this.#identity.length + key.length;
    const bound = this.#allocateForCheck(contentAt + value.length - CHECKSUM_BYTES);
    bound.set(this.#identity);
    bound.set(key, this.#identity.length);
    value.copy(bound, contentAt, CHECKSUM_BYTES);
    const given = value.toString('latin1', 0, CHECKSUM_BYTES);
    const checksum = given.endsWith(XXH64_MARK) ? xxh64Checksum : sha256Checksum;
    if (checksum(bound) !== given) {
      throw new DamagedRecordError(
        record,
        'its checksum is wrong, or it belongs to another replica',
      );
    }
    return value;
  }
}

/** Latin-1 (`binary`) is the cheapest form in which Node returns a digest. */
function sha256Checksum(bytes: Uint8Array): string {
  return hash('sha256', bytes, 'binary').slice(0, CHECKSUM_BYTES);
}

/** XXH64 as a little-endian Latin-1 string, followed by `XXH64_MARK`. */
function xxh64Checksum(bytes: Uint8Array): string {
  xxh64(bytes, 0, bytes.length, XXH64_WORDS);
  return charsOf(XXH64_WORDS[0] ?? 0) + charsOf(XXH64_WORDS[1] ?? 0) + XXH64_MARK;
}

function charsOf(word: number): string {
  return String.fromCharCode(word & 0xff, (word >>> 8) & 0xff, (word >>> 16) & 0xff, word >>> 24);
}

export function encodePromise(seal: LogSeal, key: Buffer, ballot: Ballot): Buffer {
  return seal.seal(key, CHECKSUM_BYTES + BALLOT_BYTES, (value) => {
    writeBallot(value, ballot, CHECKSUM_BYTES);
  });
}

export function decodePromise(seal: LogSeal, key: Buffer, stored: Uint8Array): Ballot {
  const value = seal.check(key, stored, 'the promise');
  return readBallot(value, CHECKSUM_BYTES);
}

export function encodeAccepted(
  seal: LogSeal,
  key: Buffer,
  ballot: Ballot,
  command: Command,
  allocate = allocateNew,
): Buffer {
  const { kind, bytes } = contentOf(command);
  const write = (value: Buffer): void => {
    let at = writeBallot(value, ballot, CHECKSUM_BYTES);
    at = value.writeUInt8(kind, at);
    at = value.writeDoubleBE(command.timeMs, at);
    value.set(bytes, at);
  };
  return seal.seal(key, COMMAND_AT + bytes.length, write, allocate);
}

export function contentOf(command: Command): { readonly kind: number; readonly bytes: Uint8Array } {
  switch (command.type) {
    case 'batch':
      return { kind: BATCH_KIND, bytes: command.bytes };
    case 'noop': {
      const bytes = Buffer.allocUnsafe(BALLOT_BYTES);
      writeBallot(bytes, command.ballot, 0);
      return { kind: NOOP_KIND, bytes };
    }
    case 'stop':
      return { kind: STOP_KIND, bytes: encodeMembership(command.membership) };
    default:
      return unreachable(command);
  }
}

/** Decodes an accepted proposal without copying its command. Throws a `DamagedRecordError`. */
export function decodeAccepted(seal: LogSeal, key: Uint8Array, stored: Uint8Array): EpochProposal {
  const slot = slotOfKey(key);
  const value = seal.check(key, stored, `slot ${slot}`);
  const ballot = readBallot(value, CHECKSUM_BYTES);
  return { epoch: epochOfKey(key), slot, ballot, command: decodeCommand(value, slot) };
}

/** Hashes a record's command without its ballot, so that equal commands have equal digests. */
export function digestOfAccepted(stored: Uint8Array): string {
  return hash('sha256', stored.subarray(CHECKSUM_BYTES + BALLOT_BYTES), 'hex');
}

function decodeCommand(value: Buffer, slot: Slot): Command {
  const kind = value[CHECKSUM_BYTES + BALLOT_BYTES];
  const timeMs = value.readDoubleBE(COMMAND_AT - TIME_BYTES);
  return commandOf(slot, kind, timeMs, value.subarray(COMMAND_AT));
}

/** Decodes a command from its stored kind, timestamp and payload. Throws a `DamagedRecordError`. */
export function commandOf(
  slot: Slot,
  kind: number | undefined,
  timeMs: number,
  bytes: Buffer,
): Command {
  if (kind === BATCH_KIND) return { type: 'batch', timeMs, bytes };
  if (kind === NOOP_KIND) return { type: 'noop', timeMs, ballot: readBallot(bytes, 0) };
  if (kind === STOP_KIND) {
    const membership = decodeMembership(bytes);
    if (typeof membership !== 'string') return { type: 'stop', timeMs, membership };
    throw new DamagedRecordError(`slot ${slot}`, `a stop without a membership: ${membership}`);
  }
  throw new DamagedRecordError(`slot ${slot}`, `unknown kind of command ${kind}`);
}

/**
 * Key tag of the record that stores the slot of the last snapshot installed from a peer:
 *
 *   'B'   the slot
 *
 * The record is synced before the replica uses the snapshot. Up to this slot the log may have gaps
 * and proposals that were never chosen, since the snapshot covers those slots. If the installed
 * state is lost, or only an older one is left, chosen slots must not be read from this log.
 */
const BASE_TAG = 0x42;
const NAME = 'the slot of the state that was installed';

export function baseKey(): Buffer {
  return Buffer.of(BASE_TAG);
}

export function encodeBase(seal: LogSeal, key: Buffer, slot: Slot): Buffer {
  return seal.seal(key, CHECKSUM_BYTES + UINT64_BYTES, (value) => {
    writeUint64(value, slot, CHECKSUM_BYTES);
  });
}

/** Reads the slot of the last installed peer state, or 0. Throws a `DamagedRecordError`. */
export function readBase(database: Database, seal: LogSeal): Slot {
  const key = baseKey();
  const stored = database.get(key);
  if (stored === undefined) return 0;
  const value = seal.check(key, stored, NAME);
  if (value.length === CHECKSUM_BYTES + UINT64_BYTES) return readUint64(value, CHECKSUM_BYTES);
  throw new DamagedRecordError(NAME, 'its length is wrong');
}
