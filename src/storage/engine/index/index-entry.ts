/** What the index knows about a key: enough to overwrite or delete it without reading its record. */
import type { Lifetime } from '../../../kv/lifetime.ts';

export const MAX_JUMPS = 8;

/** Points to an older record of the same key, so that an old revision is found in few reads. */
export interface Jump {
  readonly offset: number;
  readonly length: number;
  readonly revision: number;
  readonly level: number;
}

/** All numbers but the digest are whole, from 0 to 2^53 - 1. */
export interface IndexEntry {
  /** Where the key's latest record is. */
  readonly offset: number;
  /** Of the record. At least `valueBytes`. */
  readonly length: number;
  readonly valueBytes: number;
  readonly revision: number;
  readonly createRevision: number;
  readonly version: number;
  /** The halves of the record's digest, as signed numbers of 32 bits. */
  readonly digestLow: number;
  readonly digestHigh: number;
  /** A tombstone: `revision` deleted the key. */
  readonly isDeleted: boolean;
  readonly isReborn: boolean;
  readonly lifetime: Lifetime | undefined;
  /** At most `MAX_JUMPS`. Most keys have none. */
  readonly jumps: readonly Jump[];
}
