/**
 * The state at one slot, as it was when the view was opened. Records are read in key order, and the
 * meta record comes last.
 */
import type { Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import type { Entry } from '../database/database.ts';

/** What a view must include. With `items`, it may omit the history. */
export type ViewContent = 'history' | 'items';

export interface StatePart {
  readonly entries: readonly Entry[];
  readonly more: boolean;
}

export type PartDone = (error: Error | undefined, part: StatePart) => void;

export interface StateView {
  readonly slot: Slot;
  /** The epoch of the slot after the view's `slot`. */
  readonly epoch: Epoch;
  readonly revision: number;
  /**
   * Continues after key `after`, or starts with the first record. Returns at least one record if
   * there is one. The error is a `DamagedStateError` if a record is damaged. Without this check the
   * sender would send it again and again, and never learn why no peer accepts it.
   */
  read(after: Uint8Array | undefined, maxBytes: number, done: PartDone): void;
  close(): void;
}

/** Finds the current items in the entries of a view of `items` (item-stream.ts). */
export interface ItemDecoder {
  /** Content sum of the items decoded so far. */
  readonly contentSum: string;
  /** Decodes a non-meta entry, returning it if it is a current item. Throws `DamagedStateError`. */
  take(entry: Entry): { readonly key: Key; readonly item: Item } | undefined;
}
