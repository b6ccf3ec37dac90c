/** A key's index entry, with enough metadata to overwrite or delete it without a disk read. */
import type { Lifetime } from '../../../kv/lifetime.ts';

export const MAX_JUMPS = 8;

/** Points to an older record of the same key, so that an old revision is found in few reads. */
export interface Jump {
  readonly offset: number;
  readonly length: number;
  readonly revision: number;
  readonly level: number;
}

/** A key's entry in the index. All numbers but the digest are integers from 0 to 2^53 - 1. */
export interface IndexEntry {
  /** Offset of the key's latest record. */
  readonly offset: number;
  /** Length of the record in bytes. At least `valueBytes`. */
  readonly length: number;
  readonly valueBytes: number;
  readonly revision: number;
  readonly createRevision: number;
  readonly version: number;
  /** The record's 64-bit digest, split into two signed 32-bit integers. */
  readonly digestLow: number;
  readonly digestHigh: number;
  /** Whether this entry is a tombstone, in which case `revision` is that of the deletion. */
  readonly isDeleted: boolean;
  readonly isReborn: boolean;
  readonly lifetime: Lifetime | undefined;
  /** Skip links to older records, at most `MAX_JUMPS`. Most keys have none. */
  readonly jumps: readonly Jump[];
}
