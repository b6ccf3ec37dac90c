/**
 * Finds a good moment to heal the world: a replica holds a proposal above a slot that is missing on
 * all replicas that would heal. The next leader must fill that gap, or nothing above it can be
 * applied (PMS 3).
 */
import type { CoreState } from '../../../../src/paxos/core-state.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';

/**
 * The replicas that may hold the missing slot. They must stay broken to keep the gap open.
 * Undefined if no gap leaves `needed` other replicas.
 */
export function holdersOfMissingSlot(
  replicas: readonly SimulatedReplica[],
  needed: number,
): readonly SimulatedReplica[] | undefined {
  for (const { host } of replicas) {
    const missing = host?.replica === undefined ? undefined : gapIn(host.replica.core);
    if (missing === undefined) continue;
    const holders = replicas.filter((replica) => mayHold(replica, missing));
    if (holders.length <= replicas.length - needed) return holders;
  }
  return undefined;
}

/** The lowest slot that is missing below an accepted one that is not known to be chosen. */
function gapIn({ acceptor, learner }: CoreState): Slot | undefined {
  if (acceptor.highestSlot <= learner.chosenUpTo + 1) return undefined;
  for (let slot = learner.chosenUpTo + 1; slot < acceptor.highestSlot; slot += 1) {
    if (!acceptor.accepted.has(slot)) return slot;
  }
  return undefined;
}

function mayHold({ host }: SimulatedReplica, slot: Slot): boolean {
  const core = host?.replica?.core;
  if (core === undefined) return true;
  return core.learner.chosenUpTo >= slot || core.acceptor.accepted.has(slot);
}
