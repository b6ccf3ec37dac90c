/**
 * MVCC reads of keys as of a revision. The index points to each key's newest record; older records
 * are needed only if the key has changed since. Reads run in batches, and the index may change
 * between them. That is safe: added entries are newer than the revision, and removed ones are older
 * than the history.
 */
import { type Item, withoutValue } from '../../kv/item.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import { missing } from '../../runtime/assert.ts';
import type {
  Detail,
  KeyHistoryEntry,
  KeyHistoryPage,
  KeyHistoryQuery,
  Page,
  PageEntry,
  PageQuery,
} from '../state/state.ts';
import type { Contents } from './contents.ts';
import type { IndexEntry } from './index/index-entry.ts';
import type { StoredRecord } from './record.ts';
import { BATCH_RECORDS } from './record-reader.ts';
import { NEXT_TURN, type Task } from './task.ts';

/** Index entries to visit per event loop turn when no record is read. */
const TURN_ENTRIES = 4096;

const BLANK_ITEM = withoutValue({ createRevision: 0, revision: 0, version: 0 });

/** A batch of index entries, and the key at which to resume. */
interface Found {
  readonly keys: Key[];
  readonly entries: IndexEntry[];
  next: Key | undefined;
}

interface BatchOptions extends Pick<PageQuery, 'detailOf'> {
  readonly limit: number;
  readonly maxBytes: number;
  /** Called for each key whose version at the revision is a tombstone. */
  readonly onDeleted?: ((key: Key, revision: number) => void) | undefined;
}

function whole(): Detail {
  return 'item';
}

/** Whether the key existed at the revision, or `undefined` if that requires reading its records. */
function existedAt(entry: IndexEntry, revision: number): boolean | undefined {
  if (entry.revision <= revision) return !entry.isDeleted;
  if (entry.createRevision <= revision) return true;
  return entry.isReborn ? undefined : false;
}

/**
 * Lists up to `limit` keys that may have existed at the revision. A range without `end` includes
 * the system keys.
 */
function candidates(
  { index }: Contents,
  { end, start }: KeyRange,
  revision: number,
  limit: number,
  { detailOf = whole, maxBytes = Number.POSITIVE_INFINITY, onDeleted }: Partial<BatchOptions> = {},
): Found {
  const found: Found = { keys: [], entries: [], next: undefined };
  let seen = 0;
  let bytes = 0;
  index.scan(start, end, onDeleted === undefined ? revision : 0, (key, entry) => {
    seen += 1;
    if (found.keys.length === limit || bytes > maxBytes || seen > TURN_ENTRIES) found.next = key;
    else if (existedAt(entry, revision) !== false) {
      found.keys.push(key);
      found.entries.push(entry);
      if (detailOf(key) === 'item') bytes += entry.valueBytes;
    } else if (entry.revision <= revision) onDeleted?.(key, entry.revision);
    return found.next === undefined;
  });
  return found;
}

/**
 * Reads the next batch of items in the range as of `revision`, which must be within the history.
 * The batch may be empty. A range without `end` includes the system keys.
 */
export function* itemsAt(
  contents: Contents,
  range: KeyRange,
  revision: number,
  limits: BatchOptions,
): Task<{ readonly records: readonly StoredRecord[]; readonly next: Key | undefined }> {
  const limit = Math.min(limits.limit, BATCH_RECORDS);
  const { entries, keys, next } = candidates(contents, range, revision, limit, limits);
  const versions = yield* contents.reader.versionsAt(entries, revision);
  for (const version of versions)
    if (version !== undefined && version.item === undefined)
      limits.onDeleted?.(version.key, version.revision);
  const records = versions.filter((record): record is StoredRecord => record?.item !== undefined);
  return { records, next: keys[versions.length] ?? next };
}

/** A candidate's item at the revision, or `undefined` if that requires reading its records. */
function fromIndex(entry: IndexEntry, revision: number, detail: Detail): Item | undefined {
  if (detail === 'name') return existedAt(entry, revision) === true ? BLANK_ITEM : undefined;
  return detail === 'facts' && entry.revision <= revision ? withoutValue(entry) : undefined;
}

function reduced(item: Item, detail: Detail): Item {
  if (detail === 'item') return item;
  return detail === 'name' ? BLANK_ITEM : withoutValue(item, '');
}

/** Like `itemsAt`, but reads only the records that `detailOf` requires. */
function* entriesAt(
  contents: Contents,
  range: KeyRange,
  revision: number,
  limits: BatchOptions,
): Task<{ readonly found: readonly PageEntry[]; readonly next: Key | undefined }> {
  const { detailOf = whole } = limits;
  const limit = Math.min(limits.limit, detailOf === whole ? BATCH_RECORDS : TURN_ENTRIES);
  const { entries, keys, next } = candidates(contents, range, revision, limit, limits);
  const known = entries.map((entry, at) =>
    fromIndex(entry, revision, detailOf(keys[at] ?? missing('the key of an entry'))),
  );
  const unknown = entries.filter((_, at) => known[at] === undefined);
  const versions = (yield* contents.reader.versionsAt(unknown, revision)).toReversed();
  const found: PageEntry[] = [];
  for (const [at, key] of keys.entries()) {
    let item = known[at];
    if (item === undefined) {
      if (versions.length === 0) return { found, next: key };
      const read = versions.pop()?.item;
      item = read && reduced(read, detailOf(key));
    }
    if (item !== undefined) found.push({ key, item });
  }
  return { found, next };
}

