/**
 * Read leases (PML 5.2). While a leader holds one, it answers reads without asking its peers. They
 * are off unless `leaseGrantMs` is set. Followers can hold another kind of lease (held-lease.ts).
 *
 *   leader --heartbeat with sentAtMs--> all
 *   leader <--heard with sentAtMs and forMs-- each acceptor that grants the lease
 *
 * An acceptor that grants a lease promises nothing to any other replica for `forMs`, by its own
 * clock. The leader holds the lease while grants from a phase 2 quorum are valid. It counts each
 * grant **from when the heartbeat was sent**, which is earlier than the grant began, and for less
 * than `forMs`. Every phase 1 quorum overlaps that quorum. So no other leader can be elected
 * meanwhile, and nothing is chosen that this leader did not propose.
 *
 * - A grant lasts until it expires, even across a closed connection or a restart. After a start, an
 *   acceptor promises nothing until every lease that it may have granted before has ended. This
 *   also holds in the next epoch.
 * - The leader that holds the lease may campaign again, and so may the replica to which it hands
 *   over. Before it hands over, the leader drops its lease, and it takes no other in this ballot,
 *   because its successor's `prepare` may come late.
 * - A leader holds no lease before its own `NOOP` is chosen, or after it has proposed a stop,
 *   whether inherited or new. An acceptor with an open stop grants none (acceptor.ts).
 * - A clock may run fast or slow by up to `leaseDriftPerMille`, and a machine may pause unnoticed
 *   for that same fraction of a grant. After a longer pause, which the driver reports, earlier
 *   grants are void.
 */
import { hasOpenStop } from './acceptor.ts';
import { type Ballot, isSame, type ReplicaId } from './ballot.ts';
import type { CoreLimits } from './core-limits.ts';
import { type CoreState, isNoopChosen, type Leader, type Lease } from './core-state.ts';
import { isPhase2Quorum } from './membership.ts';
import type { Heartbeat, LeaseGrant } from './messages.ts';
import type { StepContext } from './step-context.ts';

/** The lease state of a new leader; `undefined` if leases are off. */
export function newLease({ leaseGrantMs }: CoreLimits): Lease | undefined {
  return leaseGrantMs > 0 ? { untilMs: new Map(), voidUpToMs: -1 } : undefined;
}

/** The longest pause of the machine that a lease tolerates. The driver must report any longer one. */
export function maxUnnoticedPauseMs({ leaseDriftPerMille }: CoreLimits, leaseMs: number): number {
  return (leaseMs * leaseDriftPerMille) / 1000;
}

/**
 * How long a holder may rely on a grant of `forMs`. With a drift of d and a pause of s, up to
 * L/(1-d) + s may pass while the holder's clock shows L. While the granter's clock shows `forMs`,
 * at least `forMs`/(1+d) passes. So L = `forMs`(1-2d) - s is short enough. `ownMs` is the length of
 * lease by which the holder's driver watches for pauses.
 */
export function countedMs(limits: CoreLimits, forMs: number, ownMs = limits.leaseGrantMs): number {
  const { leaseDriftPerMille } = limits;
  const pauseMs = maxUnnoticedPauseMs(limits, ownMs);
  return Math.floor((forMs * (1000 - 2 * leaseDriftPerMille)) / 1000 - pauseMs);
}

/** Whether this replica may answer reads from its own state without asking its peers. */
export function holdsLease(core: CoreState, nowMs: number): boolean {
  const { membership, role, self } = core;
  if (role.name !== 'leader' || role.lease === undefined) return false;
  if (!isNoopChosen(core)) return false;
  const granted = new Set([self]);
  for (const [peer, untilMs] of role.lease.untilMs) if (nowMs < untilMs) granted.add(peer);
  return isPhase2Quorum(membership, granted);
}

/**
 * The lease that an acceptor grants in its answer to a heartbeat; `undefined` if it grants none.
 */
export function grantLease(
  { core, nowMs }: StepContext,
  { ballot, sentAtMs }: Heartbeat,
): LeaseGrant | undefined {
  const { election, grants, limits } = core;
  const forMs = limits.leaseGrantMs;
  if (forMs === 0 || sentAtMs === undefined) return undefined;
  if (!isSame(ballot, election.heard) || hasOpenStop(core, ballot)) return undefined;
  grants.last = { ballot, untilMs: nowMs + forMs };
  return { sentAtMs, forMs };
}

export function receiveGrant(
  { core }: StepContext,
  { lease }: Leader,
  from: ReplicaId,
  { sentAtMs, forMs }: LeaseGrant,
): void {
  if (lease === undefined || sentAtMs <= lease.voidUpToMs) return;
  const untilMs = sentAtMs + countedMs(core.limits, forMs);
  if (untilMs > (lease.untilMs.get(from) ?? 0)) lease.untilMs.set(from, untilMs);
}

/**
 * Whether a lease that this acceptor granted forbids it to promise anything to `candidate`, which
 * may be this replica itself. `succeeds` is the ballot of a leader that handed over to the
 * candidate.
 */
export function isBoundByLease(
  { core, nowMs }: StepContext,
  candidate: ReplicaId,
  succeeds?: Ballot,
): boolean {
  const { last, silentUntilMs } = core.grants;
  if (nowMs < silentUntilMs) return true;
  if (last === undefined || nowMs >= last.untilMs) return false;
  if (candidate === last.ballot.leader) return false;
  return succeeds === undefined || !isSame(succeeds, last.ballot);
}

/** Invalidates the read lease, because the machine was paused for longer than leases tolerate. */
export function voidLease({ core, nowMs }: StepContext): void {
  const { role } = core;
  if (role.name !== 'leader' || role.lease === undefined) return;
  role.lease.untilMs.clear();
  role.lease.voidUpToMs = nowMs;
}
