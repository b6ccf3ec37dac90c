/**
 * The services of the etcd port on three simulated replicas, without sockets. Time is virtual, also for
 * the timers of the services, and a test decides when a client reads.
 */
import { createHash } from 'node:crypto';
import { onTestFinished, vi } from 'vitest';
import { createApiContext } from '../../src/api/api-context.ts';
import { Caller } from '../../src/api/caller.ts';
import { DEFAULT_API_LIMITS } from '../../src/api/limits.ts';
import { Call, type Wire } from '../../src/etcd/call.ts';
import type { Failure } from '../../src/etcd/failures.ts';
import type {
  Handlers,
  StreamHandler,
  StreamListener,
  UnaryHandler,
} from '../../src/etcd/handlers.ts';
import { leaseService } from '../../src/etcd/leases/lease-service.ts';
import { ETCD_LIMITS, type EtcdLimits } from '../../src/etcd/limits.ts';
import { electionService } from '../../src/etcd/locks/election-service.ts';
import { lockService } from '../../src/etcd/locks/lock-service.ts';
import { PortContext } from '../../src/etcd/port-context.ts';
import type { MethodName, RequestOf, ResponseOf } from '../../src/etcd/protocol/methods.ts';
import { watchService } from '../../src/etcd/watch/watch-stream.ts';
import type { Share } from '../../src/api/admission/memory-budget.ts';
import type { Rules } from '../../src/kv/access/rules.ts';
import type { CommandAnswer } from '../../src/kv/answer.ts';
import type { Item } from '../../src/kv/item.ts';
import type { Operation } from '../../src/kv/operation.ts';
import type { ReplicaLimits } from '../../src/replica/limits.ts';
import type { WriteOutcome } from '../../src/replica/outcomes.ts';
import type { Plan } from '../harness/simulator/plan/plan.ts';
import { ALL_HISTORY } from '../harness/simulator/plan/replica-limits.ts';
import { NEW_VERSION } from '../harness/simulator/replica/simulated-replica.ts';
import { CalmWorld, Pending } from '../replica/calm-world.ts';

interface WorldOptions {
  readonly limits?: Partial<EtcdLimits>;
  readonly replicaLimits?: Partial<ReplicaLimits>;
  readonly history?: Partial<Plan['history']>;
  readonly isGuarded?: boolean;
  readonly defaultConsistency?: 'lease';
}

export interface CallOptions {
  /** The replica; by default a follower. */
  readonly at?: number;
  readonly token?: string;
  readonly timeoutMs?: number;
}

type StreamName = 'Watch' | 'LeaseKeepAlive';
type UnaryName = Exclude<MethodName, StreamName>;

const STEP_MS = 2;

export class ServiceWorld {
  readonly cluster: CalmWorld;
  /** A replica that did not lead at the start. */
  readonly follower: number;
  readonly #options: WorldOptions;
  readonly #ports = new Map<number, { port: PortContext; handlers: Handlers }>();

  constructor(options: WorldOptions = {}) {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setImmediate'] });
    onTestFinished(() => void vi.useRealTimers());
    this.#options = options;
    const guard = options.isGuarded === true ? { tokensEveryMs: 1, withoutAdminToken: 0 } : {};
    const plan = { history: { ...ALL_HISTORY, ...options.history }, ...guard };
    this.cluster = new CalmWorld(3, options.replicaLimits, 0, NEW_VERSION, plan).start();
    this.follower = this.cluster.followers[0] ?? 0;
    this.write({ type: 'firstRevision' });
    this.settle();
  }

