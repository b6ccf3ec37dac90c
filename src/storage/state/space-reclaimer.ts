/** The interface for reclaiming a state's disk space and memory. Local to each replica. */
import type { KeyRange } from '../../kv/key-range.ts';

/** The latest free space measurement of the data directory's disk. */
export interface DiskCapacity {
  /** Free bytes, as `df` reports them. */
  readonly freeBytes: number;
  /** Bytes that can be written before free space nears the hard watermark. */
  readonly spareBytes: number;
}

export const UNLIMITED_DISK: DiskCapacity = { freeBytes: Infinity, spareBytes: Infinity };

/** How aggressively to reclaim space while the disk is low. */
export interface DiskShortage {
  /** Shortened history retention, applied only if it frees space. */
  readonly historyMs: number;
  /** Whether even segments with little garbage are worth cleaning. */
  readonly isSevere: boolean;
}

export type HistoryCutCause = 'disk' | 'memory';

/** Reports that history was discarded early, before reaching its retention limits. */
export interface HistoryCut {
  readonly cause: HistoryCutCause;
  readonly oldestRevision: number;
}

export type DefragmentDone = (outcome: 'done' | 'diskFull' | 'stopped') => void;

export interface SpaceReclaimer {
  /** Sets the disk capacity that maintenance checks before each step. The default is unlimited. */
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
  /** Starts a defragmentation. The returned function cancels the callback, but not the work. */
  defragment(done: DefragmentDone): () => void;
  readonly isDefragmenting: boolean;
  /** Estimates the tombstone bytes that deleting the range would write, by sampling its keys. */
  tombstoneBytes(range: KeyRange): number;
  /** Ends a pending defragmentation as `stopped`. `tick` must not be called afterwards. */
  stop(): void;
}
