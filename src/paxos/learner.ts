/**
 * The learner. It finds out which slots are chosen and hands their commands to the store.
 *
 * - The leader announces what is chosen. A replica then treats its own accepted proposal as
 *   chosen if it accepted that proposal in the leader's ballot. An older proposal may have lost.
 * - A follower also learns from votes (shared-votes.ts).
 * - All other chosen slots are fetched from a peer (catch-up.ts).
 * - `chosen` effects are emitted in slot order, once per slot, without gaps (I11), even though a
 *   leader may get slots chosen in any order.
 * - A stop ends the epoch. No later slot of that epoch is ever delivered (I20).
 */
import { release } from './acceptor.ts';
import { assert } from './assert.ts';
import { type Ballot, isAtLeast, isSame } from './ballot.ts';
import { noteCommand, noteStoreTime } from './cluster-time.ts';
import type { Command, Slot } from './command.ts';
import type { CoreState, LearnerState } from './core-state.ts';
import type { StepContext } from './step-context.ts';

/**
 * After a restart, redelivers the slots that the log records as chosen but that the store has not
 * applied.
 */
export function resumeChosen(context: StepContext, chosenUpTo: Slot): void {
  const { core } = context;
  while (core.learner.chosenUpTo < chosenUpTo && core.ended === undefined) chooseNext(context);
}

/** Records that, according to the leader of `ballot`, all slots up to `upTo` are chosen. */
export function learnAnnounced(context: StepContext, ballot: Ballot, upTo: Slot): void {
  const { learner } = context.core;
  if (isAtLeast(ballot, learner.announced.ballot)) {
    const known = isSame(ballot, learner.announced.ballot) ? learner.announced.upTo : 0;
    learner.announced = { ballot, upTo: Math.max(upTo, known) };
  } else {
    chooseAccepted(context, { ballot, upTo });
  }
  chooseAnnounced(context);
}

/** Marks this replica's accepted proposals as chosen, up to the leader's reported commit point. */
export function chooseAnnounced(context: StepContext): void {
  chooseAccepted(context, context.core.learner.announced);
}

function chooseAccepted(context: StepContext, { ballot, upTo }: LearnerState['announced']): void {
  const { core } = context;
  const { acceptor, learner } = core;
  while (learner.chosenUpTo < upTo && core.ended === undefined) {
    const entry = acceptor.accepted.get(learner.chosenUpTo + 1);
    if (entry === undefined || !isSame(entry.ballot, ballot)) return;
    chooseNext(context);
  }
}

/** Marks the next slot as chosen, with the command that this replica holds for it. */
export function chooseNext(context: StepContext): void {
  const { core } = context;
  const slot = core.learner.chosenUpTo + 1;
  const entry = core.acceptor.accepted.get(slot);
  assert(entry !== undefined, 'I11: a chosen slot must have a command to deliver');
  core.learner.chosenUpTo = slot;
  core.learner.tally.votes.delete(slot);
  core.learner.tally.holders.delete(slot);
  core.election.failedCampaigns = 0;
  core.learner.behindTicks = 0;
  if (slot >= core.epochFrom) noteCommand(core, entry.command);
  context.effects.push({ type: 'chosen', slot, command: entry.command });
  endEpoch(core, slot, entry.command);
}

/**
 * Ends the epoch at a chosen stop command, unless that command belongs to an earlier epoch and is
 * only being replayed after a restart.
 */
function endEpoch(core: CoreState, slot: Slot, command: Command): void {
  assert(core.ended === undefined, 'I20: no slot may be delivered after a stop command');
  if (command.type !== 'stop' || slot < core.epochFrom) return;
  core.ended = { slot, membership: command.membership };
}

/** Drops the commands of applied slots from memory. */
export function receiveApplied(context: StepContext, upTo: Slot, timeMs = 0): void {
  const { acceptor, learner } = context.core;
  assert(upTo <= learner.chosenUpTo, 'I11: only chosen slots are applied');
  for (let slot = learner.appliedUpTo + 1; slot <= upTo; slot += 1) release(acceptor, slot);
  learner.appliedUpTo = Math.max(learner.appliedUpTo, upTo);
  noteStoreTime(context, timeMs);
}

/** Records that the log was trimmed up to `upTo`, after those slots were durably applied. */
export function receiveTrimmed(core: CoreState, upTo: Slot): void {
  const { acceptor, learner } = core;
  assert(upTo <= learner.appliedUpTo, 'I18: only applied slots are trimmed');
  acceptor.floor = Math.max(acceptor.floor, upTo);
}
