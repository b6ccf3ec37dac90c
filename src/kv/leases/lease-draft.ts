/**
 * Buffers one command's changes to leases, locks and expiring keys. Reads see the buffered changes.
 * The caller collects them with `writes` at the end.
 */
import type { ApplyContext, View, Write } from '../apply-context.ts';
import { valueLength } from '../item.ts';
import type { Key } from '../key.ts';
import type { LeaseId, Lifetime } from '../lifetime.ts';
import type { Pausable } from '../pausable.ts';
import { UnsoundStateError } from '../soundness/unsound-state.ts';
import { systemItem } from '../system-records.ts';
import {
  decodeLease,
  decodeLeaseCounters,
  decodeLock,
  encodeLease,
  encodeLeaseCounters,
  encodeLock,
  heldKey,
  keyDueKey,
  type Lease,
  LEASE_COUNTERS,
  type LeaseCounters,
  leaseDueKey,
  leaseKey,
  type Lock,
  lockKey,
} from './lease-records.ts';
import { type LeaseTimers, NO_TIMERS } from './lease-timers.ts';

const NOTHING = new Uint8Array();
const NO_COUNTERS: LeaseCounters = { leases: 0, last: 0 };

type Items = Pick<View, 'item' | 'timers'>;

export class LeaseDraft {
  readonly view: View;
  readonly context: ApplyContext;
  readonly #changes = new Map<Key, Uint8Array | undefined>();
  /** Deletes of client keys whose lease has ended or whose TTL has expired. */
  readonly #gone: Write[] = [];
  /** Total size of the deleted values. */
  goneBytes = 0;
  timers: LeaseTimers;

  constructor(view: View, context: ApplyContext) {
    this.view = view;
    this.context = context;
    this.timers = view.timers ?? NO_TIMERS;
  }

  /** The revision that the command creates if it changes anything. */
  get next(): number {
    return this.context.revision + 1;
  }

