/**
 * Salvages the intact items from a copy of a damaged state. This is a last resort, used only if the
 * slots it covers are in no log and no intact state. There is no way to tell which records are
 * missing or outdated.
 */
import type { Database } from '../storage/database/database.ts';
import { salvageEngine } from '../storage/engine/salvage.ts';
import { salvageRecords } from '../storage/legacy-store/legacy-items.ts';
import type { StateIdentity, StateMeta } from '../storage/state/state-meta.ts';
import { completeManifest, type WholeState } from './surviving-state.ts';

export interface DamagedState {
  readonly database: Database;
  readonly identity: StateIdentity;
  readonly meta: StateMeta;
}

/** The intact items of a damaged state, usable in place of an intact state. */
export interface SalvagedState extends WholeState {
  /** A description of each damaged record. */
  readonly leftOut: readonly string[];
}

/** Salvages a state and lists its damage. Rejects with a `StorageError` if it is unreadable. */
export async function salvageState(damaged: DamagedState): Promise<SalvagedState> {
  const { database, identity, meta } = damaged;
  const head = completeManifest(database);
  const salvage = (onDamaged: (description: string) => void) =>
    head === undefined
      ? salvageRecords(database, onDamaged)
      : salvageEngine(database, head, onDamaged);
  const leftOut: string[] = [];
  const trial = salvage((description) => leftOut.push(description));
  while ((await trial.next()).done !== true);
  return { identity, meta, leftOut, items: () => salvage(() => undefined) };
}
