/**
 * Epochs, each with a membership of its own (Lamport, Malkhi, Zhou: Reconfiguring a State Machine;
 * Stoppable Paxos). An epoch is plain Paxos with a fixed set of members and has its own core. A
 * chosen stop ends it, and everything above the stop in that epoch is void. `startNextEpoch`
 * creates the core of the next epoch, which runs a phase 1 of its own and continues the log.
 *
 * - The next core starts only when this replica holds the stop and everything below it as chosen.
 *   All its messages wait for a write that comes after those (I20).
 * - Promises and votes of one epoch mean nothing in another, so promises start again from zero.
 *   Rounds continue, so that no replica uses the same ballot in two epochs.
 */
import { assert } from '../../runtime/assert.ts';
import { type ReplicaId, ZERO_BALLOT } from '../ballot.ts';
import { fetchIfBehind, notePeer } from '../catch-up/fetches.ts';
import type { EpochProposal } from '../command.ts';
import { type CoreState, createCoreState, isNoopChosen, leaderOf } from '../core-state.ts';
import type { Effect } from '../effects.ts';
import { isBoundByLeaderLease } from '../leader-lease/granting.ts';
import { clusterTimeMs } from '../leadership/cluster-time.ts';
import { sendHeartbeats } from '../leadership/heartbeats.ts';
import { roleCause } from '../leadership/role-causes.ts';
import { mayCampaign } from '../lost-votes/suspect.ts';
import { isVoter, type Membership, successorProblem } from '../membership.ts';
import type { EpochEnded, Message } from '../messages.ts';
import { startCampaign } from '../phase1.ts';
import { canPropose, proposeCommand } from '../phase2.ts';
import { draw } from '../random.ts';
import { reportRole, sendNow, type StepContext } from '../step-context.ts';
import type { EpochEnd } from './state.ts';

/**
 * Whether the leader may propose a stop (reconfiguration) command. Its initial `NOOP` must be
 * chosen first, to rule out an unfinished reconfiguration by an earlier leader (Ongaro 2015).
 */
export function canStop(core: CoreState): boolean {
  return canPropose(core) && isNoopChosen(core);
}

/** Proposes to end the epoch. */
export function proposeStop(context: StepContext, membership: Membership): void {
  const { core } = context;
  assert(
    core.role.name === 'leader' && canStop(core),
    'a stop command may only be proposed while canStop is true',
  );
  const problem = successorProblem(core.membership, membership);
  assert(problem === undefined, `I9: a stop carries the next membership: ${problem}`);
  proposeCommand(context, core.role, { type: 'stop', timeMs: clusterTimeMs(context), membership });
}

/** Ends the epoch if a stop (reconfiguration) command was chosen. A leader first tells peers. */
export function finishEpoch(context: StepContext): void {
  const { core, effects } = context;
  if (core.ended === undefined) return;
  if (core.role.name === 'leader') sendHeartbeats(context, core.role);
  effects.push({ type: 'epochEnded', ...core.ended });
}

/**
 * Creates the core of the next epoch, which replaces `before`. It continues the numbering of writes
 * and does not deliver slots again. If this replica led the old epoch and may campaign, it does so
 * at once.
 */
export function startNextEpoch(
  before: CoreState,
  nowMs: number,
): { core: CoreState; effects: Effect[] } {
  const { ended } = before;
  assert(ended !== undefined, 'I20: an epoch must not begin before the previous one ends');
  const core = succeed(before, ended, nowMs);
  const context: StepContext = { core, nowMs, effects: [] };
  const isFree =
    mayCampaign(core) && !core.diskStalled && !isBoundByLeaderLease(context, core.self);
  const goesFirst = leaderOf(before) === core.self && isFree;
  if (goesFirst) startCampaign(context, undefined);
  else reportRole(context, roleCause('epoch_began', { epoch: core.membership.epoch }));
  fetchIfBehind(context, 0);
  return { core, effects: context.effects };
}

function succeed(before: CoreState, ended: EpochEnd, nowMs: number): CoreState {
  const { catchUp, election, learner } = before;
  const { membership, slot } = ended;
  const core = createCoreState({
    self: before.self,
    membership,
    limits: before.limits,
    recovered: {
      promised: ZERO_BALLOT,
      highestRound: election.highestRound,
      epochFrom: slot + 1,
      chosenUpTo: slot,
      appliedUpTo: learner.appliedUpTo,
      floor: before.acceptor.floor,
      proposals: carriedOver(before, ended),
      timeMs: before.stampMs,
    },
    incarnation: before.incarnation,
    isSuspect: before.isSuspect,
    seed: election.random,
    firstNonce: before.nextNonce,
    nowMs,
  });
  core.writes = before.writes;
  core.acceptor.promisedWrite = before.writes;
  core.learner.chosenUpTo = slot;
  core.catchUp.fetching = catchUp.fetching;
  for (const [peer, floor] of catchUp.floors) core.catchUp.floors.set(peer, floor);
  core.diskStalled = before.diskStalled;
  core.extraTicks = before.extraTicks;
  core.grantedLeaderLease.silentUntilMs = before.grantedLeaderLease.silentUntilMs;
  core.memberLease.isReturned = before.memberLease.isReturned;
  for (const [peer, upTo] of catchUp.peersChosenUpTo) notePeer(core, peer, upTo);
  core.election.timeoutTicks += extraTimeoutTicks(before, core);
  return core;
}

/** The chosen but unapplied slots to carry into the next epoch, up to the stop command. */
function carriedOver({ acceptor }: CoreState, ended: EpochEnd): EpochProposal[] {
  return [...acceptor.accepted]
    .filter(([slot]) => slot <= ended.slot)
    .map(([slot, entry]) => ({ slot, ...entry }));
}

/** Extra ticks to wait, so that the old leader campaigns first if it is still a voter. */
function extraTimeoutTicks(before: CoreState, { election, limits, membership }: CoreState): number {
  const leader = leaderOf(before);
  const isThere = leader !== undefined && isVoter(membership, leader);
  return isThere
    ? draw(election, 1, limits.leaderTimeoutTicks) + before.extraTicks
    : draw(election, 0, limits.heartbeatTicks);
}

/**
 * Starts catching up from a peer in a later epoch. That peer has at least one chosen slot that this
 * replica lacks: the stop command that ended this epoch.
 */
export function noteLaterEpoch(context: StepContext, from: ReplicaId, message: Message): void {
  const { core } = context;
  const said = 'chosenUpTo' in message ? message.chosenUpTo : 0;
  notePeer(core, from, Math.max(said, core.learner.chosenUpTo + 1));
  fetchIfBehind(context, 0);
}

/** Tells a peer that its epoch has ended, and up to which slot it can catch up. */
export function answerEnded(context: StepContext, to: ReplicaId, message: Message): void {
  const { core } = context;
  if (to === core.self || message.type === 'epochEnded') return;
  sendNow(context, to, { type: 'epochEnded', epoch: message.epoch, slot: core.epochFrom - 1 });
}

/** Starts catching up when a peer reports that this replica's epoch has ended. */
export function receiveEpochEnded(
  context: StepContext,
  from: ReplicaId,
  { slot }: EpochEnded,
): void {
  notePeer(context.core, from, slot);
  fetchIfBehind(context, 0);
}
