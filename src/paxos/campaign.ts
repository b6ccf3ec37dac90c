/**
 * How a replica becomes leader (PMS 3; PMMC 2.2, the scout). It first asks whether a quorum would
 * promise, then runs one phase 1 for all open slots. It leads once a phase 1 quorum has reported in
 * full and it holds every slot that any of them knows to be chosen (I8, I10).
 */
import { answerPrepare, promise } from './acceptor.ts';
import { type Ballot, isHigher, isSame, type ReplicaId } from './ballot.ts';
import { fetchIfBehind, notePeer } from './catch-up.ts';
import type { Proposal, Slot } from './command.ts';
import type { Candidate, Checking, CoreState, PromiseReport } from './core-state.ts';
import { backOff, isRoundTooHigh, stepDown, withBackoff } from './election.ts';
import { lead } from './leader.ts';
import { learnAnnounced } from './learner.ts';
import { hearHolder } from './lease-holders.ts';
import { isPhase1Quorum } from './membership.ts';
import type { CampaignChecked, Prepare, PromiseMessage, Rejected, TakeOver } from './messages.ts';
import { isBoundByLease } from './read-lease.ts';
import { roleCause } from './role-causes.ts';
import { mayCampaign } from './suspect.ts';
import { graceTicksOf, leaderTimeoutTicksOf } from './timeouts.ts';
import { peersOf, reportRole, sendAfter, sendNow, type StepContext } from './step-context.ts';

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
    if (!mayCampaign(core) || isBoundByLease(context, core.self)) loseLeader(context);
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

/** Starts a pre-vote, so that a replica that merely cannot hear the leader does not depose it. */
function checkCampaign(context: StepContext): void {
  const { core } = context;
  const role: Checking = {
    name: 'checking',
    ballot: nextBallot(core),
    granted: new Set([core.self]),
    wasRefused: false,
    ticks: 0,
  };
  core.role = role;
  core.election.isLeaderGone = true;
  loseLeader(context);
  askPeers(context, role);
  if (isPhase1Quorum(core.membership, role.granted)) startCampaign(context, undefined);
}

function loseLeader(context: StepContext): void {
  const { election } = context.core;
  if (election.leader === undefined) return;
  election.leader = undefined;
  reportRole(context, roleCause('leader_silent'));
}

function askPeers(context: StepContext, { ballot, granted }: Checking): void {
  const { core } = context;
  for (const peer of peersOf(core)) {
    if (granted.has(peer)) continue;
    sendNow(context, peer, { type: 'checkCampaign', epoch: core.membership.epoch, ballot });
  }
}

/** Counts a pre-vote response. Responses for another ballot are stale, and are not counted. */
export function receiveCampaignChecked(
  context: StepContext,
  from: ReplicaId,
  message: CampaignChecked,
): void {
  const { core } = context;
  const { role } = core;
  if (isRoundTooHigh(context, from, message.promised)) return;
  noteRound(core, message.promised);
  if (role.name !== 'checking' || !isSame(role.ballot, message.ballot)) return;
  role.wasRefused ||= !message.granted;
  if (!message.granted) return;
  role.granted.add(from);
  if (isPhase1Quorum(core.membership, role.granted)) startCampaign(context, undefined);
}

/**
 * Handles the leader's request to take over by starting a campaign. If this replica lacks chosen
 * slots, it fetches them instead, and the leader asks again later. If its disk is stalled, it
 * ignores the request: it could not send `prepare`, and its new ballot would only make it reject
 * the current leader.
 */
export function receiveTakeOver(context: StepContext, from: ReplicaId, message: TakeOver): void {
  const { core } = context;
  // Ignore a repeated `takeOver`, since restarting the campaign would cost another disk write.
  if (core.role.name === 'candidate') return;
  if (from !== message.ballot.leader || !isSame(message.ballot, core.election.heard)) return;
  if (core.election.leader !== from || hasGoneOn(core, message)) return;
  if (!mayCampaign(core) || core.diskStalled || isBoundByLease(context, core.self, message.ballot))
    return;
  notePeer(core, from, message.chosenUpTo);
  learnAnnounced(context, message.ballot, message.chosenUpTo);
  if (core.learner.chosenUpTo < message.chosenUpTo) fetchIfBehind(context, 0);
  else if (core.ended === undefined) startCampaign(context, message.ballot);
}

/** Whether a `takeOver` message is stale, because the leader has proposed more since sending it. */
function hasGoneOn({ acceptor, learner }: CoreState, message: TakeOver): boolean {
  const { ballot, proposedUpTo = message.chosenUpTo } = message;
  if (learner.chosenUpTo > proposedUpTo) return true;
  for (const [slot, entry] of acceptor.accepted) {
    if (slot > proposedUpTo && isSame(entry.ballot, ballot)) return true;
  }
  return false;
}

