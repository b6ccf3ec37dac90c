/**
 * How out of date a follower's knowledge may be, without comparing the clocks of two replicas.
 *
 *   leader --heartbeat m--> all; a phase 2 quorum answers it
 *   leader <--heard, with a nonce-- follower
 *   leader --heartbeat n, with that nonce and an age--> follower
 *
 * A replica that answers m has promised no higher ballot by then. So the leader knows everything
 * that was chosen and acknowledged before m left. The age is the time from m to n, by the leader's
 * clock. Heartbeat n left after the follower's answer did. So the follower may count the age back
 * from when it sent that answer, by its own clock. Late, duplicated or reordered messages make its
 * data look older than it is, never newer.
 *
 * - The leader sends no age before the `NOOP` of its own ballot is chosen, or after it has proposed
 *   a stop, because the next epoch may have begun.
 * - A follower may have acknowledged any slot whose vote the leader had shared before m. So m counts
 *   only once the leader knows those slots to be chosen (shared-votes/sharing.ts).
 * - A nonce is the sender's clock plus a random number drawn at its start. So an answer from before
 *   a restart proves nothing.
 */
import type { ReplicaId } from '../ballot.ts';
import { type CoreState, isNoopChosen, type Leader } from '../core-state.ts';
import type { Beats } from '../leadership/state.ts';
import { isPhase2Quorum } from '../membership.ts';
import type { Freshness, Heartbeat } from '../messages.ts';
import type { StepContext } from '../step-context.ts';
import { readBound } from './read-bound.ts';
import type { Known } from './state.ts';
import { leaderTimeoutTicksOf } from '../leadership/timeouts.ts';

/** The leader remembers this many heartbeats, or two timeouts' worth. Older ones are ignored. */
const KEPT_BEATS = 64;

/** Records a heartbeat that is about to be sent, and returns its sequence number. */
export function nextBeat({ core, nowMs }: StepContext, { beats }: Leader): number {
  beats.sent += 1;
  beats.sentAtMs.set(beats.sent, nowMs);
  beats.bounds.set(beats.sent, readBound(core));
  const kept = Math.max(KEPT_BEATS, (2 * leaderTimeoutTicksOf(core)) / core.limits.heartbeatTicks);
  while (beats.bounds.size > kept) {
    const oldest = beats.sent - beats.bounds.size + 1;
    beats.sentAtMs.delete(oldest);
    beats.bounds.delete(oldest);
  }
  return beats.sent;
}

/** The staleness bound to send to a follower in the next heartbeat; `undefined` if unknown. */
export function freshnessFor(
  { core, nowMs }: StepContext,
  role: Leader,
  peer: ReplicaId,
): Freshness | undefined {
  const answer = role.beats.answers.get(peer);
  const known = knownByLeader(core, role, nowMs);
  if (known === undefined || answer === undefined) return undefined;
  return { nonce: answer.nonce, ageMs: Math.ceil(nowMs - known.atMs) };
}

/** This replica's latest staleness bound; `undefined` if it has none. */
export function knownAsOf(core: CoreState, nowMs: number): Known | undefined {
  const { reads, role } = core;
  return (role.name === 'leader' ? knownByLeader(core, role, nowMs) : undefined) ?? reads.known;
}

function knownByLeader(core: CoreState, role: Leader, nowMs: number): Known | undefined {
  const { learner, membership, self } = core;
  const upTo = learner.chosenUpTo;
  if (role.stop !== undefined || !isNoopChosen(core)) return undefined;
  // Even a leader that is its own quorum may wait for a holder whose vote a follower has already.
  const knowsAll = readBound(core) === upTo && isPhase2Quorum(membership, new Set([self]));
  if (knowsAll) return { atMs: nowMs, upTo };
  let beat = confirmedBeat(core, role.beats);
  while ((role.beats.bounds.get(beat) ?? 0) > upTo) beat -= 1;
  const atMs = role.beats.sentAtMs.get(beat);
  return atMs === undefined ? undefined : { atMs, upTo };
}

/** The highest n such that a phase 2 quorum has acknowledged heartbeat n or later; 0 if none. */
export function confirmedBeat({ membership, self }: CoreState, { answers }: Beats): number {
  const answered = new Set([self]);
  for (const [peer, { beat }] of [...answers].toSorted(([, a], [, b]) => b.beat - a.beat)) {
    answered.add(peer);
    if (isPhase2Quorum(membership, answered)) return beat;
  }
  return 0;
}

export function answerNonce({ core, nowMs }: StepContext): number {
  return core.firstNonce + Math.floor(nowMs);
}

/** Records the staleness bound that came with a heartbeat. */
export function noteFreshness(
  { core, nowMs }: StepContext,
  { chosenUpTo, fresh }: Heartbeat,
): void {
  if (fresh === undefined) return;
  const answeredAtMs = fresh.nonce - core.firstNonce;
  if (answeredAtMs < 0 || answeredAtMs > nowMs) return;
  const atMs = answeredAtMs - fresh.ageMs;
  const { reads } = core;
  if (reads.known === undefined || atMs > reads.known.atMs) {
    reads.known = { atMs, upTo: chosenUpTo };
  }
}
