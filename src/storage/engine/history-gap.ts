/**
 * Proves that a watch misses nothing between its revision and the oldest one of the history. If a
 * key changed in that gap, its last change there is its version at the oldest revision: an item or
 * a tombstone that the index leads to, or a tombstone that it has dropped (old-deletions.ts).
 *
 * Puts of the gap's first revision are rebuilt from their items, because etcd's Go client resumes
 * a watch at the revision that it was created in, rather than after it.
 */
import type { Key } from '../../kv/key.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import type { ChangedItem, ChangesQuery } from '../state/state.ts';
import type { Contents } from './contents.ts';
import type { IndexEntry } from './index/index-entry.ts';
import { BATCH_RECORDS } from './record-reader.ts';
import { NEXT_TURN, type Task } from './task.ts';

/** Returns the changes in the gap, or `undefined` if some may be lost. The caller pins the history. */
export function* changesInGap(
  { deletions, history, index, reader }: Contents,
  { after, limit, maxBytes, range, resumes, withBefore }: ChangesQuery,
): Task<readonly ChangedItem[] | undefined> {
  const changes: ChangedItem[] = [];
  let bytes = 0;
  for (let start: Key | undefined = range.start; start !== undefined;) {
    const keys: Key[] = [];
    const entries: IndexEntry[] = [];
    index.scanChanged(start, range.end ?? END_OF_KEYS, after, (key, entry) => {
      keys.push(key);
      return entries.push(entry) <= BATCH_RECORDS;
    });
    // The record of a tombstone that has left the history may be gone from the disk.
    if (entries.some((one) => one.isDeleted && one.revision <= history.oldestRevision))
      return undefined;
    const versions = yield* reader.versionsAt(entries, history.oldestRevision);
    for (const version of versions) {
      if (version === undefined || version.revision <= after) continue;
      const { item, key, revision } = version;
      if (item === undefined) return undefined;
      if (resumes === 'withAllDeletes' && item.createRevision <= after + 1) continue;
      const isKnown = revision === after + 1 && (!withBefore || item.version === 1);
      if (!isKnown || changes.length >= limit || bytes >= maxBytes) return undefined;
      changes.push({ revision, key, item, before: undefined, isExpired: false });
      bytes += item.value.length;
    }
    start = keys[versions.length];
    if (start !== undefined) yield NEXT_TURN;
  }
  // Ask the summary last: the index may have dropped tombstones while it was being searched.
  return deletions.mayHave(range, after) ? undefined : changes;
}
