/**
 * The acceptor's log: what this replica promised and accepted. Paxos is safe only if these votes
 * are never forgotten, so:
 *
 * - One batch is one synced, atomic database write. Only one is in progress at a time.
 * - Everything read is verified. A damaged record is an error, never "nothing accepted".
 * - Each batch includes a hash chain record (chain-record.ts), verified when the log is opened.
 * - Slots up to the trim floor are deleted (trim-floor.ts), and never written or read again
 *   (invariant I19).
 * - Batches are numbered. Once a batch is durable, its number is written to the witness file
 *   outside the database (witness.ts) and sent to the peers. A log that ends below that number has
 *   lost votes.
 *
 * Use `openAcceptorLog` (log-recovery.ts) to open one.
 */
import { Scratch } from '../../runtime/scratch.ts';
import { assert } from '../../runtime/assert.ts';
import { type Ballot, isAtLeast, type ReplicaId, ZERO_BALLOT } from '../../paxos/ballot.ts';
import type { EpochProposal, Slot } from '../../paxos/command.ts';
import type { LogRecord } from '../../paxos/effects.ts';
import type { Epoch, Incarnation } from '../../paxos/membership.ts';
import {
  type ChainEntry,
  chainRecordBytes,
  encodeChainRecord,
  type KnownSequence,
  PROMISE_SLOT,
} from './chain-record.ts';
import type { Database, DatabaseWrite, Entry, WriteDone } from '../database/database.ts';
import {
  baseKey,
  chainKey,
  CHECKSUM_BYTES,
  decodeAccepted,
  encodeAccepted,
  encodeBase,
  encodePromise,
  isChainKey,
  type LogSeal,
  promiseKey,
  slotKey,
} from './log-records.ts';
import { type EpochStart, EpochStarts } from './epoch-starts.ts';
import type { TrimRequest, TrimFloorKeeper } from './trim-floor-keeper.ts';
import { caught, DamagedRecordError, StorageError } from '../database/storage-error.ts';
import { scanRange } from '../database/scans.ts';
import { encodeFloor, type FloorFound, floorKey, NO_FLOOR, type TrimFloor } from './trim-floor.ts';
import type { ChosenMark, Witness } from './witness.ts';

export interface LogBatch {
  /** The records to append, in order. If two are for the same slot, the later one wins. */
  readonly records: readonly LogRecord[];
  /** All slots up to this one are chosen. Stored with the batch, so it needs no extra write. */
  readonly chosenUpTo: Slot;
}

export type PromiseRecord = Extract<LogRecord, { type: 'promised' }>;

export interface LogRange {
  readonly from: Slot;
  readonly maxSlots: number;
  /** Limit on the total size of keys and values. The first slot is read whatever its size. */
  readonly maxBytes: number;
}

export type ProposalsDone = (error: Error | undefined, proposals: readonly EpochProposal[]) => void;

/** The acceptor state recovered from the log at startup. */
export interface RecoveredLog {
  /** The latest epoch that the log has any record of. */
  readonly epoch: Epoch;
  /** The highest ballot promised in the latest epoch. */
  readonly promised: Ballot;
  /** The highest ballot round promised or accepted in any epoch. */
  readonly highestRound: number;
  /** All slots up to this one are chosen, according to the last batch or the witness. 0 in a new log. */
  readonly chosenUpTo: Slot;
  /**
   * The accepted proposals of all epochs in ascending order, above both the requested start slot
   * and the trim floor. Includes those that are void because a later epoch took over their slots.
   */
  readonly proposals: readonly EpochProposal[];
  /** The trim floor: slots up to this one are deleted, in every epoch. 0 if never trimmed. */
  readonly floor: Slot;
  /** The slot of the last peer snapshot that this replica installed and started using, or 0. */
  readonly base: Slot;
  /**
   * The highest slot whose record is damaged but which the state has already applied. 0 if there is
   * none.
   */
  readonly damagedUpTo: Slot;
  /** Number of the last batch in the log, or 0. */
  readonly sequence: number;
  /** The last durable batch number according to the witness file, or 0 if the file has none. */
  readonly witnessed: number;
}

