/**
 * Trims the log. It finds the highest slot at which the log may be cut, writes that trim floor with
 * the next batch, and deletes the slots below once the batch is durable.
 */
import { assert } from '../../runtime/assert.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import type { Database, DatabaseWrite } from '../database/database.ts';
import { epochOfKey, type LogSeal, slotKey, slotOfKey } from './log-records.ts';
import { encodeFloor, findFloor, type FloorFound, floorKey, type TrimFloor } from './trim-floor.ts';

/**
 * Hysteresis: the log is trimmed only once it exceeds its retention limits by this fraction, so
 * that the trim floor does not move for every slot.
 */
const SLACK = 0.25;

export interface TrimRequest {
  readonly margins: LogMargins;
  /** Slots above this one are needed by a peer. Infinity if no peer needs any. */
  readonly heldFrom: Slot;
  /**
   * Upper bound for trimming: slots up to this one are durably applied, and have no log writes in
   * flight.
   */
  readonly upTo: Slot;
  /** Slot of the last snapshot installed from a peer, or 0. Earlier slots are not needed. */
  readonly base: Slot;
}

/** The part of an epoch in which the log may be trimmed. */
export interface TrimRange {
  readonly epoch: Epoch;
  readonly upTo: Slot;
}

/** The log's current extent: its trimmable ranges, bytes written and latest timestamp. */
export interface LogExtent {
  /** The trimmable range of each epoch, latest epoch first. */
  readonly pieces: readonly TrimRange[];
  readonly totalBytes: number;
  readonly timeMs: number;
}

export class TrimFloorKeeper {
  readonly #database: Database;
  readonly #seal: LogSeal;
  readonly #sweeper: LogSweeper;
  #floor: TrimFloor;
  /** The trim floor to write with the next batch. */
  #next: TrimFloor | undefined;
  /** The trim floor being written with the current batch. */
  #underWay: TrimFloor | undefined;
  /** Inputs of the last search that found no trim point. */
  #inVain: string | undefined;

  constructor(
    parts: { readonly database: Database; readonly seal: LogSeal; readonly sweeper: LogSweeper },
    floor: TrimFloor,
  ) {
    this.#database = parts.database;
    this.#seal = parts.seal;
    this.#sweeper = parts.sweeper;
    this.#floor = floor;
    this.#sweeper.sweep(floor);
  }

  /** The durable trim floor. */
  get slot(): Slot {
    return this.#floor.slot;
  }

  /** How much was written to the log up to the durable trim floor. */
  get totalBytes(): number {
    return this.#floor.totalBytes;
  }