/** Starts phase 1a. The ballot is durable before any `prepare` is sent, so is never reused (I2). */
export function startCampaign(context: StepContext, succeeds: Ballot | undefined): void {
  const { core } = context;
  const role: Candidate = {
    name: 'candidate',
    ballot: nextBallot(core),
    from: core.learner.chosenUpTo + 1,
    succeeds,
    reports: new Map(),
    ticks: 0,
    progress: core.learner.chosenUpTo,
  };
  core.role = role;
  promise(context, role.ballot);
  reportRole(context, roleCause('campaign_started'));
  sendPrepare(context, role);
  answerPrepare(context, core.self, prepareOf(core, role, core.self));
}

function sendPrepare(context: StepContext, role: Candidate): void {
  const { core } = context;
  for (const peer of peersOf(core)) {
    if (isComplete(role.reports.get(peer))) continue;
    const message = prepareOf(core, role, peer);
    sendAfter(context, core.acceptor.promisedWrite, peer, message);
  }
}

function prepareOf(core: CoreState, role: Candidate, to: ReplicaId): Prepare {
  const { ballot, from, succeeds } = role;
  const part = firstLacking(role.reports.get(to));
  return {
    type: 'prepare',
    epoch: core.membership.epoch,
    ballot,
    from,
    ...(succeeds === undefined ? {} : { succeeds }),
    ...(part === 0 ? {} : { part }),
  };
}

function firstLacking(report: PromiseReport | undefined): number {
  let part = 0;
  while (report?.received.has(part) === true) part += 1;
  return part;
}

/** Collects the parts of a phase 1b promise. A newer promise replaces an incomplete older one. */
export function receivePromise(
  context: StepContext,
  from: ReplicaId,
  message: PromiseMessage,
): void {
  const { core } = context;
  const { role } = core;
  notePeer(core, from, message.chosenUpTo);
  if (role.name === 'leader' && isSame(role.ballot, message.ballot)) hearHolder(role, from, 0);
  if (role.name !== 'candidate' || !isSame(role.ballot, message.ballot)) return;
  const known = role.reports.get(from);
  if (isComplete(known)) return;
  const report = continues(known, message)
    ? known
    : { parts: message.parts, chosenUpTo: message.chosenUpTo, received: new Map() };
  report.received.set(message.part, message.accepted);
  role.reports.set(from, report);
  leadIfReady(context);
}

function continues(
  known: PromiseReport | undefined,
  message: PromiseMessage,
): known is PromiseReport {
  return known?.parts === message.parts && known.chosenUpTo === message.chosenUpTo;
}

function isComplete(report: PromiseReport | undefined): report is PromiseReport {
  return report !== undefined && report.received.size === report.parts;
}

/** Becomes leader once a quorum has promised and all slots known to be chosen are held locally. */
export function leadIfReady(context: StepContext): void {
  const { core } = context;
  const { role, learner } = core;
  if (role.name !== 'candidate' || core.ended !== undefined) return;
  const complete = [...role.reports].filter(([, report]) => isComplete(report));
  if (!isPhase1Quorum(core.membership, new Set(complete.map(([id]) => id)))) return;
  const horizon = Math.max(...complete.map(([, report]) => report.chosenUpTo));
  if (learner.chosenUpTo < horizon) {
    fetchIfBehind(context, 0);
    return;
  }
  lead(context, role, inherit(core, complete));
}

/** For each open slot, the reported proposal with the highest ballot. P2c requires proposing it. */
function inherit(
  core: CoreState,
  reports: readonly (readonly [ReplicaId, PromiseReport])[],
): Map<Slot, Proposal> {
  const inherited = new Map<Slot, Proposal>();
  for (const [, report] of reports) {
    for (const proposal of [...report.received.values()].flat()) {
      if (proposal.slot <= core.learner.chosenUpTo) continue;
      const best = inherited.get(proposal.slot);
      if (best === undefined || isHigher(proposal.ballot, best.ballot)) {
        inherited.set(proposal.slot, proposal);
      }
    }
  }
  dropAboveStop(inherited);
  return inherited;
}

/**
 * Drops inherited proposals after the first stop (reconfiguration) command. If that command is
 * chosen, they are void. If not, acceptors still report them to the next leader.
 */
function dropAboveStop(inherited: Map<Slot, Proposal>): void {
  const stops = [...inherited.values()].filter(({ command }) => command.type === 'stop');
  const stop = Math.min(...stops.map(({ slot }) => slot));
  for (const slot of inherited.keys()) if (slot > stop) inherited.delete(slot);
}

/**
 * Handles a rejection: steps down if the peer has promised a higher ballot. Does not step down if
 * the peer refused only because it believes that its current leader is alive.
 */
export function receiveRejected(context: StepContext, from: ReplicaId, message: Rejected): void {
  const { core } = context;
  const { role } = core;
  if (isRoundTooHigh(context, from, message.promised)) return;
  noteRound(core, message.promised);
  if (role.name !== 'leader' && role.name !== 'candidate') return;
  if (!isSame(role.ballot, message.ballot) || !isHigher(message.promised, role.ballot)) return;
  stepDown(context, roleCause('higher_promise'));
}

function nextBallot(core: CoreState): Ballot {
  return { round: core.election.highestRound + 1, leader: core.self };
}

function noteRound(core: CoreState, ballot: Ballot): void {
  core.election.highestRound = Math.max(core.election.highestRound, ballot.round);
}
