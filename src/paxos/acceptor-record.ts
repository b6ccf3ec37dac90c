/**
 * What an acceptor must remember, even across a restart (PMS 2.2): its highest promise and, for
 * each slot, the accepted proposal with the highest ballot. `promise` and `accept` change these in
 * memory, and request the write to disk.
 *
 * `promised` never decreases, and is at least the ballot of every accepted proposal (I4, I5). So
 * accepting a proposal raises `promised` first. The driver stores records in order, and so a crash
 * never leaves the proposal without that promise.
 */
import { assert } from '../runtime/assert.ts';
import { assertAgreed } from './disagreement.ts';
import { type Ballot, isHigher, isSame } from './ballot.ts';
import { commandBytes, isSameCommand, type Proposal, type Slot } from './command.ts';
import { type AcceptorState, type CoreState, FORGOTTEN } from './core-state.ts';
import { type StepContext, write } from './step-context.ts';

/** Promises `ballot`. The promise is durable before any message that depends on it leaves. */
export function promise(context: StepContext, ballot: Ballot): void {
  const { acceptor, election, membership } = context.core;
  if (!isHigher(ballot, acceptor.promised)) return;
  acceptor.promised = ballot;
  election.highestRound = Math.max(election.highestRound, ballot.round);
  write(context, { type: 'promised', epoch: membership.epoch, ballot });
  acceptor.promisedWrite = context.core.writes;
}

/**
 * Accepts a proposal. A duplicate writes nothing, but its answer still waits for the first write.
 * Returns whether the proposal is new and its slot not yet applied.
 */
export function accept(context: StepContext, proposal: Proposal): boolean {
  const { core } = context;
  const { acceptor } = core;
  const { epoch } = core.membership;
  const { slot, ballot, command } = proposal;
  assert(slot > acceptor.floor, 'I19: nothing is accepted at or below the trim floor');
  assert(slot >= core.epochFrom, 'I20: a slot belongs to one epoch');
  const existing = acceptor.accepted.get(slot);
  if (existing !== undefined) {
    assert(!isHigher(existing.ballot, ballot), 'I5: an accepted ballot never decreases');
    const isOpen = slot > core.learner.chosenUpTo;
    if (isSame(existing.ballot, ballot) || !isOpen) {
      assertAgreed(isSameCommand(existing.command, command), slot, 'I3, I1: one command per slot');
    }
    if (isSame(existing.ballot, ballot)) return false;
  }
  promise(context, ballot);
  if (slot > core.learner.appliedUpTo) {
    release(acceptor, slot);
    acceptor.accepted.set(slot, { epoch, ballot, command });
    acceptor.openBytes += commandBytes(command);
  }
  acceptor.highestSlot = Math.max(acceptor.highestSlot, slot);
  write(context, { type: 'accepted', epoch, slot, ballot, command });
  return slot > core.learner.appliedUpTo;
}

/** Drops a slot's accepted proposal from memory. */
export function release(acceptor: AcceptorState, slot: Slot): void {
  const entry = acceptor.accepted.get(slot);
  if (entry === undefined) return;
  acceptor.openBytes -= commandBytes(entry.command);
  entry.command = FORGOTTEN;
  acceptor.accepted.delete(slot);
}

/**
 * Whether the log can take this proposal. If not, the acceptor ignores it, which is always safe
 * (PMS 2.2). A trimmed slot is chosen already (I19), as the leader learns from our status.
 */
export function canStore(core: CoreState, proposal: Proposal): boolean {
  return proposal.slot > core.acceptor.floor && hasRoomFor(core, proposal);
}

/**
 * Whether there is memory for this proposal. The slot right after the last applied one is always
 * accepted, because otherwise no memory would ever be freed. So is a proposal that was already
 * accepted.
 */
export function hasRoomFor(
  { acceptor, learner, limits }: CoreState,
  { ballot, slot }: Pick<Proposal, 'ballot' | 'slot'>,
): boolean {
  if (slot <= learner.appliedUpTo + 1) return true;
  if (slot > learner.appliedUpTo + limits.openSlots) return false;
  const known = acceptor.accepted.get(slot);
  return (
    acceptor.openBytes < limits.openBytes || (known !== undefined && isSame(known.ballot, ballot))
  );
}
