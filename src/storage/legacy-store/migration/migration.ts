/**
 * Migrates a legacy store to an engine in the same database, one step after each flush.
 *
 * It starts at cluster level 4, once the keys are counted and disk and memory suffice. If either
 * runs out, it deletes the engine and waits, because the legacy store cannot prune history during
 * the copy.
 */
import { assert } from '../../../runtime/assert.ts';
import { STATE_ENGINE } from '../../../levels/gates.ts';
import { type Level, levelOf } from '../../../paxos/cluster-level.ts';
import type { Database, WriteDone } from '../../database/database.ts';
import { caught, DamagedStateError } from '../../database/storage-error.ts';
import type { Engine } from '../../engine/engine.ts';
import { discardEngine, type EngineOptions, openEngine } from '../../engine/open-engine.ts';
import type { StateIdentity, StateMeta } from '../../state/state-meta.ts';
import type { StateOptions } from '../../state/state-options.ts';
import type { Capacity } from '../../state/state.ts';
import type { LegacyStore } from '../legacy-store.ts';
import { fits, MARGIN, needsOf, needsText, capacityText, times } from './migration-needs.ts';
import { firstProgress, progressOf, StateCopy } from './state-copy.ts';

export interface MigrationOptions {
  /** The initial cluster level, in effect until the first reconfiguration is applied. */
  readonly firstLevel: Level;
  readonly room: () => Capacity;
  readonly log: (level: 'info' | 'warn', text: string) => void;
  /** Bytes that one step copies or deletes. A step copies more after heavy writes. */
  readonly stepBytes?: number;
}

export interface MigrationParts {
  readonly database: Database;
  readonly identity: StateIdentity;
  readonly options: StateOptions & EngineOptions;
  readonly migration: MigrationOptions;
}

export const STEP_BYTES = 2 * 1024 * 1024;
/** Minimum ratio of bytes copied to bytes written, so that the copy catches up under any load. */
const GAIN = 1.2;
/** Backpressure threshold during migration: bytes of new writes allowed per byte copied. */
const WRITTEN_SHARE = 0.75;
/** Backpressure: unflushed bytes count this many times once writes outpace the migration. */
const EXCESS_WEIGHT = 64;
/** Number of migration steps between progress log lines. */
const LOGGED_STEPS = 64;
const MIGRATION = 'the state migration';

/** Callback of a migration step. Receives `engine` once the copy has caught up and is durable. */
type StepDone = (error: Error | undefined, engine?: Engine) => void;

export class Migration {
  readonly old: LegacyStore;
  readonly #parts: MigrationParts;
  #copy: StateCopy | undefined;
  /** Unpins the legacy store's history. Set for as long as a copy is in progress. */
  #release: (() => void) | undefined;
  /**
   * Safety factor on the disk and memory estimates. Grows when either runs out, to limit retries.
   */
  #margin = 1;
  #steps = 0;
  #isStepping = false;
  #hasWarned = false;

  /** `isBegun`: the database holds a partial engine from an interrupted migration. */
  constructor(parts: MigrationParts, old: LegacyStore, isBegun: boolean) {
    this.old = old;
    this.#parts = parts;
    if (isBegun) this.#release = old.keepHistory();
  }

  get isAllowed(): boolean {
    const { membership } = this.old.epoch;
    const level = membership === undefined ? this.#parts.migration.firstLevel : levelOf(membership);
    return level >= STATE_ENGINE;
  }

  get isCopying(): boolean {
    return this.#release !== undefined;
  }