  *writes(): Pausable<Write[]> {
    const writes = [...this.#gone];
    for (const [key, value] of this.#changes) {
      const before = this.view.item(key);
      if (value !== undefined) writes.push({ key, item: systemItem(before, value, this.next) });
      else if (before !== undefined) writes.push({ key, item: undefined });
      yield 0;
    }
    return writes;
  }

  get goneKeys(): number {
    return this.#gone.length;
  }

  bytes(key: Key): Uint8Array | undefined {
    return this.#changes.has(key) ? this.#changes.get(key) : this.view.item(key)?.value;
  }

  set(key: Key, value: Uint8Array): void {
    this.#changes.set(key, value);
  }

  delete(key: Key): void {
    this.#changes.set(key, undefined);
  }

  deleteKey(key: Key, isExpired: boolean): void {
    this.goneBytes += valueLength(this.view.item(key));
    this.#gone.push(isExpired ? { key, item: undefined, isExpired } : { key, item: undefined });
  }

  lease(lease: LeaseId): Lease | undefined {
    const bytes = this.bytes(leaseKey(lease));
    return bytes === undefined ? undefined : timedLease(this, lease, bytes);
  }

  setLease(id: LeaseId, lease: Lease): void {
    this.set(leaseKey(id), encodeLease(lease));
  }

  lock(name: Key): Lock | undefined {
    const bytes = this.bytes(lockKey(name));
    return bytes === undefined ? undefined : decodeLock(bytes);
  }

  setLock(name: Key, lock: Lock): void {
    this.set(lockKey(name), encodeLock(lock));
  }

  deleteLock(name: Key): void {
    this.delete(lockKey(name));
  }

  get counters(): LeaseCounters {
    const bytes = this.bytes(LEASE_COUNTERS);
    return bytes === undefined ? NO_COUNTERS : decodeLeaseCounters(bytes);
  }

  /**
   * Grants a new lease with no keys attached. `requestedId`, if given, must be unused. Otherwise
   * the lease gets the next free id in sequence.
   */
  *grant(
    { createdBy, lock, ttlMs }: Pick<Lease, 'createdBy' | 'lock' | 'ttlMs'>,
    requestedId?: LeaseId,
  ): Pausable<LeaseId> {
    const { last, leases } = this.counters;
    let id = requestedId ?? last + 1;
    for (; this.#has(leaseKey(id)); id += 1) yield 0;
    const untilMs = this.after(ttlMs);
    const counters = { leases: leases + 1, last: requestedId === undefined ? id : last };
    this.set(LEASE_COUNTERS, encodeLeaseCounters(counters));
    this.setLease(id, { ttlMs, untilMs, renewals: 0, keys: 0, lock, ending: undefined, createdBy });
    if (this.context.rules.leaseTimers)
      this.timers = this.timers.with({ lease: id, untilMs, renewals: 0 });
    else this.set(leaseDueKey(untilMs, id), NOTHING);
    return id;
  }

  /** Starts the lease's TTL again. One without a timer trades its index entry for one. */
  renew(id: LeaseId, lease: Lease): void {
    const [untilMs, renewals] = [this.after(lease.ttlMs), lease.renewals + 1];
    if (this.context.rules.leaseTimers) {
      if (this.timers.get(id) === undefined) this.delete(leaseDueKey(lease.untilMs, id));
      this.timers = this.timers.with({ lease: id, untilMs, renewals });
    } else {
      this.moveDue(id, lease.untilMs, untilMs);
      this.setLease(id, { ...lease, untilMs, renewals });
    }
  }

  /** Deletes a lease's record, and its timer or expiry index entry. The caller deletes its keys. */
  forget(id: LeaseId, { untilMs }: Lease): void {
    const { last, leases } = this.counters;
    if (leases === 0) throw new UnsoundStateError('the count of leases is too low');
    this.set(LEASE_COUNTERS, encodeLeaseCounters({ leases: leases - 1, last }));
    this.delete(leaseKey(id));
    this.delete(leaseDueKey(untilMs, id));
    this.timers = this.timers.without(id);
  }

  /** Gives a lease an entry in the expiry index for a new time, in place of its entry or timer. */
  moveDue(id: LeaseId, fromMs: number, toMs: number): void {
    this.timers = this.timers.without(id);
    this.delete(leaseDueKey(fromMs, id));
    this.set(leaseDueKey(toMs, id), NOTHING);
  }

  /** Updates the lease and expiry records after a key's lifetime was set, changed or removed. */
  changeLifetime(key: Key, before: Lifetime | undefined, after: Lifetime | undefined): void {
    if (before?.type === 'until') this.delete(keyDueKey(before.untilMs, key));
    else if (before?.type === 'lease') this.#release(before.lease, key);
    if (after?.type === 'until') this.set(keyDueKey(after.untilMs, key), NOTHING);
    else if (after?.type === 'lease') this.#hold(after.lease, key);
  }

  #has(key: Key): boolean {
    return (this.#changes.has(key) ? this.#changes.get(key) : this.view.item(key)) !== undefined;
  }

  /** Adjusts a lease's key count by `added`. */
  countKeys(id: LeaseId, added: number): void {
    const lease = this.lease(id);
    if (lease === undefined) throw new UnsoundStateError(`a key has lost its lease ${id}`);
    if (lease.keys + added < 0) throw new UnsoundStateError(`lease ${id} counts too few keys`);
    this.setLease(id, { ...lease, keys: lease.keys + added });
  }

  #hold(id: LeaseId, key: Key): void {
    this.countKeys(id, 1);
    this.set(heldKey(id, key), NOTHING);
  }

  #release(id: LeaseId, key: Key): void {
    this.countKeys(id, -1);
    this.delete(heldKey(id, key));
  }

  /** The cluster time `ms` milliseconds from now. */
  after(ms: number): number {
    return Math.ceil(this.context.timeMs + ms);
  }
}

/** Looks up a lease. Returns `undefined` if it has expired, was revoked or never existed. */
export function livingLease(view: Items, id: LeaseId): Lease | undefined {
  const lease = storedLease(view, id);
  return lease?.ending === undefined ? lease : undefined;
}

/** Like `livingLease`, but also finds a lease that has ended and still has keys to delete. */
export function storedLease(view: Items, id: LeaseId): Lease | undefined {
  const item = view.item(leaseKey(id));
  return item === undefined ? undefined : timedLease(view, id, item.value);
}

/** Decodes a lease's record. If the lease has a timer, the record's time is out of date. */
export function timedLease(
  { timers }: Pick<View, 'timers'>,
  id: LeaseId,
  record: Uint8Array,
): Lease {
  const [lease, timer] = [decodeLease(record), timers?.get(id)];
  if (timer === undefined) return lease;
  const { createdBy, ending, keys, lock, ttlMs } = lease;
  return { ttlMs, untilMs: timer.untilMs, renewals: timer.renewals, keys, ending, createdBy, lock };
}

export function lockOf(view: Items, name: Key): Lock | undefined {
  const item = view.item(lockKey(name));
  return item === undefined ? undefined : decodeLock(item.value);
}
