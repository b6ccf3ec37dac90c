/**
 * The clients of a simulated world, each with its own habits, and the writes that the world itself
 * sends to see whether it makes progress.
 */
import type { ClientCommand, Operation } from '../../../../src/kv/operation.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import type { WriteOutcome } from '../../../../src/replica/outcomes.ts';
import type { Choices } from '../choices.ts';
import type { Ghost } from '../ghost/ghost.ts';
import type { Plan } from '../plan/plan.ts';
import { keepsAllHistory, UNBOUNDED } from '../plan/replica-limits.ts';
import type { Probes } from '../probes/probes.ts';
import { Random, type RandomStreams } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { Trace } from '../trace/trace.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import { AdminConditions } from './admin-conditions.ts';
import { Calls, type ReadRequest } from './calls.ts';
import { AgeCheck } from './reads.ts';
import { Client, ReadConsistencies } from './client.ts';
import { markedContent } from './content.ts';
import { ExtendedClient } from './extended-client.ts';
import { LeaseClient } from './lease-client.ts';
import { QuotaAdmin } from './quota-admin.ts';
import { TypedWriter } from './typed-writer.ts';
import { StateQueries } from './state-queries.ts';
import { Admin } from './tokens.ts';
import { Wallets, WORLD } from './wallets.ts';
import { Watcher } from './watchers.ts';

const WORLD_DEADLINE_TICKS = 200;
const WORLD_BYTES = 3;

export interface ClientsOptions {
  readonly plan: Plan;
  readonly replicas: readonly SimulatedReplica[];
  readonly random: Random;
  readonly streams: RandomStreams;
  readonly time: VirtualTime;
  readonly ghost: Ghost;
  readonly choices: Choices;
  readonly trace: Trace;
  readonly probes: Probes;
}

export class Clients {
  readonly #options: ClientsOptions;
  readonly #calls: Calls;
  readonly #clients: readonly Client[];
  readonly watchers: readonly Watcher[];
  readonly #leaseClients: readonly LeaseClient[];
  readonly #extendedClients: readonly ExtendedClient[];
  /** Those that need no token of their own. */
  readonly #others: (StateQueries | QuotaAdmin | TypedWriter)[];
  /** Absent in worlds without access control. */
  readonly #admin: Admin | undefined;

