/**
 * Salvages a damaged state: keeps the items in its copy that are still intact. This is only done if
 * the slots it covers are in no log and in no intact state, so it is better than nothing. There is
 * no way to tell which records are missing or outdated.
 */
import type { Slot } from '../paxos/command.ts';
import { ContentSum } from '../storage/state/content-sum.ts';
import type { Database, DatabaseWrite } from '../storage/database/database.ts';
import type { LevelDatabase } from '../storage/database/level-database.ts';
import { scanRange } from '../storage/database/scans.ts';
import { META_KEY, parseMeta, type StateIdentity, writeMeta } from '../storage/state/state-meta.ts';
import {
  checkStateRecord,
  END_OF_HISTORY,
  END_OF_SYSTEM,
  FIRST_ITEM_KEY,
  FIRST_OF_STATE,
  isCurrentItem,
} from '../storage/old-state/state-records.ts';
import { caught, StorageError } from '../storage/database/storage-error.ts';
import { wholeReads } from '../storage/old-state/whole-items.ts';
import type { WholeState } from './surviving-state.ts';

export interface DamagedState {
  readonly database: LevelDatabase;
  /** The identity to write into the salvaged state. */
  readonly identity: StateIdentity;
  readonly appliedUpTo: Slot;
}

/** Can be used like an intact state. */
export interface SalvagedState extends WholeState {
  /** A description of each damaged record. */
  readonly leftOut: readonly string[];
}

/**
 * Turns the remaining records into a valid state. Rejects with a `StorageError` if that is
 * impossible.
 */
export async function salvageState({ database, identity }: DamagedState): Promise<SalvagedState> {
  const stored = database.get(META_KEY);
  if (stored === undefined) throw new StorageError('it does not say which slot it has reached');
  const { sum, damaged } = await readItems(database);
  const { meta: lastMeta } = parseMeta(stored);
  // Superseded items are dropped, because a new cluster starts without history.
  const history = { oldestRevision: lastMeta.revision, historyBytes: 0 };
  const meta = { ...lastMeta, ...history, contentSum: sum.hex };
  await settled((done) => database.clear({ gte: FIRST_OF_STATE, lt: END_OF_HISTORY }, done));
  const writes: DatabaseWrite[] = damaged.map(({ key }) => ({ key }));
  writes.push(writeMeta(identity, meta));
  await settled((done) => database.write(writes, { sync: true }, done));
  return { database, identity, meta, leftOut: damaged.map(({ text }) => text) };
}

interface Damaged {
  readonly key: Uint8Array;
  readonly text: string;
}

async function readItems(
  database: Database,
): Promise<{ readonly sum: ContentSum; readonly damaged: readonly Damaged[] }> {
  const sum = new ContentSum();
  const damaged: Damaged[] = [];
  const all = { gte: FIRST_ITEM_KEY, lt: END_OF_SYSTEM };
  await settled((done) => {
    scanRange(
      wholeReads(database),
      all,
      (entry) => {
        const [key, value] = entry;
        const problem = caught(() => checkStateRecord(entry));
        if (problem instanceof StorageError) damaged.push({ key, text: problem.message });
        else if (isCurrentItem(key)) sum.add(key, value);
        return true;
      },
      done,
    );
  });
  return { sum, damaged };
}

function settled(run: (done: (error: Error | undefined) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    run((error) => (error === undefined ? resolve() : reject(error)));
  });
}
