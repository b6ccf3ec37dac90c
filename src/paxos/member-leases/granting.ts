/**
 * The leader's side of members' leases (holding.ts). A slot is
 * delivered only when every holder has heard of it, from a grant or a proposal, or its lease has
 * surely ended. Safety rests on `newHolders`, `grantMemberLease` and `awaitedHolders`. The rest
 * keeps a slow or stopping holder from delaying writes.
 */
import { assert } from '../../runtime/assert.ts';
import type { ReplicaId } from '../ballot.ts';
import type { Slot } from '../command.ts';
import type { Leader, LeaderAdditions } from '../core-state.ts';
import type { LeaseReturned, MemberLeaseGrant } from '../messages.ts';
import { confirmedBeat } from '../reads/freshness.ts';
import { mayServeReads } from '../reads/read-bound.ts';
import type { StepContext } from '../step-context.ts';
import type { MemberLeaseHolder } from './state.ts';

/** The longest time without grants for a slow holder, in lengths of its lease. */
const MAX_PAUSE = 64;

/** A new leader cannot know what earlier leaders granted, so it assumes that they just did. */
export function newHolders({ core, nowMs }: StepContext): Map<ReplicaId, MemberLeaseHolder> {
  const holders = new Map<ReplicaId, MemberLeaseHolder>();
  for (const { id, readLeaseMs } of core.membership.members) {
    if (readLeaseMs === undefined || id === core.self) continue;
    holders.set(id, {
      forMs: readLeaseMs,
      inheritedUntilMs: nowMs + readLeaseMs,
      requests: [],
      votedUpTo: 0,
      excusedUpTo: 0,
      timed: undefined,
      pauseMs: readLeaseMs,
      pausedUntilMs: 0,
    });
  }
  return holders;
}

/** Notes a promise (`slot` is 0) or a vote in this ballot. Both end the leases of earlier ballots. */
export function hearHolder(role: LeaderAdditions, from: ReplicaId, slot: Slot): void {
  const holder = role.holders.get(from);
  if (holder === undefined) return;
  holder.inheritedUntilMs = 0;
  holder.votedUpTo = Math.max(holder.votedUpTo, slot);
}

/** The holders that could still serve a read without `slot`. For one slot, this list never grows. */
export function awaitedHolders({ nowMs }: StepContext, role: Leader, slot: Slot): ReplicaId[] {
  const awaited = [];
  for (const [id, holder] of role.holders) if (mayMiss(holder, slot, nowMs)) awaited.push(id);
  return awaited;
}

function mayMiss(holder: MemberLeaseHolder, slot: Slot, nowMs: number): boolean {
  if (holder.votedUpTo >= slot) return false;
  if (nowMs < holder.inheritedUntilMs) return true;
  return holder.requests.some(
    ({ grantedUpTo, untilMs }) =>
      grantedUpTo !== undefined && grantedUpTo < slot && nowMs < untilMs,
  );
}

export function receiveMemberLeaseRequest(
  { nowMs }: StepContext,
  role: Leader,
  from: ReplicaId,
  nonce: number,
): void {
  const holder = role.holders.get(from);
  if (holder === undefined) return;
  const untilMs = nowMs + holder.forMs;
  holder.requests.push({
    nonce,
    nextBeat: role.beats.sent + 1,
    proposedUpTo: role.nextSlot - 1,
    untilMs,
    grantedUpTo: undefined,
  });
}

/** Grants the peer's latest request after which a quorum has confirmed this leader, if any. */
export function grantMemberLease(
  { core, nowMs }: StepContext,
  role: Leader,
  peer: ReplicaId,
): MemberLeaseGrant | undefined {
  const holder = role.holders.get(peer);
  if (holder === undefined || nowMs < holder.pausedUntilMs) return undefined;
  if (!mayServeReads(core, role)) return undefined;
  const confirmed = confirmedBeat(core, role.beats);
  // A lease that began after a slot which still lacks the holder's vote would prolong the stall.
  const owesNoneUpTo = Math.max(holder.votedUpTo, holder.excusedUpTo);
  const earned = holder.requests.filter(({ proposedUpTo }) => proposedUpTo <= owesNoneUpTo);
  const request = earned.findLast(({ nextBeat }) => nextBeat <= confirmed);
  if (request === undefined) return undefined;
  request.grantedUpTo ??= role.nextSlot - 1;
  assert(request.grantedUpTo >= role.firstOwnSlot, 'I17: a grant covers every inherited slot');
  return { nonce: request.nonce, upTo: request.grantedUpTo };
}

/** Ends the leases of one process of the holder. Its next process may already have another. */
export function receiveLeaseReturned(
  { core }: StepContext,
  from: ReplicaId,
  { firstNonce, lastNonce }: LeaseReturned,
): void {
  const holder = core.role.name === 'leader' ? core.role.holders.get(from) : undefined;
  if (holder === undefined) return;
  holder.requests = holder.requests.filter(({ nonce }) => nonce < firstNonce || nonce > lastNonce);
}

/** Forgets leases that have ended, and times one vote of each holder at a time. */
export function tickHolders({ nowMs }: StepContext, role: Leader): void {
  const last = role.nextSlot - 1;
  for (const holder of role.holders.values()) {
    holder.requests = holder.requests.filter(({ untilMs }) => nowMs < untilMs);
    const { timed } = holder;
    if (timed?.dueAtMs !== undefined && holder.votedUpTo < timed.slot) {
      if (nowMs < timed.dueAtMs) continue;
      pauseGrants(holder, nowMs, mayMiss(holder, timed.slot, nowMs));
      holder.excusedUpTo = timed.slot;
      timed.dueAtMs = undefined;
    }
    if (last !== timed?.slot) holder.timed = { slot: last, dueAtMs: nowMs + holder.forMs / 2 };
  }
}

/**
 * Starts or extends the pause of a slow holder. It doubles whenever the holder stalls writes anew.
 */
function pauseGrants(holder: MemberLeaseHolder, nowMs: number, stallsWrites: boolean): void {
  const maxMs = MAX_PAUSE * holder.forMs;
  if (nowMs >= holder.pausedUntilMs + maxMs) holder.pauseMs = holder.forMs;
  if (stallsWrites && nowMs >= holder.pausedUntilMs) {
    holder.pauseMs = Math.min(maxMs, 2 * holder.pauseMs);
  }
  holder.pausedUntilMs = nowMs + holder.pauseMs;
}
