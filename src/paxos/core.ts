/**
 * The Multi-Paxos core. `step` takes one input and returns the effects that its driver must carry
 * out. The core has no clock, randomness, disk or network, so the server, the simulator and the
 * lessons all run this same code. Start with `example.ts`, which drives three cores by hand.
 */
import { alarm } from './alarms.ts';
import { receiveAccept, receivePrepare } from './acceptor.ts';
import { unreachable } from '../runtime/assert.ts';
import type { ReplicaId } from './ballot.ts';
import {
  notePeer,
  receiveFetched,
  receiveFetchProgress,
  receiveSnapshotFailed,
  receiveTrimmed,
  stopWaitingFor,
  tickCatchUp,
} from './catch-up/fetches.ts';
import { type CoreOptions, type CoreState, createCoreState } from './core-state.ts';
import type { Effect, Input } from './effects.ts';
import { isBoundByLeaderLease } from './leader-lease/granting.ts';
import { voidLeaderLease } from './leader-lease/holding.ts';
import { receiveLinkClosed } from './leadership/election.ts';
import {
  announce,
  receiveHeard,
  receiveHeartbeat,
  sendHeartbeats,
} from './leadership/heartbeats.ts';
import { receiveCampaignChecked, receiveCheckCampaign } from './leadership/pre-vote.ts';
import { receiveTakeOver } from './leadership/succession.ts';
import { tickElection, tickLeader } from './leadership/ticks.ts';
import { receiveHandOver, transfer } from './leadership/transfer.ts';
import { learnAnnounced, receiveApplied, resumeChosen } from './learner.ts';
import { becomeSuspect, mayCampaign } from './lost-votes/suspect.ts';
import { receiveLeaseReturned } from './member-leases/granting.ts';
import { returnMemberLease, voidMemberLease } from './member-leases/holding.ts';
import { memberOf } from './membership.ts';
import type { Message } from './messages.ts';
import { leadIfReady, receivePromise, receiveRejected, startCampaign } from './phase1.ts';
import { propose, receiveAccepted } from './phase2.ts';
import { collectRead, receiveConfirmRead, receiveReadConfirmed } from './reads/quorum-reads.ts';
import {
  read,
  receiveConfirmLeader,
  receiveLeaderConfirmed,
  receiveReadIndex,
  receiveReadIndexed,
} from './reads/read-index.ts';
import {
  answerEnded,
  finishEpoch,
  noteLaterEpoch,
  proposeStop,
  receiveEpochEnded,
} from './reconfiguration/epochs.ts';
import { countSharedVote } from './shared-votes/tally.ts';
import type { StepContext } from './step-context.ts';

/**
 * Creates the Paxos core at startup. Also returns the effects that redeliver chosen but unapplied
 * slots to the store.
 */
export function startCore(options: CoreOptions): { core: CoreState; effects: Effect[] } {
  const core = createCoreState(options);
  core.grantedLeaderLease.silentUntilMs = options.nowMs + options.limits.leaseGrantMs;
  const context: StepContext = { core, nowMs: options.nowMs, effects: [] };
  resumeChosen(context, options.recovered.chosenUpTo);
  finishEpoch(context);
  return { core, effects: context.effects };
}

/**
 * Handles one input. Changes `core` in place and returns the effects in the order in which they
 * must be executed. `nowMs` is the replica's monotonic clock. It stamps commands and times read
 * leases. Once a change of membership has ended the epoch, this core only records what the store
 * has applied. All other input is for the core of the next epoch.
 */
export function step(core: CoreState, nowMs: number, input: Input): Effect[] {
  const context: StepContext = { core, nowMs, effects: [] };
  if (core.ended === undefined) {
    handleInput(context, input);
    finishEpoch(context);
  } else if (input.type === 'applied') {
    receiveApplied(context, input.upTo, input.timeMs);
  }
  return context.effects;
}

