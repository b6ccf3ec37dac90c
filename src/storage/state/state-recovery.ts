/** Opens the kind of state that a database holds. */
import { CALM_CLUSTER } from '../../paxos/cluster-level.ts';
import type { Database } from '../database/database.ts';
import { caught, DamagedStateError, StorageError } from '../database/storage-error.ts';
import { type EngineOptions, engineStatus, openEngine } from '../engine/open-engine.ts';
import { MovingState } from '../old-state/move/moving-state.ts';
import { hasOldRemains } from '../old-state/move/old-remains.ts';
import { type MoveOptions, type MoveParts, StateMove } from '../old-state/move/state-move.ts';
import type { OldState } from '../old-state/old-state.ts';
import { openOldState } from '../old-state/open-old-state.ts';
import type { StateIdentity } from './state-meta.ts';
import type { StateOptions } from './state-options.ts';
import type { State } from './state.ts';

export interface OpeningOptions extends StateOptions, EngineOptions {
  /** Without it, a state stays of the kind that it is, and an empty one is of the old kind. */
  readonly move?: MoveOptions | undefined;
}

export type StateOpened = (error: Error | undefined, store?: State) => void;

/** An empty database is a new state at slot 0. An engine counts as soon as it is complete. */
export function openStateStore(
  database: Database,
  identity: StateIdentity,
  { move, ...options }: OpeningOptions,
  done: StateOpened,
): void {
  const status = caught(() => engineStatus(database));
  if (status instanceof StorageError) return done(status);
  const parts = move && { database, identity, options, move };
  if (status === 'complete') {
    const hasRemains = caught(() => hasOldRemains(database));
    if (hasRemains instanceof StorageError) return done(hasRemains);
    return openEngine(database, identity, options, (error, engine) => {
      done(error, engine && parts && hasRemains ? new MovingState(parts, engine) : engine);
    });
  }
  openOldState(database, identity, options, (error, old) => {
    if (old === undefined || parts === undefined) return done(error, old);
    const isBegun = status === 'importing';
    if (old.durableMeta !== undefined) return done(undefined, moving(parts, old, isBegun));
    if (!isBegun) return openEmpty(parts, old, done);
    done(new DamagedStateError('the state', 'only an unfinished copy of it is left'));
  });
}

function openEmpty(parts: MoveParts, old: OldState, done: StateOpened): void {
  const { database, identity, move, options } = parts;
  database.files.list((error, files) => {
    if (error !== undefined) return done(error);
    // Files are those of an engine that has lost its head, which `openEngine` reports.
    const isEngine = move.firstLevel >= CALM_CLUSTER || files.size > 0;
    if (isEngine) openEngine(database, identity, options, done);
    else done(undefined, moving(parts, old, false));
  });
}

function moving(parts: MoveParts, old: OldState, isBegun: boolean): State {
  return new MovingState(parts, new StateMove(parts, old, isBegun));
}
