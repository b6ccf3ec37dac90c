/** A member's lease, as its holder and as the leader sees it. */
import { type Ballot, ZERO_BALLOT } from '../ballot.ts';
import type { Slot } from '../command.ts';

/** The read lease that the membership lets this replica hold (holding.ts), by its own clock. */
export interface MemberLease {
  readonly ballot: Ballot;
  untilMs: number;
  /** The highest slot of this ballot that a grant has carried, or that this replica voted for. */
  upTo: Slot;
  /** Whether this replica has voted for a stop in this ballot. */
  hasStop: boolean;
  /** Grants that count from this time or an earlier one are ignored. */
  voidUpToMs: number;
  isReturned: boolean;
}

/** A core starts without a lease, and takes no grant that was requested before `nowMs`. */
export function noMemberLease(nowMs: number): MemberLease {
  return {
    ballot: ZERO_BALLOT,
    untilMs: 0,
    upTo: 0,
    hasStop: false,
    voidUpToMs: nowMs,
    isReturned: false,
  };
}

interface MemberLeaseRequest {
  readonly nonce: number;
  /** The first heartbeat that left after the request had arrived. */
  readonly nextBeat: number;
  /** The last slot that was proposed before the request arrived. */
  readonly proposedUpTo: Slot;
  /** When a lease for this request has surely ended. */
  readonly untilMs: number;
  /** The slot that its grant carries; `undefined` until it is granted. */
  grantedUpTo: Slot | undefined;
}

/** What a leader knows about a follower that may hold a read lease (granting.ts). */
export interface MemberLeaseHolder {
  readonly forMs: number;
  /** When any lease from an earlier leader has surely ended. */
  inheritedUntilMs: number;
  requests: MemberLeaseRequest[];
  /** The highest slot that the holder has voted for in this ballot. */
  votedUpTo: Slot;
  /** The last slot whose late vote has led to a pause. That vote may never come. */
  excusedUpTo: Slot;
  /** The slot whose vote is being timed. `dueAtMs` is cleared once the vote has counted as late. */
  timed: { readonly slot: Slot; dueAtMs: number | undefined } | undefined;
  /** How long, and until when, the holder gets no grant after a late vote. */
  pauseMs: number;
  pausedUntilMs: number;
}
