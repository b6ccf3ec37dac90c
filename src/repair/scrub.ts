/**
 * Schedules and throttles the scrub, which reads and verifies the whole state on disk.
 *
 * A scrub runs at each start, and the replica waits for it if it is quick. If the state is too
 * large to verify in time, the replica starts serving after a short sample. The scrub then repeats,
 * because ordinary reads do not detect a lost record. It runs at most 1 % of the time, unless that
 * would need a pause longer than the maximum.
 */
import type { Clock, Scheduler } from '../runtime/clock.ts';
import { DamagedStateError } from '../storage/database/storage-error.ts';
import type { WatchScan } from '../storage/database/scans.ts';
import type { ScrubPass, ScrubPiece, State } from '../storage/state/state.ts';
import { runOrFail } from '../runtime/errors.ts';

/** The pause between scrub passes, as a multiple of the last pass's duration. */
const PAUSE_SHARE = 99;

/** Limits for the scrub, which reads the whole state on disk to find damaged or missing records. */
export interface ScrubLimits {
  /** At start, the replica waits at most this long for the scrub before it serves requests. */
  readonly waitMs: number;
  /** The pause between two scrubs is 99 times the duration of the last one, within these bounds. */
  readonly minPauseMs: number;
  readonly maxPauseMs: number;
  /** Bytes that the scrub reads per tick, on average, while the replica serves requests. */
  readonly pieceBytes: number;
}

export interface ScrubOptions {
  readonly store: Pick<State, 'openScrub'>;
  /** Size of the state on the disk; `undefined` if it is not known. */
  readonly stateBytes?: number | undefined;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly tickMs: number;
  readonly limits: ScrubLimits;
  readonly watchDisk: WatchScan;
  /** Called once, when the replica may start serving the state. */
  readonly onServable: () => void;
  /** Called after each pass that has found no damage. */
  readonly onWhole: () => void;
  /** Called once if the scrub finds damage, which ends it. */
  readonly onDamaged: (error: DamagedStateError) => void;
  readonly onFatal: (error: Error) => void;
}

export interface ScrubSurroundings extends Pick<ScrubOptions, 'clock' | 'scheduler' | 'onFatal'> {
  readonly directory: Pick<ScrubOptions, 'stateBytes'>;
  readonly limits: { readonly scrub: ScrubLimits; readonly tickMs: number };
  /** Called each time the whole state on the disk has been checked without finding damage. */
  readonly onStateRead?: () => void;
}

/** Starts a scrub whose callbacks exit the process if they throw. */
export function startScrub(
  options: ScrubSurroundings,
  store: State,
  handlers: Pick<ScrubOptions, 'onServable' | 'onDamaged' | 'onFatal' | 'watchDisk'>,
  limits = options.limits.scrub,
): Scrub {
  return new Scrub({
    store,
    stateBytes: options.directory.stateBytes,
    limits,
    clock: options.clock,
    scheduler: options.scheduler,
    tickMs: options.limits.tickMs,
    watchDisk: handlers.watchDisk,
    onWhole: () => runOrFail(options, () => options.onStateRead?.()),
    onServable: () => runOrFail(options, () => handlers.onServable()),
    onDamaged: (error) => runOrFail(options, () => handlers.onDamaged(error)),
    onFatal: handlers.onFatal,
  });
}

interface Pass {
  readonly scrub: ScrubPass;
  readonly beganAtMs: number;
  /** Bytes of records read so far in this scrub pass. */
  bytes: number;
  /** Once it has read this many, a serving replica pauses until the next timer. */
  pauseAtBytes: number;
}

/** The scrub takes the pieces of this many ticks at once, because waking up costs more than verifying. */
export const TICKS_AT_ONCE = 16;
/** The fraction of the startup wait that must pass before the scrub's throughput is estimated. */
const SAMPLE_SHARE = 0.1;

export class Scrub {
  readonly #options: ScrubOptions;
  #stopTicks: () => void;
  readonly #servableAtMs: number;
  #pass: Pass | undefined;
  #nextAtMs = 0;
  #isReading = false;
  #isServable = false;
  #isOver = false;

