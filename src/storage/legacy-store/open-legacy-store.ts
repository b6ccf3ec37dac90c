/** Opens the legacy store: reads its applied slot, and checks that it belongs to this replica. */
import type { Database } from '../database/database.ts';
import { caught, DamagedStateError, StorageError } from '../database/storage-error.ts';
import {
  EMPTY_META,
  META_KEY,
  readMeta,
  type StateIdentity,
  type StateMeta,
} from '../state/state-meta.ts';
import { type StateOptions, withDefaults } from '../state/state-options.ts';
import { HistoryPruner } from './history-pruner.ts';
import { LongItemMover } from './long-item-mover.ts';
import { LegacyStore } from './legacy-store.ts';
import { END_OF_SYSTEM, FIRST_ITEM_KEY } from './state-records.ts';

/** Opens the legacy store. An empty database yields a new state at slot 0. */
export function openLegacyStore(
  database: Database,
  identity: StateIdentity,
  options: StateOptions,
  done: (error: Error | undefined, store?: LegacyStore) => void,
): void {
  const limits = withDefaults(options);
  readPosition(database, identity, (error, meta) => {
    if (error !== undefined) return done(error);
    const history = new HistoryPruner(database, limits, meta.oldestRevision);
    const mover = caught(() => new LongItemMover(database, limits.longBytes));
    if (mover instanceof StorageError) return done(mover);
    history.load((error) => {
      if (error !== undefined) return done(error);
      const store = caught(
        () => new LegacyStore(database, identity, limits, { history, mover }, meta),
      );
      if (store instanceof StorageError) done(store);
      else done(undefined, store);
    });
  });
}

function readPosition(
  database: Database,
  identity: StateIdentity,
  done: (error: Error | undefined, meta: StateMeta) => void,
): void {
  const meta = storedMeta(database, identity);
  if (meta instanceof StorageError) return done(meta, EMPTY_META);
  if (meta !== undefined) return done(undefined, meta);
  const items = { gte: FIRST_ITEM_KEY, lt: END_OF_SYSTEM, limit: 1 };
  database.scan(items, (error, [item]) => {
    if (error !== undefined || item === undefined) return done(error, EMPTY_META);
    const problem = 'it is missing, though there are items';
    done(new DamagedStateError("the state's meta record", problem), EMPTY_META);
  });
}

function storedMeta(
  database: Database,
  identity: StateIdentity,
): StateMeta | StorageError | undefined {
  try {
    const stored = database.get(META_KEY);
    return stored === undefined ? undefined : readMeta(identity, stored);
  } catch (error) {
    if (error instanceof StorageError) return error;
    throw error;
  }
}
