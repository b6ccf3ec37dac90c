/**
 * Makes the state and the log give back disk space before writes must be refused
 * (disk-pressure.ts), and tells the operator when that costs history.
 */
import type { DiskShortage, HistoryCutCause } from '../storage/state/space-reclaimer.ts';
import { COMPACTED_MS } from '../storage/state/state-options.ts';
import type { State } from '../storage/state/state.ts';
import type { DiskSpace, ReplicaEvent } from './ports.ts';

/**
 * A shortage lasts this much longer than its cause. Otherwise cleaning would stop right above the
 * watermark, with most of what an operator has deleted still on the disk.
 */
const HYSTERESIS_MS = 60_000;
/** The history that is kept when less than half of the headroom is left. */
const MIN_HISTORY_MS = 1_000;
const REPORT_INTERVAL_MS = 60_000;

export interface SpaceRecoveryOptions {
  readonly store: Pick<State, 'reclaimer'>;
  readonly diskSpace: DiskSpace;
  readonly observe: (event: ReplicaEvent) => void;
}

export class SpaceRecovery {
  readonly #options: SpaceRecoveryOptions;
  readonly #reportedAtMs = new Map<HistoryCutCause, number>();
  #shortAtMs = Number.NEGATIVE_INFINITY;
  #severeAtMs = Number.NEGATIVE_INFINITY;
  #shortage: DiskShortage | undefined;

  constructor(options: SpaceRecoveryOptions) {
    this.#options = options;
    options.store.reclaimer?.watchDisk(options.diskSpace);
  }

  get isDiskShort(): boolean {
    return this.#shortage !== undefined;
  }

  /** Reclaims disk space if it is low. Called once per status interval. */
  tick(nowMs: number): void {
    const { diskSpace, observe, store } = this.#options;
    this.#shortage = this.#measure(nowMs);
    // A migration may have ended since the last tick.
    store.reclaimer?.watchDisk(diskSpace);
    const cut = store.reclaimer?.tick(nowMs, this.#shortage);
    if (cut === undefined) return;
    if (nowMs - (this.#reportedAtMs.get(cut.cause) ?? -Infinity) < REPORT_INTERVAL_MS) return;
    this.#reportedAtMs.set(cut.cause, nowMs);
    observe({ type: 'historyCut', ...cut });
  }

  #measure(nowMs: number): DiskShortage | undefined {
    const { headroomBytes, spareBytes } = this.#options.diskSpace;
    const isCritical = spareBytes < headroomBytes / 2;
    if (spareBytes < headroomBytes) this.#shortAtMs = nowMs;
    if (isCritical) this.#severeAtMs = nowMs;
    if (nowMs - this.#shortAtMs >= HYSTERESIS_MS) return undefined;
    return {
      historyMs: isCritical ? MIN_HISTORY_MS : COMPACTED_MS,
      isSevere: nowMs - this.#severeAtMs < HYSTERESIS_MS,
    };
  }
}
