/**
 * The real applier and engine on a disk in memory (applied-log.ts), without Paxos. A test scripts
 * what the cluster would decide: the leader, the time, and requests that fail or hang.
 */
import type { Leader, ReplicaApi, ReplicaStatus } from '../../src/host/api.ts';
import type { LogEntry, LogRange, LogResult } from '../../src/replica/log/log-entries.ts';
import type { BackupOutcome } from '../../src/replica/state/backup.ts';
import type { LeaderClock } from '../../src/replica/reads/leader-clock.ts';
import {
  type Notice,
  notice,
  reasonFields,
  refusal,
  warningFields,
} from '../../src/notices/notice.ts';
import type {
  ReadGrant,
  ReadOptions,
  TransferOutcome,
  WriteDone,
  WriteOptions,
  WriteOutcome,
} from '../../src/replica/outcomes.ts';
import { ADMIN } from '../../src/kv/access/rules.ts';
import type { Quotas } from '../../src/kv/quotas/quota.ts';
import type { CommandId } from '../../src/kv/command-id.ts';
import type { Key } from '../../src/kv/key.ts';
import type { Operation } from '../../src/kv/operation.ts';
import type { Command, Slot } from '../../src/paxos/command.ts';
import { isTooNew } from '../../src/levels/gates.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import type {
  RequestedChange,
  MembershipOutcome,
  QuorumReport,
} from '../../src/transport/membership-request.ts';
import { type Access, KnownAccess } from '../../src/host/access.ts';
import { EventFeed, type EventReader } from '../../src/host/event-feed.ts';
import { StepWatchers } from '../../src/replica/traces/step-watchers.ts';
import { roleStatusOf } from '../../src/host/status.ts';
import type { WriteTrace } from '../../src/transport/write-trace.ts';
import { type HeldLock, LockWaits } from '../../src/host/watches/lock-waits.ts';
import type { WatchOptions } from '../../src/host/watches/watch-index.ts';
import { type Watch, Watches } from '../../src/host/watches/watches.ts';
import type { Engine } from '../../src/storage/engine/engine.ts';
import type { StateOptions } from '../../src/storage/state/state-options.ts';
import { MemoryDatabase } from '../harness/memory-storage/memory-database.ts';
import { open } from '../storage/engine/engines.ts';
import { AppliedLog, BALLOT } from './applied-log.ts';

const MEMBERS = [1, 2, 3];

export const CLUSTER_ID = '0123456789abcdef0123456789abcdef';

