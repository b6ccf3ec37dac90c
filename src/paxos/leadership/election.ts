/**
 * Which leader a replica follows, when it may campaign, and how it steps down (PMS 2.4).
 *
 * The timers only serve progress: Paxos is safe with any number of leaders. But safety needs
 * `stepDown`, with which a leader gives way to a higher ballot (P1a, preemption.ts).
 */
import { alarm } from '../alarms.ts';
import { type Ballot, isAtLeast, isSame, type ReplicaId } from '../ballot.ts';
import { type CoreState, isNoopChosen, type Leader } from '../core-state.ts';
import { votersOf } from '../membership.ts';
import type { Heartbeat } from '../messages.ts';
import { draw } from '../random.ts';
import { reportRole, type StepContext } from '../step-context.ts';
import { type RoleCause, roleCause } from './role-causes.ts';
import { graceTicksOf, leaderTimeoutTicksOf } from './timeouts.ts';

/** Maximum backoff factor: failed campaigns make election timeouts 2, then 4 times as long. */
const MAX_BACKOFF = 4;

/** Notes a message from the leader of `ballot`. `isNews` is false for a possible duplicate. */
export function hearLeader(context: StepContext, ballot: Ballot, isNews: boolean): void {
  hearBallot(context, ballot, true, isNews);
}

/** Gives the candidate of `ballot` time to win, before this replica campaigns itself. */
export function hearCandidate(context: StepContext, ballot: Ballot): void {
  hearBallot(context, ballot, false, false);
}

/**
 * Notes a message from a leader or candidate whose `ballot` is at least the promised one. It resets
 * the election timer only if the ballot or the content (`isNews`) is new, because duplicates may
 * arrive long after the sender has died.
 */
function hearBallot(context: StepContext, ballot: Ballot, leads: boolean, isNews: boolean): void {
  const { core } = context;
  const { election } = core;
  if (ballot.leader === core.self || !isAtLeast(ballot, election.heard)) return;
  const before = election.leader;
  const isNew = !isSame(ballot, election.heard);
  if (!isNew && !isNews) return;
  election.highestRound = Math.max(election.highestRound, ballot.round);
  election.ticksSinceLeader = 0;
  election.isLeaderGone = false;
  if (isNew) {
    election.heard = ballot;
    election.leader = undefined;
    election.beat = 0;
    election.timeoutTicks = withBackoff(election, drawTimeout(core));
  }
  if (leads) election.leader = ballot.leader;
  // Drop the campaign backoff once there is a leader, so that its failure is detected promptly.
  if (leads && election.timeoutTicks > longestTimeout(core))
    election.timeoutTicks = drawTimeout(core);
  if (core.role.name === 'checking') core.role = { name: 'follower' };
  if (election.leader !== before || (isNew && leads))
    reportRole(context, roleCause('leader_heard'));
}

/**
 * Records a heartbeat. If it is the newest of the highest ballot, resets the election timer and
 * returns true.
 */
export function hearHeartbeat(context: StepContext, { ballot, beat }: Heartbeat): boolean {
  const { election } = context.core;
  const isLatest = !isSame(ballot, election.heard) || beat > election.beat;
  hearLeader(context, ballot, isLatest);
  if (!isLatest || !isSame(ballot, election.heard)) return false;
  election.beat = beat;
  return true;
}

/** Resets the leader's liveness timer for a follower after a non-duplicate response. */
export function hearFollower(role: Leader, from: ReplicaId): void {
  if (role.ticksSinceHeard.has(from)) role.ticksSinceHeard.set(from, 0);
}

/** False if this replica leads, and the member has disconnected or stopped answering heartbeats. */
export function answersLeader(core: CoreState, id: ReplicaId): boolean {
  const { role } = core;
  if (role.name !== 'leader') return true;
  return !role.unlinked.has(id) && (role.ticksSinceHeard.get(id) ?? 0) < leaderTimeoutTicksOf(core);
}

/**
 * Whether this replica refuses to promise because its leader is alive. It never refuses the leader
 * itself, or the replica to which that leader handed over (`succeeds`).
 */
export function isSticky(core: CoreState, candidate: ReplicaId, succeeds?: Ballot): boolean {
  const { election, limits, role } = core;
  if (role.name === 'leader') return succeeds === undefined || !isSame(succeeds, role.ballot);
  if (candidate === election.heard.leader) return false;
  if (succeeds !== undefined && isSame(succeeds, election.heard)) return false;
  return election.ticksSinceLeader < limits.leaderTimeoutTicks + graceTicksOf(core);
}

