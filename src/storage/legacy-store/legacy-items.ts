/** Extracts the current items from the records of a legacy store. */
import type { Key } from '../../kv/key.ts';
import type { Database, Entry } from '../database/database.ts';
import { bytesAfter } from '../database/scans.ts';
import { caught, StorageError } from '../database/storage-error.ts';
import { ContentSum } from '../state/content-sum.ts';
import type { ItemDecoder } from '../state/state-view.ts';
import type { PageEntry } from '../state/state.ts';
import {
  checkStateRecord,
  decodeValue,
  END_OF_SYSTEM,
  FIRST_ITEM_KEY,
  isCurrentItem,
  itemPlaceOf,
} from './state-records.ts';
import { wholeReads } from './whole-items.ts';

const PART = { limit: 1000, maxBytes: 4 * 1024 * 1024 } as const;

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

/** The items of a damaged state that are still intact. Adds the other keys to `lostKeys`. */
export async function* salvageRecords(
  database: Database,
  onDamaged: (description: string) => void,
  lostKeys?: Set<Key>,
): AsyncGenerator<readonly PageEntry[], void, undefined> {
  const items = new LegacyItems();
  for (let gte: Uint8Array | undefined = FIRST_ITEM_KEY; gte !== undefined;) {
    const { entries, more }: Scanned = await scanFrom(database, gte);
    yield entries.flatMap((entry) => {
      const found = caught(() => items.take(entry));
      if (!(found instanceof StorageError)) return found ?? [];
      onDamaged(found.message);
      if (isCurrentItem(entry[0])) caught(() => lostKeys?.add(itemPlaceOf(entry[0]).key));
      return [];
    });
    const [last] = entries.at(-1) ?? [];
    gte = more && last !== undefined ? bytesAfter(last) : undefined;
  }
}

interface Scanned {
  readonly entries: readonly Entry[];
  readonly more: boolean;
}

function scanFrom(database: Database, gte: Uint8Array): Promise<Scanned> {
  return new Promise((resolve, reject) => {
    wholeReads(database).scan({ ...PART, gte, lt: END_OF_SYSTEM }, (error, entries, more) => {
      if (error === undefined) resolve({ entries, more });
      else reject(error);
    });
  });
}
