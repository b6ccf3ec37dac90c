/** Checks leases against their keys and locks, and the indexes of both against the keys. */
import type { Key } from '../key.ts';
import { lockOf } from '../leases/lease-draft.ts';
import {
  decodeLease,
  decodeLeaseCounters,
  decodeLock,
  dueOf,
  DUES,
  encodeLease,
  encodeLeaseCounters,
  HELD,
  heldKey,
  keyDueKey,
  keyOfHeld,
  type Lease,
  LEASE_COUNTERS,
  leaseDueKey,
  leaseKey,
  leaseOfKey,
  LEASES,
  lockKey,
  lockOfWaiter,
  WAITERS,
} from '../leases/lease-records.ts';
import type { LeaseId, Lifetime } from '../lifetime.ts';
import { quoted, REBUILT, type RepairDraft } from './repair-draft.ts';

const NOTHING = new Uint8Array();
const WRONG_INDEX = 'the index of leases and TTLs is wrong';

export function checkLeases(draft: RepairDraft): void {
  checkLocks(draft);
  const keyCounts = checkKeys(draft);
  let leases = 0;
  for (const [key, item] of draft.under(LEASES)) {
    const id = leaseOfKey(key);
    checkLease(draft, id, decodeLease(item.value), keyCounts.get(id) ?? 0);
    checkOwner(draft, id);
    leases += 1;
  }
  for (const index of [HELD, DUES]) {
    for (const [entry] of draft.under(index))
      if (entry !== rightEntry(draft, entry)) draft.drop(entry, WRONG_INDEX, REBUILT);
  }
  const counters = draft.item(LEASE_COUNTERS);
  if (leases === (counters === undefined ? 0 : decodeLeaseCounters(counters.value).leases)) return;
  // No lease id that the store has chosen exceeds its revision.
  const last = draft.stored.revision;
  draft.set(LEASE_COUNTERS, encodeLeaseCounters({ leases, last }), 'the count of leases is wrong');
}

function checkLocks(draft: RepairDraft): void {
  for (const [key, item] of draft.under(lockKey(''))) {
    const name = key.slice(lockKey('').length);
    if (leaseIn(draft, decodeLock(item.value).lease)?.lock !== name)
      draft.drop(key, `the lock ${quoted(name)} has lost its lease`, 'released the lock');
  }
  for (const [key] of draft.under(WAITERS)) {
    const name = lockOfWaiter(key);
    if (draft.item(lockKey(name)) === undefined)
      draft.drop(key, `the lock ${quoted(name)} has a queue but no holder`, 'dropped the queue');
  }
}

/** Returns the number of keys that each lease has. */
function checkKeys(draft: RepairDraft): ReadonlyMap<LeaseId, number> {
  const counts = new Map<LeaseId, number>();
  for (const [key, { lifetime }] of draft.under('')) {
    if (lifetime === undefined) continue;
    if (lifetime.type === 'lease') {
      const { lease } = lifetime;
      if (draft.item(leaseKey(lease)) === undefined) {
        draft.drop(key, `the key ${quoted(key)} has lost its lease ${lease}`, 'dropped the key');
        continue;
      }
      counts.set(lease, (counts.get(lease) ?? 0) + 1);
    }
    expectEntry(draft, entryOf(key, lifetime));
  }
  return counts;
}

function checkLease(draft: RepairDraft, id: LeaseId, lease: Lease, keys: number): void {
  if (!hasTimer(draft, id)) expectEntry(draft, leaseDueKey(lease.untilMs, id));
  if (lease.keys !== keys) {
    const problem = `lease ${id} counts ${lease.keys} of its ${keys} keys`;
    draft.set(leaseKey(id), encodeLease({ ...lease, keys }), problem, 'counted them again');
  }
  // The end of such a lease would take the lock away from its next holder.
  if (lease.lock !== undefined && lockOf(draft, lease.lock)?.lease !== id) {
    const problem = `lease ${id} has lost its lock ${quoted(lease.lock)}`;
    const plain = encodeLease({ ...lease, keys, lock: undefined });
    draft.set(leaseKey(id), plain, problem, 'dropped its claim to the lock');
  }
}

/** A token that is created later must not find that it owns a lease. */
function checkOwner(draft: RepairDraft, id: LeaseId): void {
  const lease = leaseIn(draft, id);
  if (lease?.createdBy === undefined || lease.createdBy <= draft.stored.revision) return;
  const problem = `lease ${id} belongs to a token that is newer than the state`;
  draft.set(
    leaseKey(id),
    encodeLease({ ...lease, createdBy: undefined }),
    problem,
    'dropped its owner',
  );
}

function expectEntry(draft: RepairDraft, entry: Key): void {
  if (draft.item(entry) === undefined) draft.set(entry, NOTHING, WRONG_INDEX);
}

function entryOf(key: Key, lifetime: Lifetime): Key {
  return lifetime.type === 'lease'
    ? heldKey(lifetime.lease, key)
    : keyDueKey(lifetime.untilMs, key);
}

/** The entry that the index must have for the key or lease that `entry` names, if any. */
function rightEntry(draft: RepairDraft, entry: Key): Key | undefined {
  const due = entry.startsWith(DUES) ? dueOf(entry) : undefined;
  if (due?.type === 'lease') {
    const lease = hasTimer(draft, due.lease) ? undefined : leaseIn(draft, due.lease);
    return lease && leaseDueKey(lease.untilMs, due.lease);
  }
  const key = due?.key ?? keyOfHeld(entry);
  const lifetime = draft.item(key)?.lifetime;
  return lifetime && entryOf(key, lifetime);
}

function hasTimer({ stored }: RepairDraft, id: LeaseId): boolean {
  return stored.timers?.get(id) !== undefined;
}

function leaseIn(draft: RepairDraft, id: LeaseId): Lease | undefined {
  const item = draft.item(leaseKey(id));
  return item && decodeLease(item.value);
}
