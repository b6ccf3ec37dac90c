/** Opens the kind of state that a database holds. */
import type { Database } from '../database/database.ts';
import { caught } from '../database/storage-error.ts';
import { engineStatus, openEngine } from '../engine/open-engine.ts';
import { openOldState } from '../old-state/open-old-state.ts';
import type { StateIdentity } from './state-meta.ts';
import type { StateOptions } from './state-options.ts';
import type { State } from './state.ts';

export type StateOpened = (error: Error | undefined, store?: State) => void;

/** An empty database is a new state at slot 0. */
export function openStateStore(
  database: Database,
  identity: StateIdentity,
  options: StateOptions,
  done: StateOpened,
): void {
  const status = caught(() => engineStatus(database));
  if (status instanceof Error) done(status);
  else if (status === 'complete') openEngine(database, identity, options, done);
  else openOldState(database, identity, options, done);
}
