/**
 * Phase 2 at the proposer, which now leads (PMS 2.2, 3; PMMC 2.2, the commander). A write passes
 * through this file from top to bottom:
 *
 *   propose, proposeCommand   give it the next slot, and send `accept` to the acceptors
 *   receiveAccepted           count their votes: with a quorum, it is chosen
 *   deliverChosen             hand chosen slots to the learner, in slot order
 *
 * - In one ballot, a slot only ever has one command, also when it is sent again (I3).
 * - Votes are sets of voters, matched on ballot and slot (I9).
 *
 * Calls of `additions` are not in the paper. Skip them on a first reading.
 */
import { accept } from './acceptor-record.ts';
import * as additions from './additions/in-phase2.ts';
import { assert } from '../runtime/assert.ts';
import { type Ballot, isSame, type ReplicaId } from './ballot.ts';
import { type Command, commandBytes, type Proposal, type Slot } from './command.ts';
import {
  type Candidate,
  type CoreState,
  FORGOTTEN,
  type InFlight,
  type Leader,
} from './core-state.ts';
import { clusterTimeMs } from './leadership/cluster-time.ts';
import { sendHeartbeats } from './leadership/heartbeats.ts';
import { deliverNext } from './learner.ts';
import { isPhase2Quorum, isVoter } from './membership.ts';
import type { Accept, Accepted } from './messages.ts';
import { peersOf, sendAfter, sendNow, type StepContext } from './step-context.ts';

/** Begins phase 2: proposes again what phase 1 found (P2c), and fills gaps with `NOOP` (PMS 3). */
export function lead(
  context: StepContext,
  { ballot, reports }: Candidate,
  inherited: ReadonlyMap<Slot, Proposal>,
): void {
  const { core } = context;
  const lastInherited = Math.max(core.learner.chosenUpTo, ...inherited.keys());
  const role: Leader = {
    name: 'leader',
    ballot,
    nextSlot: core.learner.chosenUpTo + 1,
    inFlight: new Map(),
    firstOwnSlot: lastInherited + 1,
    ...additions.leaderState(context, reports.keys()),
  };
  core.role = role;
  additions.afterElection(context, inherited);
  while (role.nextSlot <= lastInherited) {
    const command = inherited.get(role.nextSlot)?.command ?? noop(context, ballot);
    proposeCommand(context, role, command);
  }
  // Once this `NOOP` is delivered, the leader knows all that was chosen before its time. Nothing
  // may follow a stop, the command that changes the membership.
  if (role.stop === undefined) proposeCommand(context, role, noop(context, ballot));
  sendHeartbeats(context, role);
}

function noop(context: StepContext, ballot: Ballot): Command {
  return { type: 'noop', timeMs: clusterTimeMs(context), ballot };
}

/** Whether this replica leads and has room for a proposal. The window is alpha in PMS 3. */
export function canPropose(core: CoreState): boolean {
  const { learner, limits, role } = core;
  if (role.name !== 'leader' || !additions.allowProposal(core, role)) return false;
  return role.nextSlot <= learner.chosenUpTo + limits.proposalWindow;
}

/** Proposes a batch of client writes. `awaitedBy` only matters to `shared-votes/`. */
export function propose(
  context: StepContext,
  bytes: Uint8Array,
  awaitedBy?: readonly ReplicaId[],
): void {
  const { core } = context;
  assert(
    core.role.name === 'leader' && canPropose(core),
    'only a leader within its window proposes',
  );
  const batch: Command = { type: 'batch', timeMs: clusterTimeMs(context), bytes };
  proposeCommand(context, core.role, batch, awaitedBy);
  additions.afterBatch(context, core.role);
}

/** Phase 2a: asks every acceptor to accept `command` for the next slot. */
export function proposeCommand(
  context: StepContext,
  role: Leader,
  command: Command,
  awaitedBy: readonly ReplicaId[] = [],
): void {
  const { core } = context;
  const { epoch } = core.membership;
  assert(
    isSame(core.acceptor.promised, role.ballot),
    'P1a: a leader has promised no higher ballot',
  );
  assert(role.stop === undefined, 'I20: nothing is proposed above a stop');
  const slot = role.nextSlot;
  role.nextSlot += 1;
  const entry: InFlight = {
    command,
    votes: new Set(),
    chosen: false,
    ticks: 0,
    wasRepeated: false,
    awaitedBy: additions.countingFollowers(core, awaitedBy),
  };
  role.inFlight.set(slot, entry);
  const message = acceptOf(context, role, slot, entry);
  for (const peer of peersOf(core)) sendNow(context, peer, message);
  // The leader is an acceptor too. Like any vote, its own is sent only once it is on disk.
  accept(context, { slot, ballot: role.ballot, command });
  const vote: Accepted = { type: 'accepted', epoch, ballot: role.ballot, slot };
  sendAfter(context, core.writes, core.self, vote);
  additions.afterProposal(core, role, slot, entry);
}

/** The `accept` for a slot. Its `chosenUpTo` tells the other learners what is chosen (PMS 2.3). */
export function acceptOf(context: StepContext, role: Leader, slot: Slot, entry: InFlight): Accept {
  const { core } = context;
  return {
    type: 'accept',
    epoch: core.membership.epoch,
    ballot: role.ballot,
    slot,
    command: entry.command,
    chosenUpTo: core.learner.chosenUpTo,
    ...additions.acceptFields(context, role, slot, entry),
  };
}

/** Counts a phase 2b vote. The leader is the distinguished learner of PMS 2.3. */
export function receiveAccepted(context: StepContext, from: ReplicaId, message: Accepted): void {
  const { core } = context;
  const { role } = core;
  if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) return;
  additions.beforeCount(core, role, from, message.slot);
  countVote(core, role, from, message.slot);
  deliverChosen(context, role);
  if (from === core.self) additions.afterOwnVote(context, role, message);
}

/** A command is chosen once a quorum has accepted it in one ballot (PMS 2.2). */
function countVote(core: CoreState, role: Leader, from: ReplicaId, slot: Slot): void {
  const entry = role.inFlight.get(slot);
  if (entry === undefined || !isVoter(core.membership, from)) return;
  entry.votes.add(from);
  entry.chosen = isPhase2Quorum(core.membership, entry.votes);
}

/** Slots may be chosen in any order, but each is delivered only after all before it (PMS 3). */
export function deliverChosen(context: StepContext, role: Leader): void {
  const { learner } = context.core;
  const before = learner.chosenUpTo;
  while (isSettled(context, role, learner.chosenUpTo + 1)) {
    deliverNext(context);
    forgetSlot(role, learner.chosenUpTo);
  }
  additions.afterDeliveries(context, role, before);
}

/** Whether a slot needs no more votes. */
export function isSettled(context: StepContext, role: Leader, slot: Slot): boolean {
  return role.inFlight.get(slot)?.chosen === true && additions.allowDelivery(context, role, slot);
}

export function forgetSlot(role: Leader, slot: Slot): void {
  const entry = role.inFlight.get(slot);
  if (entry !== undefined) entry.command = FORGOTTEN;
  role.inFlight.delete(slot);
}

/** Size of the commands that are proposed but not chosen yet. */
export function bytesInFlight({ role }: CoreState): number {
  if (role.name !== 'leader') return 0;
  let bytes = 0;
  for (const { chosen, command } of role.inFlight.values()) {
    if (!chosen) bytes += commandBytes(command);
  }
  return bytes;
}
