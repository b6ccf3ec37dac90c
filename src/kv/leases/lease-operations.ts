/**
 * Operations on leases and locks. A lease and its keys live as long as the client renews it within
 * its TTL. Each held lock has a dedicated lease. The holder gets a fence (fencing token), a number
 * higher than any earlier holder's. A command that carries a fence is rejected if the lock has
 * changed hands (apply-command.ts).
 *
 * All times are cluster time, which is recorded in the log, so results never depend on a local
 * clock. Expiry is explicit: when a TTL runs out, the leader proposes an `Expire` with its ballot
 * and the state it observed. That has no effect if the lease was renewed or the leader changed in
 * the meantime (lease-end.ts).
 */
import type { CommandId } from '../command-id.ts';
import type { Key } from '../key.ts';
import type { LeaseId } from '../lifetime.ts';

export interface LeaseGrant {
  readonly type: 'leaseGrant';
  readonly ttlMs: number;
  /** The lease id that the client requested. If absent, the store assigns one. */
  readonly lease?: LeaseId;
}

/** Restarts the lease's time to live. */
interface LeaseRenew {
  readonly type: 'leaseRenew';
  readonly lease: LeaseId;
}

/** Ends the lease and deletes its keys. Watches report these as deleted, not as expired. */
interface LeaseRevoke {
  readonly type: 'leaseRevoke';
  readonly lease: LeaseId;
}

export interface LockAcquire {
  readonly type: 'lockAcquire';
  readonly name: Key;
  readonly ttlMs: number;
  /** How long to wait in the queue, in cluster time; 0 means not to wait. */
  readonly waitMs: number;
  /** Lets the request keep an earlier request's place in the lock queue. */
  readonly ticket?: LockTicket;
}

/**
 * Lets a client resume waiting for a lock. The new request takes over the old one's queue position,
 * or its lock if granted meanwhile. Cancelling the old request (`lockLeave`) then has no effect.
 */
export interface LockTicket {
  /** The revision in which the client first joined the queue. */
  readonly position: number;
  readonly waiter: CommandId;
}

/** Cancels a wait for a lock. With `givesBack`, also releases the lock if granted meanwhile. */
export interface LockLeave {
  readonly type: 'lockLeave';
  readonly name: Key;
  /** The id of the command that queued for the lock. */
  readonly waiter: CommandId;
  readonly givesBack: boolean;
  /** The waiter's position, which saves a search of the queue. */
  readonly position?: number;
}

/** Renews a lock's lease. The command must carry the lock's fencing token. */
interface LockRenew {
  readonly type: 'lockRenew';
  readonly name: Key;
}

/** Releases a lock. The command must carry the lock's fencing token. */
interface LockRelease {
  readonly type: 'lockRelease';
  readonly name: Key;
}

/** Same as `Ballot` in src/paxos/ballot.ts. */
export interface LeadersBallot {
  readonly round: number;
  readonly leader: number;
}

/** Ends expired leases and keys, as the leader decides. An empty one only logs the time. */
export interface Expire {
  readonly type: 'expire';
  /** The proposing leader's ballot. The expiry is ignored if the ballot has changed since. */
  readonly ballot: LeadersBallot;
  readonly leases: readonly ExpiredLease[];
  readonly keys: readonly ExpiredKey[];
  /**
   * If set, the operation deletes expired idempotent responses (idempotency.ts) instead of leases
   * and keys.
   */
  readonly responses?: true;
}

/** A lease to expire. It is skipped if it was renewed in the meantime. */
export interface ExpiredLease {
  readonly lease: LeaseId;
  readonly renewals: number;
}

/** A key whose own TTL has expired. It is skipped if it was written in the meantime. */
export interface ExpiredKey {
  readonly key: Key;
  readonly revision: number;
}

export type LeaseOperation =
  | LeaseGrant
  | LeaseRenew
  | LeaseRevoke
  | LockAcquire
  | LockLeave
  | LockRenew
  | LockRelease
  | Expire;

/** A fencing token. The command takes effect only while the lock is held under this number. */
export interface Fence {
  readonly name: Key;
  readonly fence: number;
}

export interface LeaseLimits {
  readonly leases: number;
  /** Maximum number of clients that wait for one lock. */
  readonly waiters: number;
}

/** Lease limits are not configurable: replicas with different limits would diverge. */
export const DEFAULT_LEASE_LIMITS: LeaseLimits = { leases: 1_000_000, waiters: 1_024 };

/** Maximum number of leases and keys in one `Expire`. */
export const MAX_EXPIRED = 256;
