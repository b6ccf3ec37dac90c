/**
 * The storage layout for idempotent responses. Every record costs an index
 * entry, so each response is one record with a short key. Responses that expire at about the same
 * time form a generation, which is deleted as a whole once the last of them has expired.
 *
 *   'p' end of the generation (8)  fingerprint (4)                   idempotency key  response
 *   'p' end of the generation (8)  fingerprint (4)  idempotency key  the same, after a collision
 *   'g'                                                              each generation: end  entries  bytes
 *
 * A lookup finds a record by fingerprint, then compares the full idempotency key. A collision, even
 * a deliberate one, costs one extra read and never returns another request's response.
 */
import { type Applying, scanned, type View } from '../apply-context.ts';
import { ByteReader, ByteWriter, countLength, stringLength } from '../bytes.ts';
import { valueLength } from '../item.ts';
import { type Key, MAX_KEY_BYTES } from '../key.ts';
import { numberText } from '../leases/lease-records.ts';
import { UnsoundStateError } from '../soundness/unsound-state.ts';
import { systemKey } from '../system-records.ts';
import { loaded } from '../used-values.ts';
import type { Insertion, NewResponse, RecordChange } from './stored-response.ts';

export const GENERATION_LIST: Key = systemKey('g');
export const GENERATION_RECORDS = { start: systemKey('p'), end: systemKey('q') } as const;

/**
 * Number of generations (expiry buckets of stored responses) per retention period. More would free
 * memory sooner, but slow down lookups, which check every generation.
 */
const GENERATIONS = 10;
const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

export interface Generation {
  /** The cluster time by which all responses in the generation have expired. */
  readonly endMs: number;
  entries: number;
  bytes: number;
}

/** Rounds a response's expiry time up to the end of its generation (expiry bucket). */
export function generationEndMs(untilMs: number, keepMs: number): number {
  const spanMs = Math.ceil(keepMs / GENERATIONS);
  return Math.ceil(untilMs / spanMs) * spanMs;
}

/** The newest response under this idempotency key. It may have expired. */
export function* findInGenerations(
  view: View,
  key: string,
  timeMs: number,
): Applying<Uint8Array | undefined> {
  yield* loaded(view, [GENERATION_LIST]);
  const fingerprint = fingerprintOf(key);
  for (const { endMs } of generationsOf(view).toReversed()) {
    if (endMs <= timeMs) break;
    const shortKey = prefixOf(endMs) + fingerprint;
    if (view.item(shortKey) === undefined) continue;
    const item = view.item(yield* resolveCollision(view, shortKey, key));
    if (item !== undefined) return item.value.subarray(stringLength(key));
  }
  return undefined;
}

/** The record keys under which an idempotency key's response may be stored. Reads nothing. */
export function candidateRecords(key: string, timeMs: number, keepMs: number): readonly Key[] {
  const fingerprint = fingerprintOf(key);
  const records: Key[] = [];
  for (let endMs = Math.floor(timeMs); endMs < timeMs + keepMs;) {
    endMs = generationEndMs(endMs + 1, keepMs);
    records.push(prefixOf(endMs) + fingerprint);
  }
  return records;
}

/** Stores a response. The returned totals exclude expired generations, even if not yet deleted. */
export function* insertIntoGeneration(
  view: View,
  { encoded, key, untilMs }: NewResponse,
  timeMs: number,
  keepMs: number,
): Applying<Insertion> {
  const endMs = generationEndMs(untilMs, keepMs);
  const recordKey = yield* resolveCollision(view, prefixOf(endMs) + fingerprintOf(key), key);
  const writer = new ByteWriter(stringLength(key) + encoded.length);
  writer.writeString(key);
  writer.writeBytes(encoded);
  const record = writer.finish();
  yield* loaded(view, [GENERATION_LIST]);
  const generations = generationsOf(view);
  if (generations.at(-1)?.endMs !== endMs) generations.push({ endMs, entries: 0, bytes: 0 });
  const replaced = view.item(recordKey);
  let entries = 0;
  let bytes = 0;
  for (const generation of generations) {
    if (generation.endMs <= timeMs) continue;
    if (generation.endMs === endMs) {
      generation.entries += replaced === undefined ? 1 : 0;
      generation.bytes += record.length - valueLength(replaced);
      if (generation.bytes < 0) throw new UnsoundStateError('stored responses are not counted');
    }
    entries += generation.entries;
    bytes += generation.bytes;
  }
  return { changes: [[recordKey, record], listChange(generations)], entries, bytes };
}

