/**
 * What each role does as time passes. A follower that hears no leader campaigns. A candidate asks
 * again, and finally gives up. A leader repeats its messages, and steps down if it hears no phase 2
 * quorum for a timeout, or cannot write to its disk.
 */
import type { Candidate, CoreState, Leader } from '../core-state.ts';
import { isBoundByLeaderLease } from '../leader-lease/granting.ts';
import { mayCampaign } from '../lost-votes/suspect.ts';
import { tickHolders } from '../member-leases/granting.ts';
import { isPhase2Quorum } from '../membership.ts';
import { leadIfReady, sendPrepare } from '../phase1.ts';
import { deliverChosen, forgetSlot } from '../phase2.ts';
import { tickReads } from '../reads/read-index.ts';
import type { StepContext } from '../step-context.ts';
import { backOff, loseLeader, stepDown, withBackoff } from './election.ts';
import { sendHeartbeats } from './heartbeats.ts';
import { askPeers, checkCampaign } from './pre-vote.ts';
import { retransmit } from './retransmission.ts';
import { roleCause } from './role-causes.ts';
import { graceTicksOf, leaderTimeoutTicksOf } from './timeouts.ts';
import { resign, tickTransfer } from './transfer.ts';

/** Advances the timeouts of a follower or candidate by one tick. */
export function tickElection(
  context: StepContext,
  diskStalled: boolean,
  isPromisePending: boolean,
): void {
  const { core } = context;
  const { election, limits, role } = core;
  // Pause the election timer while this replica's promise is still being written to disk. A new
  // campaign would only queue another write behind that one.
  if (isPromisePending && election.leader === undefined && !diskStalled) return;
  election.ticksSinceLeader += 1;
  if (role.name === 'follower') {
    if (election.ticksSinceLeader < election.timeoutTicks + graceTicksOf(core)) return;
    if (!mayCampaign(core) || isBoundByLeaderLease(context, core.self)) loseLeader(context);
    else if (!diskStalled) checkCampaign(context);
  } else if (role.name === 'checking') {
    role.ticks += 1;
    // Retry a refused pre-vote quickly: the peer may be about to notice that the leader is gone.
    const mayRelent = role.wasRefused && role.ticks < limits.heartbeatTicks;
    if (role.ticks >= leaderTimeoutTicksOf(core)) backOff(context, roleCause('campaign_unwanted'));
    else if (mayRelent || role.ticks % limits.retransmitTicks === 0) askPeers(context, role);
  } else if (role.name === 'candidate') {
    tickCandidate(context, role);
  }
}

/**
 * A promise waits for two writes, one at the candidate and one at the acceptor. On slow disks these
 * outlast the initial timeout, so every failed campaign makes the next timeout longer.
 */
function tickCandidate(context: StepContext, role: Candidate): void {
  const { core } = context;
  const progress = progressOf(core, role);
  if (progress > role.progress) role.ticks = 0;
  role.ticks += 1;
  role.progress = progress;
  if (
    role.ticks >=
    withBackoff(core.election, 2 * core.limits.leaderTimeoutTicks) + core.extraTicks
  ) {
    backOff(context, roleCause('campaign_timed_out'));
    return;
  }
  if (role.ticks % core.limits.retransmitTicks === 0) sendPrepare(context, role);
  leadIfReady(context);
}

/** Measures a campaign's progress: chosen slots plus the promise parts received. */
function progressOf({ learner }: CoreState, { reports }: Candidate): number {
  let progress = learner.chosenUpTo;
  for (const { received } of reports.values()) progress += received.size;
  return progress;
}

/** `passed` is 0 in a rest, when no heartbeat is due and none is answered. */
export function tickLeader(
  context: StepContext,
  role: Leader,
  diskStalled: boolean,
  passed: 0 | 1 = 1,
): void {
  const { core } = context;
  for (const [peer, ticks] of role.ticksSinceHeard) role.ticksSinceHeard.set(peer, ticks + passed);
  if (diskStalled) {
    resign(context, role, roleCause('own_disk_silent'));
    return;
  }
  if (!reachesQuorum(core, role)) {
    stepDown(context, roleCause('quorum_lost'));
    return;
  }
  tickHolders(context, role);
  forgetChosen(core, role);
  deliverChosen(context, role);
  role.heartbeatIn -= passed;
  if (role.heartbeatIn <= 0) sendHeartbeats(context, role);
  retransmit(context, role);
  tickReads(context, role);
  tickTransfer(context, role);
}

function reachesQuorum(core: CoreState, role: Leader): boolean {
  const heard = new Set([core.self]);
  for (const [peer, ticks] of role.ticksSinceHeard) {
    if (ticks < leaderTimeoutTicksOf(core)) heard.add(peer);
  }
  return isPhase2Quorum(core.membership, heard);
}

/** Slots that were learned from a peer need no more votes. */
function forgetChosen(core: CoreState, role: Leader): void {
  for (const slot of role.inFlight.keys()) {
    if (slot <= core.learner.chosenUpTo) forgetSlot(role, slot);
  }
}
