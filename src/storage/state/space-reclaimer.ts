/** How a replica makes its state give back disk space and memory. Nothing here is replicated. */
import type { KeyRange } from '../../kv/key-range.ts';

/** The disk of the data directory, as it was last measured. */
export interface DiskCapacity {
  /** Free bytes, as `df` reports them. */
  readonly freeBytes: number;
  /** How much can be written before the disk is about to count as full. */
  readonly spareBytes: number;
}

export const UNLIMITED_DISK: DiskCapacity = { freeBytes: Infinity, spareBytes: Infinity };

/** What a state gives up while its disk is short of space. */
export interface DiskShortage {
  /** Shortened history retention, applied only if it frees space. */
  readonly historyMs: number;
  /** Whether even segments with little garbage are worth cleaning. */
  readonly isSevere: boolean;
}

export type HistoryCutCause = 'disk' | 'memory' | 'defragment';

/** History that is discarded although it is within its limits. */
export interface HistoryCut {
  readonly cause: HistoryCutCause;
  readonly oldestRevision: number;
}

export type DefragmentDone = (outcome: 'done' | 'diskFull' | 'stopped') => void;

export interface SpaceReclaimer {
  /** Maintenance reads `disk` before each step. Without this call it assumes an unlimited disk. */
  watchDisk(disk: DiskCapacity): void;
  /**
   * Shortens history retention to `historyMs` (at most `COMPACTED_MS`) while the index has
   * tombstones, which take memory until they leave the history. `undefined` lifts the limit.
   */
  limitHistoryForMemory(historyMs: number | undefined): void;
  /**
   * Drives reclamation; call it several times a second with the local time. Cluster time would not
   * do: it stands still while no slot is applied, as when writes are refused or there is no quorum.
   */
  tick(nowMs: number, shortage: DiskShortage | undefined): HistoryCut | undefined;
  /** Frees the garbage that the files hold now. The returned function ends the wait, not the work. */
  defragment(done: DefragmentDone): () => void;
  /** Estimates what deleting the range would append, from its first keys. */
  tombstoneBytes(range: KeyRange): number;
  /** Ends a pending defragmentation as `stopped`. `tick` must not be called afterwards. */
  stop(): void;
}
