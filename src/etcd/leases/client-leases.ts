/**
 * Looks up the leases visible to etcd clients. Leases behind Synod's native locks are hidden: by
 * renewing or revoking one, a client could extend or release a lock that it does not hold.
 */
import type { Right } from '../../api/access/rights.ts';
import type { StoreReader } from '../../storage/state/state.ts';
import { livingLease } from '../../kv/leases/lease-draft.ts';
import { type Lease, leaseKey } from '../../kv/leases/lease-records.ts';
import type { LeaseId } from '../../kv/lifetime.ts';
import type { Call } from '../call.ts';
import type { WideId } from '../protocol/wide-id.ts';

export const SECOND_MS = 1_000;

/** Whether the id is in the valid range for leases. 0 means no lease, so it is never found. */
export function isLeaseIdOrZero(id: number | WideId): id is number {
  return typeof id === 'number' && Number.isSafeInteger(id) && id >= 0;
}

export function isShown({ ending, lock }: Lease): boolean {
  return ending === undefined && lock === undefined;
}

/** Looks up a lease visible to etcd clients. Call it from within a `read` of the lease's key. */
export function shownLease(store: StoreReader, id: LeaseId): Lease | undefined {
  const lease = livingLease(store, id);
  return lease !== undefined && isShown(lease) ? lease : undefined;
}

/**
 * Looks up a lease before a write uses it; the write itself detects later expiry. Contacts the
 * leader only if the lease is not found locally. Fails the call if the lookup fails.
 */
export function findLease(
  call: Call<unknown>,
  { id, right }: { readonly id: number | WideId; readonly right: Right },
  done: (found: LeaseId | undefined) => void,
): void {
  if (!isLeaseIdOrZero(id)) return call.withRight(right, () => done(undefined));
  const isFound = (store: StoreReader): boolean => shownLease(store, id) !== undefined;
  const keys = [leaseKey(id)];
  call.read({ consistency: 'local', keys }, right, (_, local) => {
    if (isFound(local)) done(id);
    else
      call.read({ consistency: 'linearizable', keys }, right, (__, latest) =>
        done(isFound(latest) ? id : undefined),
      );
  });
}

/** The TTL in seconds, rounded up: a `/v1` lease may be under a second, and 0 means expired. */
export function ttlSecondsOf(ttlMs: number): number {
  return Math.ceil(ttlMs / SECOND_MS);
}
