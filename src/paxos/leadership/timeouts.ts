/**
 * The effective timeouts. `leaderTimeoutTicks` is the minimum time that a replica waits. With each
 * tick the driver says how much longer to wait, because it has seen that the machine or the network
 * is slow (replica/peers/adaptive-timeout.ts). Safety depends on none of this. Read leases do depend on
 * time, so they never use these timeouts.
 */
import type { CoreState } from '../core-state.ts';

/** The election timeout: how long a leader, or its quorum, may be silent. */
export function leaderTimeoutTicksOf({ extraTicks, limits }: CoreState): number {
  return limits.leaderTimeoutTicks + extraTicks;
}

/** The retransmission timeout, which exceeds recently observed round-trip times. */
export function retransmitTicksOf({ extraTicks, limits }: CoreState): number {
  return limits.retransmitTicks + Math.floor(0.75 * extraTicks);
}

/** The extra time that a follower gives its leader: none if it knows that the leader is gone. */
export function graceTicksOf({ election, extraTicks }: CoreState): number {
  return election.isLeaderGone ? 0 : extraTicks;
}
