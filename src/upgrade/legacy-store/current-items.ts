/** Reads the current items of a legacy store, for a restore or a recovery. */
import type { Key } from '../../kv/key.ts';
import type { Database, Entry } from '../../storage/database/database.ts';
import { caught, StorageError } from '../../storage/database/storage-error.ts';
import { type Outcome, run } from '../../storage/engine/task.ts';
import { ContentSum } from '../../storage/state/content-sum.ts';
import type { ItemDecoder } from '../../storage/state/state-view.ts';
import type { PageEntry } from '../../storage/state/state.ts';
import {
  checkStateRecord,
  decodeValue,
  END_OF_STATE,
  END_OF_SYSTEM,
  FIRST_ITEM_KEY,
  isCurrentItem,
  itemPlaceOf,
} from './records.ts';
import { firstRecords, type Scanned, wholeScan } from './whole-items.ts';

export class LegacyItems implements ItemDecoder {
  readonly #sum = new ContentSum();

  get contentSum(): string {
    return this.#sum.hex;
  }

  take(entry: Entry): PageEntry | undefined {
    checkStateRecord(entry);
    const [key, value] = entry;
    if (!isCurrentItem(key)) return undefined;
    this.#sum.add(key, value);
    return { key: itemPlaceOf(key).key, item: decodeValue(value) };
  }
}

/** The records from the first item up to and including the meta record, as a backup has them. */
export function itemRecords(database: Database): AsyncGenerator<readonly Entry[]> {
  return recordsBefore(database, END_OF_STATE);
}

/** The items of a damaged state that are still intact. Adds the other keys to `lostKeys`. */
export async function* salvageRecords(
  database: Database,
  onDamaged: (description: string) => void,
  lostKeys?: Set<Key>,
): AsyncGenerator<readonly PageEntry[], void, undefined> {
  const items = new LegacyItems();
  for await (const entries of recordsBefore(database, END_OF_SYSTEM)) {
    yield entries.flatMap((entry) => {
      const found = caught(() => items.take(entry));
      if (!(found instanceof StorageError)) return found ?? [];
      onDamaged(found.message);
      if (isCurrentItem(entry[0])) caught(() => lostKeys?.add(itemPlaceOf(entry[0]).key));
      return [];
    });
  }
}

async function* recordsBefore(database: Database, lt: Buffer): AsyncGenerator<readonly Entry[]> {
  for (let gte: Scanned['next'] = FIRST_ITEM_KEY; gte !== undefined;) {
    const task = firstRecords(wholeScan(database), gte, lt);
    const outcome = await new Promise<Outcome<Scanned>>((done) => run(database, task, done));
    if ('error' in outcome) throw outcome.error;
    yield outcome.result.entries;
    gte = outcome.result.next;
  }
}
