/**
 * Reads one key's versions and deletions, newest first. The newest versions come from the in-memory
 * layers. The database supplies the rest: its current item, then the superseded ones.
 */
import type { Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import type { Entry } from '../database/database.ts';
import { bytesAfter, type ReadableDatabase } from '../database/scans.ts';
import type {
  KeyHistoryDone,
  KeyHistoryEntry,
  KeyHistoryPage,
  KeyHistoryQuery,
} from '../state/state.ts';
import { revisionInHead } from './long-items.ts';
import type { ItemRecord, StateLayer, StateSource } from './state-layer.ts';
import {
  checkItem,
  CURRENT,
  currentKey,
  decodeValue,
  hasHead,
  itemPlaceOf,
  scanKey,
} from './state-records.ts';
import { caught, StorageError } from '../database/storage-error.ts';
import { readWhole } from './whole-items.ts';

const NOTHING: KeyHistoryPage = { entries: [], more: false };

/** One version of a key, with the revision that superseded it (`CURRENT` if none has). */
interface Version {
  readonly item: Item;
  readonly supersededAt: number;
}

export function readKeyHistory(
  source: () => StateSource,
  query: KeyHistoryQuery,
  done: KeyHistoryDone,
): void {
  const { below, key, limit, maxBytes } = query;
  const { database, layers } = source();
  const newest = caught(() => layeredVersions(database, layers, key));
  if (newest instanceof StorageError) return done(newest, NOTHING);
  // Skip versions superseded after `below`: they are too new, or were on an earlier page.
  const lt = Number.isFinite(below) ? scanKey(key, below + 1) : bytesAfter(currentKey(key));
  const range = { gte: scanKey(key, 0), lt, limit: limit + 2, maxBytes, reverse: true };
  database.scan(range, (error, entries, more) => {
    if (error !== undefined) return done(error, NOTHING);
    const { oldestRevision } = source();
    const stored = caught(() => versionsIn(entries, key, { database, oldestRevision }));
    if (stored instanceof StorageError) return done(stored, NOTHING);
    // Drop stored versions that the in-memory layers also hold. The two overlap in the database's
    // current item, and in anything flushed since the scan began.
    const first = newest.at(-1)?.item.revision ?? Number.POSITIVE_INFINITY;
    const older = stored.filter(({ item }) => item.revision < first);
    const page = pageOf([...newest, ...older], oldestRevision, query);
    done(undefined, more ? { ...page, more: true } : page);
  });
}

/** The key's versions in the in-memory layers, newest first. */
function layeredVersions(
  database: ReadableDatabase,
  layers: readonly StateLayer[],
  key: Key,
): readonly Version[] {
  const itemOf = (record: ItemRecord): Item => decodeValue(readWhole(database, key, record));
  const versions: Version[] = [];
  for (const layer of layers.toReversed()) {
    const { stored, whole } = layer.get(key) ?? {};
    if (stored !== undefined && versions.length === 0) {
      versions.push({ item: itemOf({ stored, whole }), supersededAt: CURRENT });
    }
    for (const superseded of layer.supersededOf(key)) {
      versions.push({ item: itemOf(superseded), supersededAt: superseded.revision });
    }
  }
  return versions;
}

/**
 * Decodes a key's versions from entries sorted newest first. Stops where the history may already be
 * pruned. Throws a `DamagedStateError`.
 */
function versionsIn(
  entries: readonly Entry[],
  key: Key,
  { database, oldestRevision }: Pick<StateSource, 'database' | 'oldestRevision'>,
): readonly Version[] {
  const versions: Version[] = [];
  for (const [recordKey, value] of entries) {
    const { supersededAt } = itemPlaceOf(recordKey);
    if (supersededAt <= oldestRevision) break;
    // A large item's value may be missing because it was superseded and pruned during this read. If
    // its header record is still stored, the missing value is corruption instead.
    const mayBeGone = hasHead([recordKey, value]) && revisionInHead(value) <= oldestRevision;
    if (mayBeGone && !isStillStored(database, [recordKey, value])) break;
    checkItem(currentKey(key), key, value);
    versions.push({ item: decodeValue(value), supersededAt });
  }
  return versions;
}

function isStillStored(database: ReadableDatabase, [recordKey, value]: Entry): boolean {
  const stored = database.get(recordKey);
  return stored !== undefined && Buffer.compare(stored, value) === 0;
}

function pageOf(
  versions: readonly Version[],
  oldestRevision: number,
  { below, limit, maxBytes }: KeyHistoryQuery,
): KeyHistoryPage {
  const entries: KeyHistoryEntry[] = [];
  let bytes = 0;
  for (const entry of entriesOf(versions, oldestRevision)) {
    if (entry.revision >= below) continue;
    bytes += entry.item?.value.length ?? 0;
    const hasRoom = entries.length < limit && (bytes <= maxBytes || entries.length === 0);
    if (!hasRoom) return { entries, more: true };
    entries.push(entry);
  }
  return { entries, more: false };
}

/** Converts a key's versions to history entries, inserting a deletion wherever they have a gap. */
function* entriesOf(
  versions: readonly Version[],
  oldestRevision: number,
): Generator<KeyHistoryEntry> {
  let younger: Item | undefined;
  for (const { item, supersededAt } of versions) {
    if (supersededAt <= oldestRevision) return;
    if (supersededAt !== CURRENT && supersededAt !== younger?.revision) {
      yield { revision: supersededAt, item: undefined };
    }
    yield { revision: item.revision, item };
    younger = item;
  }
}
