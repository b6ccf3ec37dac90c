/**
 * A heartbeat says that the leader is alive, and which slots are chosen. Heartbeats and their
 * responses also carry both kinds of lease, and the age of local reads.
 */
import { assert } from '../../runtime/assert.ts';
import { reject } from '../acceptor.ts';
import { isHigher, isSame, type ReplicaId } from '../ballot.ts';
import { type CoreState, isNoopChosen, type Leader } from '../core-state.ts';
import { grantLeaderLease } from '../leader-lease/granting.ts';
import { takeLeaderLease } from '../leader-lease/holding.ts';
import { learnAnnounced } from '../learner.ts';
import { followWithoutVote, mayVote } from '../lost-votes/suspect.ts';
import { grantMemberLease, receiveMemberLeaseRequest } from '../member-leases/granting.ts';
import {
  renewOwnMemberLease,
  takeMemberLease,
  wantsMemberLease,
} from '../member-leases/holding.ts';
import type { Announce, Heard, Heartbeat } from '../messages.ts';
import { answerNonce, freshnessFor, nextBeat, noteFreshness } from '../reads/freshness.ts';
import { yieldTo } from '../preemption.ts';
import { peersOf, sendNow, type StepContext } from '../step-context.ts';
import { clusterTimeMs, noteStamp } from './cluster-time.ts';
import { hearFollower, hearHeartbeat, isRoundTooHigh } from './election.ts';

/** Tells all peers that this leader is alive and which slots are chosen. */
export function sendHeartbeats(context: StepContext, role: Leader, restMs?: number): void {
  const { core } = context;
  const { epoch } = core.membership;
  const { chosenUpTo } = core.learner;
  const { ballot } = role;
  assert(core.role === role, 'a leader that has stepped down sends no heartbeat');
  const beat = nextBeat(context, role);
  const heartbeat: Omit<Heartbeat, 'type'> = { epoch, ballot, beat, chosenUpTo };
  const lease = role.leaderLease === undefined ? {} : { sentAtMs: Math.floor(context.nowMs) };
  const time = isNoopChosen(core) ? { timeMs: clusterTimeMs(context) } : {};
  role.announcedUpTo = chosenUpTo;
  role.heartbeatIn = core.limits.heartbeatTicks;
  renewOwnMemberLease(context, role);
  for (const peer of peersOf(core)) {
    const fresh = freshnessFor(context, role, peer);
    const grant = grantMemberLease(context, role, peer);
    const own = { ...(fresh && { fresh }), ...(grant && { grant }), ...(restMs && { restMs }) };
    sendNow(context, peer, { type: 'heartbeat', ...heartbeat, ...lease, ...time, ...own });
  }
}

export function receiveHeartbeat(context: StepContext, from: ReplicaId, message: Heartbeat): void {
  const { core } = context;
  if (isRoundTooHigh(context, from, message.ballot)) return;
  if (!mayVote(core)) return followWithoutVote(context, message);
  if (isHigher(core.acceptor.promised, message.ballot)) {
    reject(context, from, message.ballot);
    // Still learn chosen slots from the old leader: its last batch may commit after a handover.
    return learnAnnounced(context, message.ballot, message.chosenUpTo);
  }
  yieldTo(context, message.ballot);
  if (message.timeMs !== undefined) noteStamp(core, message.ballot, message.timeMs);
  if (hearHeartbeat(context, message)) answerHeartbeat(context, from, message);
  learnAnnounced(context, message.ballot, message.chosenUpTo);
}

function answerHeartbeat(context: StepContext, to: ReplicaId, message: Heartbeat): void {
  const { epoch } = context.core.membership;
  const { ballot, beat } = message;
  noteFreshness(context, message);
  takeMemberLease(context, message);
  const lease = grantLeaderLease(context, message);
  const wish = wantsMemberLease(context.core, message) ? ({ wantsLease: true } as const) : {};
  const heard: Heard = { type: 'heard', epoch, ballot, beat, nonce: answerNonce(context), ...wish };
  sendNow(context, to, lease === undefined ? heard : { ...heard, lease });
}

/** Whether this replica is the leader and has not yet told all peers of newly chosen slots. */
export function hasUnannounced({ learner, role }: CoreState): boolean {
  return role.name === 'leader' && role.announcedUpTo < learner.chosenUpTo;
}

/** Tells these peers of the chosen slots, so that their watches need not wait for a heartbeat. */
export function announce(context: StepContext, to: readonly ReplicaId[]): void {
  const { core } = context;
  if (core.role.name !== 'leader') return;
  const { epoch } = core.membership;
  const { chosenUpTo } = core.learner;
  const message: Announce = { type: 'announce', epoch, ballot: core.role.ballot, chosenUpTo };
  core.role.announcedUpTo = chosenUpTo;
  for (const peer of peersOf(core)) if (to.includes(peer)) sendNow(context, peer, message);
}

/** Handles a heartbeat response. It proves liveness only if no later heartbeat was answered. */
export function receiveHeard(context: StepContext, from: ReplicaId, message: Heard): void {
  const { role } = context.core;
  if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) return;
  const { beat, nonce } = message;
  const { answers } = role.beats;
  if (beat > (answers.get(from)?.beat ?? 0)) {
    answers.set(from, { beat, nonce });
    hearFollower(role, from);
    if (role.unlinked.delete(from)) repeatSoon(role, from);
    if (message.wantsLease === true) receiveMemberLeaseRequest(context, role, from, nonce);
    renewOwnMemberLease(context, role);
  }
  if (message.lease !== undefined) takeLeaderLease(context, role, from, message.lease);
}

/**
 * Schedules a retransmission for the next tick, because messages sent while the follower was
 * disconnected are lost. This skips the usual timeout, which may be several seconds.
 */
function repeatSoon({ inFlight, reads: { round } }: Leader, follower: ReplicaId): void {
  for (const entry of inFlight.values()) {
    if (!entry.votes.has(follower)) entry.ticks = Number.MAX_SAFE_INTEGER;
  }
  if (round?.confirmed.has(follower) === false) round.ticks = Number.MAX_SAFE_INTEGER;
}