  constructor(options: ScrubOptions) {
    const { clock, limits, scheduler, tickMs } = options;
    this.#options = options;
    this.#servableAtMs = clock.nowMs() + limits.waitMs;
    this.#stopTicks = scheduler.every(tickMs, () => this.#tick());
    this.#begin();
  }

  #tickEvery(intervalMs: number): void {
    if (this.#isOver) return;
    this.#stopTicks();
    this.#stopTicks = this.#options.scheduler.every(intervalMs, () => this.#tick());
  }

  close(): void {
    this.#isOver = true;
    this.#stopTicks();
    if (!this.#isReading) this.#closePass();
  }

  #tick(): void {
    if (this.#isOver) return;
    const nowMs = this.#options.clock.nowMs();
    if (nowMs >= this.#servableAtMs) this.#serve();
    if (this.#isReading || this.#isOver) return;
    if (this.#pass !== undefined) this.#resume(this.#pass);
    else if (nowMs < this.#nextAtMs) this.#tickEvery(Math.ceil(this.#nextAtMs - nowMs));
    else {
      this.#tickEvery(TICKS_AT_ONCE * this.#options.tickMs);
      this.#begin();
    }
  }

  #begin(): void {
    const scrub = passOf(this.#options);
    if (scrub instanceof DamagedStateError) return this.#damaged(scrub);
    if (scrub === undefined) return this.#end();
    const beganAtMs = this.#options.clock.nowMs();
    this.#pass = { scrub, beganAtMs, bytes: 0, pauseAtBytes: 0 };
    this.#resume(this.#pass);
  }

  #resume(pass: Pass): void {
    pass.pauseAtBytes = pass.bytes + TICKS_AT_ONCE * this.#options.limits.pieceBytes;
    this.#read(pass);
  }

  #read(pass: Pass): void {
    const { limits, onFatal } = this.#options;
    this.#isReading = true;
    pass.scrub.read(TICKS_AT_ONCE * limits.pieceBytes, (error, piece) => {
      this.#isReading = false;
      if (this.#isOver) return this.#closePass();
      if (error instanceof DamagedStateError) return this.#damaged(error);
      if (error !== undefined) return onFatal(error);
      this.#continue(pass, piece);
    });
  }

  #continue(pass: Pass, { bytes, isLast }: ScrubPiece): void {
    if (isLast) return this.#end();
    pass.bytes += bytes;
    // Scrub at full speed until the replica serves requests, since nothing competes with it.
    if (!this.#isServable) this.#resume(pass);
    else if (pass.pauseAtBytes - pass.bytes >= bytes) this.#read(pass);
    if (this.#isTooLarge(pass)) this.#serve();
  }

  /** Whether the state is too large for this scrub pass to finish within the startup wait. */
  #isTooLarge({ beganAtMs, bytes }: Pass): boolean {
    const { clock, limits, stateBytes = 0 } = this.#options;
    const tookMs = clock.nowMs() - beganAtMs;
    return tookMs >= SAMPLE_SHARE * limits.waitMs && tookMs * stateBytes > limits.waitMs * bytes;
  }

  #end(): void {
    const { clock, limits, onWhole } = this.#options;
    const nowMs = clock.nowMs();
    const tookMs = nowMs - (this.#pass?.beganAtMs ?? nowMs);
    this.#closePass();
    onWhole();
    const pauseMs = Math.max(limits.minPauseMs, PAUSE_SHARE * tookMs);
    this.#nextAtMs = nowMs + Math.min(limits.maxPauseMs, pauseMs);
    this.#serve();
  }

  #serve(): void {
    if (this.#isServable) return;
    this.#isServable = true;
    if (this.#pass !== undefined) this.#tickEvery(TICKS_AT_ONCE * this.#options.tickMs);
    this.#options.onServable();
  }

  #damaged(error: DamagedStateError): void {
    this.close();
    this.#options.onDamaged(error);
  }

  #closePass(): void {
    this.#pass?.scrub.close();
    this.#pass = undefined;
  }
}

/** Opens a scrub pass, if there is a state. Returns an error if its metadata is damaged. */
function passOf({ store, watchDisk }: ScrubOptions): ScrubPass | DamagedStateError | undefined {
  try {
    return store.openScrub(watchDisk);
  } catch (error) {
    if (error instanceof DamagedStateError) return error;
    throw error;
  }
}
