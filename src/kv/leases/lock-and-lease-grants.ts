/** Grants, renews and ends locks and leases: applies their operations to a view of the store. */
import type { KeptAnswer, Unrevised } from '../answer.ts';
import type { Applied, ApplyContext, Applying, View } from '../apply-context.ts';
import type { Key } from '../key.ts';
import type { LeaseId } from '../lifetime.ts';
import type { Operation } from '../operation.ts';
import { UnsoundStateError } from '../soundness/unsound-state.ts';
import { unreachable } from '../../runtime/assert.ts';
import { loaded } from '../used-values.ts';
import { LeaseDraft, livingLease, lockOf } from './lease-draft.ts';
import {
  endLease,
  type EndLimits,
  expire,
  listedWaiter,
  takeLock,
  ticketsOf,
  waiterOf,
} from './lease-end.ts';
import type {
  LeaseGrant,
  LeaseLimits,
  LeaseOperation,
  LockAcquire,
  LockLeave,
} from './lease-operations.ts';
import {
  encodeWaiter,
  LEASE_COUNTERS,
  leaseKey,
  type Lock,
  lockKey,
  waiterKey,
  waitersRange,
} from './lease-records.ts';

type LeaseChange = (draft: LeaseDraft, limits: EndLimits) => Unrevised | Applying<Unrevised>;

export function* leaseSteps(
  view: View,
  operation: LeaseOperation,
  context: ApplyContext,
  limits: EndLimits,
): Applying<Applied> {
  yield* loadRecords(view, operation);
  const draft = new LeaseDraft(view, context);
  const result = changeFor(operation)(draft, limits);
  const answer = 'type' in result ? result : yield* result;
  const writes = yield* draft.writes();
  const revision = writes.length === 0 ? context.revision : draft.next;
  return {
    writes,
    answer: { revision, ...answer },
    timers: context.rules.leaseTimers ? draft.timers : undefined,
  };
}

/** Prefetches every record that the operation may read, except a lock's queue. */
function* loadRecords(view: View, operation: LeaseOperation): Applying<void> {
  if ('name' in operation) {
    yield* loaded(view, [LEASE_COUNTERS, lockKey(operation.name)]);
    const lock = lockOf(view, operation.name);
    if (lock !== undefined) yield* loaded(view, [leaseKey(lock.lease)]);
    return;
  }
  // An idle cluster logs its time with an empty `Expire`, which must not wait for the disk.
  if (operation.type === 'expire' && operation.leases.length + operation.keys.length === 0) return;
  const named = operation.type === 'expire' ? operation.leases : [operation];
  const leases = named.flatMap(({ lease }) => (lease === undefined ? [] : [leaseKey(lease)]));
  yield* loaded(view, [LEASE_COUNTERS, ...leases]);
}

/**
 * Whether a retried lock request must be applied again instead of replaying "queued". That is the
 * case if its queue entry is gone and the client never got a final response. (A `lockLeave` with
 * the same idempotency key stores that response before the client is told that it has the lock.)
 */
export function* isOpen(
  view: View,
  operation: Operation,
  queued: KeptAnswer,
  { timeMs }: ApplyContext,
): Applying<boolean> {
  if (queued.type !== 'lockQueued') return false;
  const { revision, waiter } = queued;
  if (operation.type === 'lockLeave') return operation.waiter === waiter;
  if (operation.type !== 'lockAcquire') return false;
  const ticket = waiterKey(operation.name, positionOf(operation, revision));
  yield* loaded(view, [lockKey(operation.name), ticket]);
  if (lockOf(view, operation.name)?.owner === waiter) return false;
  const place = waiterOf(view, ticket);
  return place === undefined || place.untilMs <= timeMs;
}

/** A lock request's queue position: that of the wait it resumes, or else its own revision. */
export function positionOf({ ticket }: LockAcquire, revision: number): number {
  return Math.min(ticket?.position ?? revision, revision);
}

function changeFor(operation: LeaseOperation): LeaseChange {
  switch (operation.type) {
    case 'leaseGrant':
      return (draft, limits) => grant(draft, operation, limits);
    case 'leaseRenew':
      return (draft) => renew(draft, operation.lease);
    case 'leaseRevoke':
      return (draft, limits) => revoke(draft, operation.lease, limits);
    case 'lockAcquire':
      return (draft, limits) => acquire(draft, operation, limits);
    case 'lockLeave':
      return (draft, limits) => leave(draft, operation, limits);
    case 'lockRenew':
      return (draft) => renew(draft, draft.lock(operation.name)?.lease);
    case 'lockRelease':
      return (draft, limits) => revoke(draft, draft.lock(operation.name)?.lease, limits);
    case 'expire':
      return function* (draft, limits) {
        return { type: 'expired', deleted: yield* expire(draft, operation, limits) };
      };
    default:
      return unreachable(operation);
  }
}

function* grant(
  draft: LeaseDraft,
  { lease: requestedId, ttlMs }: LeaseGrant,
  { leases }: EndLimits,
): Applying<Unrevised> {
  if (requestedId !== undefined && draft.lease(requestedId) !== undefined)
    return { type: 'leaseExists' };
  if (draft.counters.leases >= leases.leases) return { type: 'tooManyLeases' };
  const terms = { ttlMs, lock: undefined, createdBy: draft.context.createdBy };
  return { type: 'leaseGranted', lease: yield* draft.grant(terms, requestedId), ttlMs };
}

