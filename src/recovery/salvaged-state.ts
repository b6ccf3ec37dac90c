/**
 * Salvages the intact items from a copy of a damaged state. This is a last resort, used only if the
 * slots it covers are in no log and no intact state. Records may be missing or outdated, so the
 * result needs a repair (kv/soundness, doubtful-rights.ts).
 */
import type { Key } from '../kv/key.ts';
import { type LeaseTimers, NO_TIMERS } from '../kv/leases/lease-timers.ts';
import type { Database } from '../storage/database/database.ts';
import { readRevisionSpans } from '../storage/engine/history.ts';
import { SalvageLoss } from '../storage/engine/salvage-loss.ts';
import { salvageEngine } from '../storage/engine/salvage.ts';
import { run } from '../storage/engine/task.ts';
import { readTimers } from '../storage/engine/timer-records.ts';
import { salvageRecords } from '../upgrade/legacy-store/current-items.ts';
import { type StateIdentity, type StateMeta, timerFields } from '../storage/state/state-meta.ts';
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
  readonly loss: Loss;
}

interface Loss extends Pick<SalvageLoss, 'blindUpTo' | 'hasCheckpoint'> {
  readonly keys: ReadonlySet<Key>;
  /** No change of access control that may be lost is older than this cluster time. */
  readonly blindFromMs: number;
  /** Whether such a change may have come with the state, from a peer or an earlier cluster. */
  readonly mayBeImported: boolean;
}

/** Salvages a state and lists its damage. Rejects with a `StorageError` if it is unreadable. */
export async function salvageState(damaged: DamagedState): Promise<SalvagedState> {
  const { database, identity } = damaged;
  const head = completeManifest(database);
  const salvage = (onDamaged: (description: string) => void, loss?: SalvageLoss) =>
    head === undefined
      ? salvageRecords(database, onDamaged, loss?.keys)
      : salvageEngine(database, head, onDamaged, loss);
  const leftOut: string[] = [];
  const found = new SalvageLoss();
  const trial = salvage((description) => leftOut.push(description), found);
  while ((await trial.next()).done !== true);
  const { timerSum, timers = await intactTimers(database) } = damaged.meta;
  const meta = { ...damaged.meta, ...timerFields(timers) };
  if (meta.timerSum !== timerSum)
    leftOut.push('the last renewals of some leases, so these may end early');
  // A legacy store whose records are all intact has lost some as a whole, of any revision.
  const isBlind = head === undefined && leftOut.length === 0;
  const loss = {
    keys: found.keys,
    hasCheckpoint: found.hasCheckpoint,
    blindUpTo: isBlind ? meta.revision : found.blindUpTo,
    blindFromMs: head === undefined ? 0 : await timeBefore(database, found.blindFrom),
    mayBeImported: head === undefined || head.source !== undefined || found.predatesCluster,
  };
  return { identity, meta, leftOut, loss, items: () => salvage(() => undefined) };
}

function intactTimers(database: Database): Promise<LeaseTimers> {
  return new Promise((resolve) => {
    run(database, readTimers(database, true), (outcome) => {
      resolve('error' in outcome ? NO_TIMERS : outcome.result);
    });
  });
}

/** The cluster time of a change before this offset, or 0 if the history has none. */
function timeBefore(database: Database, offset: number): Promise<number> {
  return new Promise((resolve) => {
    run(database, readRevisionSpans(database), (outcome) => {
      const spans = 'error' in outcome ? [] : outcome.result;
      resolve(spans.findLast((span) => span.offset + span.length <= offset)?.timeMs ?? 0);
    });
  });
}
