/** The acceptor's side of the leader's lease (holding.ts): for a time, it elects nobody else. */
import { assert } from '../../runtime/assert.ts';
import { type Ballot, isAtLeast, isSame, type ReplicaId } from '../ballot.ts';
import type { Heartbeat, LeaderLeaseGrant } from '../messages.ts';
import { hasOpenStop } from '../reconfiguration/stops.ts';
import type { StepContext } from '../step-context.ts';

/**
 * The lease that an acceptor grants in its answer to a heartbeat; `undefined` if it grants none.
 */
export function grantLeaderLease(
  { core, nowMs }: StepContext,
  { ballot, sentAtMs }: Heartbeat,
): LeaderLeaseGrant | undefined {
  const { election, limits } = core;
  const forMs = limits.leaseGrantMs;
  if (forMs === 0 || sentAtMs === undefined) return undefined;
  if (!isSame(ballot, election.heard) || hasOpenStop(core, ballot)) return undefined;
  assert(isAtLeast(ballot, core.acceptor.promised), 'I17: no lease is granted below the promise');
  core.grantedLeaderLease.last = { ballot, untilMs: nowMs + forMs };
  return { sentAtMs, forMs };
}

/**
 * Whether a lease that this acceptor granted forbids it to promise anything to `candidate`, which
 * may be this replica itself. `succeeds` is the ballot of a leader that handed over to the
 * candidate.
 */
export function isBoundByLeaderLease(
  { core, nowMs }: StepContext,
  candidate: ReplicaId,
  succeeds?: Ballot,
): boolean {
  const { last, silentUntilMs } = core.grantedLeaderLease;
  if (nowMs < silentUntilMs) return true;
  if (last === undefined || nowMs >= last.untilMs) return false;
  if (candidate === last.ballot.leader) return false;
  return succeeds === undefined || !isSame(succeeds, last.ballot);
}
