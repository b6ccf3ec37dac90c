/**
 * Opens the acceptor's log. It is read backwards, far enough to recover the slots that the caller
 * needs and to verify the hash chain. Every vote that the checked part of the chain lists must
 * exist exactly as it was last written. A chain record sorts after every slot that it lists, so
 * reading backwards finds each slot after all chain records that mention it.
 *
 * A damaged slot record does no harm if the state has applied that slot durably: the slot is
 * chosen, and the chain lists the ballot of the vote. The caller then trims the log past that slot.
 *
 * A damaged chain record does no harm either, if the state has applied every slot that it may list
 * and a later record lists the promise. A chain record proves two things: that no write is missing,
 * and what each write stored. The damaged record exists, so the rest of its batch does too, because
 * LevelDB writes are atomic. What can no longer be proved is that the slots and the promise are the
 * latest versions. The slots are chosen, and the log does not read them any more. The promise may
 * have been raised by that same batch. Only a later chain record that lists a promise proves that
 * the stored one is not older, since promises never decrease.
 *
 * If the checksums of the whole database were checked (`isIntact`), each record is as LevelDB wrote
 * it. Applied slots, which are most of the log, are then only checked for existence, because a lost
 * write would show up as a gap in the chain.
 *
 * Reading stops at the trim floor. The first chain record above it must follow the one that the
 * floor names. Slots below the floor are deleted, whatever the chain lists.
 */
