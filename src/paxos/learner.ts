/**
 * The learner. It finds out which slots are chosen and hands their commands to the store.
 *
 * - Only a leader announces what is chosen. A replica then treats its own accepted proposal as
 *   chosen if it accepted that proposal in the leader's ballot. An older proposal may have lost.
 * - All other chosen slots are fetched from a peer (catch-up.ts).
 * - `chosen` effects are emitted in slot order, once per slot, without gaps (I11), even though a
 *   leader may get slots chosen in any order.
 * - A stop ends the epoch. No later slot of that epoch is ever handed on (I20).
 */
import { release } from './acceptor.ts';
import { assert } from './assert.ts';
import { type Ballot, isAtLeast, isSame } from './ballot.ts';
import { noteCommand, noteStoreTime } from './cluster-time.ts';
import type { Command, Slot } from './command.ts';
import type { CoreState, LearnerState } from './core-state.ts';
import type { Turn } from './turn.ts';

/**
 * After a restart, hands on the slots that the log knows as chosen and the store has not applied.
 */
export function resumeChosen(turn: Turn, chosenUpTo: Slot): void {
  const { core } = turn;
  while (core.learner.chosenUpTo < chosenUpTo && core.ended === undefined) chooseNext(turn);
}

/** Records that, according to the leader of `ballot`, all slots up to `upTo` are chosen. */
export function learnAnnounced(turn: Turn, ballot: Ballot, upTo: Slot): void {
  const { learner } = turn.core;
  if (isAtLeast(ballot, learner.announced.ballot)) {
    const known = isSame(ballot, learner.announced.ballot) ? learner.announced.upTo : 0;
    learner.announced = { ballot, upTo: Math.max(upTo, known) };
  } else {
    chooseAccepted(turn, { ballot, upTo });
  }
  chooseAnnounced(turn);
}

/** Marks own accepted proposals as chosen, up to the slot that the leader announced. */
export function chooseAnnounced(turn: Turn): void {
  chooseAccepted(turn, turn.core.learner.announced);
}

function chooseAccepted(turn: Turn, { ballot, upTo }: LearnerState['announced']): void {
  const { core } = turn;
  const { acceptor, learner } = core;
  while (learner.chosenUpTo < upTo && core.ended === undefined) {
    const entry = acceptor.accepted.get(learner.chosenUpTo + 1);
    if (entry === undefined || !isSame(entry.ballot, ballot)) return;
    chooseNext(turn);
  }
}

/** Marks the next slot as chosen, with the command that this replica holds for it. */
export function chooseNext(turn: Turn): void {
  const { core } = turn;
  const slot = core.learner.chosenUpTo + 1;
  const entry = core.acceptor.accepted.get(slot);
  assert(entry !== undefined, 'I11: a chosen slot is handed on with its command');
  core.learner.chosenUpTo = slot;
  core.election.failedCampaigns = 0;
  core.learner.behindTicks = 0;
  if (slot >= core.epochFrom) noteCommand(core, entry.command);
  turn.effects.push({ type: 'chosen', slot, command: entry.command });
  endEpoch(core, slot, entry.command);
}

/**
 * A chosen stop ends the epoch, unless it is an earlier one that is handed on again after a
 * restart.
 */
function endEpoch(core: CoreState, slot: Slot, command: Command): void {
  assert(core.ended === undefined, 'I20: nothing is handed on above a stop');
  if (command.type !== 'stop' || slot < core.epochFrom) return;
  core.ended = { slot, membership: command.membership };
}

/** The store has applied these slots, so their commands are no longer needed here. */
export function receiveApplied(turn: Turn, upTo: Slot, timeMs = 0): void {
  const { acceptor, learner } = turn.core;
  assert(upTo <= learner.chosenUpTo, 'I11: only chosen slots are applied');
  for (let slot = learner.appliedUpTo + 1; slot <= upTo; slot += 1) release(acceptor, slot);
  learner.appliedUpTo = Math.max(learner.appliedUpTo, upTo);
  noteStoreTime(turn, timeMs);
}

/** The state is durable up to this slot, and the log has deleted the slots. */
export function receiveTrimmed(core: CoreState, upTo: Slot): void {
  const { acceptor, learner } = core;
  assert(upTo <= learner.appliedUpTo, 'I18: only applied slots are trimmed');
  acceptor.floor = Math.max(acceptor.floor, upTo);
}
