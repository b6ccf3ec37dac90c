/**
 * Lease expiry and revocation. The lease's keys are deleted, and its lock, if any, passes to the
 * first client still waiting for it.
 *
 * If a lease has more keys than one command may change, the first command invalidates the lease,
 * and the leader proposes further commands to delete the remaining keys.
 */
import { missing } from '../../runtime/assert.ts';
import {
  type ApplyContext,
  type Applying,
  type ApplyLimits,
  MAX_SUPERSEDED_BYTES,
  scanned,
  type View,
} from '../apply-context.ts';
import type { Key } from '../key.ts';
import type { LeaseId } from '../lifetime.ts';
import type { Pausable } from '../pausable.ts';
import { loaded } from '../used-values.ts';
import { type LeaseDraft, storedLease } from './lease-draft.ts';
import type { Expire, LeaseLimits } from './lease-operations.ts';
import {
  decodeWaiter,
  type Ending,
  heldKey,
  heldRange,
  keyDueKey,
  keyOfHeld,
  type Lease,
  leaseKey,
  type Waiter,
  waitersRange,
} from './lease-records.ts';

export interface EndLimits extends ApplyLimits {
  readonly leases: LeaseLimits;
}

type Items = Pick<View, 'item'>;

/** Expires the listed keys and leases, unless since renewed. Returns how many keys it deleted. */
export function* expire(draft: LeaseDraft, operation: Expire, limits: EndLimits): Applying<number> {
  const { context } = draft;
  let budget = limits.changedKeys - operation.keys.length;
  if (isVoid(operation, context)) return 0;
  for (const { key, revision } of operation.keys) {
    if (draft.goneBytes > MAX_SUPERSEDED_BYTES) break;
    const bytes = draft.goneBytes;
    expireKey(draft, key, revision);
    yield draft.goneBytes - bytes;
  }
  for (const { id, lease } of dueLeases(draft, operation)) {
    if (budget <= 0 || draft.goneBytes > MAX_SUPERSEDED_BYTES) break;
    yield* endLease(draft, id, lease, { why: lease.ending ?? 'expired', budget, limits });
    budget -= Math.min(lease.keys, budget);
  }
  return draft.goneKeys;
}

/** Whether to ignore an `expire` because it is from a deposed leader, whose clock may be wrong. */
function isVoid({ ballot }: Expire, context: ApplyContext): boolean {
  return ballot.round !== context.ballot.round || ballot.leader !== context.ballot.leader;
}

function* dueLeases(draft: LeaseDraft, operation: Expire) {
  const { context, view } = draft;
  const seen = new Set<LeaseId>();
  for (const { lease: id, renewals } of operation.leases) {
    if (seen.has(id)) continue;
    seen.add(id);
    const lease = storedLease(view, id);
    // A recovery from damaged data can keep the timer of a lease that it has lost.
    if (draft.bytes(leaseKey(id)) === undefined) draft.timers = draft.timers.without(id);
    if (lease === undefined || lease.renewals !== renewals) continue;
    if (lease.untilMs <= context.timeMs) yield { id, lease };
  }
}

function expireKey(draft: LeaseDraft, key: Key, revision: number): void {
  const item = draft.view.item(key);
  if (item === undefined || item.revision !== revision) return;
  const { lifetime } = item;
  if (lifetime?.type !== 'until' || lifetime.untilMs > draft.context.timeMs) return;
  const due = keyDueKey(lifetime.untilMs, key);
  if (draft.bytes(due) === undefined) return;
  draft.delete(due);
  draft.deleteKey(key, true);
}

/** Deletes at most `budget` keys of the lease and returns how many. */
export function* endLease(
  draft: LeaseDraft,
  id: LeaseId,
  lease: Lease,
  end: { readonly why: Ending; readonly budget: number; readonly limits: EndLimits },
): Applying<number> {
  const { budget, limits, why } = end;
  const count = Math.min(lease.keys, budget);
  const held = count === 0 ? [] : yield* scanned(draft.view, heldRange(id), count);
  let gone = 0;
  for (const record of held) {
    if (draft.goneBytes > MAX_SUPERSEDED_BYTES) break;
    const key = keyOfHeld(record);
    const bytes = draft.goneBytes;
    draft.delete(heldKey(id, key));
    draft.deleteKey(key, why === 'expired');
    gone += 1;
    yield draft.goneBytes - bytes;
  }
  if (gone === lease.keys) {
    draft.forget(id, lease);
  } else {
    const nowMs = Math.floor(draft.context.timeMs);
    const untilMs = Math.min(lease.untilMs, nowMs);
    draft.moveDue(id, lease.untilMs, untilMs);
    const keys = lease.keys - gone;
    draft.setLease(id, { ...lease, keys, untilMs, ending: why, lock: undefined });
  }
  if (lease.lock !== undefined) yield* passLock(draft, lease.lock, limits);
  return gone;
}

/** Passes the lock to the first waiter that has not timed out, and removes those ahead of it. */
function* passLock(draft: LeaseDraft, name: Key, { leases }: EndLimits): Applying<void> {
  // The first waiter mostly gets the lock, so the whole queue is read only if it does not.
  for (const waiters of [1, leases.waiters]) {
    const tickets = yield* ticketsOf(draft.view, name, { waiters });
    for (const ticket of tickets) {
      yield 0;
      const waiter = listedWaiter(draft.view, ticket);
      draft.delete(ticket);
      if (waiter.untilMs <= draft.context.timeMs) continue;
      yield* takeLock(draft, name, waiter);
      return;
    }
    if (tickets.length === 0) break;
  }
  draft.deleteLock(name);
}

export function* takeLock(
  draft: LeaseDraft,
  name: Key,
  { claim, createdBy, owner, ttlMs }: Omit<Waiter, 'untilMs'>,
): Pausable<void> {
  const lease = yield* draft.grant({ ttlMs, lock: name, createdBy });
  draft.setLock(name, { fence: draft.next, lease, owner, claim });
}

/** The record keys of the lock's waiters, in queue order. */
export function* ticketsOf(
  view: View,
  name: Key,
  limits: Pick<LeaseLimits, 'waiters'>,
): Applying<readonly Key[]> {
  const tickets = yield* scanned(view, waitersRange(name), limits.waiters);
  yield* loaded(view, tickets);
  return tickets;
}

/** The waiter with a ticket that `ticketsOf` has found in this view. */
export function listedWaiter(view: Items, ticket: Key): Waiter {
  return waiterOf(view, ticket) ?? missing('the record of a waiter in the queue');
}

export function waiterOf(view: Items, ticket: Key): Waiter | undefined {
  const item = view.item(ticket);
  return item === undefined ? undefined : decodeWaiter(item.value);
}