import type { EpochProposal, Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import { AcceptorLog, type RecoveredLog } from './acceptor-log.ts';
import { type ChainRecord, decodeChainRecord, NO_PREVIOUS, PROMISE_SLOT } from './chain-record.ts';
import type { Database, Entry } from '../database/database.ts';
import type { EpochStart } from './epoch-starts.ts';
import {
  decodeAccepted,
  decodePromise,
  epochOfKey,
  isChainKey,
  type LogIdentity,
  LogSeal,
  MAX_EPOCH,
  promiseKey,
  readBase,
  sequenceOfKey,
  slotKey,
  slotOfKey,
} from './log-records.ts';
import { DEFAULT_LOG_MARGINS, LogSweeper, TrimFloorKeeper } from './trim-floor-keeper.ts';
import { ExpectedVotes } from './expected-votes.ts';
import { bytesAfter, scanRange } from '../database/scans.ts';
import {
  BrokenChainError,
  caught,
  DamagedRecordError,
  StorageError,
} from '../database/storage-error.ts';
import { decodeFloor, floorKey, isGone, NO_FLOOR, type TrimFloor } from './trim-floor.ts';
import { NO_WITNESS, type Witness } from './witness.ts';
import { type Ballot, isHigher, ZERO_BALLOT } from '../../paxos/ballot.ts';

export type LogOpened = (
  error: Error | undefined,
  log?: AcceptorLog,
  recovered?: RecoveredLog,
) => void;

export interface LogOptions {
  /** Minimum bytes at the tail of the log for which the checksum chain is verified. */
  readonly chainBytes?: number;
  /** The witness file, which detects a lost log tail. If absent, the end of the log is trusted. */
  readonly witness?: Witness;
  /** Whether the database's checksums were all verified. If so, applied slots are not reread. */
  readonly isIntact?: boolean | undefined;
  /**
   * Called if deleting slots below the trim floor fails. By default the error is thrown, which
   * crashes the process.
   */
  readonly onFailed?: (error: Error) => void;
}

const MAX_SLOT = Number.MAX_SAFE_INTEGER;
const NO_VALUE = new Uint8Array();

/**
 * Opens the log and recovers the acceptor's state. The caller needs no proposals up to slot `from`,
 * for instance because the state has applied them durably. The error is a `BrokenChainError` if
 * synced batches are missing or the chain does not match the slots, and a `DamagedRecordError` if a
 * needed record is damaged. A log that ends earlier than its witness file says still opens: see
 * `recovered.witnessed`.
 */
export function openAcceptorLog(
  database: Database,
  identity: LogIdentity,
  from: Slot,
  done: LogOpened,
  options: LogOptions = {},
): void {
  const opening = new LogOpening(database, identity, from, options);
  opening.start((error) => {
    if (error !== undefined) return done(error);
    const recovered = opening.recovered();
    if (recovered.sequence > recovered.witnessed) opening.witness.note(recovered.sequence);
    done(undefined, opening.log(), recovered);
  });
}

type Done = (error: Error | undefined) => void;

/** The fields of a chain record that are used to validate its predecessor. */
interface Follower extends Pick<ChainRecord, 'sequence' | 'totalBytes'> {
  /** Checksum of the preceding chain record, or `undefined` if this one is damaged. */
  readonly previous: Buffer | undefined;
}

class LogOpening {
  readonly witness: Witness;
  readonly #database: Database;
  readonly #seal: LogSeal;
  /** The first epoch that the log may have records of. */
  readonly #firstEpoch: Epoch;
  readonly #from: Slot;
  readonly #chainBytes: number;
  readonly #isIntact: boolean;
  readonly #onFailed: (error: Error) => void;
  #floor: TrimFloor = NO_FLOOR;
  #base: Slot = 0;
  readonly #proposals: EpochProposal[] = [];
  readonly #expected = new ExpectedVotes();
  #last: { readonly record: ChainRecord; readonly checksum: Buffer } | undefined;
  /** The chain record that the backward scan read last. Used to validate its predecessor. */
  #follower: Follower | undefined;
  #highestSlot: Slot = 0;
  #damagedUpTo: Slot = 0;
  #unlistedUpTo: Slot = 0;
  /** The latest epoch with any record. */
  #epoch: Epoch;
  readonly #promised = new Promises();
  readonly #starts: EpochStart[] = [];

  constructor(database: Database, identity: LogIdentity, from: Slot, options: LogOptions) {
    this.#database = database;
    this.#seal = new LogSeal(identity);
    this.#firstEpoch = identity.epoch;
    this.#epoch = identity.epoch;
    this.#from = from;
    this.#onFailed = options.onFailed ?? throwIt;
    this.#chainBytes = options.chainBytes ?? DEFAULT_LOG_MARGINS.chainBytes;
    this.#isIntact = options.isIntact ?? false;
    this.witness = options.witness ?? NO_WITNESS;
  }

  start(done: Done): void {
    const problem = caught(() => this.#readFloor());
    if (problem !== undefined) return done(problem);
    this.#readBelow(slotKey(MAX_EPOCH, MAX_SLOT), false, (error) => {
      const problem = error ?? caught(() => this.#finish());
      if (problem !== undefined) done(problem);
      else this.#findStarts(this.#firstEpoch, done);
    });
  }

  /** Reads the log from this key to its start, or as far as is needed. */
  #readBelow(lt: Uint8Array, keysOnly: boolean, done: Done): void {
    let otherwiseBelow: Uint8Array | undefined;
    const take = ([key, value]: Entry): boolean => {
      if (this.#needsOnlyKey(key) === keysOnly)
        return this.#take(key, keysOnly ? undefined : value);
      otherwiseBelow = bytesAfter(key);
      return false;
    };
    const range = { gte: this.#firstKey(0), lt, keysOnly };
    scanRange(this.#database, { ...range, reverse: true }, take, (error) => {
      if (error !== undefined || otherwiseBelow === undefined) done(error);
      else this.#readBelow(otherwiseBelow, !keysOnly, done);
    });
  }

  /** Whether the scan needs only this record's key. Chain records are then fetched one by one. */
  #needsOnlyKey(key: Uint8Array): boolean {
    return this.#isIntact && slotOfKey(key) <= this.#from;
  }

  /** Finds the lowest slot of each epoch. */
  #findStarts(epoch: Epoch, done: Done): void {
    if (epoch > this.#epoch) return done(undefined);
    if (epoch < this.#floor.epoch) return this.#findStarts(this.#floor.epoch, done);
    const gte = epoch === this.#floor.epoch ? this.#firstKey(1) : slotKey(epoch, 1);
    const range = { gte, lt: slotKey(epoch, MAX_SLOT), limit: 1 };
    this.#database.scan(range, (error, [first]) => {
      if (error !== undefined) return done(error);
      if (first !== undefined) this.#starts.push({ epoch, from: slotOfKey(first[0]) });
      this.#findStarts(epoch + 1, done);
    });
  }

  #readFloor(): undefined {
    const key = floorKey();
    const value = this.#database.get(key);
    if (value !== undefined) this.#floor = decodeFloor(this.#seal, key, value);
    this.#base = readBase(this.#database, this.#seal);
  }

  /** The first log key above the trim floor, or the key of slot `least` if nothing is trimmed. */
  #firstKey(least: Slot): Buffer {
    const { epoch, slot } = this.#floor;
    return slot === 0 ? slotKey(this.#firstEpoch, least) : slotKey(epoch, slot + 1);
  }

  log(): AcceptorLog {
    const database = this.#database;
    const onFailed = this.#onFailed;
    const sweeper = new LogSweeper({ database, onFailed });
    const seal = this.#seal;
    const floor = new TrimFloorKeeper({ database, seal, sweeper }, this.#floor);
    const parts = { seal, witness: this.witness, floor };
    return new AcceptorLog(database, parts, {
      epoch: this.#epoch,
      sequence: this.#last?.record.sequence ?? 0,
      chosenUpTo: this.#chosenUpTo,
      previous: this.#last?.checksum ?? NO_PREVIOUS,
      promised: this.#promised.in(this.#epoch),
      highestSlot: this.#highestSlot,
      totalBytes: this.#last?.record.totalBytes ?? 0,
      timeMs: this.#last?.record.timeMs ?? 0,
      starts: this.#starts,
      known: this.#last?.record.known ?? [],
      unlistedUpTo: this.#unlistedUpTo,
    });
  }

  get #chosenUpTo(): Slot {
    if (this.#last === undefined) return 0;
    const { checksum, record } = this.#last;
    // A mark may have been made while the last batch was written, unless that has dropped the votes.
    const ends =
      record.sequence > this.#floor.sequence + 1 ? [checksum, record.previous] : [checksum];
    const marks = this.witness.foundChosen.filter(({ after }) =>
      ends.some((end) => end.equals(after)),
    );
    return Math.max(record.chosenUpTo, ...marks.map(({ upTo }) => upTo));
  }

  recovered(): RecoveredLog {
    return {
      epoch: this.#epoch,
      promised: this.#promised.in(this.#epoch),
      highestRound: this.#promised.highestRound,
      chosenUpTo: this.#chosenUpTo,
      proposals: this.#proposals,
      floor: this.#floor.slot,
      base: this.#base,
      damagedUpTo: this.#damagedUpTo,
      sequence: this.#last?.record.sequence ?? 0,
      witnessed: this.witness.found ?? 0,
    };
  }

  /**
   * Processes one record of the backward scan. Returns false when there is no need to read on.
   * `value` is `undefined` if only the key was read.
   */
  #take(key: Uint8Array, value: Uint8Array | undefined): boolean {
    if (isChainKey(key)) {
      if (this.#isWalking) this.#takeChainRecord(key, value ?? this.#valueOf(key));
      return true;
    }
    const slot = slotOfKey(key);
    if (this.#last === undefined) {
      throw new BrokenChainError(`there is slot ${slot}, but no chain record after it`);
    }
    const epoch = epochOfKey(key);
    if (value === undefined) this.#noteUnread(epoch, slot);
    else if (slot > this.#from) this.#takeProposal(decodeAccepted(this.#seal, key, value));
    else if (this.#expected.has(epoch, slot)) this.#takeApplied(epoch, slot, key, value);
    return this.#isWalking || slot > this.#from || this.#expected.size > 0;
  }

  #valueOf(key: Uint8Array): Uint8Array {
    return this.#database.get(key) ?? NO_VALUE;
  }

  get #isWalking(): boolean {
    const follower = this.#follower;
    if (follower === undefined || this.#last === undefined) return true;
    const walked = this.#last.record.totalBytes - follower.totalBytes;
    return walked < this.#chainBytes && follower.sequence !== this.#floor.sequence + 1;
  }

  #takeChainRecord(key: Uint8Array, value: Uint8Array): void {
    const decoded = caught(() => decodeChainRecord(this.#seal, key, value));
    if (decoded instanceof DamagedRecordError && this.#isHarmless(key))
      return this.#skipDamaged(key);
    if (decoded instanceof StorageError) throw decoded;
    const { record, checksum } = decoded;
    this.#checkFollows(record, checksum);
    for (const { epoch, slot, ballot } of record.entries.toReversed()) {
      // Skip votes for trimmed slots. They occur when a chosen slot was accepted a second time.
      if (slot !== PROMISE_SLOT && isGone(this.#floor, epoch, slot)) continue;
      this.#expected.expect(epoch, slot, ballot);
    }
    if (this.#last === undefined) {
      this.#last = { record, checksum: Buffer.from(checksum) };
      this.#highestSlot = slotOfKey(key);
      this.#epoch = epochOfKey(key);
      this.#checkFloor(record.floor);
    }
    this.#follower = record;
    if (record.sequence === this.#floor.sequence + 1) this.#checkEnd(record);
  }

  /**
   * Whether a damaged hash chain record can be skipped: all slots that it could list are chosen,
   * and a later record establishes the acceptor's current promise.
   */
  #isHarmless(key: Uint8Array): boolean {
    const slot = slotOfKey(key);
    const epoch = epochOfKey(key);
    const isPromiseKnown = epoch < this.#epoch || this.#expected.has(epoch, PROMISE_SLOT);
    return this.#last !== undefined && slot > 0 && slot <= this.#from && isPromiseKnown;
  }

  #skipDamaged(key: Uint8Array): void {
    const sequence = sequenceOfKey(key);
    const { totalBytes = 0 } = this.#follower ?? {};
    this.#checkSequence(sequence);
    this.#follower = { sequence, totalBytes, previous: undefined };
    this.#unlistedUpTo = Math.max(this.#unlistedUpTo, slotOfKey(key));
    this.#damagedUpTo = Math.max(this.#damagedUpTo, this.#unlistedUpTo);
  }

  /** Checks that the oldest remaining chain record links to the checksum in the trim floor. */
  #checkEnd({ previous }: ChainRecord): void {
    if (this.#floor.slot === 0 || previous.equals(this.#floor.checksum)) return;
    throw new BrokenChainError('the first chain record does not follow the trim floor');
  }

  #checkFollows(record: ChainRecord, checksum: Buffer): void {
    this.#checkSequence(record.sequence);
    const { previous, sequence } = this.#follower ?? {};
    if (previous === undefined || previous.equals(checksum)) return;
    throw new BrokenChainError(`chain record ${sequence} does not follow the one before`);
  }

  #checkSequence(sequence: number): void {
    if (this.#follower === undefined || sequence === this.#follower.sequence - 1) return;
    this.#throwMissing(sequence + 1);
  }

  #throwMissing(first: number): never {
    const last = (this.#follower?.sequence ?? 1) - 1;
    const missing = first === last ? ` ${first} is` : `s ${first} to ${last} are`;
    throw new BrokenChainError(`chain record${missing} missing`);
  }

  #takeApplied(epoch: Epoch, slot: Slot, key: Uint8Array, value: Uint8Array): void {
    const proposal = caught(() => decodeAccepted(this.#seal, key, value));
    if (!(proposal instanceof StorageError)) return this.#takeProposal(proposal);
    if (!(proposal instanceof DamagedRecordError)) throw proposal;
    this.#promised.note(epoch, this.#expected.foundUnread(epoch, slot));
    this.#damagedUpTo = Math.max(this.#damagedUpTo, slot);
  }

  /** Checks off a vote without reading it: in an intact database, it matches its chain record. */
  #noteUnread(epoch: Epoch, slot: Slot): void {
    if (!this.#expected.has(epoch, slot)) return;
    this.#promised.note(epoch, this.#expected.foundUnread(epoch, slot));
  }

  #takeProposal(proposal: EpochProposal): void {
    const { epoch, slot, ballot } = proposal;
    this.#expected.found(epoch, slot, ballot);
    this.#promised.note(epoch, ballot);
    if (slot > this.#from) this.#proposals.push(proposal);
  }

  /** Runs the final checks once the backward scan has ended. */
  #finish(): undefined {
    this.#proposals.reverse();
    const first = this.#floor.sequence + 1;
    if (this.#follower !== undefined && this.#isWalking) this.#throwMissing(first);
    if (this.#last === undefined) this.#checkFloor(0);
    for (let epoch = this.#firstEpoch; epoch <= this.#epoch; epoch += 1) this.#readPromise(epoch);
    this.#expected.checkAllFound();
  }

  /** Checks that the trim floor matches the copy in the last chain record. */
  #checkFloor(stored: Slot): void {
    const { slot } = this.#floor;
    if (stored === slot) return;
    throw new BrokenChainError(
      `its trim floor is slot ${slot}, but its last chain record says ${stored}`,
    );
  }

  #readPromise(epoch: Epoch): void {
    const key = promiseKey(epoch);
    const value = this.#database.get(key);
    const promised = value === undefined ? undefined : decodePromise(this.#seal, key, value);
    if (this.#last === undefined && promised !== undefined) {
      throw new BrokenChainError('there is a promise, but no chain record');
    }
    this.#expected.found(epoch, PROMISE_SLOT, promised);
    this.#promised.note(epoch, promised);
  }
}

function throwIt(error: Error): never {
  throw error;
}

/** The highest ballot in the log for each epoch, promised or accepted. */
class Promises {
  readonly #promised = new Map<Epoch, Ballot>();

  /** Raises the epoch's highest ballot. Ignores `undefined`. */
  note(epoch: Epoch, ballot: Ballot | undefined): void {
    if (ballot !== undefined && isHigher(ballot, this.in(epoch))) this.#promised.set(epoch, ballot);
  }

  in(epoch: Epoch): Ballot {
    return this.#promised.get(epoch) ?? ZERO_BALLOT;
  }

  /** The highest ballot round in any epoch. */
  get highestRound(): number {
    return Math.max(0, ...[...this.#promised.values()].map(({ round }) => round));
  }
}
