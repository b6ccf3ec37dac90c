/**
 * How a leader hands over to another voter. The successor runs an ordinary campaign, so safety only
 * requires that the leader gives up its lease.
 *
 * A leader proposes nothing new, waits until its proposals are chosen, and sends `takeOver`. Writes
 * then pause for both phases. Under load, phase 1 overlaps the leader's last batch instead:
 * `takeOver` follows that batch at once, and the leader promises the successor's ballot in advance.
 * Each promise shares a write with a vote, and `prepare` is answered without one.
 *
 * An acceptor may promise any ballot at any time. Having done so, the leader still counts votes,
 * but it never proposes in its own ballot again (P1a). It may still confirm reads, because nobody
 * can count on the promise before the leader has answered `prepare`, and it steps down to do that.
 */
import { promise } from '../acceptor-record.ts';
import { isSame, type ReplicaId } from '../ballot.ts';
import type { CoreState, Leader } from '../core-state.ts';
import { isVoter } from '../membership.ts';
import type { HandOver, TakeOver } from '../messages.ts';
import { sendNow, type StepContext } from '../step-context.ts';
import { answersLeader, stepDown } from './election.ts';
import { sendHeartbeats } from './heartbeats.ts';
import { type RoleCause, roleCause } from './role-causes.ts';
import { leaderTimeoutTicksOf } from './timeouts.ts';

/** How many slots a healthy successor may lag. Followers outside the quorum often lag by 1 or 2. */
const KEEPING_UP_SLOTS = 4;

/**
 * Handles an operator's handover request. Its ballot must match, so that a delayed duplicate cannot
 * depose a later leader.
 */
export function receiveHandOver(context: StepContext, message: HandOver): void {
  const { role } = context.core;
  if (role.name === 'leader' && isSame(role.ballot, message.ballot)) transfer(context, message.to);
}

/**
 * Hands leadership to another voter, until that voter leads or a timeout ends the attempt. The
 * leader drops its lease first, so that acceptors are free to promise.
 */
export function transfer(context: StepContext, to: ReplicaId): void {
  const { core } = context;
  const { role } = core;
  if (role.name !== 'leader' || to === core.self || !isVoter(core.membership, to)) return;
  const takesLastBatch = role.transfer === undefined && keepsUp(core, role, to);
  role.leaderLease = undefined;
  role.transfer = { to, ticks: 0, takesLastBatch };
  if (!takesLastBatch) tickTransfer(context, role);
}

/**
 * Whether the successor is responsive and up to date. Only then does the leader promise the
 * successor's ballot in advance, because a failed handover after that promise forces an election.
 */
function keepsUp({ learner, limits }: CoreState, role: Leader, to: ReplicaId): boolean {
  const silentTicks = role.ticksSinceHeard.get(to) ?? Infinity;
  if (role.unlinked.has(to) || silentTicks > limits.heartbeatTicks) return false;
  const slots = Array.from({ length: KEEPING_UP_SLOTS }, (_, back) => learner.chosenUpTo - back);
  return slots.some((slot) => role.recentVotes.get(slot)?.has(to) === true);
}

/** Whether the leader has stopped proposing because it is handing over leadership. */
export function isHandingOver(role: Leader): boolean {
  return role.transfer?.takesLastBatch === false;
}

/** During a handover, tells the successor to campaign right after the leader's final batch. */
export function endBatches(context: StepContext, role: Leader): void {
  const { core } = context;
  if (role.transfer === undefined) return;
  const { to } = role.transfer;
  role.transfer.takesLastBatch = false;
  // Promise the successor's expected ballot now, so that its `prepare` needs no disk write.
  promise(context, { round: role.ballot.round + 1, leader: to });
  sendNow(context, to, { ...takeOverOf(core, role), proposedUpTo: role.nextSlot - 1 });
}

/**
 * Steps down at once, without a write, and asks a voter with a working disk to take over. Otherwise
 * the followers would wait an election timeout for a leader that is gone, as they do if this fails.
 */
export function resign(context: StepContext, role: Leader, why: RoleCause): void {
  const { core } = context;
  const voters = [...(role.recentVotes.get(core.learner.chosenUpTo) ?? [])];
  const to = role.transfer?.to ?? voters.find((id) => id !== core.self && answersLeader(core, id));
  if (to !== undefined)
    sendNow(context, to, { ...takeOverOf(core, role), proposedUpTo: role.nextSlot - 1 });
  stepDown(context, why);
}

export function tickTransfer(context: StepContext, role: Leader): void {
  const { core } = context;
  const { transfer: handOver } = role;
  if (handOver === undefined) return;
  if (handOver.ticks >= leaderTimeoutTicksOf(core)) return giveUp(context, role);
  const { takesLastBatch, ticks } = handOver;
  const { heartbeatTicks } = core.limits;
  // Delay the handover while a slot is in flight: one more batch is probably waiting behind it.
  handOver.takesLastBatch &&= role.inFlight.size > 0 && ticks < heartbeatTicks;
  if (takesLastBatch || ticks % heartbeatTicks === 0) offerLeadership(context, role);
  handOver.ticks += 1;
}

/** Aborts a handover. A leader that already promised the successor's ballot must campaign again. */
function giveUp(context: StepContext, role: Leader): void {
  const { acceptor, election } = context.core;
  role.transfer = undefined;
  if (isSame(acceptor.promised, role.ballot)) return;
  stepDown(context, roleCause('handover_failed'));
  election.timeoutTicks = 0;
}

/** Asks the successor to take over once all proposals are chosen, so that it inherits none. */
export function offerLeadership(context: StepContext, role: Leader): void {
  if (role.transfer === undefined || !isHandingOver(role) || role.inFlight.size > 0) return;
  sendHeartbeats(context, role);
  sendNow(context, role.transfer.to, takeOverOf(context.core, role));
}

function takeOverOf({ learner, membership }: CoreState, { ballot }: Leader): TakeOver {
  return { type: 'takeOver', epoch: membership.epoch, ballot, chosenUpTo: learner.chosenUpTo };
}
