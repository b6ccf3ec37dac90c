/**
 * The leader's lease (PML 5.2). While a leader holds it, it answers reads without asking its peers.
 * It is off unless `leaseGrantMs` is set. It delays elections, whereas `member-leases/` delay
 * writes.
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
 *   whether inherited or new. An acceptor with an open stop grants none (granting.ts).
 * - A clock may run fast or slow by up to `leaseDriftPerMille`, and a machine may pause unnoticed
 *   for that same fraction of a grant. After a longer pause, which the driver reports, earlier
 *   grants are void.
 */
import { assert } from '../../runtime/assert.ts';
import type { ReplicaId } from '../ballot.ts';
import { type CoreState, isNoopChosen, type Leader } from '../core-state.ts';
import { isPhase2Quorum } from '../membership.ts';
import type { LeaderLeaseGrant } from '../messages.ts';
import { countedMs } from '../reads/clock-drift.ts';
import type { StepContext } from '../step-context.ts';

/** Whether this replica may answer reads from its own state without asking its peers. */
export function holdsLeaderLease(core: CoreState, nowMs: number): boolean {
  const { membership, role, self } = core;
  if (role.name !== 'leader' || role.leaderLease === undefined) return false;
  assert(role.transfer === undefined, 'I17: a leader drops its lease before it hands over');
  assert(role.stop === undefined, 'I17: a leader drops its lease when it proposes a stop');
  if (!isNoopChosen(core)) return false;
  const granted = new Set([self]);
  for (const [peer, untilMs] of role.leaderLease.untilMs) if (nowMs < untilMs) granted.add(peer);
  return isPhase2Quorum(membership, granted);
}

export function takeLeaderLease(
  { core }: StepContext,
  { leaderLease: lease }: Leader,
  from: ReplicaId,
  { sentAtMs, forMs }: LeaderLeaseGrant,
): void {
  if (lease === undefined || sentAtMs <= lease.voidUpToMs) return;
  const untilMs = sentAtMs + countedMs(core.limits, forMs);
  if (untilMs > (lease.untilMs.get(from) ?? 0)) lease.untilMs.set(from, untilMs);
}

/** Invalidates the read lease, because the machine was paused for longer than leases tolerate. */
export function voidLeaderLease({ core, nowMs }: StepContext): void {
  const { role } = core;
  if (role.name !== 'leader' || role.leaderLease === undefined) return;
  role.leaderLease.untilMs.clear();
  role.leaderLease.voidUpToMs = nowMs;
}