export function* readPage(contents: Contents, query: PageQuery): Task<Page | 'compacted'> {
  const { detailOf, end = END_OF_KEYS, limit, maxBytes, revision } = query;
  const entries: PageEntry[] = [];
  let bytes = 0;
  for (let { start } = query; revision >= contents.history.oldestRevision; yield NEXT_TURN) {
    const left = {
      limit: limit + 1 - entries.length,
      maxBytes: Math.max(0, maxBytes - bytes),
      detailOf,
    };
    const { found, next } = yield* entriesAt(contents, { start, end }, revision, left);
    for (const entry of found) {
      const { item, key } = entry;
      bytes += key.length + item.value.length;
      const hasRoom = entries.length < limit && (bytes <= maxBytes || entries.length === 0);
      if (!hasRoom) return { type: 'page', entries, next: key };
      entries.push(entry);
    }
    if (next === undefined) return { type: 'page', entries, next };
    start = next;
  }
  return 'compacted';
}

/** Determines, for each index entry, whether its key existed at `revision`. */
function* whichExisted(
  { reader }: Contents,
  entries: readonly IndexEntry[],
  revision: number,
): Task<readonly boolean[]> {
  const known = entries.map((entry) => existedAt(entry, revision));
  const unknown = entries.filter((_, at) => known[at] === undefined);
  const read: boolean[] = [];
  while (read.length < unknown.length) {
    if (read.length > 0) yield NEXT_TURN;
    const batch = unknown.slice(read.length, read.length + BATCH_RECORDS);
    for (const record of yield* reader.versionsAt(batch, revision)) {
      read.push(record?.item !== undefined);
    }
  }
  read.reverse();
  return known.map((existed) => existed ?? read.pop() ?? missing('the version of a key'));
}

export function* readKeys(
  contents: Contents,
  query: KeyRange & { readonly limit: number },
  revision: number,
): Task<readonly Key[] | 'compacted'> {
  const { end = END_OF_KEYS, limit } = query;
  const keys: Key[] = [];
  for (let { start } = query; revision >= contents.history.oldestRevision; yield NEXT_TURN) {
    const found = candidates(contents, { start, end }, revision, limit - keys.length);
    const existed = yield* whichExisted(contents, found.entries, revision);
    for (const [at, key] of found.keys.entries()) if (existed[at] === true) keys.push(key);
    if (found.next === undefined || keys.length === limit) return keys;
    start = found.next;
  }
  return 'compacted';
}

/** Counts keys at a revision: the index's current count, corrected for keys changed since. */
export function* countKeys(
  contents: Contents,
  range: KeyRange,
  revision: number,
): Task<number | 'compacted'> {
  const { history, index } = contents;
  const { end = END_OF_KEYS } = range;
  let count = 0;
  for (let { start } = range; revision >= history.oldestRevision; yield NEXT_TURN) {
    const changed: Found = { keys: [], entries: [], next: undefined };
    index.scanChanged(start, end, revision, (key, entry) => {
      if (changed.entries.length === TURN_ENTRIES) changed.next = key;
      else changed.entries.push(entry);
      return changed.next === undefined;
    });
    const { entries, next } = changed;
    count += index.count(start, next ?? end) - entries.filter(({ isDeleted }) => !isDeleted).length;
    count += (yield* whichExisted(contents, entries, revision)).filter(Boolean).length;
    if (next === undefined) return count;
    start = next;
  }
  return 'compacted';
}

/** Reads the versions that a key had from `oldestRevision` to `revision`, newest first. */
export function* readKeyHistory(
  { index, reader }: Contents,
  { below, key, limit, maxBytes }: KeyHistoryQuery,
  { oldestRevision, revision }: { readonly oldestRevision: number; readonly revision: number },
): Task<KeyHistoryPage> {
  const entries: KeyHistoryEntry[] = [];
  const newest = index.get(key);
  if (newest === undefined || (newest.isDeleted && newest.revision <= oldestRevision)) {
    return { entries, more: false };
  }
  const from = Math.max(oldestRevision, Math.min(below - 1, revision));
  let [record] = yield* reader.versionsAt([newest], from);
  let bytes = 0;
  while (record !== undefined && record.revision < below) {
    const { item, links } = record;
    const isOldest = record.revision <= oldestRevision;
    if (isOldest && item === undefined) break;
    bytes += item?.value.length ?? 0;
    const hasRoom = entries.length < limit && (bytes <= maxBytes || entries.length === 0);
    if (!hasRoom) return { entries, more: true };
    entries.push({ revision: record.revision, item });
    if (entries.length % BATCH_RECORDS === 0) yield NEXT_TURN;
    [record] = yield* reader.batch(isOldest ? [] : links.slice(0, 1));
  }
  return { entries, more: false };
}
