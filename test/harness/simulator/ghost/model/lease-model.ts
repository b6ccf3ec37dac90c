/**
 * The intended behaviour of leases and locks, in simple maps: written from the API's description,
 * without any code of the product. The items alone show which keys are attached to a lease.
 */
import type { KeptAnswer } from '../../../../../src/kv/answer.ts';
import type { Claim } from '../../../../../src/kv/authorship.ts';
import type { Item } from '../../../../../src/kv/item.ts';
import type {
  LeaseGrant,
  LeaseLimits,
  LeaseOperation,
} from '../../../../../src/kv/leases/lease-operations.ts';
import type { Lifetime, RequestedLifetime } from '../../../../../src/kv/lifetime.ts';
import { unreachable } from '../../../../../src/runtime/assert.ts';
import type { Holding } from './access-model.ts';

interface ModelLease {
  readonly ttlMs: number;
  untilMs: number;
  renewals: number;
  lock: string | undefined;
  token: symbol | undefined;
  why: 'expired' | 'revoked' | undefined;
  /** Whether it was granted or renewed from level 8 on. A renewal then makes no revision. */
  hasTimer: boolean;
}

interface ModelWaiter {
  readonly position: number;
  readonly token?: symbol | undefined;
  readonly owner: string;
  readonly ttlMs: number;
  readonly untilMs: number;
}

interface ModelLock {
  holder: { readonly owner: string; readonly fence: number; readonly lease: number } | undefined;
  queue: ModelWaiter[];
}

/** The state of the log when a command runs. */
export interface ModelMoment {
  readonly id: string;
  /** The token that gets the command's leases, from level 7 on. */
  readonly token?: symbol | undefined;
  /** The lock whose current fence the command has, from level 10 on. */
  readonly fenced?: string | undefined;
  readonly timeMs: number;
  readonly ballot: { readonly round: number; readonly leader: number };
}

export interface GoneKey {
  readonly key: string;
  readonly isExpired: boolean;
}

export interface LeaseOutcome {
  /** Without its revision. */
  readonly answer: ModelAnswer;
  readonly hasChanged: boolean;
  readonly gone: readonly GoneKey[];
}

type ModelAnswer = KeptAnswer extends infer A
  ? A extends KeptAnswer
    ? Omit<A, 'revision'>
    : never
  : never;

type Items = ReadonlyMap<string, Item>;

export class LeaseModel {
  /** From level 8 leases have timers, and only a full queue drops the waiters that timed out. */
  isLevel8 = false;
  /** From level 9: who sent each request for a lock, by the id of its command. */
  readonly claims = new Map<string, Claim>();
  readonly #limits: LeaseLimits;
  readonly #maxKeys: number;
  readonly #leases = new Map<number, ModelLease>();
  readonly #locks = new Map<string, ModelLock>();
  #last = 0;
  #passedIds = 0;
  #gone: GoneKey[] = [];
  #next = 0;

  constructor(limits: LeaseLimits, maxKeys: number) {
    this.#limits = limits;
    this.#maxKeys = maxKeys;
  }

  /** How many ids the store's own count has skipped, because clients had taken them. */
  get passedIds(): number {
    return this.#passedIds;
  }

  /** Returns `'gone'` if the lease has ended. */
  lifetimeOf(
    requested: RequestedLifetime | undefined,
    timeMs: number,
    before?: Lifetime,
  ): Lifetime | undefined | 'gone' {
    if (requested === undefined) return undefined;
    if (requested.type === 'keptLease') return before?.type === 'lease' ? before : undefined;
    if (requested.type === 'ttl')
      return { type: 'until', untilMs: Math.ceil(timeMs + requested.ttlMs) };
    return this.#living(requested.lease) === undefined ? 'gone' : requested;
  }

  holdingOf(id: number, items: Items): Holding {
    const lease = this.#living(id);
    return lease && { lock: lease.lock, token: lease.token, keys: keysOf(id, items) };
  }

