/**
 * A client that uses leases, locks and keys with a time to live. It renews what it was granted,
 * gives it back, or forgets it. Sometimes it writes with an old fence of a lock, or changes the
 * key of that lock's name, as an elected leader does.
 */
import { HASH_BYTES } from '../../../../src/kv/idempotency.ts';
import type { CommandAnswer } from '../../../../src/kv/answer.ts';
import type { CommandId } from '../../../../src/kv/command-id.ts';
import type { Fence } from '../../../../src/kv/leases/lease-operations.ts';
import type { RequestedLifetime } from '../../../../src/kv/lifetime.ts';
import type { Operation } from '../../../../src/kv/operation.ts';
import type { WriteOutcome } from '../../../../src/replica/outcomes.ts';
import type { HeldLock } from '../../../../src/host/watches/lock-waits.ts';
import type { Choices } from '../choices.ts';
import { violate } from '../ghost/invariant.ts';
import type { Probes } from '../probes/probes.ts';
import type { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import type { Calls } from './calls.ts';
import { LOCK_NAMES, markedContent } from './content.ts';

export interface LeaseClientOptions {
  readonly number: number;
  readonly replicas: readonly SimulatedReplica[];
  readonly keys: readonly string[];
  readonly thinkMs: number;
  readonly deadlineMs: number;
  /** The times to live to choose from. */
  readonly ttlsMs: readonly number[];
  readonly random: Random;
  /** Decides when it names a lease of another client. Absent if it never does. */
  readonly strays?: Random | undefined;
  readonly time: VirtualTime;
  readonly choices: Choices;
  readonly calls: Calls;
  readonly probes: Probes;
  /** The owner of each lock and fence, shared by all clients. */
  readonly holders: Map<string, CommandId>;
}

const KINDS = [
  'grant',
  'grant',
  'renew',
  'renew',
  'renew',
  'revoke',
  'putOnLease',
  'putOnLease',
  'putOnLease',
  'putForTime',
  'putForTime',
  'acquire',
  'acquire',
  'wait',
  'wait',
  'lockRenew',
  'release',
  'release',
  'fencedPut',
  'fencedPut',
] as const;

interface LeaseRequest {
  readonly kind: (typeof KINDS)[number];
  readonly at: number;
  readonly key: string;
  readonly name: string;
  readonly ttlMs: number;
  readonly waitMs: number;
  /** From 0 to 1: which of the things that it holds. Recent ones are more likely. */
  readonly which: number;
  /** Added to the id of the lease. Ids count up, so its neighbours are often of other clients. */
  readonly stray: number;
  readonly bytes: number;
  readonly deadline: number;
  readonly think: number;
}

const [BUSY_LOCK, QUIET_LOCK] = LOCK_NAMES;

/** How many leases and fences it remembers. */
const MAX_KNOWN = 4;
const MAX_BYTES = 6;

/** Some requests of these kinds have an idempotency key, so their responses are stored. */
const KEYED: ReadonlySet<LeaseRequest['kind']> = new Set(['grant', 'renew', 'lockRenew']);

export class LeaseClient {
  #sent = 0;
  readonly #options: LeaseClientOptions;
  readonly #leases: number[] = [];
  readonly #fences: Fence[] = [];
  /** The lease of each lock whose key it has not written yet. */
  readonly #unelected = new WeakMap<Fence, number>();
  #isStopped = false;

  constructor(options: LeaseClientOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#isStopped = true;
  }

  think(): void {
    const { choices, thinkMs, time } = this.#options;
    const request = this.#draw();
    time.after(request.think * thinkMs, () => {
      if (this.#isStopped) return;
      const at = this.#replica(request.at);
      if (at !== undefined && choices.makes('operation')) this.#act(request, at);
      else this.think();
    });
  }

  /** Always draws the same number of times, whatever the result is. */
  #draw(): LeaseRequest {
    const { keys, random, strays, ttlsMs } = this.#options;
    return {
      kind: random.pick(KINDS),
      at: random.next(),
      key: random.pick(keys),
      name: random.pick([BUSY_LOCK, BUSY_LOCK, QUIET_LOCK]),
      ttlMs: random.pick(ttlsMs),
      waitMs: random.pick(ttlsMs),
      which: random.next() ** 0.5,
      stray: strays?.pick([0, 0, 0, -1, 1]) ?? 0,
      bytes: random.between(0, MAX_BYTES),
      deadline: random.next(),
      think: random.next(),
    };
  }

  #replica(share: number): SimulatedReplica | undefined {
    const up = this.#options.replicas.filter(({ isUp }) => isUp);
    return up[Math.floor(share * up.length)];
  }

  #act(request: LeaseRequest, at: SimulatedReplica): void {
    const { calls, deadlineMs, number } = this.#options;
    const fence = this.#fenceOf(request);
    const make = this.#makerOf(request, fence);
    if (make === undefined) return this.think();
    const call = {
      client: number,
      at,
      deadlineMs: Math.max(1, Math.round(request.deadline * deadlineMs)),
    };
    this.#sent += 1;
    const isKeyed = KEYED.has(request.kind) && this.#sent % 3 === 0;
    const key = `lease client ${number}, request ${this.#sent}`;
    const idempotency = isKeyed ? { key, hash: new Uint8Array(HASH_BYTES) } : undefined;
    calls.write({ ...call, fence, idempotency }, make, (outcome) => {
      this.#learn(request, at, outcome);
      this.think();
    });
  }

  #fenceOf({ kind, which }: LeaseRequest): Fence | undefined {
    const isFenced = kind === 'lockRenew' || kind === 'release' || kind === 'fencedPut';
    return isFenced ? this.#fences[Math.floor(which * this.#fences.length)] : undefined;
  }

  /** Undefined: the client holds nothing of that kind. */
  #makerOf(
    request: LeaseRequest,
    fence: Fence | undefined,
  ): ((number: number) => Operation) | undefined {
    const { kind, name, stray, ttlMs, waitMs, which } = request;
    const known = this.#leases[Math.floor(which * this.#leases.length)];
    const lease = known && Math.max(1, known + stray);
    switch (kind) {
      case 'grant':
        return () => ({ type: 'leaseGrant', ttlMs });
      case 'renew':
        return lease === undefined ? undefined : () => ({ type: 'leaseRenew', lease });
      case 'revoke':
        return lease === undefined ? undefined : () => ({ type: 'leaseRevoke', lease });
      case 'putOnLease':
        return lease === undefined ? undefined : putOf(request, { type: 'lease', lease });
      case 'putForTime':
        return putOf(request, request.bytes < 2 ? { type: 'keptLease' } : { type: 'ttl', ttlMs });
      case 'acquire':
        return () => ({ type: 'lockAcquire', name, ttlMs, waitMs: 0 });
      case 'wait':
        return () => ({ type: 'lockAcquire', name, ttlMs, waitMs });
      case 'lockRenew':
        return fence === undefined ? undefined : () => ({ type: 'lockRenew', name: fence.name });
      case 'release':
        return fence === undefined ? undefined : () => ({ type: 'lockRelease', name: fence.name });
      default:
        return fence === undefined ? undefined : this.#fencedPut(request, fence);
    }
  }

  /** The first put under a fence elects the key, by giving it the lock's lease. */
  #fencedPut(request: LeaseRequest, fence: Fence): (number: number) => Operation {
    if (request.bytes < 2) return putOf(request, undefined);
    const lease = this.#unelected.get(fence);
    this.#unelected.delete(fence);
    const lifetime = lease === undefined ? undefined : ({ type: 'lease', lease } as const);
    return putOf({ ...request, key: fence.name }, lifetime);
  }

  #learn(request: LeaseRequest, at: SimulatedReplica, outcome: WriteOutcome): void {
    if (outcome.type !== 'applied') return;
    const { answer } = outcome;
    if (answer.type === 'leaseGranted') remember(this.#leases, answer.lease);
    else if (answer.type === 'lockHeld') this.#holds(request.name, answer);
    else if (answer.type === 'lockQueued') this.#queue(request, at, answer);
  }

  #holds(name: string, { fence, lease }: Pick<HeldLock, 'fence' | 'lease'>): void {
    const held = { name, fence };
    this.#unelected.set(held, lease);
    remember(this.#fences, held);
    remember(this.#leases, lease);
  }

  /** Waits until it gets the lock or its time is up. Then it leaves the queue, or waits once more. */
  #queue(
    request: LeaseRequest,
    at: SimulatedReplica,
    { revision, waiter }: Extract<CommandAnswer, { type: 'lockQueued' }>,
  ): void {
    const { calls, deadlineMs, number, probes, time } = this.#options;
    const { bytes, name, ttlMs, waitMs } = request;
    let hasIt = false;
    const stop = at.host?.awaitLock(name, waiter, (held) => {
      hasIt = true;
      probes.reached('lockAwaited');
      this.#isHolder(name, held, waiter);
      this.#holds(name, held);
    });
    time.after(waitMs, () => {
      stop?.();
      if (hasIt || !at.isUp || this.#isStopped) return;
      if (bytes === MAX_BYTES) {
        const ticket = { position: revision, waiter };
        const resume = (): Operation => ({ type: 'lockAcquire', name, ttlMs, waitMs, ticket });
        calls.write({ client: number, at, deadlineMs }, resume, (outcome) => {
          this.#learn({ ...request, bytes: 0 }, at, outcome);
        });
        return;
      }
      const givesBack = bytes % 2 === 0;
      const leave = (): Operation => ({
        type: 'lockLeave',
        name,
        waiter,
        givesBack,
        position: revision,
      });
      calls.write({ client: number, at, deadlineMs }, leave, (outcome) => {
        if (outcome.type === 'applied' && outcome.answer.type === 'lockHeld') {
          this.#holds(name, outcome.answer);
        }
      });
    });
  }

  #isHolder(name: string, { fence }: HeldLock, waiter: CommandId): void {
    const { holders } = this.#options;
    const place = `${name}=${fence}`;
    const before = holders.get(place);
    holders.set(place, waiter);
    if (before !== undefined && before !== waiter)
      violate('I24: a fence belongs to one holder', place);
  }
}

function putOf(
  { bytes, key }: LeaseRequest,
  lifetime: RequestedLifetime | undefined,
): (number: number) => Operation {
  return (number) => {
    const put = { type: 'put', key, ...markedContent(number, bytes), prev: false } as const;
    return lifetime === undefined ? put : { ...put, lifetime };
  };
}

function remember<Known>(known: Known[], one: Known): void {
  known.push(one);
  if (known.length > MAX_KNOWN) known.shift();
}
