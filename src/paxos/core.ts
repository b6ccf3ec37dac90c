/**
 * The Multi-Paxos core. `step` takes one input and returns the effects that its driver must carry
 * out. The core has no clock, randomness, disk or network, so the server, the simulator and the
 * lessons all run this same code. Start with `example.ts`, which drives three cores by hand.
 */
import { unreachable } from './assert.ts';
import type { ReplicaId } from './ballot.ts';
import {
  leadIfReady,
  receiveCampaignChecked,
  receivePromise,
  receiveRejected,
  receiveTakeOver,
  startCampaign,
  tickElection,
} from './campaign.ts';
import {
  notePeer,
  receiveFetched,
  receiveFetchProgress,
  receiveSnapshotFailed,
  stopWaitingFor,
  tickLearner,
} from './catch-up.ts';
import { type CoreOptions, type CoreState, createCoreState } from './core-state.ts';
import type { Effect, Input } from './effects.ts';
import { receiveLinkClosed } from './election.ts';
import { answerEnded, finishEpoch, noteLaterEpoch, receiveEpochEnded } from './epochs.ts';
import { receiveHeard } from './heartbeats.ts';
import { propose, proposeStop, receiveAccepted, tickLeader } from './leader.ts';
import { receiveApplied, receiveTrimmed, resumeChosen } from './learner.ts';
import { memberOf } from './membership.ts';
import type { Message } from './messages.ts';
import { isBoundByLease, voidLease } from './read-lease.ts';
import { read, receiveLeaderConfirmed, receiveReadIndex, receiveReadIndexed } from './reads.ts';
import { becomeSuspect, mayCampaign } from './suspect.ts';
import { receiveHandOver, transfer } from './transfer.ts';
import type { Turn } from './turn.ts';
import {
  receiveAccept,
  receiveCheckCampaign,
  receiveConfirmLeader,
  receiveHeartbeat,
  receivePrepare,
} from './voting.ts';

/**
 * Creates the core after a start or restart. The effects hand the store the chosen slots that it
 * has not applied.
 */
export function startCore(options: CoreOptions): { core: CoreState; effects: Effect[] } {
  const core = createCoreState(options);
  core.grants.silentUntilMs = options.nowMs + options.limits.leaseGrantMs;
  const turn: Turn = { core, nowMs: options.nowMs, effects: [] };
  resumeChosen(turn, options.recovered.chosenUpTo);
  finishEpoch(turn);
  return { core, effects: turn.effects };
}

/**
 * Handles one input. Changes `core` in place and returns the effects in the order in which they
 * must be executed. `nowMs` is the replica's monotonic clock. It stamps commands and times read
 * leases (read-lease.ts). Once the epoch has ended, this core only records what the store has
 * applied. All other input is for the core of the next epoch.
 */
export function step(core: CoreState, nowMs: number, input: Input): Effect[] {
  const turn: Turn = { core, nowMs, effects: [] };
  if (core.ended === undefined) {
    handleInput(turn, input);
    finishEpoch(turn);
  } else if (input.type === 'applied') {
    receiveApplied(turn, input.upTo, input.timeMs);
  }
  return turn.effects;
}

