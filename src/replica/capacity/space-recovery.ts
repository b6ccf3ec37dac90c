/**
 * Reclaims disk space from the state and the log before writes have to be refused
 * (disk-pressure.ts), and reports to the operator when history is dropped to do so.
 */
import type { DiskShortage, HistoryCutCause } from '../../storage/state/space-reclaimer.ts';
import { COMPACTED_MS } from '../../storage/state/state-options.ts';
import type { State } from '../../storage/state/state.ts';
import type { DiskSpace, ReplicaEvent } from '../ports.ts';

/**
 * How long reclaiming continues after free disk space has recovered. Otherwise it would stop just
 * above the watermark, with most of the deleted data still on disk.
 */
const HYSTERESIS_MS = 60_000;
/** History retention when free disk space is below half of the required headroom. */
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
    options.store.reclaimer.watchDisk(options.diskSpace);
  }

  get isDiskShort(): boolean {
    return this.#shortage !== undefined;
  }

  /** Reclaims disk space if it is low. Called once per status interval. */
  tick(nowMs: number): void {
    const { observe, store } = this.#options;
    this.#shortage = this.#measure(nowMs);
    const cut = store.reclaimer.tick(nowMs, this.#shortage);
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