  /**
   * Unflushed bytes, overstated when writes outpace the migration so that applying slots pauses
   * early. This backpressure slows writes evenly, instead of stalling them for seconds at a time.
   */
  get pendingBytes(): number {
    const { pendingBytes } = this.old;
    if (this.#copy === undefined) return pendingBytes;
    const copiedBytes = this.#isStepping ? this.#copy.copiedBytes : 0;
    const excess = pendingBytes - WRITTEN_SHARE * copiedBytes;
    return Math.max(pendingBytes, EXCESS_WEIGHT * excess);
  }

  /** Disk and memory that the migration needs, or `undefined` until the keys are counted. */
  get needs(): Capacity | undefined {
    const { countedSize, historyBytes } = this.old;
    return countedSize && times(this.#margin, needsOf(countedSize, historyBytes));
  }

  /** The migration's status, as a sentence for the operator. */
  get report(): string {
    const { needs } = this;
    if (this.isCopying) {
      const progress = this.#copy?.describe(this.old.revision) ?? 'it is starting';
      return `${MIGRATION} is under way: ${progress}`;
    }
    const what = this.isAllowed ? MIGRATION : `at level ${STATE_ENGINE}, ${MIGRATION}`;
    if (needs === undefined) return `${what} begins when the keys have been counted`;
    const room = this.#parts.migration.room();
    const figures = `${what} needs ${needsText(needs)}; this replica has ${capacityText(room)}`;
    return fits(needs, room) ? figures : `${figures}. The migration waits for more capacity`;
  }

  get #meta(): StateMeta {
    const meta = this.old.durableMeta;
    assert(meta !== undefined, 'a state that has reached level 4 was flushed');
    return meta;
  }

  /** Runs one step between flushes of the legacy store. `writtenBytes`: the last flush's size. */
  step(writtenBytes: number, done: StepDone): void {
    const copy = this.#copy;
    if (copy === undefined) return this.isCopying ? this.#resume(done) : this.#beginIfRoom(done);
    const { log, room, stepBytes = STEP_BYTES } = this.#parts.migration;
    if (!fits({ diskBytes: 0, memoryBytes: copy.engine.memoryBytes }, room())) {
      this.#margin *= MARGIN;
      return this.#giveUp(`this replica has only ${capacityText(room())}`, done);
    }
    this.#isStepping = true;
    copy.run(Math.max(stepBytes, Math.ceil(GAIN * writtenBytes)), (error, isAtEnd) => {
      if (error !== undefined) return done(error);
      const { engine } = copy;
      this.#steps += 1;
      if (this.#steps % LOGGED_STEPS === 0) log('info', this.report);
      const unread = isAtEnd === true && caught(() => engine.endImport(this.#meta));
      if (unread instanceof Error) return done(unread);
      engine.flush((error) => {
        this.#isStepping = false;
        done(error, isAtEnd === true ? engine : undefined);
      });
    });
  }

  #beginIfRoom(done: WriteDone): void {
    const { database, identity, migration, options } = this.#parts;
    const { needs } = this;
    if (needs === undefined) return done(undefined);
    if (!fits(needs, migration.room())) {
      if (!this.#hasWarned) migration.log('warn', this.report);
      this.#hasWarned = true;
      return done(undefined);
    }
    migration.log('info', `${this.report}. Starting the migration`);
    this.#hasWarned = false;
    this.#release = this.old.keepHistory();
    // A crash may have left engine files without a manifest.
    discardEngine(database, (error) => {
      if (error !== undefined) return done(error);
      openEngine(database, identity, options, (error, engine) => {
        const progress = firstProgress(this.#meta);
        if (engine !== undefined) this.#copy = new StateCopy(database, engine, progress);
        done(error);
      });
    });
  }

  #resume(done: WriteDone): void {
    const { database, identity, migration, options } = this.#parts;
    openEngine(database, identity, options, (error, engine) => {
      if (error instanceof DamagedStateError) return this.#giveUp(error.message, done);
      if (engine === undefined) return done(error);
      const progress = progressOf(engine);
      if (progress === undefined) return this.#giveUp('nothing had been copied yet', done);
      if (progress.from !== this.#meta.oldestRevision) {
        return this.#giveUp('the history that it needs was pruned', done);
      }
      this.#copy = new StateCopy(database, engine, progress);
      migration.log('info', `${MIGRATION} continues: ${this.#copy.describe(this.old.revision)}`);
      done(undefined);
    });
  }

  #giveUp(reason: string, done: WriteDone): void {
    const { database, migration } = this.#parts;
    migration.log('warn', `${MIGRATION} has stopped and will start over: ${reason}`);
    this.#release?.();
    this.#release = undefined;
    this.#copy = undefined;
    discardEngine(database, done);
  }
}
