/** Imports a peer's engine snapshot. Each flush also stores the transfer's progress. */
import { assert } from '../../runtime/assert.ts';
import type { Database, Entry, WriteDone } from '../database/database.ts';
import { caught, DamagedStateError } from '../database/storage-error.ts';
import type { StagingLock } from '../state/staging-lock.ts';
import type { StateIdentity, StateMeta } from '../state/state-meta.ts';
import { scrubWhole } from '../state/whole-scrub.ts';
import { importChecked } from './engine-stream.ts';
import type { Engine } from './engine.ts';
import { type EngineOptions, openEngine } from './open-engine.ts';

export interface StagingOptions {
  readonly identity: StateIdentity;
  readonly lock: StagingLock;
  readonly engine?: EngineOptions | undefined;
}

export type FinishDone = (error: Error | undefined, isWhole: boolean) => void;

export class StagedEngine {
  readonly #database: Database;
  readonly #options: StagingOptions;
  readonly #source: string;
  #engine: Engine | undefined;

  /** `source` identifies the snapshot being received. */
  constructor(database: Database, options: StagingOptions, source: string) {
    this.#source = source;
    this.#database = database;
    this.#options = options;
  }

  /** Takes checked entries. With `progress`, they and all earlier ones are durable at `done`. */
  add(entries: readonly Entry[], progress: string | undefined, done: WriteDone): void {
    const end = this.#lock(done);
    this.#open((error, engine) => {
      if (engine === undefined) return end(error);
      const damage = caught(() => entries.forEach((entry) => importChecked(engine, entry)));
      if (damage instanceof Error) return end(damage);
      // Leave the last chunk unflushed until `finish`, or a crash could make us import it twice.
      if (progress === undefined) return end(undefined);
      engine.progress = progress;
      engine.flush(end);
    });
  }

  /** Ends the import and verifies it. File lengths in the manifest reveal any data lost on disk. */
  finish(meta: StateMeta, done: FinishDone): void {
    const engine = this.#engine;
    assert(engine !== undefined, 'the last chunk was added');
    if (engine.contentSum !== meta.contentSum) return done(undefined, false);
    const end = this.#lock((error) => {
      done(error instanceof DamagedStateError ? undefined : error, error === undefined);
    });
    const damage = caught(() => engine.endImport(meta));
    if (damage instanceof Error) return end(damage);
    engine.flush((error) => (error === undefined ? scrubWhole(engine, end) : end(error)));
  }

  #lock(done: WriteDone): WriteDone {
    const release = this.#options.lock.take();
    return (error) => {
      release();
      done(error);
    };
  }

  #open(done: (error: Error | undefined, engine?: Engine) => void): void {
    if (this.#engine !== undefined) return done(undefined, this.#engine);
    // No cache is needed: the staged state is reopened before it serves reads.
    openEngine(
      this.#database,
      this.#options.identity,
      { ...this.#options.engine, cacheBytes: 0, source: this.#source },
      (error, engine) => {
        this.#engine = engine;
        done(error, engine);
      },
    );
  }
}
