/**
 * A simulated cluster without faults: virtual time, a network that loses nothing, disks that work.
 * A test adds the faults that it needs. The observer of the simulation checks every step here too.
 */
import type { Operation } from '../../src/kv/operation.ts';
import type { ReplicaId } from '../../src/paxos/ballot.ts';
import type { Member, QuorumSizes } from '../../src/paxos/membership.ts';
import type { ReadGrant, ReadOptions, WriteOutcome } from '../../src/replica/outcomes.ts';
import type { InitialMember } from '../../src/host/bootstrap.ts';
import type { Host } from '../../src/host/host.ts';
import type { State } from '../../src/storage/state/state.ts';
import { DEFAULT_REPLICA_LIMITS, type ReplicaLimits } from '../../src/replica/limits.ts';
import { DamagedStateError } from '../../src/storage/database/storage-error.ts';
import { Choices } from '../harness/simulator/choices.ts';
import { ForkGhost } from '../harness/simulator/forks/fork-ghost.ts';
import { has } from '../harness/simulator/swarm/features.ts';
import { Ghost } from '../harness/simulator/ghost/ghost.ts';
import { drawPlan } from '../harness/simulator/plan/draw-plan.ts';
import type { Plan } from '../harness/simulator/plan/plan.ts';
import { keepsAllHistory } from '../harness/simulator/plan/replica-limits.ts';
import { Probes } from '../harness/simulator/probes/probes.ts';
import { RandomStreams } from '../harness/simulator/random.ts';
import { SimulatedNetwork } from '../harness/simulator/network/simulated-network.ts';
import { SimulatedReplica } from '../harness/simulator/replica/simulated-replica.ts';
import { Trace } from '../harness/simulator/trace/trace.ts';
import { VirtualTime } from '../harness/simulator/time/virtual-time.ts';
import type { PeerMessage } from '../../src/transport/messages/messages.ts';
import type { MembershipOutcome, RequestedChange } from '../../src/transport/membership-request.ts';

export interface SentMessage {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly message: PeerMessage;
}

export class CalmWorld {
  readonly time = new VirtualTime();
  readonly network: SimulatedNetwork;
  readonly replicas: readonly SimulatedReplica[];
  readonly sent: SentMessage[] = [];
  readonly ghost: Ghost;
  readonly #founders: number;

  /**
   * `others`: additional replicas that are not initial members; the test starts them. `version`:
   * the version that all replicas report. `special`: what else differs from the usual plan.
   */
  constructor(
    replicas = 3,
    limits: Partial<ReplicaLimits> = {},
    others = 0,
    version?: string,
    special: Partial<Plan> = {},
  ) {
    this.#founders = replicas;
    const streams = new RandomStreams(1);
    // As with the settings, a given interval or a small history holds for a quiet cluster too.
    const hasSmallHistory = special.history !== undefined && !keepsAllHistory(special.history);
    const flushesEarly = limits.flushMs !== undefined || hasSmallHistory;
    const plan: Plan = {
      ...drawPlan(streams.of('plan'), { replicas }),
      quorums: undefined,
      loss: 0,
      duplication: 0,
      networkMs: 1,
      slowness: 0,
      diskMs: 1,
      diskSlowness: 0,
      tornCrashes: false,
      framed: false,
      limits: { ...DEFAULT_REPLICA_LIMITS, ...(flushesEarly && { quietFlushMs: 0 }), ...limits },
      ...special,
    };
    const { time } = this;
    const trace = new Trace({ isRecording: false, nowMs: () => time.nowMs() });
    const probes = new Probes();
    const { engine } = plan;
    const fastestMs = (): number => time.nowMs();
    const ghost = has(special, 'forks')
      ? new ForkGhost(probes, (id) => this.replicas[id - 1]?.host)
      : new Ghost({ limits: plan.limits, engine, fastestMs, trace, probes });
    this.ghost = ghost;
    const shared = { plan, streams, time, trace, ghost, probes, choices: new Choices() };
    this.network = new SimulatedNetwork({
      ...shared,
      watch: {
        sent: (from, to, message) => {
          ghost.sent(from, to, message);
          this.sent.push({ from, to, message });
        },
        served: (from, proposals) => ghost.served(from, proposals),
      },
    });
    const { network } = this;
    const all = Array.from({ length: replicas + others }, (_, index) => memberOf(index + 1));
    const founders = all.slice(0, replicas);
    this.replicas = all.map((self) => {
      const members = founders.includes(self) ? founders : [...founders, self];
      const replica = new SimulatedReplica({ ...shared, id: self.id, members, network });
      if (version !== undefined) replica.version = version;
      return replica;
    });
  }