export class MemoryReplica implements ReplicaApi {
  removed = false;
  readonly replicaId = 1;
  readonly store: Engine;
  readonly log: AppliedLog;
  writes = 0;
  transfers: number[] = [];
  backupOutcome: BackupOutcome = { type: 'notDone', reason: 'noLeader' };
  readonly membershipRequests: { readonly order: RequestedChange; readonly dryRun: boolean }[] = [];
  orderOutcome: MembershipOutcome = refusal(notice('already_member', { replica: 4 }));
  ready = true;
  /** `undefined` on a replica that has just started and does not know its cluster yet. */
  clusterId: string | undefined = CLUSTER_ID;
  leaderId: number | undefined = 1;
  level = NEWEST_LEVEL;
  /** Outcomes to return instead of doing the work, one for each request. */
  readonly plannedWrites: WriteOutcome[] = [];
  readonly plannedGrants: ReadGrant[] = [];
  readonly readOptions: ReadOptions[] = [];
  readonly writeDeadlines: number[] = [];
  warnings: readonly Notice[] = [];
  /** While true, writes wait for `release`. */
  isHeld = false;
  readonly #held: (() => void)[] = [];
  /** What the admin has done through another replica. It is applied when this one catches up. */
  readonly unapplied: Operation[] = [];
  oldestSlot = 1;
  /** The trace of every write that asks for one. */
  trace: WriteTrace | undefined;
  /** Cluster time. */
  timeMs = 0;
  readonly #access = new KnownAccess({ hasAdminToken: false, memory: {} });
  readonly #lockWaits = new LockWaits(() => this.store);
  readonly #watches = new Watches({
    store: () => this.store,
    scheduler: { defer: (run) => void setImmediate(run) },
    limits: { watchesPerTurn: 2, watchBytesPerTurn: 1_000, watchReads: 2 },
  });
  readonly stepWatchers = new StepWatchers();
  readonly feed = new EventFeed({
    clock: { nowMs: () => performance.now() },
    scheduler: { defer: (run) => void setImmediate(run) },
    wallMs: () => 1_000,
    stepWatchers: this.stepWatchers,
    limits: { untakenEvents: 100, sampledMessagesPerSecond: 100 },
    roleStatus: () => roleStatusOf(this.status()),
  });

  static async open(options: StateOptions = {}): Promise<MemoryReplica> {
    const engine = await open(new MemoryDatabase(), options);
    return new MemoryReplica(engine);
  }

  private constructor(store: Engine) {
    this.store = store;
    this.log = new AppliedLog(store, this, (system) => {
      this.#watches.applied();
      this.#lockWaits.applied(system);
      this.#access.applied(this.log.applier.access, store.timeMs);
    });
  }

  get revision(): number {
    return this.store.revision;
  }

  /** The leader, with its client URL. Replica 1 is this one. */
  leader(): Leader | undefined {
    return this.leaderId === undefined ? undefined : LEADERS[this.leaderId - 1];
  }

  status(): ReplicaStatus {
    const { appliedUpTo, revision } = this.store;
    return {
      replicaId: 1,
      ready: this.ready,
      ...reasonFields(
        this.ready ? [] : [notice('no_leader', {}, 'it has not heard from a leader')],
      ),
      ...warningFields(this.warnings),
      role: this.leaderId === 1 ? 'leader' : 'follower',
      ...(this.leaderId === undefined ? {} : { leader: this.leaderId }),
      ballot: BALLOT,
      level: this.level,
      epoch: 1,
      ...(this.clusterId === undefined ? {} : { clusterId: this.clusterId }),
      chosenUpTo: appliedUpTo,
      appliedUpTo,
      revision,
      floor: this.oldestSlot - 1,
      transfers: [],
      members: MEMBERS.map((id) => ({
        id,
        role: 'voter',
        peerUrl: `http://127.0.0.1:${7591 + 10 * id}`,
        clientUrl: LEADERS[id - 1]?.clientUrl ?? '',
        ballot: BALLOT,
        chosenUpTo: appliedUpTo,
        appliedUpTo,
        floor: 0,
        lag: 0,
        stateHash: null,
        readLeaseMs: 0,
        holdsReadLease: false,
        priority: 0,
        disk: 'ok',
        memory: 'ok',
        version: '0.1.0',
        reachable: true,
      })),
    };
  }

  write(operation: Operation, options: WriteOptions, done: WriteDone): void {
    if (isTooNew(operation, this.level)) return done({ type: 'notApplied', reason: 'levelTooLow' });
    this.writes += 1;
    this.writeDeadlines.push(options.deadlineMs);
    const planned = this.plannedWrites.shift();
    const { by, fence, idempotency, note } = options;
    const told = options.trace === true ? this.trace : undefined;
    const run = (): void => {
      this.#catchUp();
      if (planned !== undefined) return done(planned, told);
      this.log.append({ operation, by, fence, idempotency, note }, (slot, answer) =>
        done({ type: 'applied', slot, answer }, told),
      );
    };
    if (this.isHeld) this.#held.push(run);
    else setImmediate(run);
  }

  release(): void {
    this.isHeld = false;
    for (const run of this.#held.splice(0)) run();
  }

  #catchUp(): void {
    for (const operation of this.unapplied.splice(0))
      this.log.append({ operation, by: { name: ADMIN } });
  }

  read(options: ReadOptions, done: (grant: ReadGrant) => void): void {
    this.readOptions.push(options);
    const planned = this.plannedGrants.shift();
    setImmediate(() => {
      if (planned !== undefined) return done(planned);
      if (options.consistency !== 'local') this.#catchUp();
      this.log.whenApplied(() => done(this.#grant(options)));
    });
  }

  #grant(options: ReadOptions): ReadGrant {
    const { appliedUpTo, revision } = this.store;
    if (options.minRevision !== undefined && options.minRevision > revision) {
      return { type: 'refused', reason: 'deadline' };
    }
    const consistency = options.consistency === 'lease' ? 'linearizable' : options.consistency;
    const stalenessMs = consistency === 'local' ? 11.2 : 0;
    return {
      type: 'granted',
      consistency,
      readIndex: appliedUpTo,
      revision,
      store: this.store,
      stalenessMs,
    };
  }

  isRemoved(): boolean {
    return this.removed;
  }

  transferLeadership(to: number, done: (outcome: TransferOutcome) => void): void {
    this.transfers.push(to);
    if (to === 3)
      done(refusal(notice('successor_behind', { replica: 3 }, 'replica 3 is 12 slots behind')));
    else done({ type: 'transferred', leader: to });
  }

  /** Replica 3 is not reachable. */
  deciders(): QuorumReport {
    const quorums = { phase1: 2, phase2: 2 };
    return { voters: MEMBERS, nonVoting: [], quorums, reachable: [1, 2], tolerates: 1 };
  }

  membership(): undefined {
    return undefined;
  }

  changeMembership(
    order: RequestedChange,
    dryRun: boolean,
    done: (outcome: MembershipOutcome) => void,
  ): void {
    this.membershipRequests.push({ order, dryRun });
    done(this.orderOutcome);
  }

  backup(_options: object, done: (outcome: BackupOutcome) => void): void {
    done(this.backupOutcome);
  }

  events(): EventReader {
    return this.feed.open();
  }

  awaitLock(name: Key, waiter: CommandId, done: (held: HeldLock) => void): () => void {
    return this.#lockWaits.add(name, waiter, done);
  }

  /** Lets time pass, and applies a slot, by which tokens expire. */
  ageTokens(ms: number): void {
    this.timeMs += ms;
    this.log.appendNoop();
  }

  quotas(): Quotas {
    return this.log.applier.quotas;
  }

  access(): Access {
    return this.#access;
  }

  leaderClock(_: number, done: (clock: LeaderClock) => void): void {
    done({ wallMs: Date.now(), clusterMs: this.timeMs });
  }

  clusterTimeMs(): number {
    return this.timeMs;
  }

  watch(options: WatchOptions): Watch {
    return this.#watches.open(options);
  }

  logEntries(range: LogRange, done: (result: LogResult) => void): void {
    if (range.from < this.oldestSlot) {
      done({ type: 'compacted', oldestSlot: this.oldestSlot });
      return;
    }
    const commands = this.log.commands.slice(range.from - 1, range.to);
    done({ type: 'entries', entries: commands.map((one, at) => entryOf(range.from + at, one)) });
  }
}

const LEADERS: readonly Leader[] = MEMBERS.map((id) => ({
  id,
  clientUrl: `http://127.0.0.1:${7590 + 10 * id}`,
}));

function entryOf(slot: Slot, command: Command): LogEntry {
  return { slot, epoch: 1, ballot: BALLOT, state: 'applied', command, acceptedBy: [1, 2] };
}