export class AcceptorLog {
  readonly #database: Database;
  readonly #seal: LogSeal;
  /** Holds the records of the one batch that is being written. */
  readonly #scratch = new Scratch();
  /** Epoch of the latest record. */
  #epoch: Epoch;
  readonly #starts: EpochStarts;
  readonly #witness: Witness;
  readonly #floor: TrimFloorKeeper;
  readonly #known: Map<ReplicaId, KnownSequence>;
  /** Slots up to this one must not be read: a damaged chain record means they may be stale. */
  readonly #unlistedUpTo: Slot;
  #highestSlot: Slot;
  #sequence: number;
  #durableSequence: number;
  #previous: Buffer;
  /** The checksum of the last durable batch, and the last slot that is recorded as chosen. */
  #recorded: ChosenMark;
  #promised: Ballot;
  #totalBytes: number;
  #timeMs: number;
  #state: 'ready' | 'writing' | 'failed' | 'emptied' = 'ready';

  constructor(database: Database, parts: LogParts, position: LogPosition) {
    this.#database = database;
    this.#seal = parts.seal;
    this.#witness = parts.witness;
    this.#floor = parts.floor;
    this.#totalBytes = position.totalBytes;
    this.#timeMs = position.timeMs;
    this.#known = new Map(position.known.map((known) => [known.id, known]));
    this.#epoch = position.epoch;
    this.#highestSlot = position.highestSlot;
    this.#sequence = position.sequence;
    this.#durableSequence = position.sequence;
    this.#previous = position.previous;
    this.#recorded = { after: position.previous, upTo: position.chosenUpTo };
    this.#promised = position.promised;
    this.#unlistedUpTo = position.unlistedUpTo;
    this.#starts = new EpochStarts(position.starts);
  }

  /** Sequence number of the last batch whose write was started. Batches are numbered from 1. */
  get sequence(): number {
    return this.#sequence;
  }

  /** Sequence number of the last durable batch, and so the highest one to report to peers. */
  get durableSequence(): number {
    return this.#durableSequence;
  }

