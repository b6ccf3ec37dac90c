/** The callbacks of src/storage as promises. */
import { rangeOfPrefix } from '../../src/kv/key-range.ts';
import type { EpochProposal, Slot } from '../../src/paxos/command.ts';
import type { AcceptorLog, LogBatch, RecoveredLog } from '../../src/storage/log/acceptor-log.ts';
import type {
  Database,
  DatabaseWrite,
  Entry,
  KeyRange,
  ScanRange,
} from '../../src/storage/database/database.ts';
import type { TrimRequest } from '../../src/storage/log/trim-floor-keeper.ts';
import type { LogIdentity } from '../../src/storage/log/log-records.ts';
import { type LogOptions, openAcceptorLog } from '../../src/storage/log/log-recovery.ts';
import type { StateIdentity } from '../../src/storage/state/state-meta.ts';
import type { Engine } from '../../src/storage/engine/engine.ts';
import { type EngineOptions, openEngine } from '../../src/storage/engine/open-engine.ts';
import { type Disk, run, type Task } from '../../src/storage/engine/task.ts';
import type { StateOptions } from '../../src/storage/state/state-options.ts';
import type { Page, PageQuery, State } from '../../src/storage/state/state.ts';
import type { TrimFloor } from '../../src/storage/log/trim-floor.ts';

export function write(
  database: Database,
  writes: readonly DatabaseWrite[],
  sync = true,
): Promise<void> {
  return new Promise((resolve, reject) => {
    database.write(writes, { sync }, (error) => settle(error, resolve, reject));
  });
}

export function clear(database: Database, range: KeyRange): Promise<void> {
  return new Promise((resolve, reject) => {
    database.clear(range, (error) => settle(error, resolve, reject));
  });
}

export function scan(
  database: Pick<Database, 'scan'>,
  range: ScanRange,
): Promise<{ entries: readonly Entry[]; more: boolean }> {
  return new Promise((resolve, reject) => {
    database.scan(range, (error, entries, more) =>
      settle(error, () => resolve({ entries, more }), reject),
    );
  });
}

export function openLog(
  database: Database,
  identity: LogIdentity,
  from: Slot = 0,
  options: LogOptions = {},
): Promise<{ log: AcceptorLog; recovered: RecoveredLog }> {
  return new Promise((resolve, reject) => {
    openAcceptorLog(
      database,
      identity,
      from,
      (error, log, recovered) => {
        if (error !== undefined) reject(error);
        else if (log === undefined || recovered === undefined) reject(new Error('no log'));
        else resolve({ log, recovered });
      },
      options,
    );
  });
}

export function append(log: AcceptorLog, batch: LogBatch): Promise<void> {
  return new Promise((resolve, reject) => {
    log.append(batch, (error) => settle(error, resolve, reject));
  });
}

/** By default no peer needs any slot. */
export function floorOf(
  log: AcceptorLog,
  request: Omit<TrimRequest, 'heldFrom'> & Partial<TrimRequest>,
): Promise<TrimFloor | undefined> {
  return new Promise((resolve, reject) => {
    log.findFloor({ heldFrom: Number.POSITIVE_INFINITY, ...request }, (error, floor) =>
      settle(error, () => resolve(floor), reject),
    );
  });
}

export function readLog(
  log: AcceptorLog,
  from: Slot,
  maxSlots = 1000,
  maxBytes = 1 << 20,
): Promise<readonly EpochProposal[]> {
  return new Promise((resolve, reject) => {
    log.read({ from, maxSlots, maxBytes }, (error, proposals) =>
      settle(error, () => resolve(proposals), reject),
    );
  });
}

export function openState(
  database: Database,
  identity: StateIdentity,
  options: StateOptions & EngineOptions = {},
): Promise<Engine> {
  return new Promise((resolve, reject) => {
    openEngine(database, identity, options, (error, store) => {
      if (store === undefined) reject(error ?? new Error('no store'));
      else resolve(store);
    });
  });
}

export function finished<Result>(disk: Disk, task: Task<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    run(disk, task, (outcome) =>
      'error' in outcome ? reject(outcome.error) : resolve(outcome.result),
    );
  });
}

export function flush(store: State): Promise<void> {
  return new Promise((resolve, reject) => {
    store.flush((error) => settle(error, resolve, reject));
  });
}

export function page(store: State, query: PageQuery): Promise<Page> {
  return new Promise((resolve, reject) => {
    store.page(query, (error, page) => settle(error, () => resolve(page), reject));
  });
}

export function keys(store: State, prefix: string, limit = 1000): Promise<readonly string[]> {
  return new Promise((resolve, reject) => {
    store.keys({ ...rangeOfPrefix(prefix), limit }, (error, keys) =>
      settle(error, () => resolve(keys), reject),
    );
  });
}

function settle(
  error: Error | undefined,
  resolve: () => void,
  reject: (error: Error) => void,
): void {
  if (error === undefined) resolve();
  else reject(error);
}

export function noteBase(log: AcceptorLog, slot: Slot): Promise<void> {
  return new Promise((resolve, reject) => {
    log.noteBase(slot, (error) => settle(error, resolve, reject));
  });
}
