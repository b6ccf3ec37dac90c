/**
 * The learner (PMS 2.3). It **delivers** chosen commands: it hands them to the state machine as
 * `chosen` effects, once each, in slot order and without gaps (I11).
 *
 * The leader learns by counting votes (phase2.ts), and announces how far it has got. A follower
 * then delivers what it has accepted itself, and fetches from a peer what it has missed
 * (`catch-up/`).
 */
import { release } from './acceptor-record.ts';
import * as additions from './additions/in-learner.ts';
import { assert } from '../runtime/assert.ts';
import { type Ballot, isAtLeast, isSame } from './ballot.ts';
import type { Slot } from './command.ts';
import type { LearnerState } from './core-state.ts';
import type { StepContext } from './step-context.ts';

/** Records that, according to the leader of `ballot`, all slots up to `upTo` are chosen. */
export function learnAnnounced(context: StepContext, ballot: Ballot, upTo: Slot): void {
  const { learner } = context.core;
  if (isAtLeast(ballot, learner.announced.ballot)) {
    const known = isSame(ballot, learner.announced.ballot) ? learner.announced.upTo : 0;
    learner.announced = { ballot, upTo: Math.max(upTo, known) };
  } else {
    // What an earlier leader announces is still true: a chosen command stays chosen.
    deliverAccepted(context, { ballot, upTo });
  }
  deliverAnnounced(context);
}

/** Delivers as much as it can of what the latest leader has announced. */
export function deliverAnnounced(context: StepContext): void {
  deliverAccepted(context, context.core.learner.announced);
}

function deliverAccepted(context: StepContext, { ballot, upTo }: LearnerState['announced']): void {
  const { core } = context;
  const { acceptor, learner } = core;
  while (learner.chosenUpTo < upTo && core.ended === undefined) {
    const entry = acceptor.accepted.get(learner.chosenUpTo + 1);
    // A ballot has one command for a slot (I3). A vote in another ballot may be for one that lost.
    if (entry === undefined || !isSame(entry.ballot, ballot)) return;
    deliverNext(context);
  }
}

/** Delivers the next slot. The caller knows that the command accepted here is the chosen one. */
export function deliverNext(context: StepContext): void {
  const { core } = context;
  const slot = core.learner.chosenUpTo + 1;
  const entry = core.acceptor.accepted.get(slot);
  assert(entry !== undefined, 'I11: a chosen slot must have a command to deliver');
  core.learner.chosenUpTo = slot;
  context.effects.push({ type: 'chosen', slot, command: entry.command });
  additions.afterDelivery(core, slot, entry.command);
}

/** Drops the commands of applied slots from memory. */
export function receiveApplied(context: StepContext, upTo: Slot, timeMs = 0): void {
  const { acceptor, learner } = context.core;
  assert(upTo <= learner.chosenUpTo, 'I11: only chosen slots are applied');
  for (let slot = learner.appliedUpTo + 1; slot <= upTo; slot += 1) release(acceptor, slot);
  learner.appliedUpTo = Math.max(learner.appliedUpTo, upTo);
  additions.afterApplied(context, timeMs);
}

/**
 * After a restart, redelivers the slots that the log records as chosen but that the store has not
 * applied.
 */
export function resumeChosen(context: StepContext, chosenUpTo: Slot): void {
  const { core } = context;
  while (core.learner.chosenUpTo < chosenUpTo && core.ended === undefined) deliverNext(context);
}
