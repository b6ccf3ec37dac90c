/**
 * What a stop, the command that ends an epoch (epochs.ts), means for each role. Nothing above it is
 * proposed or delivered (I20), and no read is confirmed while it is open (I15).
 */
import { alarm } from '../alarms.ts';
import { assert } from '../../runtime/assert.ts';
import { type Ballot, isAtLeast, type ReplicaId } from '../ballot.ts';
import type { Command, Proposal, Slot } from '../command.ts';
import type { CoreState, Leader } from '../core-state.ts';
import { successorProblem } from '../membership.ts';
import type { Accept } from '../messages.ts';
import type { StepContext } from '../step-context.ts';

/**
 * Drops inherited proposals after the first stop (reconfiguration) command. If that command is
 * chosen, they are void. If not, acceptors still report them to the next leader.
 */
export function dropAboveStop(inherited: Map<Slot, Proposal>): void {
  const stops = [...inherited.values()].filter(({ command }) => command.type === 'stop');
  const stop = Math.min(...stops.map(({ slot }) => slot));
  for (const slot of inherited.keys()) if (slot > stop) inherited.delete(slot);
}

/** Stops serving reads once a reconfiguration is proposed: the next epoch may have newer writes. */
export function noteProposedStop(role: Leader, stop: Slot): void {
  role.stop = stop;
  role.leaderLease = undefined;
}

/** Whether an `accept` is for an earlier epoch's slot, or carries an invalid next membership. */
export function violatesEpoch(
  context: StepContext,
  from: ReplicaId,
  { command, slot }: Accept,
): boolean {
  const { effects, core } = context;
  const problem =
    slot < core.epochFrom
      ? 'a slot of an earlier epoch'
      : command.type === 'stop' && successorProblem(core.membership, command.membership);
  if (typeof problem !== 'string') return false;
  effects.push(alarm(from, 'invalid_accept', { detail: problem }));
  return true;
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

/**
 * Ends the epoch at a chosen stop command, unless that command belongs to an earlier epoch and is
 * only being replayed after a restart.
 */
export function endEpoch(core: CoreState, slot: Slot, command: Command): void {
  assert(core.ended === undefined, 'I20: no slot may be delivered after a stop command');
  if (command.type !== 'stop' || slot < core.epochFrom) return;
  core.ended = { slot, membership: command.membership };
}
