/**
 * `GET /v1/undo`: streams the writes that would undo a range of revisions. It is not paginated: one
 * revision can have a million changes, and a cursor within it is valid on only one replica.
 */
import { loadLeases } from '../../api/item-leases.ts';
import type { StoreReader } from '../../host/api.ts';
import { mayReadKey } from '../../kv/access/rules.ts';
import { type Item, valueLength } from '../../kv/item.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import { STATE_ENGINE } from '../../paxos/cluster-level.ts';
import type { ChangedItem, Changes } from '../../storage/state/state.ts';
import { mayReadSome, withRight } from '../access/further-rights.ts';
import type { HttpExchange } from '../exchange.ts';
import { jsonItem } from '../keys/item-json.ts';
import { Problem } from '../problem.ts';
import { expectNoBody } from '../request/body.ts';
import { readLatest } from '../request/consistency.ts';
import { jsonKeyField } from '../request/key-encoding.ts';
import { invalid, MAX_WHOLE, parseQuery } from '../request/query.ts';
import { parseBounds, RANGE_PARAMETERS, rangeWithin } from '../request/range.ts';
import { whenRoom } from '../response/backpressure.ts';
import { eventText } from '../response/event-format.ts';
import { compacted, futureRevision, needsLevel } from '../response/outcome.ts';
import { COMMON_PROBLEMS, NO_BODY_PROBLEMS, NOT_DONE, type RouteSpec } from '../route-spec.ts';
import { undoEventSchema } from './schemas.ts';

const REVISION = { type: 'whole', min: 1, max: MAX_WHOLE } as const;

export const UNDO_PLAN = {
  id: 'undoPlan',
  tag: 'Keys',
  summary: 'Plan an undo',
  description:
    'The keys that these revisions changed, each with what it was before. Changes nothing. If a ' +
    'key appears twice, its first event counts. The plan ends with a `bookmark` at `to`.',
  access: 'readKeys',
  query: {
    from: { ...REVISION, description: 'The first revision to undo. Required.' },
    to: { ...REVISION, description: 'The last revision to undo; by default, `from`.' },
    deletes: { type: 'flag', description: 'Undoes only the deletes among these changes.' },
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
    'level_too_low',
  ],
  example: { query: '?from=2' },
} as const satisfies RouteSpec;

interface Undo {
  readonly from: number;
  readonly to: number;
  readonly onlyDeletes: boolean;
  readonly range: KeyRange;
}

/** Small pages keep each turn of the event loop short, whatever the size of the values. */
const PAGE = { limit: 512, maxBytes: 512 * 1024, wholeChanges: 16, withBefore: true } as const;

export function serveUndoPlan(exchange: HttpExchange): void {
  const { limits, replica } = exchange.context;
  const undo = parseUndo(exchange);
  expectNoBody(exchange);
  const begin = (): void => {
    const { store } = replica;
    if (store.index === undefined) throw new Problem('level_too_low', needsLevel(STATE_ENGINE));
    if (undo.to > store.revision) throw futureRevision(store.revision);
    if (undo.from <= store.oldestRevision) throw compacted(store.oldestRevision);
    exchange.beginStream(store.revision, ['Content-Type', 'text/event-stream']);
    void sendPlan(exchange, store, undo)
      .catch((err: unknown) =>
        exchange.context.logger?.error({ err }, 'the plan of an undo broke off'),
      )
      .finally(() => {
        if (!exchange.response.writableEnded) exchange.response.destroy();
        exchange.endStream();
      });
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
  return { from, to, onlyDeletes: query.flag('deletes'), range };
}

/** Streams the undo plan. If it cannot be completed, returns without ending the response. */
async function sendPlan(exchange: HttpExchange, store: StoreReader, undo: Undo): Promise<void> {
  const { caller, context, response } = exchange;
  const isOver = (): boolean => response.destroyed || store !== context.replica.store;
  let cursor: number | undefined;
  for (let after = undo.from - 1; after < undo.to;) {
    if (isOver()) return;
    const query = { after, cursor, range: undo.range, ...PAGE };
    const page = await settled<Changes>((done) => store.changes(query, done));
    if (page.type === 'compacted' || isOver()) return;
    const changes = page.changes.filter((change) => isToUndo(change, undo));
    const compared = changes.filter((change) => mayBeSame(change, store)).map(({ key }) => key);
    const earlier = changes.map(({ before }) => ({ item: before }));
    await settled<void>((done) => store.load(compared, done));
    await settled<void>((done) => loadLeases(store, earlier, done));
    if (isOver() || caller.hasLostAccess()) return;
    const readable = changes.filter(({ key }) => caller.has((rules) => mayReadKey(rules, key)));
    const events = readable.map((change) => eventOf(exchange, change, undo));
    [after, cursor] = [Math.min(page.upTo, undo.to), page.cursor];
    events.push(eventText('events', 'bookmark', `{"event":"bookmark","revision":${after}}`));
    await send(exchange, events.join(''));
  }
  response.end();
}

/**
 * Whether to undo this change. Skips it if the undone revisions are known to have changed the key
 * earlier. With `onlyDeletes`, selects the explicit deletes instead.
 */
function isToUndo({ before, isExpired, item, revision }: ChangedItem, undo: Undo): boolean {
  if (revision > undo.to) return false;
  return undo.onlyDeletes ? item === undefined && !isExpired : (before?.revision ?? 0) < undo.from;
}

function mayBeSame({ before, key }: ChangedItem, store: StoreReader): boolean {
  const now = store.itemToReplace(key);
  return now !== undefined && before !== undefined && valueLength(now) === valueLength(before);
}

function eventOf({ context }: HttpExchange, change: ChangedItem, undo: Undo): string {
  const { before, key } = change;
  const { store } = context.replica;
  const now = store.itemToReplace(key);
  const latest = store.index?.get(key)?.revision ?? 0;
  const hasChanged = latest > undo.to || (undo.onlyDeletes && now !== undefined);
  const event = isSame(before, now) ? 'same' : hasChanged ? 'conflict' : 'revert';
  const earlier =
    event === 'revert' && before ? `,"before":${jsonItem(key, before, context.ttlOf)}` : '';
  const json = `{"event":"${event}",${jsonKeyField(key)},"current":${now?.revision ?? 0}${earlier}}`;
  return eventText('events', event, json);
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

/** Writes `text`, and resolves in a later event loop turn, once the response drains or closes. */
function send({ context, response }: HttpExchange, text: string): Promise<void> {
  return new Promise((resolve) => {
    const next = (): void => {
      response.off('drain', next).off('close', next);
      context.unsent.release(response);
      context.capacity.turns.later(resolve);
    };
    if (response.write(text)) return next();
    response.on('drain', next).on('close', next);
    context.unsent.hold(response, text.length);
  });
}

function settled<Result>(
  start: (done: (error: Error | undefined, result: Result) => void) => void,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    start((error, result) => (error === undefined ? resolve(result) : reject(error)));
  });
}
