/**
 * `GET /v1/undo`: streams the writes that would undo a range of revisions. It is not paginated: one
 * revision can have a million changes, and a cursor within it is valid on only one replica.
 */
import { ruleText } from '../../api/access/rights.ts';
import { loadLeases } from '../../api/item-leases.ts';
import { deniedRanges, mayReadKey, mayUseLeases, type Rules } from '../../kv/access/rules.ts';
import { type Item, valueLength } from '../../kv/item.ts';
import { keyAfter, type KeyRange } from '../../kv/key-range.ts';
import { livingLease } from '../../kv/leases/lease-draft.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import { notice } from '../../notices/notice.ts';
import type { ChangedItem, StoreReader } from '../../storage/state/state.ts';
import { mayReadSome, withRight } from '../access/further-rights.ts';
import type { HttpExchange } from '../exchange.ts';
import { mayKnowAuthor } from '../keys/authors.ts';
import { jsonItem } from '../keys/item-json.ts';
import { problemOf } from '../problem.ts';
import { expectNoBody } from '../request/body.ts';
import { readLatest } from '../request/consistency.ts';
import { jsonKeyField } from '../request/key-encoding.ts';
import { invalid, MAX_WHOLE, parseQuery } from '../request/query.ts';
import { parseBounds, RANGE_PARAMETERS, rangeWithin } from '../request/range.ts';
import { whenRoom } from '../response/backpressure.ts';
import { eventText } from '../response/event-format.ts';
import { compacted, futureRevision, notDone } from '../response/outcome.ts';
import {
  COMMON_PROBLEMS,
  NO_BODY_PROBLEMS,
  NOT_DONE,
  type RouteSpec,
  UTF8_TYPES,
} from '../route-spec.ts';
import { changePages, creditsOf, failRead, settled, timeOf } from './change-pages.ts';
import { undoEventSchema } from './schemas.ts';

/** The content type of every key that is written through the etcd port. */
const ETCD_TYPE = 'application/octet-stream';
const REVISION = { type: 'whole', min: 1, max: MAX_WHOLE } as const;

export const UNDO_PLAN = {
  id: 'undoPlan',
  tag: 'Keys',
  summary: 'Plan an undo',
  description:
    'The keys that these revisions changed, each with what it was before. Changes nothing. If a ' +
    'key appears twice, its first event counts. The plan ends with a `bookmark` at `to`. It is ' +
    'refused if the revisions also changed keys outside the rights of the token, unless the range ' +
    'is narrowed to those rights. If there are quotas, the writes that free space come first.',
  access: 'readKeys',
  plansWrites: true,
  query: {
    from: { ...REVISION, description: 'The first revision to undo. Required.' },
    to: { ...REVISION, description: 'The last revision to undo; by default, `from`.' },
    deletes: { type: 'flag', description: 'Undoes only the deletes among these changes.' },
    overwriteLeased: {
      type: 'flag',
      confirms: true,
      description: 'Also reverts keys that a lease holds now.',
    },
    ...RANGE_PARAMETERS,
  },
  headers: [],
  responses: {
    200: {
      description: 'The plan.',
      content: { 'text/event-stream': { type: 'lines', schema: undoEventSchema } },
    },
  },
  problems: [
    ...COMMON_PROBLEMS,
    ...NO_BODY_PROBLEMS,
    ...NOT_DONE,
    'key_too_long',
    'compacted',
    'future_revision',
    'internal',
  ],
  example: { query: '?from=2' },
} as const satisfies RouteSpec;

interface Undo {
  readonly from: number;
  readonly to: number;
  readonly onlyDeletes: boolean;
  readonly overwritesLeased: boolean;
  readonly range: KeyRange;
}

export function serveUndoPlan(exchange: HttpExchange): void {
  const { limits } = exchange.context;
  const undo = parseUndo(exchange);
  expectNoBody(exchange);
  const begin = (store: StoreReader): void => {
    if (undo.to > store.revision) throw futureRevision(store.revision);
    if (undo.from <= store.oldestRevision) throw compacted(store.oldestRevision);
    void sendPlan(exchange, store, undo).catch((error: unknown) => failRead(exchange, error));
  };
  const room = { bytes: limits.listBytes, deadlineMs: limits.requestMs };
  withRight(exchange, mayReadSome(undo.range), () =>
    whenRoom(exchange, room, () => readLatest(exchange, begin)),
  );
}

function parseUndo(exchange: HttpExchange): Undo {
  const query = parseQuery(exchange, UNDO_PLAN.query);
  const from = query.whole('from');
  if (from === undefined) throw invalid('from', 'is missing: name the revision to undo');
  const to = query.whole('to') ?? from;
  if (to < from) throw invalid('to', 'must not be below `from`');
  const range = rangeWithin(parseBounds(query, exchange.context.limits.keyBytes));
  return {
    from,
    to,
    onlyDeletes: query.flag('deletes'),
    overwritesLeased: query.flag('overwriteLeased'),
    range,
  };
}

