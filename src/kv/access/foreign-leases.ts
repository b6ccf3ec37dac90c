/**
 * As in etcd, a user may renew, revoke or attach a key to a lease only if they may write all of its
 * keys. Otherwise any user could delete other users' keys. The check depends on the lease's current
 * keys, so it runs when the command is applied.
 */
import { type Applying, scanned, type View } from '../apply-context.ts';
import { livingLease } from '../leases/lease-draft.ts';
import { heldKey, heldRange, keyOfHeld, leaseKey } from '../leases/lease-records.ts';
import type { LeaseId } from '../lifetime.ts';
import type { Operation } from '../operation.ts';
import { END_OF_KEYS } from '../system-records.ts';
import type { Action } from '../transactions/transaction.ts';
import { loaded } from '../used-values.ts';
import { endOfWritable, mayWriteKey, type Rules } from './rules.ts';

const KEYS_PER_SCAN = 64;

export function* usesForeignLease(
  view: View,
  rules: Rules,
  operation: Operation,
): Applying<boolean> {
  for (const id of new Set(leasesIn(operation))) {
    yield* loaded(view, [leaseKey(id)]);
    const lease = livingLease(view, id);
    if (lease?.lock !== undefined) return true;
    if ((lease?.keys ?? 0) > 0 && (yield* hasForeignKey(view, rules, id))) return true;
  }
  return false;
}

function leasesIn(part: Operation | Action): readonly LeaseId[] {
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