/** Deletes up to `limit` records of generations that have ended. It reads none of them. */
export function* expireGenerations(
  view: View,
  timeMs: number,
  limit: number,
): Applying<RecordChange[]> {
  const ended = { start: GENERATION_RECORDS.start, end: prefixOf(Math.floor(timeMs) + 1) };
  const records = yield* scanned(view, ended, limit + 1);
  const firstLeft = records[limit] ?? ended.end;
  yield* loaded(view, [GENERATION_LIST]);
  const left = generationsOf(view).filter(({ endMs }) => prefixOf(endMs + 1) > firstLeft);
  const deletions = records.slice(0, limit).map((record): RecordChange => [record, undefined]);
  return [...deletions, listChange(left)];
}

/** The cluster time at which the oldest generation ends. */
export function generationDueMs(view: Pick<View, 'item'>): number {
  return generationsOf(view)[0]?.endMs ?? Infinity;
}

/** The record key for the response to `key`: `shortKey`, or `shortKey + key` after a collision. */
function* resolveCollision(view: View, shortKey: Key, key: string): Applying<Key> {
  yield* loaded(view, [shortKey]);
  const item = view.item(shortKey);
  if (item === undefined) return shortKey;
  const owner = new ByteReader(item.value, 'stored response').readString(MAX_KEY_BYTES);
  if (owner === key) return shortKey;
  yield* loaded(view, [shortKey + key]);
  return shortKey + key;
}

/** The response in a record, which follows its idempotency key. */
export function responseIn(record: Uint8Array): Uint8Array {
  const key = new ByteReader(record, 'stored response').readString(MAX_KEY_BYTES);
  return record.subarray(stringLength(key));
}

function prefixOf(endMs: number): Key {
  return GENERATION_RECORDS.start + numberText(endMs);
}

/** The 32-bit FNV-1a hash of an idempotency key. It is part of the on-disk format. */
function fingerprintOf(key: string): string {
  let hash = FNV_OFFSET;
  for (let at = 0; at < key.length; at += 1) hash = Math.imul(hash ^ key.charCodeAt(at), FNV_PRIME);
  return String.fromCharCode(hash >>> 24, (hash >>> 16) & 0xff, (hash >>> 8) & 0xff, hash & 0xff);
}

/** Reads the list of generations. It is sorted oldest first, as cluster time never goes back. */
export function generationsOf(view: Pick<View, 'item'>): Generation[] {
  const item = view.item(GENERATION_LIST);
  if (item === undefined) return [];
  const reader = new ByteReader(item.value, 'response generations');
  const generations: Generation[] = [];
  while (reader.remaining > 0) {
    const endMs = reader.readCount();
    generations.push({ endMs, entries: reader.readCount(), bytes: reader.readCount() });
  }
  return generations;
}

function listChange(generations: readonly Generation[]): RecordChange {
  return [GENERATION_LIST, encodeGenerations(generations)];
}

export function encodeGenerations(generations: readonly Generation[]): Uint8Array {
  const counts: number[] = [];
  for (const { bytes, endMs, entries } of generations) counts.push(endMs, entries, bytes);
  const writer = new ByteWriter(counts.reduce((sum, count) => sum + countLength(count), 0));
  for (const count of counts) writer.writeCount(count);
  return writer.finish();
}
