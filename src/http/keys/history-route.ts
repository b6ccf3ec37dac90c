/**
 * `GET /v1/history/{key}`: the revisions of a key that are still kept, newest first, page by page.
 */
import { loadLeases } from '../../api/item-leases.ts';
import type { HistoryEntry } from '../../host/api.ts';
import type { Key } from '../../kv/key.ts';
import type { Granted } from '../../replica/outcomes.ts';
import type { KeyHistoryPage, StoreReader } from '../../storage/state/state.ts';
import type { HttpExchange } from '../exchange.ts';
import { compacted } from '../response/outcome.ts';
import { notDone } from '../response/outcome.ts';
import { Problem } from '../problem.ts';
import { expectNoBody } from '../request/body.ts';
import {
  consistencyHeaders,
  type ConsistencyOptions,
  optionsAt,
  parseReadOptions,
  readWith,
} from '../request/consistency.ts';
import { digestOf, formatCursor, parseCursor, restoredSinceCursor } from '../request/cursor.ts';
import type { TtlOf } from '../leases/time-left.ts';
import { parseWhole } from '../request/numbers-and-durations.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { CURSOR, LIMIT, parseQuery, READ_PARAMETERS } from '../request/query.ts';
import { type Credits, mayKnowAuthor, readCredits } from './authors.ts';
import { KEY_IN_PATH, parseKey } from './key-in-path.ts';
import { historyPageSchema } from './schemas.ts';
import { respondInPieces, readPageWhenRoom } from '../response/backpressure.ts';
import { itemTexts } from './item-json.ts';
import { type Texts, withCommas } from '../response/json-pieces.ts';
import {
  CONSISTENCY_HEADERS,
  KEY_PROBLEMS,
  READ_PROBLEMS,
  READ_HEADERS,
  type RouteSpec,
} from '../route-spec.ts';

export const HISTORY = {
  id: 'keyHistory',
  tag: 'Keys',
  summary: 'Get the history of a key',
  description:
    'The revisions of the key that are still kept, newest first. All pages show the same ' +
    'revision of the store.',
  access: 'readKey',
  pathParameter: KEY_IN_PATH,
  query: { limit: LIMIT, cursor: CURSOR, ...READ_PARAMETERS },
  headers: READ_HEADERS,
  responses: {
    200: {
      description: 'One page.',
      headers: ['Synod-Consistency'],
      optionalHeaders: ['Synod-Staleness'],
      content: { 'application/json': { type: 'json', schema: historyPageSchema } },
    },
  },
  problems: [
    ...READ_PROBLEMS,
    ...KEY_PROBLEMS,
    'invalid_cursor',
    'compacted',
    'key_not_found',
    'internal',
  ],
  problemHeaders: { 404: CONSISTENCY_HEADERS },
  example: { rest: 'greeting', query: '?limit=10' },
} as const satisfies RouteSpec;

interface HistoryRequest {
  readonly key: Key;
  readonly limit: number;
  /** The pagination cursor: the revision being read, and where the previous page ended. */
  readonly page: { readonly revision: number; readonly below: number } | undefined;
  readonly digest: string;
  readonly options: ConsistencyOptions;
}

export function serveHistory(exchange: HttpExchange): void {
  const history = parseHistory(exchange);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  const { options, page } = history;
  readWith(exchange, optionsAt(options, page?.revision), (grant) => {
    const { oldestRevision } = grant.store;
    if (page !== undefined && page.revision > grant.revision) {
      exchange.refuse(restoredSinceCursor());
    } else if (page !== undefined && page.revision < oldestRevision) {
      exchange.refuse(compacted(oldestRevision));
    } else {
      respondWithPage(exchange, history, grant);
    }
  });
}

function parseHistory(exchange: HttpExchange): HistoryRequest {
  const { context } = exchange;
  const { limits, replica } = context;
  const key = parseKey(exchange);
  const query = parseQuery(exchange, HISTORY.query);
  const options = parseReadOptions(exchange, query);
  const limit = query.whole('limit') ?? limits.listItemsByDefault;
  const { clusterId } = replica.status();
  const digest = digestOf([clusterId, 'history', key, limit]);
  const cursor = parseCursor(query.text('cursor'), digest, clusterId);
  if (cursor === undefined) return { key, limit, page: undefined, digest, options };
  const below = parseWhole(cursor.next);
  if (below === undefined)
    throw new Problem('invalid_cursor', '`cursor` does not belong to the history of a key');
  return { key, limit, page: { revision: cursor.revision, below }, digest, options };
}

function respondWithPage(exchange: HttpExchange, history: HistoryRequest, grant: Granted): void {
  const { digest, key, limit, page } = history;
  const { caller, context } = exchange;
  const { store } = grant;
  const revision = page?.revision ?? grant.revision;
  const below = page?.below ?? Number.POSITIVE_INFINITY;
  const maxBytes = context.limits.listBytes;
  const respond = (error: Error | undefined, found: KeyHistoryPage, credits: Credits): void => {
    if (error !== undefined) {
      context.logger?.error({ err: error }, 'the history of a key could not be read');
      exchange.refuse(new Problem('internal', 'the store could not be read'));
      return;
    }
    const { entries, more } = found;
    const last = entries.at(-1);
    if (last === undefined && page === undefined) {
      const headers = consistencyHeaders(grant);
      const detail = 'the key does not exist, and no earlier revision of it is kept';
      exchange.refuse(new Problem('key_not_found', detail, { headers }), revision);
      return;
    }
    const items = entries.filter((entry) => entry.revision <= revision);
    const next =
      more && last !== undefined
        ? `"${formatCursor({ revision, next: `${last.revision}` }, digest)}"`
        : 'null';
    const json = withCommas(items, (entry) => jsonEntry(key, entry, context.ttlOf));
    const column = (name: string, cell: (at: number) => unknown): Texts => [
      `,"${name}":[`,
      withCommas(items, (entry) => JSON.stringify(cell(entry.revision) ?? null)),
      ']',
    ];
    const body = [
      `{"revision":${revision},"items":[`,
      json,
      `],"times":${JSON.stringify(timesOf(items, store))}`,
      column('authors', (at) => credits.get(at)?.author),
      column('notes', (at) => credits.get(at)?.note),
      `,"next":${next}}`,
    ];
    respondInPieces(exchange, revision, body, consistencyHeaders(grant));
  };
  readPageWhenRoom(exchange, history.options.deadlineMs, (ended) => {
    const isReplaced = (): boolean => store !== context.replica.store;
    const refuse = (): void => ended(() => exchange.refuse(notDone('notReady')));
    if (isReplaced()) return refuse();
    store.keyHistory({ key, below, limit, maxBytes }, (error, found) => {
      if (isReplaced()) return refuse();
      const mayKnow = mayKnowAuthor(caller, key);
      const revisions = new Map(found.entries.map((entry) => [entry.revision, mayKnow]));
      readCredits(caller, store, revisions, (unread, credits) =>
        loadLeases(store, found.entries, (failure) =>
          ended(() => respond(error ?? unread ?? failure, found, credits)),
        ),
      );
    });
  });
}

function timesOf(entries: readonly HistoryEntry[], { timeline }: StoreReader): (string | null)[] {
  const times = entries.map(({ revision }) => timeline.wallMsOf(revision));
  return times.map((wallMs) => (wallMs === undefined ? null : new Date(wallMs).toISOString()));
}

function jsonEntry(key: Key, { item, revision }: HistoryEntry, ttl: TtlOf): Texts {
  if (item === undefined) return `{"revision":${revision},"deleted":true}`;
  return itemTexts(key, item, ttl);
}