/**
 * Makes this replica a follower, and delays its next campaign so that another can win. The delay
 * grows while nothing is chosen, or two replicas with slow disks could preempt each other forever.
 */
export function stepDown(context: StepContext, why: RoleCause): void {
  const { core } = context;
  const { election, limits } = core;
  const timeoutTicks = limits.leaderTimeoutTicks + draw(election, 1, limits.leaderTimeoutTicks);
  election.ticksSinceLeader = limits.leaderTimeoutTicks;
  election.isLeaderGone = true;
  election.timeoutTicks = withBackoff(election, timeoutTicks);
  if (!isNoopChosen(core)) election.failedCampaigns += 1;
  core.role = { name: 'follower' };
  election.leader = undefined;
  reportRole(context, why);
}

/** Gives up a campaign or its pre-vote. The next one waits for a backoff with jitter. */
export function backOff(context: StepContext, why: RoleCause): void {
  const { core } = context;
  const { election } = core;
  const wasCandidate = core.role.name === 'candidate';
  core.role = { name: 'follower' };
  election.timeoutTicks = election.ticksSinceLeader + withBackoff(election, drawTimeout(core));
  election.isLeaderGone = true;
  election.failedCampaigns += 1;
  if (wasCandidate) reportRole(context, why);
}

/**
 * Handles a peer closing its stream. If the peer leads, it is probably down, so this replica stops
 * waiting for it. Leases granted to it still hold (leader-lease/holding.ts).
 */
export function receiveLinkClosed(context: StepContext, peer: ReplicaId): void {
  const { core } = context;
  const { election, limits } = core;
  if (core.role.name === 'leader') core.role.unlinked.add(peer);
  if (election.heard.leader !== peer || core.role.name !== 'follower') return;
  if (election.ticksSinceLeader >= limits.leaderTimeoutTicks + graceTicksOf(core)) return;
  election.isLeaderGone = true;
  election.ticksSinceLeader = limits.leaderTimeoutTicks;
  election.timeoutTicks =
    limits.leaderTimeoutTicks + placeAfter(core, peer) * limits.heartbeatTicks;
  if (election.leader === undefined) return;
  election.leader = undefined;
  reportRole(context, roleCause('leader_disconnected'));
}

/**
 * This replica's turn to campaign: the number of voters between the leader and it, in circular id
 * order. Followers all notice a leader's disconnect at once, so they take turns to avoid colliding.
 */
function placeAfter({ membership, self }: CoreState, leader: ReplicaId): number {
  const isBetween = (id: ReplicaId): boolean =>
    leader < self ? leader < id && id < self : leader < id || id < self;
  return votersOf(membership).filter(({ id }) => isBetween(id)).length;
}

/** Applies exponential backoff for the campaigns that failed since the last chosen slot. */
export function withBackoff({ failedCampaigns }: CoreState['election'], ticks: number): number {
  return ticks * Math.min(2 ** failedCampaigns, MAX_BACKOFF);
}

/**
 * Picks a random election timeout. Jitter of half the timeout is enough to keep campaigns from
 * colliding, because a campaign is much shorter than that.
 */
function drawTimeout(core: CoreState): number {
  return draw(core.election, core.limits.leaderTimeoutTicks, longestTimeout(core));
}

function longestTimeout({ limits }: CoreState): number {
  return Math.ceil(1.5 * limits.leaderTimeoutTicks);
}

/**
 * Maximum accepted jump in a ballot's round. Rounds grow by one per campaign, so a huge jump means
 * a bug or a forged message. Accepting it could exhaust the round numbers and block all elections.
 */
const MAX_ROUND_JUMP = 2 ** 32;

/** Whether a ballot's round is implausibly high. If so, also raises an alarm. */
export function isRoundTooHigh(context: StepContext, from: ReplicaId, ballot: Ballot): boolean {
  if (ballot.round - context.core.election.highestRound <= MAX_ROUND_JUMP) return false;
  context.effects.push(alarm(from, 'ballot_too_high', { round: ballot.round }));
  return true;
}

export function loseLeader(context: StepContext): void {
  const { election } = context.core;
  if (election.leader === undefined) return;
  election.leader = undefined;
  reportRole(context, roleCause('leader_silent'));
}

export function noteRound(core: CoreState, ballot: Ballot): void {
  core.election.highestRound = Math.max(core.election.highestRound, ballot.round);
}