function handleInput(context: StepContext, input: Input): void {
  const { core } = context;
  switch (input.type) {
    case 'propose':
      propose(context, input.bytes, input.awaitedBy);
      break;
    case 'message':
      receive(context, input.from, input.message);
      break;
    case 'applied':
      receiveApplied(context, input.upTo, input.timeMs);
      break;
    case 'campaign':
      if (mayCampaign(core) && !isBoundByLeaderLease(context, core.self))
        startCampaign(context, undefined);
      break;
    case 'tick':
      tick(context, input);
      break;
    // The remaining inputs belong to the additions.
    case 'announce':
      announce(context, input.to);
      break;
    case 'beat':
      if (core.role.name === 'leader') sendHeartbeats(context, core.role, input.restMs);
      break;
    case 'stop':
      proposeStop(context, input.membership);
      break;
    case 'read':
      read(context, input.nonce);
      break;
    case 'collectRead':
      collectRead(context, input.nonce);
      break;
    case 'returnLease':
      returnMemberLease(context);
      break;
    case 'linkClosed':
      receiveLinkClosed(context, input.peer);
      if (core.catchUp.fetching?.isArriving !== true) stopWaitingFor(core, input.peer);
      break;
    case 'fetchProgress':
      receiveFetchProgress(core, input.from);
      break;
    case 'fetched':
      receiveFetched(context, input.from, input);
      leadIfReady(context);
      break;
    case 'snapshotFailed':
      receiveSnapshotFailed(core, input.from);
      break;
    case 'trimmed':
      receiveTrimmed(core, input.upTo);
      break;
    case 'transfer':
      transfer(context, input.to);
      break;
    case 'suspect':
      becomeSuspect(context);
      break;
    case 'machinePaused':
      voidLeaderLease(context);
      voidMemberLease(context);
      break;
    default:
      unreachable(input);
  }
}

/** Dispatches a message. One from another epoch only triggers catch-up. Non-members are ignored. */
function receive(context: StepContext, from: ReplicaId, message: Message): void {
  const { core } = context;
  const { epoch } = core.membership;
  if (message.epoch > epoch) return noteLaterEpoch(context, from, message);
  if (message.epoch < epoch) return answerEnded(context, from, message);
  if (message.type === 'epochEnded') return receiveEpochEnded(context, from, message);
  if (memberOf(core.membership, from) === undefined) return;
  if (usesForeignBallot(core, from, message)) {
    context.effects.push(alarm(from, 'foreign_ballot'));
    return;
  }
  receiveInEpoch(context, from, message);
}

function receiveInEpoch(
  context: StepContext,
  from: ReplicaId,
  message: Exclude<Message, { type: 'epochEnded' }>,
): void {
  const { core } = context;
  switch (message.type) {
    case 'prepare':
      return receivePrepare(context, from, message);
    case 'promise':
      return receivePromise(context, from, message);
    case 'accept':
      return receiveAccept(context, from, message);
    case 'accepted':
      return message.ballot.leader === core.self
        ? receiveAccepted(context, from, message)
        : countSharedVote(context, from, message.ballot, message.slot);
    case 'rejected':
      return receiveRejected(context, from, message);
    case 'announce':
      return learnAnnounced(context, message.ballot, message.chosenUpTo);
    // The remaining messages belong to the additions.
    case 'checkCampaign':
      return receiveCheckCampaign(context, from, message);
    case 'campaignChecked':
      return receiveCampaignChecked(context, from, message);
    case 'heartbeat':
      return receiveHeartbeat(context, from, message);
    case 'confirmLeader':
      return receiveConfirmLeader(context, from, message);
    case 'heard':
      return receiveHeard(context, from, message);
    case 'leaderConfirmed':
      return receiveLeaderConfirmed(context, from, message);
    case 'readIndex':
      return receiveReadIndex(context, from, message);
    case 'readIndexed':
      return receiveReadIndexed(context, message);
    case 'confirmRead':
      return receiveConfirmRead(context, from, message);
    case 'readConfirmed':
      return receiveReadConfirmed(context, from, message);
    case 'leaseReturned':
      return receiveLeaseReturned(context, from, message);
    case 'handOver':
      return receiveHandOver(context, message);
    case 'takeOver':
      return receiveTakeOver(context, from, message);
    case 'status':
      return notePeer(core, from, message.chosenUpTo);
    default:
      return unreachable(message);
  }
}

/** Whether only the owner of this message's ballot may send it, and the sender is someone else. */
function usesForeignBallot({ self }: CoreState, from: ReplicaId, message: Message): boolean {
  const { type } = message;
  // A follower that has counted shared votes announces the result to itself.
  if (type === 'announce') return from !== self && from !== message.ballot.leader;
  const isRequest =
    type === 'prepare' || type === 'accept' || type === 'heartbeat' || type === 'confirmLeader';
  return isRequest && from !== message.ballot.leader;
}

function tick(context: StepContext, input: Extract<Input, { type: 'tick' }>): void {
  const { core } = context;
  const { role } = core;
  core.diskStalled = input.diskStalled;
  core.writingMs = input.writingMs ?? 0;
  core.extraTicks = input.extraTicks ?? 0;
  core.catchUp.isLeaderSending = input.isLeaderSending ?? false;
  const { isResting = false } = input;
  if (role.name === 'leader') {
    if (!isResting) role.heartbeatIn -= input.missedTicks ?? 0;
    tickLeader(context, role, input.diskStalled, isResting ? 0 : 1);
  } else if (!isResting) {
    tickElection(context, input.diskStalled, input.isPromisePending ?? false);
  }
  tickCatchUp(context);
}