  /** Finds the highest allowed trim floor, unless it is too close to the current one. */
  find(request: TrimRequest & LogExtent, done: FloorFound): void {
    if (this.#next !== undefined || !canTrimAt(this.#floor, request, SLACK)) return done(undefined);
    // Do not repeat a failed search for a trim point: slow disk reads would delay an election.
    const search = JSON.stringify([this.#floor, request]);
    if (search === this.#inVain) return done(undefined);
    this.#findIn(request.pieces, request, (error, floor) => {
      if (error === undefined && floor === undefined) this.#inVain = search;
      done(error, floor);
    });
  }

  /**
   * Searches for a trim point, latest epoch first, since trimming it also drops all earlier ones.
   */
  #findIn(pieces: readonly TrimRange[], request: TrimRequest & LogExtent, done: FloorFound): void {
    const [piece, ...earlier] = pieces;
    if (piece === undefined || piece.epoch < this.#floor.epoch) return done(undefined);
    const { epoch } = piece;
    const search = {
      database: this.#database,
      seal: this.#seal,
      epoch,
      above: this.slot,
      upTo: Math.min(request.upTo, piece.upTo),
      isAllowed: (place: TrimFloor): boolean => canTrimAt(place, request, 0),
    };
    findFloor(search, (error, floor) => {
      if (error !== undefined || floor !== undefined) done(error, floor);
      else this.#findIn(earlier, request, done);
    });
  }

  /** Calls `run` once no trimmed slots are being deleted. */
  whenSwept(run: () => void): void {
    this.#sweeper.whenIdle(run);
  }

  raise(floor: TrimFloor): void {
    assert(floor.slot > this.#floor.slot, 'a trim floor only rises');
    this.#next = floor;
  }

  /** Adds any pending trim floor to a batch. Returns the floor in effect after that batch. */
  addFloorTo(writes: DatabaseWrite[]): TrimFloor {
    this.#underWay = this.#next;
    if (this.#next === undefined) return this.#floor;
    const key = floorKey();
    writes.push({ key, value: encodeFloor(this.#seal, key, this.#next) });
    return this.#next;
  }

  /** Call when a batch is durable. Adopts the floor it wrote, if any, and starts deleting. */
  durable(): void {
    if (this.#underWay === undefined) return;
    this.#floor = this.#underWay;
    this.#next = undefined;
    this.#sweeper.sweep(this.#floor);
  }
}

/**
 * Retention limits for the log, which is kept for lagging peers. A slot that exceeds any of them
 * may be deleted, provided that it is durably applied.
 */
export interface LogMargins {
  /** Number of slots to keep below the last durably applied one. */
  readonly slots: number;
  /** Maximum bytes to keep, counted from the end of the log. */
  readonly bytes: number;
  /** Maximum age compared to the newest command, in cluster time. */
  readonly ageMs: number;
  /** Minimum bytes of log to keep for verifying the hash chain. Overrides the other limits. */
  readonly chainBytes: number;
  /**
   * Maximum bytes of log to retain for a peer that is downloading a snapshot. Overrides the other
   * retention limits.
   */
  readonly heldBytes: number;
}

const MIB = 1024 * 1024;

export const DEFAULT_LOG_MARGINS: LogMargins = {
  slots: 100_000,
  bytes: 256 * MIB,
  ageMs: 3_600_000,
  chainBytes: 64 * MIB,
  heldBytes: 4096 * MIB,
};

/**
 * Whether the log may be trimmed at this point. If so, it may also be trimmed at any lower one.
 * `slack` raises the retention limits: 0.25 means by a quarter.
 */
function canTrimAt(
  place: TrimFloor,
  log: {
    readonly margins: LogMargins;
    /** Slots above this one are needed by a peer. Infinity if no peer needs any. */
    readonly heldFrom: Slot;
    readonly upTo: Slot;
    readonly base: Slot;
    readonly totalBytes: number;
    readonly timeMs: number;
  },
  slack: number,
): boolean {
  const { base, heldFrom, margins, timeMs, totalBytes, upTo } = log;
  const bytes = totalBytes - place.totalBytes;
  if (bytes < wider(margins.chainBytes, slack)) return false;
  if (place.slot > heldFrom && bytes < margins.heldBytes) return false;
  return (
    place.slot < base ||
    upTo - place.slot >= wider(margins.slots, slack) ||
    bytes >= wider(margins.bytes, slack) ||
    timeMs - place.timeMs > wider(margins.ageMs, slack)
  );
}

function wider(margin: number, slack: number): number {
  return margin + Math.ceil(margin * slack);
}

/** Number of trimmed slots deleted per database operation. */
const PIECE_SLOTS = 256;

/** A position in the log, used as an inclusive upper bound for deletion. */
interface LogPosition {
  readonly epoch: Epoch;
  readonly slot: Slot;
}

const NOTHING: LogPosition = { epoch: 0, slot: -1 };

export interface SweeperOptions {
  readonly database: Database;
  /** Called on a database error, after which the database must not be used. */
  readonly onFailed: (error: Error) => void;
}

/**
 * Deletes the slots up to the trim floor in the background, in small batches. The floor must be
 * durable first. A crash may leave some of them or bring some back, so a restarted replica begins
 * at the first key that exists. Earlier epochs are deleted completely (trim-floor.ts).
 */
export class LogSweeper {
  readonly #options: SweeperOptions;
  #sweptUpTo = NOTHING;
  #reclaimedUpTo = NOTHING;
  #floor = NOTHING;
  #isSweeping = false;
  readonly #onIdle: (() => void)[] = [];

  constructor(options: SweeperOptions) {
    this.#options = options;
  }

  /**
   * Starts deleting the slots up to the trim floor in the background. They must no longer be read
   * or written. Does nothing if the floor is at slot 0.
   */
  sweep(floor: LogPosition): void {
    if (floor.slot === 0) return;
    if (isBefore(this.#floor, floor)) this.#floor = floor;
    if (!this.#isSweeping) this.#next();
  }

  whenIdle(run: () => void): void {
    if (this.#isSweeping) this.#onIdle.push(run);
    else run();
  }

  #next(): void {
    this.#isSweeping = isBefore(this.#sweptUpTo, this.#floor);
    if (!this.#isSweeping) return this.#reclaim();
    const { database, onFailed } = this.#options;
    const upTo = this.#floor;
    const first = { gte: keyAfter(this.#sweptUpTo), lt: keyAfter(upTo), limit: 1 };
    database.scan(first, (error, [entry]) => {
      if (error !== undefined) return onFailed(error);
      if (entry !== undefined) return this.#clearFrom(entry[0], upTo);
      this.#sweptUpTo = upTo;
      this.#next();
    });
  }

  /** Frees the disk space of everything that was deleted. */
  #reclaim(): void {
    if (!isBefore(this.#reclaimedUpTo, this.#sweptUpTo)) {
      for (const run of this.#onIdle.splice(0)) run();
      return;
    }
    const { database, onFailed } = this.#options;
    const range = { gte: keyAfter(this.#reclaimedUpTo), lt: keyAfter(this.#sweptUpTo) };
    this.#reclaimedUpTo = this.#sweptUpTo;
    this.#isSweeping = true;
    database.reclaim(range, (error) => {
      if (error !== undefined) return onFailed(error);
      this.#next();
    });
  }

  #clearFrom(key: Uint8Array, upTo: LogPosition): void {
    const { database, onFailed } = this.#options;
    const epoch = epochOfKey(key);
    const slot = slotOfKey(key);
    const piece = { epoch, slot: slot + PIECE_SLOTS - 1 };
    const last = isBefore(piece, upTo) ? piece : upTo;
    database.clear({ gte: slotKey(epoch, slot), lt: keyAfter(last) }, (error) => {
      if (error !== undefined) return onFailed(error);
      this.#sweptUpTo = last;
      this.#next();
    });
  }
}

function keyAfter({ epoch, slot }: LogPosition): Buffer {
  return slotKey(epoch, slot + 1);
}

function isBefore(a: LogPosition, b: LogPosition): boolean {
  return a.epoch < b.epoch || (a.epoch === b.epoch && a.slot < b.slot);
}
