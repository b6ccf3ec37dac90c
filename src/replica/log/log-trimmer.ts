/**
 * Periodically trims the log. The state must be durable beyond the trim point (I18), and no write
 * of a record up to that point may still be pending (I19).
 *
 * Trimming also removes damaged records. Once a damaged record's slot is durable in the state, the
 * log is trimmed past it, even if that removes more than usual. Lagging peers then get a snapshot.
 */
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { TrimRequest, LogMargins } from '../../storage/log/trim-floor-keeper.ts';
import type { FloorFound, TrimFloor } from '../../storage/log/trim-floor.ts';
import { assertTrimmable } from '../invariants.ts';
import type { Loop } from '../loop.ts';
import { LogHolds } from './log-holds.ts';
import type { DiskSpace, ReplicaEvent } from '../ports.ts';

const NO_MARGINS: LogMargins = { slots: 0, bytes: 0, ageMs: 0, chainBytes: 0, heldBytes: 0 };
/** Fraction of the usual log size kept when disk space is low. Deleting keys frees no log space. */
const SHORT_DISK_SHARE = 1 / 4;

export interface LogTrimmerOptions {
  readonly loop: Loop;
  readonly log: {
    findFloor(request: TrimRequest, done: FloorFound): void;
    trim(floor: TrimFloor): void;
    readonly floor: Slot;
  };
  readonly store: { readonly durablyApplied: number; readonly base: number };
  readonly limits: {
    readonly trimMs: number;
    readonly logMargins: LogMargins;
    readonly snapshots: { readonly idleMs: number };
  };
  readonly diskSpace: Pick<DiskSpace, 'level'>;
  readonly spaceRecovery: { readonly isDiskShort: boolean };
  /** The highest applied slot whose record is damaged; 0 if there is none. */
  readonly recovered: { readonly damagedUpTo: Slot };
  readonly observe: (event: ReplicaEvent) => void;
}

export class LogTrimmer {
  readonly #options: LogTrimmerOptions;
  readonly #holds: LogHolds;
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  #isLooking = false;
  /** The log must be trimmed up to this slot to drop damaged records; 0 if there are none. */
  #damagedUpTo: Slot = 0;
  #isHeld = false;

  constructor(options: LogTrimmerOptions) {
    this.#options = options;
    this.#holds = new LogHolds(options.limits.snapshots.idleMs);
    this.cutDamaged(options.recovered.damagedUpTo);
  }

  /** Schedules trimming the log past an applied slot whose record is damaged. */
  cutDamaged(slot: Slot): void {
    if (slot <= this.#damagedUpTo) return;
    this.#damagedUpTo = slot;
    this.#options.observe({ type: 'cutDamaged', slot });
  }

  /** Whether a damaged record can be trimmed only after the next flush. */
  get awaitsFlush(): boolean {
    return this.#damagedUpTo > this.#options.store.durablyApplied;
  }

  /** Retains the log above `slot` for a peer that is fetching a snapshot at that slot. */
  hold(to: ReplicaId, slot: Slot, nowMs: number): void {
    this.#holds.sent(this.#options.loop.core, to, slot, nowMs);
  }

  /** Trims the log if a check is due. Call it only within a turn of the replica loop. */
  tick(nowMs: number): void {
    const { limits, log, loop, store } = this.#options;
    if (this.#isLooking || nowMs - this.#lookedAtMs < limits.trimMs) return;
    this.#lookedAtMs = nowMs;
    this.#isLooking = true;
    const upTo = loop.commit.settledUpTo(store.durablyApplied);
    const margins = this.#damagedUpTo > log.floor ? NO_MARGINS : this.#margins();
    const heldFrom = this.#heldFrom(nowMs);
    log.findFloor({ margins, heldFrom, upTo, base: store.base }, (error, floor) => {
      if (error !== undefined) loop.fail(error);
      else if (floor === undefined) this.#isLooking = false;
      else loop.post(() => this.#trim(floor));
    });
  }

  #margins(): LogMargins {
    const { limits, spaceRecovery } = this.#options;
    if (!spaceRecovery.isDiskShort) return limits.logMargins;
    return { ...limits.logMargins, bytes: Math.ceil(SHORT_DISK_SHARE * limits.logMargins.bytes) };
  }

  /** The log above this slot is kept for peers. Infinite if none needs it or disk space is low. */
  #heldFrom(nowMs: number): Slot {
    const { diskSpace, loop, observe } = this.#options;
    const lowest = this.#holds.lowest(loop.core, nowMs);
    const slot = diskSpace.level === 'ok' ? lowest : undefined;
    const isHeld = slot !== undefined;
    if (isHeld !== this.#isHeld) observe(isHeld ? { type: 'logHeld', slot } : { type: 'logLetGo' });
    this.#isHeld = isHeld;
    return slot ?? Number.POSITIVE_INFINITY;
  }

  /** Trims the log up to `floor`, unless one of those slots has a pending write. */
  #trim(floor: TrimFloor): void {
    const { log, loop, store } = this.#options;
    // Allow the next search for a trim point only now, since it starts where this trim ends.
    this.#isLooking = false;
    if (loop.commit.settledUpTo(floor.slot) < floor.slot) return;
    assertTrimmable(floor.slot, store);
    log.trim(floor);
    loop.input({ type: 'trimmed', upTo: floor.slot });
  }
}