async function sendPlan(exchange: HttpExchange, store: StoreReader, undo: Undo): Promise<void> {
  const { caller, context, response } = exchange;
  // A token that is narrowed meanwhile would get only part of the plan.
  caller.needsReadable(undo.range);
  await expectWithinRights(exchange, store, undo);
  exchange.beginStream(store.revision, ['Content-Type', UTF8_TYPES.events]);
  try {
    // In this order, no quota is ever fuller than before the undo or after it.
    const freesFirst = context.replica.quotas().size > 0 && !undo.onlyDeletes;
    const parts: readonly Part[] = freesFirst ? ['freeing', 'rest'] : ['all'];
    for (const part of parts) await sendPart(exchange, store, undo, part);
    response.end();
  } finally {
    exchange.endStream();
  }
}

/** Which events one pass over the history sends. */
type Part = 'all' | 'freeing' | 'rest';

async function sendPart(
  exchange: HttpExchange,
  store: StoreReader,
  undo: Undo,
  part: Part,
): Promise<void> {
  const { caller, context, response } = exchange;
  const isInPart = (change: ChangedItem): boolean =>
    part === 'all' || freesSpace(change, store, undo) === (part === 'freeing');
  const window = { range: undo.range, after: undo.from - 1, upTo: undo.to, withBefore: true };
  let named = part === 'freeing' ? undo.to : window.after;
  for await (const page of changePages(exchange, store, window)) {
    const unnamed = page.changes.filter(({ revision }) => revision > named);
    const revisions = await revisionsOf(exchange, store, undo, unnamed);
    named = revisions.at(-1)?.revision ?? named;
    const found = page.changes.filter((change) => isToUndo(change, undo) && isInPart(change));
    const changes = part === 'freeing' ? await firstChanges(found, store, undo) : found;
    const compared = changes.filter((change) => mayBeSame(change, store)).map(({ key }) => key);
    const earlier = changes.map(({ before }) => ({ item: before }));
    await settled<void>((done) => store.load(compared, done));
    await settled<void>((done) => loadLeases(store, earlier, done));
    if (response.destroyed || store !== context.replica.store || caller.hasLostAccess())
      throw notDone('notReady');
    const readable = changes.filter(({ key }) => caller.has((rules) => mayReadKey(rules, key)));
    const events = readable.map((change) => eventOf(exchange, store, change, undo));
    const completeUpTo = part === 'freeing' ? window.after : page.upTo;
    const bookmark = JSON.stringify({
      event: 'bookmark',
      revision: completeUpTo,
      checked: true,
      revisions: revisions.length > 0 ? revisions : undefined,
    });
    await send(exchange, events.join('') + eventText('events', 'bookmark', bookmark));
  }
}

/** When and by whom these changes were made, for those that the undo reverses. */
async function revisionsOf(
  exchange: HttpExchange,
  store: StoreReader,
  { onlyDeletes }: Undo,
  changes: readonly ChangedItem[],
): Promise<readonly { readonly revision: number }[]> {
  const { caller } = exchange;
  const revisions = new Map<number, boolean>();
  for (const { isExpired, item, key, revision } of changes) {
    if (onlyDeletes && (item !== undefined || isExpired)) continue;
    if (!caller.has((rules) => mayReadKey(rules, key))) continue;
    revisions.set(revision, revisions.get(revision) === true || mayKnowAuthor(caller, key));
  }
  if (revisions.size === 0) return [];
  const credits = await creditsOf(exchange, store, revisions);
  return Array.from(revisions.keys(), (revision) => ({
    revision,
    time: timeOf(revision, store),
    ...credits.get(revision),
  }));
}

/** Whether the undo deletes the key or shortens it. No write can turn this from false to true. */
function freesSpace({ before, key }: ChangedItem, store: StoreReader, { to }: Undo): boolean {
  const now = store.itemToReplace(key);
  if (now === undefined || now.revision > to) return false;
  return before === undefined || valueLength(before) < valueLength(now);
}

/**
 * Leaves out the creation of a key that the undone revisions had deleted before. Its event would
 * overtake that of the deletion, which has the value to restore.
 */
async function firstChanges(
  changes: readonly ChangedItem[],
  store: StoreReader,
  { from }: Undo,
): Promise<readonly ChangedItem[]> {
  const first: ChangedItem[] = [];
  for (const change of changes) {
    const { before, key } = change;
    const range = { start: key, end: keyAfter(key) };
    const existed =
      before === undefined && store.index.get(key)?.isReborn === true
        ? await settled<number | 'compacted'>((done) => store.count(range, from - 1, done))
        : 0;
    if (existed === 'compacted') throw compacted(store.oldestRevision);
    if (existed === 0) first.push(change);
  }
  return first;
}

