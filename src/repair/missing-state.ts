/** Whether a replica must fetch its state from a peer before it can start. */
import { type Notice, notice, withNote } from '../notices/notice.ts';
import type { Slot } from '../paxos/command.ts';
import type { Membership } from '../paxos/membership.ts';
import type { OpenedStorage } from '../storage/opened-storage.ts';

export interface MissingState {
  /** An exclusive lower bound on the slot of the snapshot to fetch. */
  readonly above: Slot;
  /** Why the state must be fetched, as a message for the operator. */
  readonly reason: Notice;
}

/**
 * Describes the state that a replica must fetch before it starts; `undefined` if it needs none. It
 * needs one if slots are missing between its state and its log, or if it joined after the first
 * epoch, since its log then begins above the slots of earlier epochs.
 *
 * `hasSetAside` is true if a damaged state, possibly the last copy, was moved aside.
 */
export function missingState(
  genesis: Membership,
  { recovered, store }: OpenedStorage,
  hasSetAside: boolean,
): MissingState | undefined {
  const { durablyApplied } = store;
  const { base, floor } = recovered;
  if (durablyApplied < Math.max(base, floor)) {
    const reason =
      base > floor
        ? notice('missing_base', { slot: durablyApplied, base })
        : notice('missing_slots', { slot: durablyApplied, floor });
    const above = Math.max(base, floor) - 1;
    return { above, reason: hasSetAside ? withNote(reason, notice('state_salvageable')) : reason };
  }
  const { epoch = 1 } = store.epoch.membership ?? {};
  if (epoch >= genesis.epoch) return undefined;
  return { above: 0, reason: notice('fetching_first_state', { epoch: genesis.epoch }) };
}