  overdue(timeMs: number): string | undefined {
    const found = [...this.#leases].find(([, { untilMs }]) => untilMs <= timeMs);
    return found === undefined ? undefined : `lease ${found[0]}`;
  }

  get isFull(): boolean {
    return this.#leases.size >= this.#limits.leases;
  }

  fenceOf(name: string): number | undefined {
    return this.#locks.get(name)?.holder?.fence;
  }

  leaseOf(name: string): number | undefined {
    return this.#locks.get(name)?.holder?.lease;
  }

  ownerOf(name: string): string | undefined {
    return this.#locks.get(name)?.holder?.owner;
  }

  /** `next`: the revision that the operation makes if it changes anything. */
  apply(operation: LeaseOperation, items: Items, at: ModelMoment, next: number): LeaseOutcome {
    this.#gone = [];
    this.#next = next;
    const [answer, hasChanged] = this.#do(operation, items, at);
    return { answer, hasChanged, gone: this.#gone };
  }

  #do(operation: LeaseOperation, items: Items, at: ModelMoment): readonly [ModelAnswer, boolean] {
    switch (operation.type) {
      case 'leaseGrant':
        return this.#grantFor(operation, at);
      case 'leaseRenew':
        return this.#renew(operation.lease, at);
      case 'leaseRevoke':
        return this.#revoke(operation.lease, items, at);
      case 'lockAcquire':
        return this.#acquire(operation, at);
      case 'lockLeave':
        return this.#leave(operation, items, at);
      case 'lockRenew':
        return this.#renew(this.#locks.get(operation.name)?.holder?.lease, at);
      case 'lockRelease':
        return this.#revoke(this.#locks.get(operation.name)?.holder?.lease, items, at);
      case 'expire':
        return this.#expire(operation, items, at);
      default:
        return unreachable(operation);
    }
  }

  #living(id: number | undefined): ModelLease | undefined {
    const lease = id === undefined ? undefined : this.#leases.get(id);
    return lease?.why === undefined ? lease : undefined;
  }