  runMs(ms: number): void {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      this.cluster.runMs(STEP_MS);
      vi.advanceTimersByTime(STEP_MS);
    }
  }

  /** Long enough for everything that is on its way. */
  settle(): void {
    this.runMs(200);
  }

  until(isReached: () => boolean, withinMs = 20_000): void {
    for (let passed = 0; !isReached(); passed += STEP_MS) {
      if (passed > withinMs) throw new Error(`not in time: ${isReached.toString()}`);
      this.runMs(STEP_MS);
    }
  }

  /** Writes at the leader, or at the given replica, as the admin. */
  write(operation: Operation, at = this.cluster.leader): CommandAnswer {
    const pending = new Pending<WriteOutcome>();
    const by = this.#options.isGuarded === true ? { name: 'admin' } : undefined;
    this.cluster.host(at).write(operation, { deadlineMs: 2_000, by }, (one) => pending.settle(one));
    this.until(() => pending.answers.length > 0);
    if (pending.answer.type !== 'applied') throw new Error(`not written: ${pending.answer.reason}`);
    return pending.answer.answer;
  }

  /** Returns the revision. */
  put(key: string, value = 'v', lease?: number): number {
    const lifetime = lease === undefined ? {} : { lifetime: { type: 'lease', lease } as const };
    const content = { value: bytes(value), contentType: 'text/plain', ...lifetime };
    return this.write({ type: 'put', key, prev: false, ...content }).revision;
  }

  delete(key: string): number {
    return this.write({ type: 'delete', key, prev: false }).revision;
  }

  grant(lease: number, ttlMs = 600_000): number {
    this.write({ type: 'leaseGrant', ttlMs, lease });
    return lease;
  }

  /** Its secret is its name. */
  createToken(name: string, rules: Rules): string {
    const hash = createHash('sha256').update(name).digest('hex');
    this.write({ type: 'tokenCreate', name, hash, rules });
    this.settle();
    return name;
  }

  item(key: string): Item | undefined {
    const { cluster } = this;
    // A follower can answer a write before the leader has applied it.
    cluster.answered(cluster.read(cluster.leader));
    return cluster.store(cluster.leader).item(key);
  }

  isolate(id: number): void {
    const others = [1, 2, 3].filter((other) => other !== id);
    this.cluster.network.cut(
      others.flatMap((other) => [[id, other] as const, [other, id] as const]),
    );
  }

  heal(): void {
    this.cluster.network.cut([]);
  }

  /** Crashes the leader, and waits for the next one. */
  replaceLeader(): void {
    this.cluster.replica(this.cluster.leader).crash();
    this.until(() => this.cluster.replicas.some(({ host }) => host?.status().role === 'leader'));
  }

  open<Name extends StreamName>(name: Name, options: CallOptions = {}): Client<Name> {
    const { client, handlers } = this.#connect(name, options);
    const streams: { readonly [One in StreamName]?: StreamHandler<One> } = handlers;
    client.listener = streams[name]?.(client.call);
    return client;
  }

  /** Starts a call with one request. */
  begin<Name extends UnaryName>(
    name: Name,
    request: RequestOf<Name>,
    options: CallOptions = {},
  ): Client<Name> {
    const { client, handlers } = this.#connect(name, options);
    const unary: { readonly [One in UnaryName]?: UnaryHandler<One> } = handlers;
    unary[name]?.(request, client.call);
    return client;
  }

  /** The response, or the text of the error. */
  ask<Name extends UnaryName>(
    name: Name,
    request: RequestOf<Name>,
    options: CallOptions = {},
  ): ResponseOf<Name> | string {
    return this.resultOf(this.begin(name, request, options));
  }

  resultOf<Name extends MethodName>(client: Client<Name>): ResponseOf<Name> | string {
    this.until(() => client.call.isOver);
    return client.failure?.text ?? client.responses[0] ?? 'no response';
  }

  #connect<Name extends MethodName>(method: Name, options: CallOptions) {
    const { at = this.follower, timeoutMs = Number.POSITIVE_INFINITY, token } = options;
    const { handlers, port } = this.#portOf(at);
    const caller = new Caller(port.api, { secret: token, socket: {}, operation: method });
    const head = { method, caller, timeoutMs, needsLeader: false };
    const share = port.api.capacity.memory.open({}, () => {});
    const client = new Client<Name>(share, (wire) => new Call(port, wire, head));
    return { client, handlers };
  }

  #portOf(id: number) {
    const known = this.#ports.get(id);
    if (known !== undefined) return known;
    const replica = this.cluster.host(id);
    const clock = { nowMs: () => this.cluster.time.nowMs(), wallMs: () => 0 };
    const limits = {
      ...DEFAULT_API_LIMITS,
      ...ETCD_LIMITS,
      leaderlessMs: 3_000,
      ...this.#options.limits,
    };
    const { defaultConsistency = 'linearizable' } = this.#options;
    const api = createApiContext({ replica, clock, limits, defaultConsistency });
    const port = new PortContext({ api, replica, clock, limits });
    const handlers = {
      ...watchService(),
      ...leaseService(),
      ...lockService(),
      ...electionService(),
    };
    this.#ports.set(id, { port, handlers });
    return { port, handlers };
  }
}

export class Client<Name extends MethodName> implements Wire<ResponseOf<Name>> {
  readonly share: Share;
  readonly call: Call<ResponseOf<Name>>;
  readonly responses: ResponseOf<Name>[] = [];
  /** Requests that the service has not taken yet; `null` is the half-close. */
  readonly unsent: (RequestOf<Name> | null)[] = [];
  listener: StreamListener<RequestOf<Name>> | undefined;
  failure: Failure | undefined;
  /** While false, each message fills the stream. */
  isReading = true;
  #isPaused = false;

  constructor(share: Share, callOn: (wire: Wire<ResponseOf<Name>>) => Call<ResponseOf<Name>>) {
    this.share = share;
    this.call = callOn(this);
    this.call.onEnd(() => share.close());
  }

  request(...requests: readonly (RequestOf<Name> | null)[]): void {
    this.unsent.push(...requests);
    this.#deliver();
  }

  readOn(): void {
    this.isReading = true;
    this.call.drained();
  }

  send(response: ResponseOf<Name>): boolean {
    this.responses.push(response);
    return this.isReading;
  }

  respond(response: ResponseOf<Name>): void {
    this.responses.push(response);
  }

  end(failure?: Failure): void {
    this.failure = failure;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#deliver();
  }

  #deliver(): void {
    while (!this.#isPaused && !this.call.isOver) {
      const request = this.unsent.shift();
      if (request === undefined) return;
      if (request === null) this.listener?.onHalfClose();
      else this.listener?.onRequest(request);
    }
  }
}

export function bytes(of: string): Buffer {
  return Buffer.from(of, 'latin1');
}

export function text(of: Uint8Array | undefined): string {
  return Buffer.from(of ?? []).toString('latin1');
}
