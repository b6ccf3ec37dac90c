/**
 * Reads the votes that remain in the log of a replica that no longer runs. Each record is verified
 * by itself, so even a log that lost records shows that this replica once accepted this command in
 * this slot and ballot. A missing record proves nothing, since it may have been lost.
 */
import { type Ballot, isHigher, ZERO_BALLOT } from '../../paxos/ballot.ts';
import { type Command, commandBytes, type Slot } from '../../paxos/command.ts';
import type { Epoch, Membership } from '../../paxos/membership.ts';
import { decodeChainRecord } from './chain-record.ts';
import type { Database, Entry } from '../database/database.ts';
import {
  decodeAccepted,
  decodePromise,
  digestOfAccepted,
  isChainKey,
  type LogIdentity,
  LogSeal,
  promiseKey,
  MAX_EPOCH,
  slotKey,
  slotOfKey,
} from './log-records.ts';
import { scanRange } from '../database/scans.ts';
import { DamagedRecordError, StorageError } from '../database/storage-error.ts';

/** A vote without its command: a log may hold more commands than fit into memory. */
export interface Vote {
  readonly epoch: Epoch;
  readonly slot: Slot;
  readonly ballot: Ballot;
  /** SHA-256 of the command, for comparing commands byte for byte. */
  readonly digest: string;
  readonly type: Command['type'];
  readonly bytes: number;
  /** The new membership, if the vote is for a stop (reconfiguration) command. */
  readonly membership: Membership | undefined;
}

export interface LogEvidence {
  readonly votes: readonly Vote[];
  /** All slots up to this one are chosen, as recorded with the log's last readable batch. */
  readonly chosenUpTo: Slot;
  /** The highest slot with any record, even below the queried range. 0 if there is none. */
  readonly highestSlot: Slot;
  /** The latest epoch with any record. */
  readonly epoch: Epoch;
  /** The ballot promised in the latest epoch. */
  readonly promised: Ballot;
  /** Why the log could not be read completely, or `undefined`. */
  readonly problem: string | undefined;
}

export interface EvidenceQuery {
  /** Exclusive lower bound on the slots whose votes are returned. */
  readonly above: Slot;
  readonly maxVotes: number;
}

const MAX_SLOT = Number.MAX_SAFE_INTEGER;

/** Reads a log's votes, tolerating damage. Fails with a `StorageError` beyond `maxVotes`. */
export function readLogEvidence(
  database: Database,
  identity: LogIdentity,
  query: EvidenceQuery,
  done: (error: Error | undefined, evidence?: LogEvidence) => void,
): void {
  const reader = new EvidenceReader(new LogSeal(identity), query);
  const range = { gte: slotKey(0, 0), lt: slotKey(MAX_EPOCH, MAX_SLOT) };
  const take = (entry: Entry): boolean => reader.take(entry);
  scanRange(database, range, take, (error) => {
    if (reader.isTooMuch) done(tooMuch(query.maxVotes));
    else done(undefined, reader.evidence(database, error));
  });
}

/** Reads the command of a vote. Throws a `StorageError` if it is missing or damaged. */
export function readVotedCommand(database: Database, identity: LogIdentity, vote: Vote): Command {
  const key = slotKey(vote.epoch, vote.slot);
  const value = database.get(key);
  if (value === undefined) throw new DamagedRecordError(`slot ${vote.slot}`, 'it is missing');
  return decodeAccepted(new LogSeal(identity), key, value).command;
}

class EvidenceReader {
  readonly #seal: LogSeal;
  readonly #query: EvidenceQuery;
  readonly #votes: Vote[] = [];
  #chosenUpTo: Slot = 0;
  #highestSlot: Slot = 0;
  #epoch: Epoch = 0;
  #promised = ZERO_BALLOT;
  #damaged = 0;
  #firstProblem = '';

  constructor(seal: LogSeal, query: EvidenceQuery) {
    this.#seal = seal;
    this.#query = query;
  }

  get isTooMuch(): boolean {
    return this.#votes.length > this.#query.maxVotes;
  }

  /** Processes one log record. Returns false once there are too many votes. */
  take(entry: Entry): boolean {
    this.#guard(() => this.#read(entry));
    return !this.isTooMuch;
  }

  evidence(database: Database, error: Error | undefined): LogEvidence {
    this.#guard(() => this.#readPromise(database));
    const damaged = this.#damaged === 0 ? undefined : this.#describeDamage();
    const problem =
      error === undefined ? damaged : `it cannot be read completely: ${error.message}`;
    const [chosenUpTo, epoch, promised] = [this.#chosenUpTo, this.#epoch, this.#promised];
    const highestSlot = this.#highestSlot;
    return { votes: this.#votes, chosenUpTo, highestSlot, epoch, promised, problem };
  }

  #describeDamage(): string {
    const records = this.#damaged === 1 ? '1 record is' : `${this.#damaged} records are`;
    return `${records} damaged: ${this.#firstProblem}`;
  }

  #read([key, value]: Entry): void {
    this.#highestSlot = Math.max(this.#highestSlot, slotOfKey(key));
    if (isChainKey(key)) {
      const { record } = decodeChainRecord(this.#seal, key, value);
      this.#chosenUpTo = Math.max(this.#chosenUpTo, record.chosenUpTo);
      for (const { epoch } of record.entries) this.#epoch = Math.max(this.#epoch, epoch);
      return;
    }
    if (slotOfKey(key) <= this.#query.above) return;
    const { epoch, slot, ballot, command } = decodeAccepted(this.#seal, key, value);
    this.#epoch = Math.max(this.#epoch, epoch);
    if (isHigher(ballot, this.#promised)) this.#promised = ballot;
    this.#votes.push({
      epoch,
      slot,
      ballot,
      digest: digestOfAccepted(value),
      type: command.type,
      bytes: commandBytes(command),
      membership: command.type === 'stop' ? command.membership : undefined,
    });
  }

  #readPromise(database: Database): void {
    const key = promiseKey(this.#epoch);
    const value = database.get(key);
    if (value !== undefined) this.#promised = decodePromise(this.#seal, key, value);
  }

  #guard(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (this.#damaged === 0) this.#firstProblem = error.message;
      this.#damaged += 1;
    }
  }
}

function tooMuch(maxVotes: number): StorageError {
  return new StorageError(
    `a log has more than ${maxVotes} slots above the best state, which is more than a recovery can handle`,
  );
}
