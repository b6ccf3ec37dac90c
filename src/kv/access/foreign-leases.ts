/**
 * Ending a lease deletes its keys, so two kinds of sender may renew, revoke or attach a key to only
 * some leases:
 *
 * - a token with the rule `ownLeases`, to those that it has created;
 * - a user, as in etcd, to those of which it may write all keys.
 *
 * Both depend on the lease as it is then, so the check runs when the command is applied.
 */
import { type Applying, scanned, type View } from '../apply-context.ts';
import { livingLease } from '../leases/lease-draft.ts';
import { heldKey, heldRange, keyOfHeld, type Lease, leaseKey } from '../leases/lease-records.ts';
import type { LeaseId } from '../lifetime.ts';
import type { Operation } from '../operation.ts';
import { END_OF_KEYS } from '../system-records.ts';
import type { Action } from '../transactions/transaction.ts';
import { loaded } from '../used-values.ts';
import {
  endOfWritable,
  hasLeaseRule,
  mayUseLock,
  mayWriteKey,
  type Right,
  type Rules,
} from './rules.ts';

const KEYS_PER_SCAN = 64;

export interface LeaseUser {
  readonly rules: Rules;
  /** Absent for a user and for the admin, who own no leases. */
  readonly createdRevision?: number | undefined;
}

/** Whether the rules cover this lease. Does not look at its keys, which matter only for a user. */
export function coversLease(
  { createdRevision, rules }: LeaseUser,
  right: Right,
  { createdBy, lock }: Lease,
): boolean {
  if (hasLeaseRule(rules, right, 'leases')) return true;
  if (createdBy === undefined || createdBy !== createdRevision) return false;
  // A token that has lost the right to a lock must not keep it by renewing its lease.
  if (right === 'write' && lock !== undefined && !mayUseLock(rules, lock)) return false;
  return hasLeaseRule(rules, right, 'ownLeases');
}

/** A lease that has ended is not foreign: its former owner must learn that it is gone. */
export function* usesForeignLease(
  view: View,
  sender: LeaseUser,
  operation: Operation,
): Applying<boolean> {
  const { rules } = sender;
  const isUser = rules.some((rule) => 'ownKeysOnly' in rule);
  for (const id of new Set(leasesIn(operation))) {
    yield* loaded(view, [leaseKey(id)]);
    const lease = livingLease(view, id);
    if (lease === undefined) continue;
    if (!coversLease(sender, 'write', lease)) return true;
    if (!isUser) continue;
    if (lease.lock !== undefined) return true;
    if (lease.keys > 0 && (yield* hasForeignKey(view, rules, id))) return true;
  }
  return false;
}

export function leasesIn(part: Operation | Action): readonly LeaseId[] {
  if (part.type === 'leaseRenew' || part.type === 'leaseRevoke') return [part.lease];
  if (part.type === 'put') return part.lifetime?.type === 'lease' ? [part.lifetime.lease] : [];
  return part.type === 'transaction'
    ? [...part.whenMet, ...(part.otherwise ?? [])].flatMap(leasesIn)
    : [];
}

/**
 * Whether the lease has a key that `rules` do not allow writing. It seeks past writable ranges, so
 * any number of keys under one writable prefix takes at most two scans.
 */
function* hasForeignKey(view: View, rules: Rules, id: LeaseId): Applying<boolean> {
  let range = heldRange(id);
  for (;;) {
    const keys = (yield* scanned(view, range, KEYS_PER_SCAN)).map(keyOfHeld);
    if (!keys.every((key) => mayWriteKey(rules, key))) return true;
    const last = keys[KEYS_PER_SCAN - 1];
    const next = last === undefined ? END_OF_KEYS : endOfWritable(rules, last);
    if (next === END_OF_KEYS) return false;
    range = { start: heldKey(id, next), end: range.end };
  }
}