  /** Starts the initial members, and waits until one leads and all have applied its `NOOP`. */
  start(): this {
    const founders = this.replicas.slice(0, this.#founders);
    for (const replica of founders) replica.start();
    const applied = (): number[] => founders.map(({ host }) => host?.status().appliedUpTo ?? 0);
    this.until(() => applied().every((upTo) => upTo > 0), 'a leader');
    this.until(() => new Set(applied()).size === 1, 'a common state');
    return this;
  }

  replica(id: ReplicaId): SimulatedReplica {
    const replica = this.replicas.find((candidate) => candidate.id === id);
    if (replica === undefined) throw new Error(`no replica ${id}`);
    return replica;
  }

  host(id: ReplicaId): Host {
    const { host } = this.replica(id);
    if (host === undefined) throw new Error(`replica ${id} is down`);
    return host;
  }

  /** The state of a running replica, even if clients may not read it. */
  store(id: ReplicaId): State {
    const { replica } = this.host(id);
    if (replica === undefined) throw new Error(`replica ${id} has no state`);
    return replica.store;
  }

  get leader(): ReplicaId {
    const leading = this.replicas.find(({ host }) => host?.status().role === 'leader');
    if (leading === undefined) throw new Error('there is no leader');
    return leading.id;
  }

  get followers(): ReplicaId[] {
    const { leader } = this;
    return this.replicas.map(({ id }) => id).filter((id) => id !== leader);
  }

  write(at: ReplicaId, operation: Operation, deadlineMs = 2_000): Pending<WriteOutcome> {
    const pending = new Pending<WriteOutcome>();
    this.host(at).write(operation, { deadlineMs }, (outcome) => pending.settle(outcome));
    return pending;
  }

  read(at: ReplicaId, options: Partial<ReadOptions> = {}): Pending<ReadGrant> {
    const pending = new Pending<ReadGrant>();
    const all = { consistency: 'linearizable', deadlineMs: 2_000, ...options } as const;
    this.host(at).read(all, (grant) => pending.settle(grant));
    return pending;
  }

  /** Sends an operator's request to the leader, and waits for its outcome and for a leader. */
  order(order: RequestedChange): MembershipOutcome {
    const outcome = new Pending<MembershipOutcome>();
    this.host(this.leader).changeMembership(order, false, (one) => outcome.settle(one));
    this.answered(outcome);
    this.until(() => this.replicas.some(({ host }) => host?.status().role === 'leader'), 'leader');
    return outcome.answer;
  }

  /** Starts one of the `others`, and adds it to the cluster. */
  add(id: ReplicaId, role: 'joining' | 'nonVoting'): void {
    const { clientUrl, peerUrl } = memberOf(id);
    this.replica(id).start();
    const outcome = this.order({ type: 'add', id, role, address: { clientUrl, peerUrl } });
    if (outcome.type !== 'changed') throw new Error(`not added: ${JSON.stringify(outcome)}`);
  }

  untilReady(ids: readonly ReplicaId[], withinMs = 10_000): void {
    const isReady = (id: ReplicaId): boolean => this.replica(id).host?.status().ready === true;
    this.until(() => ids.every(isReady), `readiness of ${ids.join(', ')}`, withinMs);
  }

  /** Changes any fields of the members in one step, and waits for a write in the new epoch. */
  changeMembers(fieldsOf: (id: ReplicaId) => Partial<Member>, quorums?: QuorumSizes): void {
    const { leader } = this;
    const { replica } = this.host(leader);
    if (replica === undefined) throw new Error(`replica ${leader} has no state`);
    const before = replica.core.membership;
    const epoch = before.epoch + 1;
    const members = before.members.map((member) => ({ ...member, ...fieldsOf(member.id) }));
    const membership = { ...before, epoch, members, quorums: quorums ?? before.quorums };
    replica.members.change.start({ membership, deadlineMs: 5_000, done: () => undefined });
    this.until(() => replica.core.membership.epoch === epoch, 'new epoch');
    this.answered(this.write(leader, put('epoch'), 5_000));
  }

  /** All peers report another hash of this replica's state. */
  contradict(id: ReplicaId): void {
    const { replica } = this.host(id);
    if (replica === undefined) throw new Error(`replica ${id} has no state`);
    const { slot, hash } = replica.repair.divergence.latest;
    // A hash of another length belongs to the other kind of store, and is not compared.
    const other = { slot, hash: 'f'.repeat(hash.length) };
    for (const { id: peer } of this.replicas)
      if (peer !== id) replica.repair.divergence.hear(peer, other);
  }

  /** A read finds this replica's state damaged, so the same host builds a new one. */
  damageState(id: ReplicaId): void {
    this.ghost.damaged(id, 'state');
    this.host(id).read({ consistency: 'local', deadlineMs: 1_000 }, () => {
      throw new DamagedStateError('an item', 'its checksum is wrong');
    });
  }

  /** Waits in virtual time until all of these are answered. */
  answered<T>(...pendings: readonly Pending<T>[]): T[] {
    this.until(() => pendings.every(({ answers }) => answers.length > 0), 'an answer', 10_000);
    return pendings.map((pending) => pending.answer);
  }

  runMs(ms: number): void {
    const endMs = this.time.nowMs() + ms;
    this.time.after(ms, () => undefined);
    while (this.time.nowMs() < endMs) this.time.step();
  }

  until(isReached: () => boolean, what: string, withinMs = 5_000): void {
    const limitMs = this.time.nowMs() + withinMs;
    while (!isReached()) {
      if (this.time.nowMs() > limitMs || !this.time.step()) throw new Error(`no ${what} in time`);
    }
  }
}

export function memberOf(id: ReplicaId): InitialMember {
  return { id, peerUrl: `http://replica-${id}:7601`, clientUrl: `http://replica-${id}:7600` };
}

/** The argument of a callback. The test fails if the callback is called twice. */
export class Pending<T> {
  readonly answers: T[] = [];

  settle(answer: T): void {
    this.answers.push(answer);
    if (this.answers.length > 1) throw new Error('a second answer');
  }

  get answer(): T {
    const [answer] = this.answers;
    if (answer === undefined) throw new Error('no answer yet');
    return answer;
  }
}

export function put(key: string, text = 'value'): Operation {
  const value = new TextEncoder().encode(text);
  return { type: 'put', key, value, contentType: 'text/plain', prev: false };
}