  /** How far each peer has reported its log to be durable. Persisted as part of the next batch. */
  get known(): readonly KnownSequence[] {
    return [...this.#known.values()];
  }

  /** The last batch known to be durable in a peer's log, or 0 if nothing is known. */
  knownOf(peer: ReplicaId, incarnation: Incarnation): number {
    const known = this.#known.get(peer);
    return known?.incarnation === incarnation ? known.sequence : 0;
  }

  /**
   * Records how far a peer's log is durable. If the peer has a new data directory (incarnation),
   * this replaces the position of its old log. Call it for cluster members only.
   */
  noteKnown(known: KnownSequence): void {
    const { id, incarnation, sequence } = known;
    if (sequence > this.knownOf(id, incarnation)) this.#known.set(id, known);
  }

  /** Drops the recorded log positions of replicas that left the cluster and no longer vote. */
  keepKnown(members: readonly ReplicaId[]): void {
    for (const id of this.#known.keys()) if (!members.includes(id)) this.#known.delete(id);
  }

  /**
   * Appends a batch to the log. It is durable once `done` is called without an error. After an
   * error, no further appends are allowed.
   */
  append(batch: LogBatch, done: (error: Error | undefined) => void): void {
    assert(this.#state === 'ready', `cannot append while the log is ${this.#state}`);
    this.#state = 'writing';
    this.#scratch.reset();
    const writes: DatabaseWrite[] = [];
    const entries: ChainEntry[] = [];
    const floor = this.#floor.addFloorTo(writes);
    for (const record of batch.records) this.#addRecord(record, floor.slot, writes, entries);
    this.#addChainRecord({ chosenUpTo: batch.chosenUpTo, floor: floor.slot }, writes, entries);
    this.#database.write(writes, { sync: true }, (error) => {
      this.#state = error === undefined ? 'ready' : 'failed';
      if (error === undefined) this.#noteDurable(batch.chosenUpTo);
      done(error);
    });
  }

  /**
   * Records chosen slots that no batch has yet, without a sync. Otherwise the last write before a
   * crash would look like an open vote, which a fork replaces silently. Its vote must be durable.
   */
  noteChosen(upTo: Slot): void {
    if (upTo <= this.#recorded.upTo) return;
    this.#recorded = { after: this.#recorded.after, upTo };
    this.#witness.noteChosen(this.#recorded);
  }

  /** The trim floor: slots up to this one are deleted or being deleted. 0 if never trimmed. */
  get floor(): Slot {
    return this.#floor.slot;
  }

  /** Size of the log records above the trim floor. */
  get bytes(): number {
    return this.#totalBytes - this.#floor.totalBytes;
  }

  /** Finds a new trim floor with a few small reads, or `undefined` if it would free too little. */
  findFloor(request: TrimRequest, done: FloorFound): void {
    const progress = { totalBytes: this.#totalBytes, timeMs: this.#timeMs };
    const pieces = this.#starts.pieces(this.#epoch, this.#highestSlot);
    const extent = { pieces, ...progress };
    this.#floor.find({ ...request, ...extent }, done);
  }

  /** Raises the trim floor. Slots up to it are deleted once the next batch has persisted it. */
  trim(floor: TrimFloor): void {
    const isEarlier = floor.epoch < this.#epoch;
    assert(isEarlier || floor.slot < this.#highestSlot, 'the log keeps its highest slot');
    this.#floor.raise(floor);
  }

  /**
   * Records that a peer's state was installed at this slot. This must be durable before the replica
   * runs on that state. No append may be in progress.
   */
  noteBase(slot: Slot, done: (error: Error | undefined) => void): void {
    assert(this.#state === 'ready', `cannot install a snapshot while the log is ${this.#state}`);
    const key = baseKey();
    const value = encodeBase(this.#seal, key, slot);
    this.#database.write([{ key, value }], { sync: true }, done);
  }

  /**
   * Replaces the whole log by one promise, in one atomic write, and records that it needs a state
   * at slot `base`. Only for a replica that has lost a fork. The numbering of batches continues, or
   * peers would think that writes were lost. The log must be opened again afterwards.
   */
  dropVotes(promise: PromiseRecord, base: Slot, done: (error: Error | undefined) => void): void {
    assert(this.#state === 'ready', `cannot drop the votes while the log is ${this.#state}`);
    this.#state = 'emptied';
    const floor = { ...NO_FLOOR, sequence: this.#sequence, totalBytes: this.#totalBytes };
    const kept: DatabaseWrite[] = [
      { key: floorKey(), value: encodeFloor(this.#seal, floorKey(), floor) },
      { key: baseKey(), value: encodeBase(this.#seal, baseKey(), base) },
    ];
    const entries: ChainEntry[] = [];
    this.#begin(promise.epoch);
    this.#timeMs = 0;
    // The lengths of the peers' logs belong to the abandoned history too.
    this.#known.clear();
    this.#addRecord(promise, 0, kept, entries);
    this.#addChainRecord({ chosenUpTo: 0, floor: 0 }, kept, entries);
    this.#floor.whenSwept(() => replaceAll(this.#database, kept, done));
  }

  /** Marks a batch durable, before any message that depends on it is sent. Does not block. */
  #noteDurable(chosenUpTo: Slot): void {
    this.#recorded = { after: this.#previous, upTo: chosenUpTo };
    this.#durableSequence = this.#sequence;
    this.#witness.note(this.#sequence);
    this.#floor.durable();
  }

  /** Reads a slot's accepted proposal synchronously. Throws a `DamagedRecordError` if damaged. */
  get(slot: Slot): EpochProposal | undefined {
    assert(slot > this.#floor.slot, 'I19: a slot below the floor is not read');
    if (slot <= this.#unlistedUpTo) throw possiblyOutdated(slot);
    const key = slotKey(this.#starts.epochAt(slot, this.#epoch), slot);
    const value = this.#database.get(key);
    return value === undefined ? undefined : decodeAccepted(this.#seal, key, value);
  }

  /**
   * Reads consecutive slots from `from` on and stops at the first one that is missing. It may stop
   * earlier, for instance where an epoch ends, but always returns the first slot if the log has it.
   */
  read(range: LogRange, done: ProposalsDone): void {
    const { from, maxSlots, maxBytes } = range;
    assert(from > this.#floor.slot, 'I19: a slot below the floor is not read');
    if (from <= this.#unlistedUpTo) return done(possiblyOutdated(from), []);
    const epoch = this.#starts.epochAt(from, this.#epoch);
    const next = this.#starts.after(epoch);
    const gte = slotKey(epoch, from);
    const lt = slotKey(epoch, Math.min(from + maxSlots, next?.from ?? Infinity));
    // Double the scan limit, because a chain record usually follows each slot.
    this.#database.scan({ gte, lt, limit: 2 * maxSlots, maxBytes }, (error, entries) => {
      if (error !== undefined) return done(error, []);
      const proposals = decodeWithoutHole(this.#seal, from, entries);
      if (proposals instanceof StorageError) return done(proposals, []);
      done(undefined, proposals);
    });
  }

  #addRecord(record: LogRecord, floor: Slot, writes: DatabaseWrite[], entries: ChainEntry[]): void {
    const { epoch, ballot } = record;
    if (epoch > this.#epoch) this.#begin(epoch);
    if (record.type === 'promised') {
      assert(isAtLeast(ballot, this.#promised), 'the promised ballot never decreases');
      this.#promised = ballot;
      const key = promiseKey(epoch);
      writes.push({ key, value: encodePromise(this.#seal, key, ballot) });
      entries.push({ epoch, slot: PROMISE_SLOT, ballot });
    } else {
      const { slot, command } = record;
      assert(slot > floor, 'I19: nothing is accepted at or below the trim floor');
      const key = slotKey(epoch, slot);
      const value = encodeAccepted(this.#seal, key, ballot, command, this.#scratch.take);
      writes.push({ key, value });
      this.#highestSlot = Math.max(this.#highestSlot, slot);
      this.#timeMs = Math.max(this.#timeMs, command.timeMs);
      this.#starts.note(epoch, slot);
      entries.push({ epoch, slot, ballot });
    }
  }

  /** A new epoch starts without promises, and its keys sort after those of the previous epoch. */
  #begin(epoch: Epoch): void {
    this.#epoch = epoch;
    this.#promised = ZERO_BALLOT;
    this.#highestSlot = 0;
  }

  #addChainRecord(
    said: { readonly chosenUpTo: Slot; readonly floor: Slot },
    writes: DatabaseWrite[],
    entries: ChainEntry[],
  ): void {
    const { known } = this;
    this.#totalBytes += sizeOf(writes) + chainRecordBytes(entries.length, known.length);
    const sequence = this.#sequence + 1;
    const key = chainKey(this.#epoch, this.#highestSlot, sequence);
    const value = encodeChainRecord(this.#seal, key, {
      chosenUpTo: said.chosenUpTo,
      floor: said.floor,
      previous: this.#previous,
      totalBytes: this.#totalBytes,
      timeMs: this.#timeMs,
      entries,
      known,
    });
    writes.push({ key, value });
    this.#sequence = sequence;
    this.#previous = value.subarray(0, CHECKSUM_BYTES);
  }
}

function replaceAll(database: Database, records: readonly DatabaseWrite[], done: WriteDone): void {
  const deletes: DatabaseWrite[] = [];
  const all = { gte: new Uint8Array(), lt: Buffer.of(0xff), keysOnly: true };
  const take = ([key]: Entry): boolean => deletes.push({ key }) > 0;
  scanRange(database, all, take, (error) => {
    if (error === undefined) database.write([...deletes, ...records], { sync: true }, done);
    else done(error);
  });
}

function possiblyOutdated(slot: Slot): StorageError {
  return new DamagedRecordError(`slot ${slot}`, 'a chain record that may cover it is damaged');
}

function sizeOf(writes: readonly DatabaseWrite[]): number {
  let bytes = 0;
  for (const { key, value } of writes) bytes += key.length + (value?.length ?? 0);
  return bytes;
}

/** The end of the log as found when it was opened. */
export interface LogPosition {
  readonly epoch: Epoch;
  readonly sequence: number;
  readonly chosenUpTo: Slot;
  readonly previous: Buffer;
  readonly promised: Ballot;
  readonly highestSlot: Slot;
  readonly totalBytes: number;
  readonly timeMs: number;
  readonly starts: readonly EpochStart[];
  readonly known: readonly KnownSequence[];
  /** Records up to this slot may be stale, because the chain record at this slot is damaged. */
  readonly unlistedUpTo: Slot;
}

export interface LogParts {
  readonly seal: LogSeal;
  readonly witness: Witness;
  readonly floor: TrimFloorKeeper;
}

/**
 * Decodes the slots from `from` on, skipping chain records, up to the first one that is missing or
 * damaged. Returns the error if the first one is damaged.
 */
function decodeWithoutHole(
  seal: LogSeal,
  from: Slot,
  entries: readonly Entry[],
): readonly EpochProposal[] | StorageError {
  const proposals: EpochProposal[] = [];
  for (const [key, value] of entries) {
    if (isChainKey(key)) continue;
    const proposal = caught(() => decodeAccepted(seal, key, value));
    if (proposal instanceof StorageError) return proposals.length > 0 ? proposals : proposal;
    if (proposal.slot !== from + proposals.length) break;
    proposals.push(proposal);
  }
  return proposals;
}
