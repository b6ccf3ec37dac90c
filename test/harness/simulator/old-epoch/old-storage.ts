/**
 * The log and the state of one replica while an old release ran. They are written by the product's
 * storage and applier, at once and outside virtual time, while the ghost checks every slot.
 */
import { Applier } from '../../../../src/applier/applier.ts';
import { readAccess } from '../../../../src/kv/access/access-records.ts';
import { readQuotas } from '../../../../src/kv/quotas/quota-records.ts';
import { type Level, levelOf } from '../../../../src/paxos/cluster-level.ts';
import type { Command, Slot } from '../../../../src/paxos/command.ts';
import type { Membership } from '../../../../src/paxos/membership.ts';
import { assert } from '../../../../src/runtime/assert.ts';
import type { Engine } from '../../../../src/storage/engine/engine.ts';
import { openEngine } from '../../../../src/storage/engine/open-engine.ts';
import { run, type Task } from '../../../../src/storage/engine/task.ts';
import type { AcceptorLog, LogBatch } from '../../../../src/storage/log/acceptor-log.ts';
import type { LogIdentity } from '../../../../src/storage/log/log-records.ts';
import { openAcceptorLog } from '../../../../src/storage/log/log-recovery.ts';
import type { TrimFloor } from '../../../../src/storage/log/trim-floor.ts';
import { lineageAfter, type StoredLineage } from '../../../../src/storage/state/lineage.ts';
import { clearRemains, convert } from '../../../../src/upgrade/conversion.ts';
import { legacyRecordsOf, writesOf } from '../../memory-storage/legacy-writer.ts';
import { MemoryDatabase } from '../../memory-storage/memory-database.ts';
import { OldLogDatabase } from '../../memory-storage/old-log-database.ts';
import type { AgedDisk } from '../disk/simulated-disk.ts';
import type { Ghost } from '../ghost/ghost.ts';
import type { Plan } from '../plan/plan.ts';
import type { Random } from '../random.ts';

/** The level that brought the engine and XXH64 checksums, and the one that brought lineages. */
export const ENGINE_LEVEL = 4;
const LINEAGE_LEVEL = 6;

/** An `empty` state has never been flushed, so it has no format and nothing to convert. */
export type StateKind = 'empty' | 'engine' | 'legacy' | 'migrating';

export class OldStorage {
  readonly #plan: Plan;
  readonly #identity: LogIdentity;
  readonly #pending: (() => void)[] = [];
  readonly #logDatabase: OldLogDatabase;
  readonly #stateDatabase = this.#newDatabase();
  readonly #log: AcceptorLog;
  readonly #engine: Engine;
  readonly #applier: Applier;
  /** The level of the next slot to apply. */
  #level: Level;
  #lineage: StoredLineage | undefined;

  constructor(identity: LogIdentity, genesis: Membership, plan: Plan, ghost: Ghost) {
    this.#plan = plan;
    this.#identity = identity;
    this.#level = levelOf(genesis);
    const schedule = (complete: () => void): void => void this.#pending.push(complete);
    this.#logDatabase = new OldLogDatabase(schedule, identity, () => this.#level < ENGINE_LEVEL);
    const options = { ...plan.history, ...plan.engine, recentSpans: 1 };
    const store = this.#wait<Engine>((done) =>
      openEngine(this.#stateDatabase, identity, options, done),
    );
    assert(store !== undefined, 'an empty state opens');
    this.#engine = store;
    const log = this.#wait<AcceptorLog>((done) =>
      openAcceptorLog(this.#logDatabase, identity, 0, (error, log, recovered) => {
        if (log && recovered)
          ghost.watchStorage(identity.replicaId, () => store.durablyApplied, {
            log,
            recovered,
            store,
          });
        done(error, log);
      }),
    );
    assert(log !== undefined, 'an empty log opens');
    this.#log = log;
    this.#applier = new Applier({
      store,
      access: readAccess(store),
      quotas: readQuotas(store),
      firstLevel: this.#level,
      limits: plan.limits,
      defer: schedule,
      onAnswer: () => undefined,
      onApplied: () => undefined,
      onFailed: (error) => {
        throw error;
      },
      watchDisk: () => () => undefined,
    });
  }

  /** The revision of the state that a power cut would leave. */
  get flushedRevision(): number {
    return this.#engine.flushedRevision;
  }

  get flushedUpTo(): Slot {
    return this.#engine.durablyApplied;
  }

  get floor(): Slot {
    return this.#log.floor;
  }

  append(batch: LogBatch): void {
    this.#wait((done) => this.#log.append(batch, done));
  }

  apply(slot: Slot, command: Command): void {
    if (command.type === 'stop') this.#level = levelOf(command.membership);
    if (this.#level >= LINEAGE_LEVEL) this.#lineage = lineageAfter(this.#lineage, slot, command);
    this.#applier.push(slot, command, this.#lineage);
    this.#applier.run();
    this.#settle();
  }

  /** Writes the state, and lets the next batch trim the log as far as the plan allows. */
  flush(): void {
    this.#wait((done) => this.#engine.flush(done));
    const { logMargins: margins } = this.#plan.limits;
    const request = { margins, heldFrom: Infinity, upTo: this.flushedUpTo, base: 0 };
    const floor = this.#wait<TrimFloor>((done) => this.#log.findFloor(request, done));
    if (floor !== undefined) this.#log.trim(floor);
  }

  /** What a power cut leaves. */
  cutPower(kind: StateKind, random: Random): AgedDisk {
    const state = kind === 'engine' ? this.#stateDatabase : this.#legacyStore(random);
    if (kind === 'migrating') this.#migratePartly(state, random);
    state.crash();
    this.#logDatabase.crash();
    return {
      log: this.#logDatabase.durableCopy(),
      state: state.durableCopy(),
      files: state.files.durableCopy(),
      sequence: this.#log.durableSequence,
    };
  }

  #legacyStore(random: Random): MemoryDatabase {
    const longBytes = this.#level > 1 ? random.pick([1, 40, Infinity]) : Infinity;
    const layout = { longBytes, listChanges: random.pick([1, 3, 100]) };
    const database = this.#newDatabase();
    run(this.#stateDatabase, legacyRecordsOf(this.#engine, layout), (outcome) => {
      if ('error' in outcome) throw outcome.error;
      database.write(writesOf(outcome.result), { sync: true }, () => undefined);
    });
    this.#settle();
    return database;
  }

  /** The old releases migrated in the same steps: a copy, its manifest, and then the deletions. */
  #migratePartly(database: MemoryDatabase, random: Random): void {
    const [identity, { engine }] = [this.#identity, this.#plan];
    function* migration(): Task<void> {
      yield* convert(database, identity, engine, () => undefined);
      yield* clearRemains(database);
    }
    run(database, migration(), (outcome) => {
      if ('error' in outcome) throw outcome.error;
    });
    for (let left = random.between(5, 40); left > 0; left -= 1) this.#pending.shift()?.();
    this.#pending.length = 0;
  }

  #newDatabase(): MemoryDatabase {
    return new MemoryDatabase({ schedule: (complete) => void this.#pending.push(complete) });
  }

  #wait<Result>(
    start: (done: (error: Error | undefined, result?: Result) => void) => void,
  ): Result | undefined {
    let found: Result | undefined;
    start((error, result) => {
      if (error !== undefined) throw error;
      found = result;
    });
    this.#settle();
    return found;
  }

  #settle(): void {
    while (this.#pending.length > 0) this.#pending.shift()?.();
  }
}
