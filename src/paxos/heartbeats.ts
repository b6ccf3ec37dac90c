/** Sends the leader's heartbeats and handles their responses. */
import { isSame, type ReplicaId } from './ballot.ts';
import { ANNOUNCEMENTS, levelOf, TIMED_HEARTBEATS } from './cluster-level.ts';
import { clusterTimeMs } from './cluster-time.ts';
import { type CoreState, isNoopChosen, type Leader } from './core-state.ts';
import { hearFollower } from './election.ts';
import { freshnessFor, nextBeat } from './freshness.ts';
import { renewOwnLease } from './held-lease.ts';
import { grantFor, receiveLeaseRequest } from './lease-holders.ts';
import type { Announce, Heard, Heartbeat } from './messages.ts';
import { receiveGrant } from './read-lease.ts';
import { peersOf, sendNow, type StepContext } from './step-context.ts';

/** Tells all peers that this leader is alive and which slots are chosen. */
export function sendHeartbeats(context: StepContext, role: Leader): void {
  const { core } = context;
  const { epoch } = core.membership;
  const { chosenUpTo } = core.learner;
  const { ballot } = role;
  const beat = nextBeat(context, role);
  const isTimed = levelOf(core.membership) >= TIMED_HEARTBEATS && isNoopChosen(core);
  const heartbeat: Omit<Heartbeat, 'type'> = { epoch, ballot, beat, chosenUpTo };
  const lease = role.lease === undefined ? {} : { sentAtMs: Math.floor(context.nowMs) };
  const time = isTimed ? { timeMs: clusterTimeMs(context) } : {};
  role.announcedUpTo = chosenUpTo;
  role.heartbeatIn = core.limits.heartbeatTicks;
  renewOwnLease(context, role);
  for (const peer of peersOf(core)) {
    const fresh = freshnessFor(context, role, peer);
    const grant = grantFor(context, role, peer);
    const own = { ...(fresh && { fresh }), ...(grant && { grant }) };
    sendNow(context, peer, { type: 'heartbeat', ...heartbeat, ...lease, ...time, ...own });
  }
}

/** Whether this replica is the leader and has not yet told all peers of newly chosen slots. */
export function hasUnannounced({ learner, role }: CoreState): boolean {
  return role.name === 'leader' && role.announcedUpTo < learner.chosenUpTo;
}

/** Tells these peers of the chosen slots, so that their watches need not wait for a heartbeat. */
export function announce(context: StepContext, to: readonly ReplicaId[]): void {
  const { core } = context;
  if (core.role.name !== 'leader' || levelOf(core.membership) < ANNOUNCEMENTS) return;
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
    if (message.wantsLease === true) receiveLeaseRequest(context, role, from, nonce);
    renewOwnLease(context, role);
  }
  if (message.lease !== undefined) receiveGrant(context, role, from, message.lease);
}

/**
 * Schedules a retransmission for the next tick, because messages sent while the follower was
 * disconnected are lost. This skips the usual timeout, which may be several seconds.
 */
function repeatSoon({ inFlight, round }: Leader, follower: ReplicaId): void {
  for (const entry of inFlight.values()) {
    if (!entry.votes.has(follower)) entry.ticks = Number.MAX_SAFE_INTEGER;
  }
  if (round?.confirmed.has(follower) === false) round.ticks = round.backoffTicks;
}
