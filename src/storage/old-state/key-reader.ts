/** Reads which keys exist now, without their items. */
import { keyAfter, type KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { Entry } from '../database/database.ts';
import { caught } from '../database/storage-error.ts';
import type { Change } from './change-list.ts';
import type { StateSource } from './state-layer.ts';
import { CURRENT, currentKey, END_OF_ITEMS, itemPlaceOf, scanKey } from './state-records.ts';

/** The keys from the start of a range up to `next`, or up to its end if that is `undefined`. */
export interface FirstKeys {
  /** In no order. The caller may change the set. */
  readonly keys: Set<Key>;
  readonly next: Key | undefined;
  /** That of the state when the read began. */
  readonly revision: number;
}

export type FirstKeysDone = (found: FirstKeys | Error) => void;

/** What it takes to know the keys of a state at all times. */
export interface KeySource {
  readonly revision: number;
  /** Is called after each slot, with what it has changed. */
  onChanges: ((changes: readonly Change[]) => void) | undefined;
  /** Reads at most `records` records of the database. The range must not be empty. */
  firstKeys(range: KeyRange, records: number, done: FirstKeysDone): void;
}

/**
 * The database may already have the changes of a layer that is being flushed. That does no harm,
 * because only the last change of a key counts.
 */
export function readFirstKeys(
  { database, layers, revision }: StateSource,
  { end, records, start }: KeyRange & { readonly records: number },
  done: FirstKeysDone,
): void {
  const lt = end === undefined ? END_OF_ITEMS : scanKey(end, 0);
  const scan = { gte: currentKey(start), lt, limit: records, keysOnly: true };
  database.scan(scan, (error, entries, more) => {
    const stored = error ?? caught(() => keysIn(entries, more));
    if (stored instanceof Error) return done(stored);
    const { keys, next } = stored;
    for (const layer of layers) {
      for (const change of layer.changesIn(start, next ?? end)) {
        if (change.revision > revision) continue;
        if (change.isDeleted) keys.delete(change.key);
        else keys.add(change.key);
      }
    }
    done({ keys, next: next === end ? undefined : next, revision });
  });
}

/**
 * A scan that ends within the history of a key continues at its current record, which is its last.
 */
function keysIn(entries: readonly Entry[], more: boolean): Omit<FirstKeys, 'revision'> {
  const keys = new Set<Key>();
  let last: Key | undefined;
  for (const [recordKey] of entries) {
    const { key, supersededAt } = itemPlaceOf(recordKey);
    if (supersededAt === CURRENT) keys.add(key);
    last = key;
  }
  if (!more || last === undefined) return { keys, next: undefined };
  return { keys, next: keys.has(last) ? keyAfter(last) : last };
}
