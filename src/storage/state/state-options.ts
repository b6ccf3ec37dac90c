/** The settings of a state, and their defaults. */
import { UNDO_HISTORY } from '../../config/undo-history.ts';

export interface StateOptions {
  /** Memory for cached items, not counting changes that are not flushed yet. */
  readonly cacheBytes?: number;
  /** Maximum age of the history, in cluster time. The other limits may discard it sooner. */
  readonly historyMs?: number;
  /** Maximum number of revisions kept. */
  readonly historyRevisions?: number;
  /** Maximum size of the superseded items kept. */
  readonly historyBytes?: number;
  /** A slot with more writes than this is applied in steps. */
  readonly joinedWrites?: number;
}

export function withDefaults(options: StateOptions): Required<StateOptions> {
  return {
    // The default cache holds 100,000 items of 256 bytes.
    cacheBytes: options.cacheBytes ?? 48 * 1024 * 1024,
    historyMs: options.historyMs ?? UNDO_HISTORY.timing.historyMs,
    historyRevisions: options.historyRevisions ?? UNDO_HISTORY.limits.historyRevisions,
    historyBytes: options.historyBytes ?? 1024 * 1024 * 1024,
    joinedWrites: options.joinedWrites ?? 1_000,
  };
}

/** History beyond any of these limits may be deleted. */
export interface HistoryLimits {
  /** Maximum age of the history, in cluster time. */
  readonly historyMs: number;
  readonly historyRevisions: number;
  /** Total size of superseded items. */
  readonly historyBytes: number;
}

/** Minimum age before a compacted change is deleted, so that open watches can still report it. */
export const COMPACTED_MS = 5_000;
/** A history up to this size is too small to be worth discarding just for disk space. */
export const SMALL_HISTORY_BYTES = 16 * 1024 * 1024;