  /** A lease that has ended keeps its id until its last key is deleted. */
  #grantFor(
    { lease: requested, ttlMs }: LeaseGrant,
    at: ModelMoment,
  ): readonly [ModelAnswer, boolean] {
    if (requested !== undefined && this.#leases.has(requested))
      return [{ type: 'leaseExists' }, false];
    if (this.isFull) return [{ type: 'tooManyLeases' }, false];
    const lease = this.#grant(requested ?? this.#nextId(), ttlMs, at, undefined);
    return [{ type: 'leaseGranted', lease, ttlMs }, true];
  }

  #nextId(): number {
    this.#last += 1;
    while (this.#leases.has(this.#last)) {
      this.#last += 1;
      this.#passedIds += 1;
    }
    return this.#last;
  }

  #grant(
    id: number,
    ttlMs: number,
    { timeMs, token }: ModelMoment,
    lock: string | undefined,
  ): number {
    const untilMs = Math.ceil(timeMs + ttlMs);
    const hasTimer = this.isLevel8;
    this.#leases.set(id, { ttlMs, untilMs, renewals: 0, lock, token, why: undefined, hasTimer });
    return id;
  }

  #renew(id: number | undefined, { timeMs }: ModelMoment): readonly [ModelAnswer, boolean] {
    const lease = this.#living(id);
    if (id === undefined || lease === undefined) return [{ type: 'leaseGone' }, false];
    lease.untilMs = Math.ceil(timeMs + lease.ttlMs);
    lease.renewals += 1;
    const makesRevision = !lease.hasTimer;
    lease.hasTimer = this.isLevel8;
    return [{ type: 'leaseRenewed', lease: id, ttlMs: lease.ttlMs }, makesRevision];
  }

  #revoke(id: number | undefined, items: Items, at: ModelMoment): readonly [ModelAnswer, boolean] {
    const lease = this.#living(id);
    if (id === undefined || lease === undefined) return [{ type: 'leaseGone' }, false];
    lease.why = 'revoked';
    const deleted = this.#end(id, lease, items, this.#maxKeys, at);
    return [{ type: 'leaseRevoked', deleted }, true];
  }

  /**
   * Deletes up to `most` of the lease's keys in order. The lease is removed together with the last
   * key.
   */
  #end(id: number, lease: ModelLease, items: Items, most: number, at: ModelMoment): number {
    const keys = keysOf(id, items).filter((key) => !this.#gone.some((one) => one.key === key));
    const first = keys.slice(0, most);
    for (const key of first) this.#gone.push({ key, isExpired: lease.why === 'expired' });
    if (first.length === keys.length) this.#leases.delete(id);
    else lease.untilMs = Math.min(lease.untilMs, Math.floor(at.timeMs));
    const { lock } = lease;
    lease.lock = undefined;
    if (lock !== undefined) this.#pass(lock, at);
    return first.length;
  }

  #pass(name: string, at: ModelMoment): void {
    const lock = this.#lock(name);
    lock.holder = undefined;
    while (lock.holder === undefined) {
      const waiter = lock.queue.shift();
      if (waiter === undefined) return;
      if (waiter.untilMs > at.timeMs) this.#take(name, waiter, at);
    }
  }

  #take(
    name: string,
    { owner, token, ttlMs }: Pick<ModelWaiter, 'owner' | 'token' | 'ttlMs'>,
    at: ModelMoment,
  ) {
    const lease = this.#grant(this.#nextId(), ttlMs, { ...at, token }, name);
    this.#lock(name).holder = { owner, fence: this.#next, lease };
  }

  #lock(name: string): ModelLock {
    const lock = this.#locks.get(name) ?? { holder: undefined, queue: [] };
    this.#locks.set(name, lock);
    return lock;
  }

  #acquire(
    operation: Extract<LeaseOperation, { type: 'lockAcquire' }>,
    at: ModelMoment,
  ): readonly [ModelAnswer, boolean] {
    const { name, ticket, ttlMs, waitMs } = operation;
    const lock = this.#lock(name);
    if (lock.holder === undefined) {
      if (this.isFull) return [{ type: 'tooManyLeases' }, false];
      this.#take(name, { owner: at.id, token: at.token, ttlMs }, at);
      return [this.#held(name), true];
    }
    if (lock.holder.owner === ticket?.waiter) {
      lock.holder = { ...lock.holder, owner: at.id };
      this.#renew(lock.holder.lease, at);
      const lease = this.#living(lock.holder.lease);
      if (lease !== undefined) lease.token = at.token;
      return [this.#held(name), true];
    }
    if (waitMs === 0) {
      const untilMs = this.#leases.get(lock.holder.lease)?.untilMs ?? 0;
      const hasLeft = lock.queue.some(({ owner }) => owner === ticket?.waiter);
      lock.queue = lock.queue.filter(({ owner }) => owner !== ticket?.waiter);
      return [{ type: 'lockBusy', freeInMs: Math.max(0, Math.ceil(untilMs - at.timeMs)) }, hasLeft];
    }
    const position = Math.min(ticket?.position ?? Infinity, this.#next);
    const others = lock.queue.filter((one) => one.position !== position);
    const keepsAll = this.isLevel8 && others.length < this.#limits.waiters;
    const patient = others.filter((one) => keepsAll || one.untilMs > at.timeMs);
    if (patient.length >= this.#limits.waiters) return [{ type: 'tooManyWaiters' }, false];
    const waiter = {
      position,
      owner: at.id,
      token: at.token,
      ttlMs,
      untilMs: Math.ceil(at.timeMs + waitMs),
    };
    lock.queue = [...patient, waiter].toSorted((a, b) => a.position - b.position);
    return [{ type: 'lockQueued', waiter: at.id }, true];
  }

  #held(name: string): ModelAnswer {
    const holder = this.#locks.get(name)?.holder;
    const lease = holder === undefined ? undefined : this.#leases.get(holder.lease);
    if (holder === undefined || lease === undefined) throw new Error(`nobody holds ${name}`);
    return { type: 'lockHeld', fence: holder.fence, lease: holder.lease, ttlMs: lease.ttlMs };
  }

  #leave(
    operation: Extract<LeaseOperation, { type: 'lockLeave' }>,
    items: Items,
    at: ModelMoment,
  ): readonly [ModelAnswer, boolean] {
    const { givesBack, name, waiter } = operation;
    const lock = this.#lock(name);
    if (lock.holder?.owner === waiter) {
      if (!givesBack) return [this.#held(name), false];
      this.#revoke(lock.holder.lease, items, at);
      return [{ type: 'lockLeft' }, true];
    }
    const others = lock.queue.filter(({ owner }) => owner !== waiter);
    const hasLeft = others.length < lock.queue.length;
    lock.queue = others;
    return [{ type: 'lockLeft' }, hasLeft];
  }

  #expire(
    operation: Extract<LeaseOperation, { type: 'expire' }>,
    items: Items,
    at: ModelMoment,
  ): readonly [ModelAnswer, boolean] {
    const { ballot, keys, leases } = operation;
    const isLeaders = ballot.round === at.ballot.round && ballot.leader === at.ballot.leader;
    if (!isLeaders) return [{ type: 'expired', deleted: 0 }, false];
    for (const { key, revision } of keys) {
      const item = items.get(key);
      const isDue = item?.lifetime?.type === 'until' && item.lifetime.untilMs <= at.timeMs;
      const isGone = this.#gone.some((one) => one.key === key);
      if (isDue && !isGone && item.revision === revision) this.#gone.push({ key, isExpired: true });
    }
    let most = this.#maxKeys - keys.length;
    let hasChanged = this.#gone.length > 0;
    for (const { lease: id, renewals } of leases) {
      const lease = this.#leases.get(id);
      if (lease?.renewals !== renewals || lease.untilMs > at.timeMs || most <= 0) continue;
      lease.why ??= 'expired';
      most -= this.#end(id, lease, items, most, at);
      hasChanged = true;
    }
    return [{ type: 'expired', deleted: this.#gone.length }, hasChanged];
  }
}

function keysOf(id: number, items: Items): readonly string[] {
  const keys = [...items].filter(
    ([, { lifetime }]) => lifetime?.type === 'lease' && lifetime.lease === id,
  );
  return keys.map(([key]) => key).toSorted();
}
