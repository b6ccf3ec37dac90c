/**
 * The acceptor of the log (PMS 2.2, 3). It keeps one promise for all slots and, for each slot, the
 * accepted proposal with the highest ballot.
 *
 * - `promised` never decreases, and is at least the ballot of every accepted proposal (I4, I5).
 * - Every answer waits for the writes that it depends on (I6). Accepting a proposal raises
 *   `promised` in the same atomic write.
 * - A promise reports everything accepted above the chosen slots, including proposals that are not
 *   durable yet. The promise waits for a later write than theirs (I7).
 */
import { assert, assertAgreed } from './assert.ts';
import { type Ballot, isAtLeast, isHigher, isSame, type ReplicaId } from './ballot.ts';
import { commandBytes, isSameCommand, type Proposal, type Slot } from './command.ts';
import { type AcceptorState, type CoreState, FORGOTTEN } from './core-state.ts';
import type { Prepare, PromiseMessage } from './messages.ts';
import { sendAfter, type StepContext, write } from './step-context.ts';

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
 * Phase 1b: reports the accepted proposals in one or more messages. Starts with the first message
 * that the candidate lacks, because a full send queue would drop the same last ones on every retry.
 */
export function answerPrepare(context: StepContext, to: ReplicaId, message: Prepare): void {
  const { core } = context;
  assert(
    core.learner.chosenUpTo >= core.acceptor.floor,
    'I19: trimmed slots are reported as chosen',
  );
  const parts = splitReport(core, message.from);
  const first = (message.part ?? 0) % parts.length;
  const numbered = [...parts.entries()];
  for (const [part, accepted] of [...numbered.slice(first), ...numbered.slice(0, first)]) {
    const answer: PromiseMessage = {
      type: 'promise',
      epoch: core.membership.epoch,
      ballot: message.ballot,
      chosenUpTo: core.learner.chosenUpTo,
      part,
      parts: parts.length,
      accepted,
    };
    sendAfter(context, core.writes, to, answer);
  }
}

/** The accepted proposals from slot `from` on that are not known to be chosen, in ordered parts. */
function splitReport(core: CoreState, from: Slot): Proposal[][] {
  const { acceptor, learner, limits } = core;
  const parts: Proposal[][] = [[]];
  let part = parts[0] ?? [];
  let bytes = 0;
  for (let slot = Math.max(from, learner.chosenUpTo + 1); slot <= acceptor.highestSlot; slot += 1) {
    const entry = acceptor.accepted.get(slot);
    if (entry === undefined) continue;
    const size = commandBytes(entry.command);
    if (part.length > 0 && bytes + size > limits.promisePartBytes) {
      part = [];
      parts.push(part);
      bytes = 0;
    }
    part.push({ slot, ballot: entry.ballot, command: entry.command });
    bytes += size;
  }
  return parts;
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

/**
 * Whether this acceptor has accepted a stop (reconfiguration) command in `ballot` or higher that it
 * does not know to be chosen. If so, the next epoch may already have begun, so it must not confirm
 * reads for the leader of `ballot`. A stop command with a lower ballot does not matter: had it been
 * chosen, that leader would have found it in phase 1.
 */
export function hasOpenStop({ acceptor, learner }: CoreState, ballot: Ballot): boolean {
  for (const [slot, entry] of acceptor.accepted) {
    if (slot <= learner.chosenUpTo || entry.command.type !== 'stop') continue;
    if (isAtLeast(entry.ballot, ballot)) return true;
  }
  return false;
}