function handleInput(turn: Turn, input: Input): void {
  const { core } = turn;
  switch (input.type) {
    case 'message':
      receive(turn, input.from, input.message);
      break;
    case 'tick':
      core.extraTicks = input.extraTicks ?? 0;
      core.learner.isLeaderSending = input.isLeaderSending ?? false;
      if (core.role.name === 'leader') core.role.heartbeatIn -= input.missedTicks ?? 0;
      tick(turn, input.diskStalled, input.isPromisePending ?? false);
      break;
    case 'propose':
      propose(turn, input.bytes);
      break;
    case 'stop':
      proposeStop(turn, input.membership);
      break;
    case 'read':
      read(turn, input.nonce);
      break;
    case 'linkClosed':
      receiveLinkClosed(turn, input.peer);
      if (core.learner.fetching?.isArriving !== true) stopWaitingFor(core, input.peer);
      break;
    case 'fetchProgress':
      receiveFetchProgress(core, input.from);
      break;
    case 'fetched':
      receiveFetched(turn, input.from, input);
      leadIfReady(turn);
      break;
    case 'snapshotFailed':
      receiveSnapshotFailed(core, input.from);
      break;
    case 'trimmed':
      receiveTrimmed(core, input.upTo);
      break;
    case 'applied':
      receiveApplied(turn, input.upTo, input.timeMs);
      break;
    case 'transfer':
      transfer(turn, input.to);
      break;
    case 'suspect':
      becomeSuspect(turn);
      break;
    case 'machinePaused':
      voidLease(turn);
      break;
    case 'campaign':
      if (mayCampaign(core) && !isBoundByLease(turn, core.self)) startCampaign(turn, undefined);
      break;
    default:
      unreachable(input);
  }
}

function tick(turn: Turn, diskStalled: boolean, isPromisePending: boolean): void {
  const { role } = turn.core;
  turn.core.diskStalled = diskStalled;
  if (role.name === 'leader') tickLeader(turn, role, diskStalled);
  else tickElection(turn, diskStalled, isPromisePending);
  tickLearner(turn);
}

/** A message from another epoch only shows who is behind. Messages from non-members are ignored. */
function receive(turn: Turn, from: ReplicaId, message: Message): void {
  const { core } = turn;
  const { epoch } = core.membership;
  if (message.epoch > epoch) return noteLaterEpoch(turn, from, message);
  if (message.epoch < epoch) return answerEnded(turn, from, message);
  if (message.type === 'epochEnded') return receiveEpochEnded(turn, from, message);
  if (memberOf(core.membership, from) === undefined) return;
  receiveInEpoch(turn, from, message);
}

function receiveInEpoch(
  turn: Turn,
  from: ReplicaId,
  message: Exclude<Message, { type: 'epochEnded' }>,
): void {
  const { core } = turn;
  switch (message.type) {
    case 'checkCampaign':
      return receiveCheckCampaign(turn, from, message);
    case 'campaignChecked':
      return receiveCampaignChecked(turn, from, message);
    case 'prepare':
      return isFromOwner(turn, from, message) ? receivePrepare(turn, from, message) : undefined;
    case 'promise':
      return receivePromise(turn, from, message);
    case 'accept':
      return isFromOwner(turn, from, message) ? receiveAccept(turn, from, message) : undefined;
    case 'accepted':
      return receiveAccepted(turn, from, message);
    case 'rejected':
      return receiveRejected(turn, from, message);
    case 'heartbeat':
      return isFromOwner(turn, from, message) ? receiveHeartbeat(turn, from, message) : undefined;
    case 'confirmLeader':
      return isFromOwner(turn, from, message)
        ? receiveConfirmLeader(turn, from, message)
        : undefined;
    case 'heard':
      return receiveHeard(turn, from, message);
    case 'leaderConfirmed':
      return receiveLeaderConfirmed(turn, from, message);
    case 'readIndex':
      return receiveReadIndex(turn, from, message.nonce);
    case 'readIndexed':
      return receiveReadIndexed(turn, message);
    case 'handOver':
      return receiveHandOver(turn, message);
    case 'takeOver':
      return receiveTakeOver(turn, from, message);
    case 'status':
      return notePeer(core, from, message.chosenUpTo);
    default:
      return unreachable(message);
  }
}

/** These messages may only come from the replica that owns their ballot. */
function isFromOwner(
  turn: Turn,
  from: ReplicaId,
  message: { readonly ballot: { readonly leader: ReplicaId } },
): boolean {
  if (message.ballot.leader === from) return true;
  turn.effects.push({ type: 'alarm', from, reason: 'used the ballot of another replica' });
  return false;
}
