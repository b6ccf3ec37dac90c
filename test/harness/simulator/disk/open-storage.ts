/** Opens the log and the state on a simulated disk, in the same order as a server. */
import type { StorageOpened } from '../../../../src/host/host-options.ts';
import type { OpenedStorage } from '../../../../src/storage/opened-storage.ts';
import type { LogIdentity } from '../../../../src/storage/log/log-records.ts';
import {
  type LogOpened,
  type LogOptions,
  openAcceptorLog,
} from '../../../../src/storage/log/log-recovery.ts';
import { type EngineOptions, openEngine } from '../../../../src/storage/engine/open-engine.ts';
import type { StateOptions } from '../../../../src/storage/state/state-options.ts';
import { StorageError } from '../../../../src/storage/database/storage-error.ts';
import type { SimulatedDisk } from './simulated-disk.ts';

interface Opening extends LogOptions {
  readonly identity: LogIdentity;
  readonly history: StateOptions & EngineOptions;
  /** Lets an observer read the storage. Throws if a record is damaged. */
  readonly watch: (storage: OpenedStorage) => void;
}

/**
 * The observer reads everything that is stored, and so finds a damaged record before the replica
 * does.
 */
export function openWatched(disk: SimulatedDisk, options: Opening, done: StorageOpened): void {
  openStorage(disk, options, (error, storage, state) => {
    if (error !== undefined || storage === undefined) return done(error, undefined, state);
    const damage = damageSeenBy(() => options.watch(storage));
    if (damage !== undefined) done(damage, undefined, storage.store);
    else done(undefined, storage);
  });
}

/** Whether the state reaches the start of the log. */
export function hasState(storage: OpenedStorage | undefined): boolean {
  if (storage === undefined) return false;
  const { base, floor } = storage.recovered;
  return storage.store.durablyApplied >= Math.max(base, floor);
}

function openStorage(disk: SimulatedDisk, options: Opening, done: StorageOpened): void {
  const { history, identity } = options;
  openEngine(disk.state, identity, history, (error, store) => {
    if (error !== undefined || store === undefined) return done(error);
    const opened: LogOpened = (error, log, recovered) => {
      if (error !== undefined || log === undefined || recovered === undefined) {
        return done(error, undefined, store);
      }
      done(undefined, { log, recovered, store });
    };
    const { log, witness } = disk;
    const logOptions = { ...options, witness, isIntact: log.isIntact };
    openAcceptorLog(log, identity, store.durablyApplied, opened, logOptions);
  });
}

function damageSeenBy(look: () => void): StorageError | undefined {
  try {
    look();
    return undefined;
  } catch (error) {
    if (error instanceof StorageError) return error;
    throw error;
  }
}
