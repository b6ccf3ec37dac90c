/**
 * A log without consensus: each command is chosen at once, and the real applier applies it to the
 * real engine. The applier and the disk continue in microtasks, so no test has to wait for them.
 */
import { ok } from 'node:assert/strict';
import { NO_ACCESS_CONTROL } from '../../src/kv/access/access-records.ts';
import type { CommandAnswer } from '../../src/kv/answer.ts';
import { encodeBatch } from '../../src/kv/batch-codec.ts';
import { encodeCommand } from '../../src/kv/command-codec.ts';
import type { Key } from '../../src/kv/key.ts';
import type { ClientCommand } from '../../src/kv/operation.ts';
import type { Level } from '../../src/paxos/cluster-level.ts';
import type { Command, Slot } from '../../src/paxos/command.ts';
import type { CoreState } from '../../src/paxos/core-state.ts';
import { Applier } from '../../src/applier/applier.ts';
import { DEFAULT_REPLICA_LIMITS } from '../../src/replica/limits.ts';
import { Expiry } from '../../src/replica/writes/expiry.ts';
import type { Engine } from '../../src/storage/engine/engine.ts';
import { History } from '../../src/storage/engine/history.ts';
import { Cores } from '../paxos/cores.ts';
import { settle } from '../storage/engine/engines.ts';

export const BALLOT = { round: 3, leader: 1 };
const CHANGED_KEYS = 100;
const LEADING_CORE = leadingCore();

/** Read anew for each slot. */
interface Cluster {
  readonly level: Level;
  readonly timeMs: number;
}

type Answered = (slot: Slot, answer: CommandAnswer) => void;

export class AppliedLog {
  readonly commands: Command[] = [];
  readonly applier: Applier;
  /** A test may change the fields of these three at any time. */
  readonly idempotencyLimits = { ...DEFAULT_REPLICA_LIMITS.idempotency };
  readonly leaseLimits = { ...DEFAULT_REPLICA_LIMITS.leases };
  readonly limits = {
    ...DEFAULT_REPLICA_LIMITS,
    changedKeys: CHANGED_KEYS,
    idempotency: this.idempotencyLimits,
    leases: this.leaseLimits,
    unflushedBytes: Infinity,
  };
  readonly #store: Engine;
  readonly #cluster: Cluster;
  readonly #unanswered: Answered[] = [];

  constructor(store: Engine, cluster: Cluster, onApplied: (system: readonly Key[]) => void) {
    this.#store = store;
    this.#cluster = cluster;
    this.applier = new Applier({
      store,
      get firstLevel(): Level {
        return cluster.level;
      },
      access: NO_ACCESS_CONTROL,
      quotas: new Map(),
      limits: this.limits,
      defer: queueMicrotask,
      onAnswer: (_id, slot, answer) => this.#unanswered.shift()?.(slot, answer),
      onApplied: (_slot, system) => onApplied(system),
      onFailed: fail,
      watchDisk: () => () => {},
    });
  }

  /** Gives the command a slot of its own, whose number is its id. */
  append(command: Omit<ClientCommand, 'id'>, done: Answered = () => {}): void {
    const id = (this.commands.length + 1).toString(16).padStart(32, '0');
    const bytes = encodeBatch([encodeCommand({ id, ...command })]);
    this.#unanswered.push(done);
    this.#choose({ type: 'batch', timeMs: this.#cluster.timeMs, bytes });
  }

  /** Tells the store the cluster time and the leader's ballot. */
  appendNoop(): void {
    this.#choose({ type: 'noop', ballot: BALLOT, timeMs: this.#cluster.timeMs });
  }

  /** Runs `then` when every slot is applied. */
  whenApplied(then: () => void): void {
    if (this.applier.backlog === 0) then();
    else setImmediate(() => this.whenApplied(then));
  }

  /** Lets the leader's expiry look once for keys and leases that are due. */
  expire(): void {
    const core = { ...LEADING_CORE, stampMs: this.#cluster.timeMs };
    const expiry = new Expiry({
      loop: { core, fail, post: (run) => run() },
      store: this.#store,
      clock: { nowMs: () => 0 },
      write: (operation, _options, done) => this.append({ operation }, done),
    });
    this.appendNoop();
    this.whenApplied(() => expiry.tick(0));
  }

  /** Makes `revision` the oldest one, as the engine does when its disk is short of space. */
  async discardHistory(revision: number): Promise<void> {
    const { timeline } = this.#store;
    ok(timeline instanceof History);
    ok(revision <= this.#store.revision, `revision ${revision} does not exist yet`);
    timeline.discardUpTo(revision);
    await settle(this.#store);
  }

  #choose(command: Command): void {
    this.commands.push(command);
    this.applier.push(this.commands.length, command);
    this.applier.run();
  }
}

function leadingCore(): CoreState {
  const cores = new Cores({ replicas: 1 });
  cores.elect(1);
  const role = { ...cores.leaderRole(1), ballot: BALLOT };
  return { ...cores.core(1), role, leadingSince: { atMs: 0, stampMs: 0 } };
}

function fail(error: Error): never {
  throw error;
}