function renew(draft: LeaseDraft, id: LeaseId | undefined): Unrevised {
  const lease = id === undefined ? undefined : livingLease(draft.view, id);
  if (id === undefined || lease === undefined) return { type: 'leaseGone' };
  draft.renew(id, lease);
  return { type: 'leaseRenewed', lease: id, ttlMs: lease.ttlMs };
}

function* revoke(
  draft: LeaseDraft,
  id: LeaseId | undefined,
  limits: EndLimits,
): Applying<Unrevised> {
  const lease = id === undefined ? undefined : livingLease(draft.view, id);
  if (id === undefined || lease === undefined) return { type: 'leaseGone' };
  const end = { why: 'revoked', budget: limits.changedKeys, limits } as const;
  return { type: 'leaseRevoked', deleted: yield* endLease(draft, id, lease, end) };
}

function* acquire(
  draft: LeaseDraft,
  operation: LockAcquire,
  limits: EndLimits,
): Applying<Unrevised> {
  const { name, ticket, ttlMs } = operation;
  const { claim, createdBy, id: owner } = draft.context;
  const lock = draft.lock(name);
  if (lock !== undefined && lock.owner === ticket?.waiter) {
    // Renew the lease, because the client counts the TTL from this request.
    renew(draft, lock.lease);
    const lease = draft.lease(lock.lease);
    if (lease !== undefined) draft.setLease(lock.lease, { ...lease, createdBy });
    draft.setLock(name, { ...lock, owner, claim });
    return heldBy(draft, lock);
  }
  if (lock !== undefined && operation.waitMs > 0) return yield* queue(draft, operation, limits);
  if (ticket !== undefined) yield* dequeue(draft, name, ticket, limits);
  if (lock !== undefined) return { type: 'lockBusy', freeInMs: freeInMs(draft, lock) };
  if (draft.counters.leases >= limits.leases.leases) return { type: 'tooManyLeases' };
  yield* takeLock(draft, name, { owner, ttlMs, createdBy, claim });
  return heldBy(draft, draft.lock(name));
}

/** How long until the lock becomes free unless it is renewed; 0 if it has lost its lease. */
function freeInMs(draft: LeaseDraft, { lease }: Lock): number {
  const untilMs = draft.lease(lease)?.untilMs ?? 0;
  return Math.max(0, Math.ceil(untilMs - draft.context.timeMs));
}

function* queue(
  draft: LeaseDraft,
  operation: LockAcquire,
  { leases }: EndLimits,
): Applying<Unrevised> {
  const { name, ttlMs, waitMs } = operation;
  const { claim, createdBy, id: owner, timeMs } = draft.context;
  const own = waiterKey(name, positionOf(operation, draft.next));
  const tickets = yield* ticketsToWeed(draft, name, own, leases);
  const isPast = tickets.filter((ticket) => listedWaiter(draft.view, ticket).untilMs <= timeMs);
  if (tickets.length - isPast.length >= leases.waiters) return { type: 'tooManyWaiters' };
  for (const ticket of isPast) draft.delete(ticket);
  const waiter = encodeWaiter({ owner, ttlMs, untilMs: draft.after(waitMs), createdBy, claim });
  draft.set(own, waiter);
  return { type: 'lockQueued', waiter: owner };
}

/** The other waiters, among which a new one looks for those that have timed out. */
function* ticketsToWeed(
  { context, view }: LeaseDraft,
  name: Key,
  own: Key,
  limits: LeaseLimits,
): Applying<readonly Key[]> {
  const { lazyQueues } = context.rules;
  const mostWaiters = view.maxKeysIn?.(waitersRange(name)) ?? Infinity;
  if (lazyQueues && mostWaiters < limits.waiters) return [];
  const others = (yield* ticketsOf(view, name, limits)).filter((key) => key !== own);
  return lazyQueues && others.length < limits.waiters ? [] : others;
}

function* leave(draft: LeaseDraft, operation: LockLeave, limits: EndLimits): Applying<Unrevised> {
  const { givesBack, name, waiter } = operation;
  const lock = draft.lock(name);
  if (lock?.owner === waiter) {
    if (givesBack) yield* revoke(draft, lock.lease, limits);
    return givesBack ? { type: 'lockLeft' } : heldBy(draft, lock);
  }
  yield* dequeue(draft, name, operation, limits);
  return { type: 'lockLeft' };
}

function* dequeue(
  draft: LeaseDraft,
  name: Key,
  { position, waiter }: Pick<LockLeave, 'position' | 'waiter'>,
  limits: EndLimits,
): Applying<void> {
  if (position !== undefined) {
    const own = waiterKey(name, position);
    yield* loaded(draft.view, [own]);
    if (waiterOf(draft.view, own)?.owner === waiter) {
      draft.delete(own);
      return;
    }
  }
  for (const ticket of yield* ticketsOf(draft.view, name, limits.leases)) {
    if (listedWaiter(draft.view, ticket).owner === waiter) draft.delete(ticket);
    yield 0;
  }
}

function heldBy(draft: LeaseDraft, lock: Lock | undefined): Unrevised {
  const lease = lock === undefined ? undefined : draft.lease(lock.lease);
  if (lock === undefined || lease === undefined)
    throw new UnsoundStateError('a lock has lost its lease');
  return { type: 'lockHeld', fence: lock.fence, lease: lock.lease, ttlMs: lease.ttlMs };
}
