/**
 * The holder's side of a member lease, which the membership allows. While the lease is valid, no
 * replica delivers a slot that the holder has not heard of (granting.ts). So the holder has a
 * read index without asking anyone. The proof is in docs/internals/protocol.md.
 *
 *   leader <--heard, with a nonce and wantsLease-- holder      the lease counts from here
 *   leader --heartbeat--> all; a phase 2 quorum answers it
 *   leader --heartbeat, with a grant for that nonce--> holder
 */
import { assert } from '../../runtime/assert.ts';
import { type Ballot, isHigher, isSame } from '../ballot.ts';
import { isFetchingSnapshot } from '../catch-up/fetches.ts';
import type { Slot } from '../command.ts';
import type { CoreState, Leader } from '../core-state.ts';
import { mayVote } from '../lost-votes/suspect.ts';
import { readLeaseMsOf } from '../membership.ts';
import type { Accept, Heartbeat } from '../messages.ts';
import { countedMs } from '../reads/clock-drift.ts';
import { answerNonce, confirmedBeat } from '../reads/freshness.ts';
import { mayServeReads, readBound } from '../reads/read-bound.ts';
import { sendNow, type StepContext } from '../step-context.ts';
import type { MemberLease } from './state.ts';

/** A follower that lags by more slots than this would hold up writes, and still not read quickly. */
const MAX_LAG_SLOTS = 64;

/** The read index of a read that has arrived by `nowMs`; `undefined` without a valid lease. */
export function memberLeaseReadIndex(core: CoreState, nowMs: number): Slot | undefined {
  const { acceptor, election, memberLease: held, role } = core;
  if (nowMs >= held.untilMs || !mayHold(core)) return undefined;
  if (isHigher(acceptor.promised, held.ballot)) return undefined;
  if (role.name === 'leader') return mayServeReads(core, role) ? readBound(core) : undefined;
  return isSame(held.ballot, election.heard) && !held.hasStop ? held.upTo : undefined;
}

function mayHold(core: CoreState): boolean {
  if (readLeaseMsOf(core.membership, core.self) === 0) return false;
  return mayVote(core) && !core.memberLease.isReturned && !isFetchingSnapshot(core);
}

/** Whether the answer to this heartbeat asks for a lease. */
export function wantsMemberLease(core: CoreState, { chosenUpTo }: Heartbeat): boolean {
  // The leader cannot tell a hung disk from a lost vote, so it would grant again after its pause.
  if (core.writingMs > readLeaseMsOf(core.membership, core.self) / 2) return false;
  const lag = chosenUpTo - core.learner.appliedUpTo;
  return mayHold(core) && !core.diskStalled && lag <= MAX_LAG_SLOTS;
}

/** Takes the grant that came with a heartbeat. */
export function takeMemberLease(context: StepContext, { ballot, grant }: Heartbeat): void {
  if (grant === undefined) return;
  const { promised } = context.core.acceptor;
  assert(!isHigher(promised, ballot), 'I17: a holder takes no grant below its promise');
  extend(context, ballot, grant.nonce - context.core.firstNonce, grant.upTo);
}

/** A leader needs no grant. It counts from its last heartbeat that a quorum has answered. */
export function renewOwnMemberLease(context: StepContext, { ballot, beats }: Leader): void {
  const { core } = context;
  if (!mayHold(core)) return;
  const needsNobody = core.membership.quorums.phase2 === 1;
  const sentAtMs = beats.sentAtMs.get(needsNobody ? beats.sent : confirmedBeat(core, beats));
  if (sentAtMs !== undefined) extend(context, ballot, sentAtMs, 0);
}

function extend({ core, nowMs }: StepContext, ballot: Ballot, fromMs: number, upTo: Slot): void {
  const held = heldIn(core, ballot);
  if (held === undefined || fromMs <= held.voidUpToMs || fromMs > nowMs) return;
  const forMs = readLeaseMsOf(core.membership, core.self);
  held.untilMs = Math.max(held.untilMs, fromMs + countedMs(core.limits, forMs, forMs));
  held.upTo = Math.max(held.upTo, upTo);
}

/** Notes a proposal that this replica votes for, even without a lease: a grant may be on its way. */
export function noteVoted(core: CoreState, { ballot, command, slot }: Accept): void {
  if (readLeaseMsOf(core.membership, core.self) === 0) return;
  const held = heldIn(core, ballot);
  if (held === undefined) return;
  held.upTo = Math.max(held.upTo, slot);
  held.hasStop ||= command.type === 'stop';
}

/** The lease of `ballot`; `undefined` if that of a higher ballot has replaced it. */
function heldIn(core: CoreState, ballot: Ballot): MemberLease | undefined {
  if (isHigher(ballot, core.memberLease.ballot)) {
    core.memberLease = { ...core.memberLease, ballot, untilMs: 0, upTo: 0, hasStop: false };
  }
  return isSame(ballot, core.memberLease.ballot) ? core.memberLease : undefined;
}

/** Drops the lease and the grants that are on their way, because the clock has stood still. */
export function voidMemberLease({ core, nowMs }: StepContext): void {
  core.memberLease.untilMs = 0;
  core.memberLease.voidUpToMs = nowMs;
}

/** Gives the lease up for good, so that writes need not wait for it after a shutdown. */
export function returnMemberLease(context: StepContext): void {
  const { election, firstNonce, memberLease, membership, self } = context.core;
  memberLease.isReturned = true;
  if (election.leader === undefined || readLeaseMsOf(membership, self) === 0) return;
  const { epoch } = membership;
  const lastNonce = answerNonce(context);
  sendNow(context, election.leader, { type: 'leaseReturned', epoch, firstNonce, lastNonce });
}
