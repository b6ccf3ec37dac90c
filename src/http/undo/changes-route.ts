/** `GET /v1/changes`: the revisions that changed a range of keys, newest first, page by page. */
import { Deadline } from '../../api/admission/deadline.ts';
import type { StoreReader } from '../../storage/state/state.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import { mayReadSome, withRight } from '../access/further-rights.ts';
import type { HttpExchange } from '../exchange.ts';
import type { Credits } from '../keys/authors.ts';
import { Problem } from '../problem.ts';
import { expectNoBody } from '../request/body.ts';
import { readLatest } from '../request/consistency.ts';
import {
  type Cursor,
  digestOf,
  formatCursor,
  parseCursor,
  restoredSinceCursor,
} from '../request/cursor.ts';
import { jsonKey } from '../request/key-encoding.ts';
import { parseWhole } from '../request/numbers-and-durations.ts';
import { CURSOR, LIMIT, MAX_WHOLE, parseQuery } from '../request/query.ts';
import { parseBounds, RANGE_PARAMETERS, rangeWithin } from '../request/range.ts';
import { respondInPieces, whenRoom } from '../response/backpressure.ts';
import { withCommas } from '../response/json-pieces.ts';
import { futureRevision } from '../response/outcome.ts';
import {
  COMMON_PROBLEMS,
  jsonResponse,
  NO_BODY_PROBLEMS,
  NOT_DONE,
  type RouteSpec,
} from '../route-spec.ts';
import { creditsOf, failRead, timeOf } from './change-pages.ts';
import { revisionsDownFrom, type Summary } from './revision-search.ts';
import { changesPageSchema } from './schemas.ts';

export const CHANGES = {
  id: 'listChanges',
  tag: 'Keys',
  summary: 'Get the history of a prefix or range',
  description:
    'The revisions that changed these keys and are still kept, newest first. A page may be short ' +
    'or empty: continue until `next` is null.',
  access: 'readKeys',
  query: {
    ...RANGE_PARAMETERS,
    since: {
      type: 'whole',
      min: 0,
      max: MAX_WHOLE,
      description:
        'Only the revisions after this one. If `oldestRevision` is higher, some may be missing.',
    },
    limit: LIMIT,
    cursor: CURSOR,
  },
  headers: [],
  responses: {
    200: jsonResponse(changesPageSchema, 'One page.'),
  },
  problems: [
    ...COMMON_PROBLEMS,
    ...NO_BODY_PROBLEMS,
    ...NOT_DONE,
    'key_too_long',
    'invalid_cursor',
    'future_revision',
    'internal',
  ],
  example: { query: '?prefix=greet&limit=10' },
} as const satisfies RouteSpec;

interface ChangesRequest {
  readonly range: KeyRange;
  readonly since: number;
  readonly limit: number;
  readonly digest: string;
  /** Its `next` is the highest revision that the page may have. */
  readonly cursor: Cursor | undefined;
}

/** After this time, a page ends with what was found so far. */
const SEARCH_MS = 250;

export function serveChanges(exchange: HttpExchange): void {
  const { limits, replica } = exchange.context;
  const query = parseQuery(exchange, CHANGES.query);
  const range = rangeWithin(parseBounds(query, limits.keyBytes));
  const limit = query.whole('limit') ?? limits.listItemsByDefault;
  const since = query.whole('since') ?? 0;
  const { clusterId } = replica.status();
  const digest = digestOf([clusterId, 'changes', range.start, range.end, since, limit]);
  const cursor = parseCursor(query.text('cursor'), digest, clusterId);
  expectNoBody(exchange);
  const begin = (store: StoreReader): void =>
    void sendPage(exchange, store, { range, since, limit, digest, cursor }).catch(
      (error: unknown) => failRead(exchange, error),
    );
  const room = { bytes: limits.listBytes, deadlineMs: limits.requestMs };
  withRight(exchange, mayReadSome(range), () =>
    whenRoom(exchange, room, () => readLatest(exchange, begin)),
  );
}

async function sendPage(
  exchange: HttpExchange,
  store: StoreReader,
  request: ChangesRequest,
): Promise<void> {
  const { cursor, digest, since } = request;
  const { revision } = cursor ?? store;
  if (revision > store.revision) throw restoredSinceCursor();
  if (since > revision) throw futureRevision(revision);
  const newest = cursor === undefined ? revision : parseWhole(cursor.next);
  if (newest === undefined || newest > revision)
    throw new Problem('invalid_cursor', '`cursor` does not belong to the history of a range');
  const { items, rest } = await readPage(exchange, store, request, newest);
  const revisions = new Map(items.map((summary) => [summary.revision, summary.mayKnow]));
  const credits = await creditsOf(exchange, store, revisions);
  const { oldestRevision } = store;
  const head = { revision, oldestRevision, oldestTime: timeOf(oldestRevision + 1, store) };
  const next =
    rest > Math.max(since, oldestRevision)
      ? formatCursor({ revision, next: `${rest}` }, digest)
      : null;
  respondInPieces(exchange, revision, [
    `${JSON.stringify(head).slice(0, -1)},"items":[`,
    withCommas(items, (summary) => jsonSummary(summary, store, credits)),
    `],"next":${JSON.stringify(next)}}`,
  ]);
}

async function readPage(
  exchange: HttpExchange,
  store: StoreReader,
  { limit, range, since }: ChangesRequest,
  newest: number,
): Promise<{ readonly items: readonly Summary[]; readonly rest: number }> {
  const { clock, limits } = exchange.context;
  const deadline = new Deadline(clock, SEARCH_MS);
  const items: Summary[] = [];
  let bytes = 0;
  const window = { range, after: since, upTo: newest };
  for await (const { rest, summaries } of revisionsDownFrom(exchange, store, window)) {
    for (const summary of summaries) {
      if (items.length === limit || bytes >= limits.listBytes)
        return { items, rest: summary.revision };
      items.push(summary);
      for (const key of summary.keys) bytes += key.length;
    }
    if (deadline.isPast) return { items, rest };
  }
  return { items, rest: 0 };
}

function jsonSummary(summary: Summary, store: StoreReader, credits: Credits): string {
  const { keys, mayKnow: _, revision, ...counts } = summary;
  const time = timeOf(revision, store);
  const fields = JSON.stringify({ revision, time, ...credits.get(revision), ...counts });
  return `${fields.slice(0, -1)},"keys":[${keys.map(jsonKey).join(',')}]}`;
}
