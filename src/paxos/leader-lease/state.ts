/** The leader's lease, as the leader and as each acceptor sees it. */
import type { Ballot, ReplicaId } from '../ballot.ts';
import type { CoreLimits } from '../core-limits.ts';

/** The leader's read lease (holding.ts), timed by its own clock. */
export interface LeaderLease {
  /** For each peer, the time until which the leader may rely on that peer's read lease grant. */
  readonly untilMs: Map<ReplicaId, number>;
  /** Grants that answer a heartbeat sent at or before this time are ignored. */
  voidUpToMs: number;
}

/** The lease state of a new leader; `undefined` if leases are off. */
export function newLeaderLease({ leaseGrantMs }: CoreLimits): LeaderLease | undefined {
  return leaseGrantMs > 0 ? { untilMs: new Map(), voidUpToMs: -1 } : undefined;
}

/** What this acceptor has granted to leaders, timed by its own clock. */
export interface GrantedLeaderLease {
  /** Set at startup: the time by which every lease granted before the restart has expired. */
  silentUntilMs: number;
  last: { readonly ballot: Ballot; readonly untilMs: number } | undefined;
}
