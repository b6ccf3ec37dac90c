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
import { plainTextOf } from '../kit/plain-text.ts';
import { byteString, keyOf, keyOfItem } from './key-name.ts';
import { previewOf } from './value-text.ts';

export interface Preview {
  readonly text: string;
  readonly size: number;
  readonly isBinary: boolean;
  /** Whether `text` shows the value exactly, on one line. */
  readonly isWhole: boolean;
}

/** Without a preview: the key did not exist, the history has dropped it, or it was not read. */
export type Side = Preview | 'absent' | 'gone' | 'unread';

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
      const read = (revision: number): Promise<Side> => {
        requests += 1;
        return readSide(key, revision, signal);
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
  read: (revision: number) => Promise<Side>,
): Promise<KeyChange> {
  const after = summary.written === 0 ? 'absent' : await read(summary.revision);
  return changeOf(summary, key, await read(summary.revision - 1), after);
}

/** A change whose values have not been read. */
export function unreadChange(summary: RevisionSummary, key: Key): KeyChange {
  return changeOf(summary, key, 'unread', summary.written === 0 ? 'absent' : 'unread');
}

function changeOf(summary: RevisionSummary, key: Key, before: Side, after: Side): KeyChange {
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

async function readSide(key: Key, revision: number, signal: AbortSignal): Promise<Side> {
  if (revision === 0) return 'absent';
  const options = { revision, limit: 1, timeoutMs: RETRY_MS, signal };
  try {
    const [first] = (await client.kv.previews({ prefix: key }, options)).items;
    if (first === undefined || byteString(keyOfItem(first)) !== byteString(key)) return 'absent';
    return sideOf(new Item({ ...first }), first.size);
  } catch (error) {
    if (error instanceof HistoryGone) return 'gone';
    throw error;
  }
}

function sideOf(item: Item | undefined, wholeSize?: number): Side {
  if (item === undefined) return 'absent';
  const { bytes } = item;
  const size = wholeSize ?? bytes.length;
  const [text, plain] = [previewOf(bytes, size), plainTextOf(bytes)];
  const isWhole = text === plain && !/[\n\r]/.test(text);
  return { text, size, isBinary: plain === undefined, isWhole };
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
      const [before, after] = [sideOf(prev), sideOf(item)];
      const kind = kindOf({ deleted: Number(event === 'delete'), expired: 0 }, before, after);
      changes.push({ key: keyOfItem(json), kind, before, after });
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
