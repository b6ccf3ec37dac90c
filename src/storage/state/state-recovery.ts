/** Opens a database's state as an engine or a legacy store, whichever it holds. */
import { STATE_ENGINE } from '../../levels/gates.ts';
import type { Database } from '../database/database.ts';
import { caught, DamagedStateError, StorageError } from '../database/storage-error.ts';
import { type EngineOptions, engineStatus, openEngine } from '../engine/open-engine.ts';
import { MigratingState } from '../legacy-store/migration/migrating-state.ts';
import { hasLegacyRemains } from '../legacy-store/migration/legacy-remains.ts';
import {
  type MigrationOptions,
  type MigrationParts,
  Migration,
} from '../legacy-store/migration/migration.ts';
import type { LegacyStore } from '../legacy-store/legacy-store.ts';
import { openLegacyStore } from '../legacy-store/open-legacy-store.ts';
import type { StateIdentity } from './state-meta.ts';
import type { StateOptions } from './state-options.ts';
import type { State } from './state.ts';

export interface OpeningOptions extends StateOptions, EngineOptions {
  /** Enables migration to the engine. If absent, an empty database opens as a legacy store. */
  readonly migration?: MigrationOptions | undefined;
}

export type StateOpened = (error: Error | undefined, store?: State) => void;

/** Opens the state, preferring a complete engine. An empty database is a new state at slot 0. */
export function openStateStore(
  database: Database,
  identity: StateIdentity,
  { migration, ...given }: OpeningOptions,
  done: StateOpened,
): void {
  const options = { ...given, firstLevel: migration?.firstLevel };
  const status = caught(() => engineStatus(database));
  if (status instanceof StorageError) return done(status);
  const parts = migration && { database, identity, options, migration };
  if (status === 'complete') {
    const hasRemains = caught(() => hasLegacyRemains(database));
    if (hasRemains instanceof StorageError) return done(hasRemains);
    return openEngine(database, identity, options, (error, engine) => {
      done(error, engine && parts && hasRemains ? new MigratingState(parts, engine) : engine);
    });
  }
  openLegacyStore(database, identity, options, (error, old) => {
    if (old === undefined || parts === undefined) return done(error, old);
    const isBegun = status === 'importing';
    if (old.durableMeta !== undefined) return done(undefined, moving(parts, old, isBegun));
    if (!isBegun) return openEmpty(parts, old, done);
    done(new DamagedStateError('the state', 'only an unfinished copy of it is left'));
  });
}

function openEmpty(parts: MigrationParts, old: LegacyStore, done: StateOpened): void {
  const { database, identity, migration, options } = parts;
  database.files.list((error, files) => {
    if (error !== undefined) return done(error);
    // Data files without a manifest mean a damaged engine. Open it so that the error is reported.
    const isEngine = migration.firstLevel >= STATE_ENGINE || files.size > 0;
    if (isEngine) openEngine(database, identity, options, done);
    else done(undefined, moving(parts, old, false));
  });
}

function moving(parts: MigrationParts, old: LegacyStore, isBegun: boolean): State {
  return new MigratingState(parts, new Migration(parts, old, isBegun));
}