/** Refuses a plan of which the caller could apply only a part, such as half of a transaction. */
async function expectWithinRights(
  exchange: HttpExchange,
  store: StoreReader,
  undo: Undo,
): Promise<void> {
  const { rules } = exchange.caller;
  if (rules === undefined) return;
  for (const range of rangesOutside(rules, undo.range)) {
    const window = { range, after: undo.from - 1, upTo: undo.to };
    for await (const { changes } of changePages(exchange, store, window)) {
      if (!changes.some((change) => isToUndo(change, undo))) continue;
      const right = ruleText({ allow: 'write', range: undo.range });
      const text =
        `these revisions changed keys outside the rights of this token: use one with "${right}" ` +
        'or, to set back only your part, name a prefix that this token may write';
      throw problemOf('forbidden', notice('right_missing', { right }, text));
    }
  }
}

/**
 * The ranges that an undo touches, but that the token cannot set back. Unreadable ones are not cut
 * to the undo's range, or a caller could find the name of a hidden key by bisection.
 */
function rangesOutside(rules: Rules, { end = END_OF_KEYS, start }: KeyRange): readonly KeyRange[] {
  if (start >= end) return [];
  const touched = (right: 'read' | 'write') =>
    deniedRanges(rules, right).filter((one) => one.start < end && start < one.end);
  const unwritable = touched('write').map((one) => ({
    start: one.start > start ? one.start : start,
    end: one.end < end ? one.end : end,
  }));
  // A token that can write none of the plan may still look at it.
  const onlyLooks = unwritable.some((one) => one.start === start && one.end === end);
  return [...touched('read'), ...(onlyLooks ? [] : unwritable)];
}

/**
 * Whether to undo this change. Skips it if the undone revisions are known to have changed the key
 * earlier. With `onlyDeletes`, selects the explicit deletes instead.
 */
function isToUndo({ before, isExpired, item }: ChangedItem, undo: Undo): boolean {
  return undo.onlyDeletes ? item === undefined && !isExpired : (before?.revision ?? 0) < undo.from;
}

function mayBeSame({ before, key }: ChangedItem, store: StoreReader): boolean {
  const now = store.itemToReplace(key);
  return now !== undefined && before !== undefined && valueLength(now) === valueLength(before);
}

function eventOf(
  { caller, context }: HttpExchange,
  store: StoreReader,
  change: ChangedItem,
  undo: Undo,
): string {
  const { before, key } = change;
  const now = store.itemToReplace(key);
  const latest = store.index.get(key)?.revision ?? 0;
  const hasChanged = latest > undo.to || (undo.onlyDeletes && now !== undefined);
  const text = (event: string, more = ''): string =>
    eventText(
      'events',
      event,
      `{"event":"${event}",${jsonKeyField(key)},"current":${now?.revision ?? 0}${more}}`,
    );
  if (isSame(before, now)) return text('same');
  if (hasChanged) return text('conflict');
  if (now?.lifetime?.type === 'lease' && !undo.overwritesLeased)
    return text('conflict', ',"reason":"leased"');
  if (before?.lifetime?.type === 'lease') {
    const lease = livingLease(store, before.lifetime.lease);
    if (!caller.has(lease === undefined ? mayUseLeases : caller.rightToLease('write', lease)))
      return text('conflict', ',"reason":"forbidden"');
  }
  if (now === undefined && isQueueKey(change)) return text('conflict', ',"released":true');
  return text('revert', before && `,"before":${jsonItem(key, before, context.ttlOf)}`);
}

/** Whether the key was a place in the queue of an etcd lock or election (etcd/locks/queue-keys.ts). */
function isQueueKey({ before, key }: ChangedItem): boolean {
  if (before?.lifetime?.type !== 'lease' || before.contentType !== ETCD_TYPE) return false;
  return key.endsWith(`/${before.lifetime.lease.toString(16)}`);
}

/** Compares two items, ignoring expiry times, which an undo can restore only approximately. */
function isSame(one: Item | undefined, other: Item | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return (
    valueLength(one) === valueLength(other) &&
    lifetimeOf(one) === lifetimeOf(other) &&
    one.contentType === other.contentType &&
    Buffer.compare(one.value, other.value) === 0
  );
}

function lifetimeOf({ lifetime }: Item): number | string | undefined {
  return lifetime?.type === 'lease' ? lifetime.lease : lifetime?.type;
}

/** Writes `text`, and resolves once the response drains or closes. */
function send(exchange: HttpExchange, text: string): Promise<void> {
  const { context, response } = exchange;
  return new Promise((resolve) => {
    const next = (): void => {
      response.off('drain', next).off('close', next);
      context.unsent.release(response);
      resolve();
    };
    if (exchange.write(text)) return next();
    response.on('drain', next).on('close', next);
    context.unsent.hold(response, text.length);
  });
}
