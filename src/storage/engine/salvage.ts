/**
 * Salvages the intact items of a damaged, offline engine, using blocking reads. It rebuilds the
 * index as startup does, but continues past damaged records. If such a record's key is still
 * readable, the key is dropped. Otherwise the key keeps its earlier item, if it has one.
 */
import type { Key } from '../../kv/key.ts';
import { isSystemKey, unprefixed } from '../../kv/system-records.ts';
import type { Database } from '../database/database.ts';
import { caught, StorageError } from '../database/storage-error.ts';
import type { PageEntry } from '../state/state.ts';
import { checkpointName, readFrame } from './checkpoint.ts';
import { type Manifest, saltOf } from './manifest.ts';
import type { IndexEntry } from './index/index-entry.ts';
import { KeyIndex } from './index/key-index.ts';
import { entryOf, hasHeader, lengthAt, readRecord, readRemains } from './record.ts';
import { BATCH_BYTES, BATCH_RECORDS } from './record-reader.ts';
import { SalvageLoss } from './salvage-loss.ts';
import { type Segment, segmentName } from './segments.ts';
import { runNow } from './task.ts';

type OnDamaged = (description: string) => void;

/** `loss` is complete once all items have been read. */
export function* salvageEngine(
  database: Database,
  manifest: Manifest,
  onDamaged: OnDamaged,
  loss = new SalvageLoss(),
): Generator<readonly PageEntry[], void, undefined> {
  const index = rebuiltIndex(database, manifest, onDamaged, loss);
  for (let start: Key | undefined = ''; start !== undefined;) {
    const from: Key = start;
    const items: PageEntry[] = [];
    let bytes = 0;
    start = undefined;
    index.scan(from, undefined, manifest.meta.revision, (key, entry) => {
      if (items.length === BATCH_RECORDS || bytes > BATCH_BYTES) start = key;
      else {
        const item = itemOf(database, manifest, entry);
        if (item === undefined) loss.keys.add(key);
        else items.push({ key, item });
        bytes += entry.length;
      }
      return start === undefined;
    });
    yield items;
  }
  for (const key of loss.keys) onDamaged(damagedItem(key));
}

function itemOf({ files }: Database, manifest: Manifest, { length, offset }: IndexEntry) {
  const segment = manifest.segments.findLast((one) => one.offset <= offset);
  if (segment === undefined) return undefined;
  const range = { name: segmentName(segment), position: offset - segment.offset, length };
  const record = caught(() => readRecord(files.readNow(range), 0, offset, saltOf(manifest)));
  return record instanceof StorageError ? undefined : record.item;
}

function rebuiltIndex(
  database: Database,
  manifest: Manifest,
  onDamaged: OnDamaged,
  loss: SalvageLoss,
): KeyIndex {
  const loaded = caught(() => loadCheckpoint(database, manifest));
  const isLoaded = !(loaded instanceof StorageError);
  loss.hasCheckpoint = isLoaded;
  if (!isLoaded) {
    // Without the checkpoint, deleted keys may reappear: their tombstones may be gone from disk.
    const name = checkpointName(manifest.checkpoint);
    onDamaged(`the file ${name}, so keys that were deleted earlier may be back`);
  }
  const index = isLoaded ? loaded : new KeyIndex();
  const replay = { index, loss, onDamaged, salt: saltOf(manifest) };
  for (const segment of manifest.segments) {
    const from = Math.max(0, (isLoaded ? manifest.checkpoint.from : 0) - segment.offset);
    if (from >= segment.length) continue;
    const range = { name: segmentName(segment), position: 0, length: segment.length };
    const bytes = caught(() => database.files.readNow(range));
    replaySegment(segment, bytes instanceof StorageError ? Buffer.of() : bytes, from, replay);
  }
  loss.known(manifest.meta.revision + 1);
  return index;
}

function loadCheckpoint(database: Database, { checkpoint }: Manifest): KeyIndex {
  const index = new KeyIndex();
  const append = (page: Uint8Array): void => index.appendPage(page);
  for (let position = 0; position < checkpoint.bytes;) {
    position = runNow(database, readFrame(checkpoint, position, append));
  }
  return index;
}

interface Replay {
  readonly index: KeyIndex;
  readonly loss: SalvageLoss;
  readonly onDamaged: OnDamaged;
  readonly salt: number;
}

/** Replays a segment, skipping damaged records. `bytes` may be shorter than the segment. */
function replaySegment(segment: Segment, bytes: Buffer, from: number, replay: Replay): void {
  const { index, loss, onDamaged, salt } = replay;
  for (let at = from; at < segment.length;) {
    const offset = segment.offset + at;
    const record = caught(() => readRecord(bytes, at, offset, salt));
    if (!(record instanceof StorageError)) {
      index.set(record.key, entryOf(record));
      loss.found(record, segment);
      at += record.length;
      continue;
    }
    const remains = readRemains(bytes, at, offset, salt);
    const end = nextHeader(segment, bytes, at + 1, salt);
    // Trust the salvaged key only if the record's link matches that key's index entry.
    if (remains !== undefined && index.get(remains.key)?.offset === remains.before) {
      index.delete(remains.key);
      loss.keys.add(remains.key);
      at += lengthAt(bytes, at);
    }
    // The damage may go on beyond a record whose key is known.
    if (at < end) {
      loss.gapAt(offset);
      onDamaged(`the records from byte ${at} to ${end} of the file ${segmentName(segment)}`);
    }
    at = end;
  }
}

/**
 * Finds the next valid record header. A header's checksum covers its offset, so a copy of a header
 * inside a value does not match.
 */
function nextHeader(
  { length, offset }: Segment,
  bytes: Buffer,
  from: number,
  salt: number,
): number {
  for (let at = from; at < bytes.length; at += 1)
    if (hasHeader(bytes, at, offset + at, salt)) return at;
  return length;
}

function damagedItem(key: Key): string {
  if (isSystemKey(key))
    return `damaged record: the internal record ${JSON.stringify(unprefixed(key))}`;
  return `damaged record: the item of key ${JSON.stringify(key)}`;
}