  constructor(options: ClientsOptions) {
    this.#options = options;
    const { choices, ghost, plan, probes, random, replicas, streams, time, trace } = options;
    const keys = Array.from({ length: plan.keys }, (_, index) => `k${index + 1}`);
    const wallets = plan.tokensEveryMs > 0 ? new Wallets() : undefined;
    const ages = new AgeCheck(time, plan);
    const keepsHistory = keepsAllHistory(plan.history);
    this.#calls = new Calls({ ghost, trace, probes, keys, ages, wallets, keepsHistory });
    const shared = { replicas, keys, time, choices, calls: this.#calls };
    this.#clients = Array.from({ length: plan.clients }, (_, index) => {
      const own = new Random(random.integer(32));
      const { deadlineMs, leaseReads, thinkMs } = plan;
      const number = index + 1;
      const leases = new ReadConsistencies(streams.of(`lease reads ${number}`), leaseReads);
      return new Client({ ...shared, number, random: own, thinkMs, deadlineMs, leases });
    });
    const ofTeams = (name: string) => (plan.hasTeams === true ? streams.of(name) : undefined);
    const holders = new Map<string, string>();
    this.#leaseClients = Array.from({ length: plan.leaseClients }, (_, index) => {
      const own = streams.of(`lease client ${index + 1}`);
      const { deadlineMs, thinkMs, ttlsMs } = plan;
      const times = { thinkMs, deadlineMs, ttlsMs };
      const number = plan.clients + index + 1;
      const strays = ofTeams(`stray leases ${number}`);
      return new LeaseClient({ ...shared, ...times, number, random: own, probes, holders, strays });
    });
    this.#extendedClients = Array.from({ length: plan.extendedClients }, (_, index) => {
      const own = streams.of(`extended client ${index + 1}`);
      const { deadlineMs, thinkMs, ttlsMs } = plan;
      const times = { thinkMs, deadlineMs, ttlsMs };
      const number = plan.clients + plan.leaseClients + index + 1;
      const strays = ofTeams(`stray leases ${number}`);
      return new ExtendedClient({ ...shared, ...times, number, random: own, probes, strays });
    });
    const asking = { ...shared, everyMs: plan.queryEveryMs, log: ghost.log };
    const queries = new StateQueries({
      ...asking,
      random: streams.of('state queries'),
    });
    this.#others = plan.queryEveryMs > 0 ? [queries] : [];
    if (plan.quotasEveryMs !== undefined) {
      const times = { thinkMs: plan.quotasEveryMs, deadlineMs: plan.deadlineMs };
      const own = streams.of('quota admin');
      const keeps = ofTeams('kept limits');
      const conditions = new AdminConditions(streams.of('quota conditions'));
      this.#others.push(
        new QuotaAdmin({
          ...shared,
          ...times,
          random: own,
          probes,
          log: ghost.log,
          keeps,
          conditions,
        }),
      );
    }
    if (plan.hasTypes === true) {
      const { deadlineMs, thinkMs } = plan;
      const own = streams.of('typed writer');
      this.#others.push(new TypedWriter({ ...shared, deadlineMs, thinkMs, random: own }));
    }
    const isExtended = plan.extendedClients > 0;
    if (wallets !== undefined) {
      this.#admin = new Admin({
        ...shared,
        clients: this.#all.length,
        allowsCompaction: isExtended,
        hasUsers: plan.hasUsers,
        everyMs: plan.tokensEveryMs,
        deadlineMs: plan.deadlineMs,
        random: streams.of('admin'),
        conditions: new AdminConditions(streams.of('token conditions')),
        expiries: plan.hasExpiringTokens ? streams.of('token expiries') : undefined,
        teams: ofTeams('team rules'),
        wallets,
        ghost,
      });
    }
    this.watchers = Array.from({ length: plan.watchers }, (_, index) => {
      const own = streams.of(`watcher ${index + 1}`);
      const { log } = ghost;
      const { thinkMs, watchersStartOver: startsOver } = plan;
      const habits = { number: index + 1, random: own, thinkMs, isExtended };
      return new Watcher({ ...shared, ...habits, startsOver, probes, log });
    });
  }

  get #all(): readonly (Client | LeaseClient | ExtendedClient)[] {
    return [...this.#clients, ...this.#leaseClients, ...this.#extendedClients];
  }

  start(): void {
    for (const client of [...this.#all, ...this.#others]) client.think();
    for (const watcher of this.watchers) watcher.start();
    this.#admin?.start();
  }

  stop(): void {
    for (const client of [...this.#all, ...this.#others]) client.stop();
    for (const watcher of this.watchers) watcher.settle();
    this.#admin?.stop();
  }

  /** Call it after `stop`, when the model can no longer follow the cluster. */
  end(): void {
    this.#calls.isOver = true;
    for (const watcher of this.watchers) watcher.end();
  }

  /** The highest slot of which any client knows. */
  get acknowledgedSlot(): Slot {
    return this.#calls.reads.acknowledged.slot;
  }

  wroteEarlier(make: (number: number) => ClientCommand): ClientCommand {
    return this.#calls.wroteEarlier(make);
  }

  answeredEarlier(slot: Slot): void {
    this.#calls.answeredEarlier(slot);
  }

  slotApplied(slot: Slot): void {
    this.#calls.slotApplied(slot);
  }

  /** Requests without an answer so far, except those that have no deadline within the world. */
  get open(): number {
    return this.#calls.open - this.patient.size;
  }

  get patient(): Calls['patient'] {
    return this.#calls.patient;
  }

  get operations(): number {
    return this.#calls.count;
  }

  get applied(): number {
    return this.#calls.applied;
  }

  get reads(): number {
    return this.#calls.granted;
  }

  /** Reads all keys as of each revision that the replica has. */
  readEveryRevision(at: SimulatedReplica): void {
    at.withState((store) => {
      const all = { start: '', end: undefined, limit: UNBOUNDED, maxBytes: UNBOUNDED };
      // A raised revision skips numbers, of which the first is enough.
      const made = this.#options.ghost.log.revisionsIn(store.oldestRevision, store.revision);
      const next = [store.oldestRevision, ...made].flatMap((one) => [one, one + 1]);
      for (const revision of new Set(next.filter((one) => one <= store.revision))) {
        this.#calls.page(at, { store, revision: store.revision }, { ...all, revision });
      }
    });
  }

  /** Reads the key that the world itself writes. */
  read(at: SimulatedReplica, consistency: ReadRequest['consistency']): void {
    const deadlineMs = WORLD_DEADLINE_TICKS * this.#options.plan.limits.tickMs;
    const request = { client: WORLD, at, deadlineMs, consistency, key: 'k1', minRevision: 0 };
    this.#calls.read(request, () => undefined);
  }

  /** Sends a write of the world itself. */
  write(at: SimulatedReplica, done: (outcome: WriteOutcome) => void, bytes = WORLD_BYTES): void {
    this.submit(at, (number) => plainPut(number, bytes), done);
  }

  /** Like `write`, for any operation that is marked with its number (content.ts). */
  submit(
    at: SimulatedReplica,
    make: (number: number) => Operation,
    done: (outcome: WriteOutcome) => void,
  ): void {
    const deadlineMs = WORLD_DEADLINE_TICKS * this.#options.plan.limits.tickMs;
    this.#calls.write({ client: WORLD, at, deadlineMs }, make, done);
  }

  /**
   * Call at the end: checks I12 for every store, and I14 and I16 for all clients. Returns whether
   * I16 was decided.
   */
  checkAll(): boolean {
    const { ghost, replicas } = this.#options;
    for (const { host, id } of replicas) {
      const store = host?.replica?.store;
      if (store !== undefined) ghost.inspect(id, store);
    }
    this.#admin?.checkReplicas();
    return this.#calls.checkAll();
  }
}

function plainPut(number: number, bytes: number): Operation {
  return { type: 'put', key: 'k1', ...markedContent(number, bytes), prev: false };
}
