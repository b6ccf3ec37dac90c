/** The log, state and epoch that a replica recovers from disk at startup. */
import type { Slot } from '../paxos/command.ts';
import { type EpochHistory, resolveEpochs } from '../paxos/reconfiguration/epoch-history.ts';
import type { Membership } from '../paxos/membership.ts';
import type { AcceptorLog, RecoveredLog } from './log/acceptor-log.ts';
import type { State } from './state/state.ts';

export interface OpenedStorage {
  readonly log: AcceptorLog;
  readonly recovered: RecoveredLog;
  readonly store: State;
}

/** Finds the current epoch from the stored state and any later reconfigurations in the log. */
export function findEpoch(
  genesis: Membership,
  store: State,
  { chosenUpTo, proposals }: RecoveredLog,
): EpochHistory {
  const { membership = genesis, epochFrom } = store.epoch;
  const begin = { membership, epochFrom };
  return resolveEpochs(begin, Math.max(chosenUpTo, store.appliedUpTo), proposals);
}

/**
 * The lowest chosen slot whose command is in neither the log nor the state; `undefined` if there is
 * none. Such a gap means that data is missing from a part of the log that recovery did not check.
 */
export function firstGap(
  { proposals }: EpochHistory,
  { recovered, store }: OpenedStorage,
): Slot | undefined {
  const held = new Set(proposals.map(({ slot }) => slot));
  for (let slot = store.appliedUpTo + 1; slot <= recovered.chosenUpTo; slot += 1) {
    if (!held.has(slot)) return slot;
  }
  return undefined;
}
