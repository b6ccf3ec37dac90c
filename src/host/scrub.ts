/**
 * Reads the whole state on the disk, and compares a sum of its records with the sum that was
 * written with them. This also reveals missing records, which no checksum of a single record could
 * show.
 *
 * A scrub runs at each start, and the replica waits for it if it does not take long. A larger state
 * is served after a moment, because its scrub could not end in time anyway. The scrub repeats for as
 * long as the replica runs, because ordinary reads do not notice when LevelDB has lost a record.
 * A small state takes at most one hundredth of the time. A state that takes longer than the longest
 * pause allows takes more.
 */
import type { ScrubLimits } from '../replica/limits.ts';
import type { Clock, Scheduler } from '../replica/ports.ts';
import type { Entry } from '../storage/database/database.ts';
import { DamagedStateError } from '../storage/database/storage-error.ts';
import type { WatchScan } from '../storage/database/scans.ts';
import { ContentSum } from '../storage/state/content-sum.ts';
import { parseMeta } from '../storage/state/state-meta.ts';
import { isCurrentItem, META_KEY } from '../storage/state/state-records.ts';
import type { SizeCount } from '../storage/state/state-size.ts';
import type { StateStore } from '../storage/state/state-store.ts';
import type { StateView } from '../storage/state/state-view.ts';
import { type HostOptions, runOrFail } from './host-options.ts';

/** The pause before the next pass is this many times as long as the last pass took. */
const PAUSE_SHARE = 99;

export interface ScrubOptions {
  readonly store: Pick<StateStore, 'openView' | 'beginCount'>;
  /** Size of the state on the disk; `undefined` if it is not known. */
  readonly stateBytes?: number | undefined;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly tickMs: number;
  readonly limits: ScrubLimits;
  readonly watchDisk: WatchScan;
  /** Called once: the state may be served now. */
  readonly onServable: () => void;
  /** Called after each pass that has found no damage. */
  readonly onWhole: () => void;
  /** Called once. The scrub has ended. */
  readonly onDamaged: (error: DamagedStateError) => void;
  readonly onFatal: (error: Error) => void;
}

/** Starts a scrub whose callbacks end the process if they throw. */
export function startScrub(
  options: HostOptions,
  store: StateStore,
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
  readonly view: StateView;
  readonly sum: ContentSum;
  /** The first pass also counts the keys. */
  readonly count: SizeCount | undefined;
  readonly beganAtMs: number;
  after: Uint8Array | undefined;
  /** Size of the records that were read. */
  bytes: number;
}

/** Until the replica serves requests, one read takes as much as this many pieces. */
const EARLY_PIECES = 16;
/** After this share of the wait, the speed of the disk and the processor is known. */
const SAMPLE_SHARE = 0.1;
/** How often to check, between two passes, whether the next one is due. */
const PAUSE_TICK_MS = 1_000;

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
    if (!this.#isReading) this.#closeView();
  }

  #tick(): void {
    if (this.#isOver) return;
    const nowMs = this.#options.clock.nowMs();
    if (nowMs >= this.#servableAtMs) this.#serve();
    if (this.#isReading || this.#isOver) return;
    if (this.#pass !== undefined) this.#read(this.#pass);
    else if (nowMs >= this.#nextAtMs) {
      this.#tickEvery(this.#options.tickMs);
      this.#begin();
    }
  }

  #begin(): void {
    const view = viewOf(this.#options);
    if (view instanceof DamagedStateError) return this.#damaged(view);
    if (view === undefined) return this.#end();
    const beganAtMs = this.#options.clock.nowMs();
    const count = this.#options.store.beginCount();
    this.#pass = { view, sum: new ContentSum(), count, beganAtMs, after: undefined, bytes: 0 };
    this.#read(this.#pass);
  }

  #read(pass: Pass): void {
    const { limits, onFatal } = this.#options;
    const maxBytes = (this.#isServable ? 1 : EARLY_PIECES) * limits.pieceBytes;
    this.#isReading = true;
    pass.view.read(pass.after, maxBytes, (error, { entries }) => {
      this.#isReading = false;
      if (this.#isOver) return this.#closeView();
      if (error instanceof DamagedStateError) return this.#damaged(error);
      if (error !== undefined) return onFatal(error);
      this.#check(pass, entries);
    });
  }

  #check(pass: Pass, entries: readonly Entry[]): void {
    const [key] = entries.at(-1) ?? [];
    const isLast = key !== undefined && META_KEY.equals(key);
    pass.after = key ?? pass.after;
    // Before the replica serves requests, nothing else needs the time. LevelDB's thread reads the
    // next piece while this one is added up.
    if (!this.#isServable && !isLast) this.#read(pass);
    const problem = problemIn(pass, entries);
    if (problem !== undefined) return this.#damaged(problem);
    if (isLast) this.#end();
    else if (this.#isTooLarge(pass)) this.#serve();
  }

  /** Whether the state is so large that this pass would outlast the wait. */
  #isTooLarge({ beganAtMs, bytes }: Pass): boolean {
    const { clock, limits, stateBytes = 0 } = this.#options;
    const tookMs = clock.nowMs() - beganAtMs;
    return tookMs >= SAMPLE_SHARE * limits.waitMs && tookMs * stateBytes > limits.waitMs * bytes;
  }

  #end(): void {
    const { clock, limits, onWhole } = this.#options;
    const nowMs = clock.nowMs();
    const tookMs = nowMs - (this.#pass?.beganAtMs ?? nowMs);
    this.#pass?.count?.end();
    this.#closeView();
    onWhole();
    const pauseMs = Math.max(limits.leastPauseMs, PAUSE_SHARE * tookMs);
    this.#nextAtMs = nowMs + Math.min(limits.mostPauseMs, pauseMs);
    this.#tickEvery(PAUSE_TICK_MS);
    this.#serve();
  }

  #serve(): void {
    if (this.#isServable) return;
    this.#isServable = true;
    this.#options.onServable();
  }

  #damaged(error: DamagedStateError): void {
    this.close();
    this.#options.onDamaged(error);
  }

  #closeView(): void {
    this.#pass?.view.close();
    this.#pass = undefined;
  }
}

/**
 * `undefined` if there is no state yet. Opening a view reads the meta record, which may be damaged.
 */
function viewOf({ store, watchDisk }: ScrubOptions): StateView | DamagedStateError | undefined {
  try {
    return store.openView(watchDisk);
  } catch (error) {
    if (error instanceof DamagedStateError) return error;
    throw error;
  }
}

/** The view has verified each record. What is left to check is that they are all there. */
function problemIn(pass: Pass, entries: readonly Entry[]): DamagedStateError | undefined {
  try {
    for (const [key, value] of entries) {
      if (META_KEY.equals(key)) return sumProblem(pass.sum, value);
      pass.bytes += key.length + value.length;
      if (!isCurrentItem(key)) continue;
      pass.sum.add(key, value);
      pass.count?.add(key, value);
    }
    if (entries.length > 0) return undefined;
    return new DamagedStateError("the state's meta record", 'it is missing');
  } catch (error) {
    if (error instanceof DamagedStateError) return error;
    throw error;
  }
}

function sumProblem(sum: ContentSum, stored: Uint8Array): DamagedStateError | undefined {
  const { contentSum } = parseMeta(stored).meta;
  if (contentSum === sum.hex) return undefined;
  return new DamagedStateError(
    'the state',
    'its records do not add up to the stored sum; some are missing or were changed',
  );
}
