/**
 * The state at one slot, as it was when the view was opened. Records are read in key order, and the
 * meta record comes last.
 */
import type { LeaseTimers } from '../../kv/leases/lease-timers.ts';
import type { Allocate } from '../../runtime/scratch.ts';
import type { Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import type { Entry } from '../database/database.ts';

/** Whether a state view must include the history, or only the current items. */
export type ViewContent = 'history' | 'items';

export interface StatePart {
  readonly entries: readonly Entry[];
  /** The entries as the records of a snapshot chunk, if the view has them in that form. */
  readonly records?: Uint8Array;
  readonly more: boolean;
}

export type PartDone = (error: Error | undefined, part: StatePart) => void;

export interface StateView {
  readonly slot: Slot;
  /** The epoch of the slot after the view's `slot`. */
  readonly epoch: Epoch;
  readonly revision: number;
  /**
   * Reads the records after key `after`, or from the start: at least one, if any remain. Fails with
   * a `DamagedStateError` on a damaged record. Without that check, a sender would keep resending a
   * snapshot that every peer rejects. The part may be in a buffer from `allocate`.
   */
  read(after: Uint8Array | undefined, maxBytes: number, done: PartDone, allocate?: Allocate): void;
  close(): void;
}

/** Decodes the current items from the raw entries of a state view (item-stream.ts). */
export interface ItemDecoder {
  /** The leases' timers so far, unless the meta record has them. */
  readonly timers?: LeaseTimers;
  /** State checksum of the items decoded so far. */
  readonly contentSum: string;
  /** Decodes a non-meta entry, returning it if it is a current item. Throws `DamagedStateError`. */
  take(entry: Entry): { readonly key: Key; readonly item: Item } | undefined;
}
