/**
 * Reads what a revision did to each key. The history of a folder names the first few keys of each
 * revision, and previews add the start of their values. Only a watch lists all of its keys.
 */
import { HistoryGone, Unavailable } from '../../client/errors.ts';
import { serverEventsIn } from '../../client/event-stream.ts';
import { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { get } from '../../client/routes/call.ts';
import { rangeQuery, type RevisionSummary } from '../../client/routes/kv.ts';
import { WatchEvent } from '../../client/watch.ts';
import { client } from '../kit/connection.ts';
import { type Excerpt, excerptOf, showsDifference, type ValueStart } from './excerpt.ts';
import { byteString, keyOf, keyOfItem } from './key-name.ts';

export interface Preview extends Excerpt {
  readonly size: number;
  /** Set if the other side has the same value, or the same start and is too large to compare. */
  readonly same: 'value' | 'start' | undefined;
}

/** Without a preview: the key did not exist, the history has dropped it, or it was not read. */
export type Side<Value = Preview> = Value | 'absent' | 'gone' | 'unread';

export interface KeyChange {
  readonly key: Key;
  readonly kind: 'created' | 'changed' | 'written' | 'deleted' | 'expired' | 'unknown';
  readonly before: Side;
  readonly after: Side;
}

export interface NamedChanges {
  /** By `changeId`. It lacks those for which there was no time, and those after a failure. */
  readonly changes: ReadonlyMap<string, KeyChange>;
  readonly requests: number;
  readonly isComplete: boolean;
  readonly failure: unknown;
}

/** A browser has six connections to a replica, and the page's polls need some of them. */
const PARALLEL_READS = 3;
/** On a slow link or with a low rate, the history is shown after this time, with fewer values. */
const READ_MS = 2_000;
/** A value that cannot be read must not keep the user from an undo for long. */
const RETRY_MS = 5_000;
/** Values whose starts are equal are downloaded up to this size, to find where they differ. */
const COMPARED_BYTES = 262_144;
const PART_CHANGES = 100;
/** A watch sends whole values. */
const PART_CHARACTERS = 16 * 2 ** 20;

export function changeId(revision: number, key: Key): string {
  return `${revision} ${byteString(key)}`;
}

/** Reads the changes that `summaries` name. Those in `known` are final, and are not read again. */
export async function readNamedChanges(
  summaries: readonly RevisionSummary[],
  known: ReadonlyMap<string, KeyChange> | undefined,
  signal: AbortSignal,
): Promise<NamedChanges> {
  const named = summaries.flatMap((summary) =>
    summary.keys.map(keyOf).map((key) => ({ summary, key, id: changeId(summary.revision, key) })),
  );
  const changes = new Map<string, KeyChange>();
  for (const { id } of named) {
    const change = known?.get(id);
    if (change !== undefined) changes.set(id, change);
  }
  const missing = named.filter(({ id }) => !changes.has(id)).values();
  const endMs = performance.now() + READ_MS;
  let requests = 0;
  let failure: unknown;
  async function work(): Promise<void> {
    for (const { id, key, summary } of missing) {
      if (failure !== undefined || performance.now() > endMs) return;
      const read = (revision: number, isWhole = false): Promise<Side<ValueStart>> => {
        requests += 1;
        return readSide(key, revision, { isWhole, signal });
      };
      changes.set(id, await readChange(summary, key, read));
    }
  }
  const workers = Array.from({ length: PARALLEL_READS }, work);
  await Promise.all(workers.map((one) => one.catch((error: unknown) => (failure ??= error))));
  return { changes, requests, failure, isComplete: named.every(({ id }) => changes.has(id)) };
}

async function readChange(
  summary: RevisionSummary,
  key: Key,
  read: (revision: number, isWhole?: boolean) => Promise<Side<ValueStart>>,
): Promise<KeyChange> {
  const { revision, written } = summary;
  const after = written === 0 ? 'absent' : await read(revision);
  const before = await read(revision - 1);
  if (typeof before === 'string' || typeof after === 'string' || !needsWhole(before, after))
    return changeOf(summary, key, before, after);
  return changeOf(summary, key, await read(revision - 1, true), await read(revision, true));
}

function needsWhole(before: ValueStart, after: ValueStart): boolean {
  const size = Math.max(before.size, after.size);
  return size > after.bytes.length && size <= COMPARED_BYTES && !showsDifference(before, after);
}

/** A change whose values have not been read. */
export function unreadChange(summary: RevisionSummary, key: Key): KeyChange {
  return changeOf(summary, key, 'unread', summary.written === 0 ? 'absent' : 'unread');
}

function changeOf(
  summary: Pick<RevisionSummary, 'deleted' | 'expired'>,
  key: Key,
  old: Side<ValueStart>,
  next: Side<ValueStart>,
): KeyChange {
  const [before, after] = [previewOf(old, next), previewOf(next, old)];
  return { key, kind: kindOf(summary, before, after), before, after };
}

function kindOf(
  { deleted, expired }: Pick<RevisionSummary, 'deleted' | 'expired'>,
  before: Side,
  after: Side,
): KeyChange['kind'] {
  if (after === 'absent') return deleted === 0 ? 'expired' : 'deleted';
  if (typeof after === 'string' && deleted + expired > 0) return 'unknown';
  if (before === 'absent') return 'created';
  return typeof before === 'object' ? 'changed' : 'written';
}

async function readSide(
  key: Key,
  revision: number,
  { isWhole, signal }: { readonly isWhole: boolean; readonly signal: AbortSignal },
): Promise<Side<ValueStart>> {
  if (revision === 0) return 'absent';
  const options = { revision, timeoutMs: RETRY_MS, signal };
  try {
    if (isWhole) return sideOf(await client.get(key, options));
    const [first] = (await client.kv.previews({ prefix: key }, { limit: 1, ...options })).items;
    if (first === undefined || byteString(keyOfItem(first)) !== byteString(key)) return 'absent';
    return sideOf(new Item({ ...first }), first.size);
  } catch (error) {
    if (error instanceof HistoryGone) return 'gone';
    throw error;
  }
}

function sideOf(item: Item | undefined, wholeSize?: number): Side<ValueStart> {
  if (item === undefined) return 'absent';
  const { bytes } = item;
  return { bytes, size: wholeSize ?? bytes.length };
}

function previewOf(side: Side<ValueStart>, other: Side<ValueStart>): Side {
  if (typeof side === 'string') return side;
  const { bytes, size } = side;
  if (typeof other === 'string') return { size, same: undefined, ...excerptOf(side) };
  const known = bytes.length === size && other.size === size ? 'value' : 'start';
  const same = showsDifference(side, other) ? undefined : known;
  return { size, same, ...excerptOf(side, other) };
}

/** Reads the first `parts` parts of a revision's changes under `prefix`. */
export async function readChanges(
  prefix: Key,
  revision: number,
  { parts, signal }: { readonly parts: number; readonly signal: AbortSignal },
): Promise<readonly KeyChange[]> {
  const query = { since: revision - 1, prev: true, ...rangeQuery({ prefix }) };
  const request = get('/v1/watch', { signal }, query);
  const changes: KeyChange[] = [];
  let characters = 0;
  for await (const sent of await client.send({ ...request, follow: serverEventsIn })) {
    const { data, event, id } = sent;
    if (event === 'put' || event === 'delete' || event === 'expire') {
      const json = JSON.parse(data);
      const { item, prev, revision: own } = new WatchEvent(event, json);
      if (own > revision) return changes;
      const counts = { deleted: Number(event === 'delete'), expired: 0 };
      changes.push(changeOf(counts, keyOfItem(json), sideOf(prev), sideOf(item)));
      characters += data.length;
    }
    const isFull = changes.length >= parts * PART_CHANGES || characters >= parts * PART_CHARACTERS;
    if (isFull || Number(id) >= revision) return changes;
  }
  // If the history has dropped the revision meanwhile, the next attempt is told so.
  const detail = 'the replica ended the list of changes early';
  throw new Unavailable({
    code: 'connection_lost',
    detail,
    outcome: 'not_applied',
    retryable: true,
  });
}
