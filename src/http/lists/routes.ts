/** Ranges of keys: lists, counts and deletions. All pages of a list show the same revision. */
import type { FastifyInstance } from 'fastify';
import { Deadline } from '../../api/admission/deadline.ts';
import type { ListOptions } from '../../kv/list-selection.ts';
import { mayReadSome, withRight } from '../access/further-rights.ts';
import { readableHeader } from '../access/readable-part.ts';
import type { HttpExchange } from '../exchange.ts';
import { futureRevision } from '../response/outcome.ts';
import { expectNoBody } from '../request/body.ts';
import {
  consistencyHeaders,
  optionsAt,
  parseReadOptions,
  readWith,
} from '../request/consistency.ts';
import { digestOf, parseCursor, restoredSinceCursor } from '../request/cursor.ts';
import { FILTER_NAMES, parseOrderAndFilter, LIST_OPTION_PARAMETERS } from './list-options.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import {
  CURSOR,
  invalid,
  LIMIT,
  parseQuery,
  type Query,
  READ_PARAMETERS,
  REVISION,
} from '../request/query.ts';
import { parseBounds, RANGE_PARAMETERS, rangeWithin } from '../request/range.ts';
import { listResponseSchema, listLineSchema } from './schemas.ts';
import { respondWithList, type ListRequest } from './list-page.ts';
import { PREVIEW_BYTES } from './preview.ts';
import { streamList } from './list-stream.ts';
import { NDJSON, READ_PROBLEMS, type RouteSpec, READ_HEADERS } from '../route-spec.ts';
import { DELETE_RANGE, serveDeleteRange } from './delete-range-route.ts';
import { route } from '../router.ts';

export async function listRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/kv', route(LIST, serveList));
  app.delete('/v1/kv', route(DELETE_RANGE, serveDeleteRange));
}

const LIST = {
  id: 'listKeys',
  tag: 'Lists',
  summary: 'List keys',
  description:
    'Keys are sorted by their bytes. In any other `order`, each page reads the whole range. ' +
    'All pages show the same revision of the store. With ' +
    '`Accept: application/x-ndjson`, one response has everything, one item a line. If that ' +
    'fails, the connection is cut off: a response that ends normally is complete. With ' +
    '`key64` instead of these parameters, the request reads a single key.',
  access: 'readKeys',
  isTraffic: true,
  query: {
    ...RANGE_PARAMETERS,
    limit: LIMIT,
    cursor: CURSOR,
    delimiter: {
      type: 'bytes',
      description:
        'Groups the keys that have this after the prefix: each group is one entry of `prefixes`.',
    },
    keys: { type: 'flag', description: 'Returns only the keys, without their values.' },
    preview: {
      type: 'flag',
      description: `Cuts each value to at most ${PREVIEW_BYTES} bytes, and adds its \`size\` and \`time\`.`,
    },
    count: { type: 'flag', description: 'Returns only the number of keys.' },
    withCount: {
      type: 'flag',
      description:
        'Adds `count` to the page: the number of keys in the range, ignoring limit and filters.',
    },
    ...LIST_OPTION_PARAMETERS,
    revision: REVISION,
    ...READ_PARAMETERS,
  },
  headers: ['Accept', ...READ_HEADERS],
  responses: {
    200: {
      description: 'One page, the number of keys (with `count`), or everything, one item a line.',
      headers: ['Synod-Consistency'],
      optionalHeaders: ['Synod-Readable', 'Synod-Staleness'],
      content: {
        'application/json': { type: 'json', schema: listResponseSchema },
        [NDJSON]: { type: 'lines', schema: listLineSchema },
      },
    },
  },
  problems: [
    ...READ_PROBLEMS,
    'key_too_long',
    'invalid_key',
    'invalid_cursor',
    'future_revision',
    'compacted',
    'internal',
  ],
  example: { query: '?prefix=user/&limit=100' },
} as const satisfies RouteSpec;

function serveList(exchange: HttpExchange): void {
  const list = parseList(exchange);
  expectNoBody(exchange);
  withRight(exchange, mayReadSome(list), () => readList(exchange, list));
}

function readList(exchange: HttpExchange, list: ListRequest): void {
  if (redirectsToLeader(exchange)) return;
  const deadline = new Deadline(exchange.context.clock, list.options.deadlineMs);
  const asked = list.cursor?.revision ?? list.revision;
  readWith(exchange, optionsAt(list.options, asked), (grant) => {
    const revision = asked ?? grant.revision;
    if (revision > grant.revision) {
      exchange.refuse(
        list.cursor === undefined ? futureRevision(grant.revision) : restoredSinceCursor(),
      );
      return;
    }
    const headers = [...consistencyHeaders(grant), ...readableHeader(exchange, list)];
    if (list.isStream) stream(exchange, list, revision, headers);
    else respondWithList({ exchange, list, revision, deadline }, headers);
  });
}

function stream(
  exchange: HttpExchange,
  { end, shape, start, streamLimit: limit, listOptions }: ListRequest,
  revision: number,
  headers: readonly string[],
): void {
  const keysOnly = shape === 'keys';
  streamList(exchange, {
    start,
    end,
    revision,
    limit,
    keysOnly,
    filter: listOptions.filter,
    headers,
  });
}

type ListQuery = Query<keyof typeof LIST.query>;

export function parseList(exchange: HttpExchange): ListRequest {
  const { headers, context } = exchange;
  const { limits } = context;
  const isStream = headers.accept?.includes(NDJSON) === true && !headers.accept.includes('*/*');
  const query = parseQuery(exchange, LIST.query);
  const options = parseReadOptions(exchange, query);
  const shape = parseShape(query);
  const whole = (['cursor', 'delimiter', 'count', 'withCount', 'preview'] as const).find(
    (name) => isStream && query.has(name),
  );
  if (whole !== undefined)
    throw invalid(
      whole,
      'cannot be combined with application/x-ndjson, which returns everything in one response',
    );
  const limit = query.whole('limit');
  const revision = query.whole('revision');
  const scope = parseScope(query, limits.keyBytes);
  const listOptions = parseListOptions(query, isStream);
  const most = limit ?? limits.listItemsByDefault;
  const clusterId = context.replica.status().clusterId;
  const { prefix, start, end, delimiter } = scope;
  const asked = [prefix, start, end, delimiter, most, shape, revision, ...digestParts(listOptions)];
  const digest = digestOf([clusterId, ...asked]);
  const cursor = parseCursor(query.text('cursor'), digest, clusterId);
  const stream = { isStream, streamLimit: limit };
  return {
    ...scope,
    limit: most,
    shape,
    listOptions,
    ...stream,
    revision,
    cursor,
    digest,
    options,
  };
}

function parseShape(query: ListQuery): ListRequest['shape'] {
  const keys = query.flag('keys');
  const count = query.flag('count');
  if (query.flag('preview')) {
    if (!keys && !count) return 'previews';
    throw invalid('preview', 'cannot be combined with `keys` or `count`, which return no values');
  }
  if (!count) return keys ? 'keys' : 'items';
  for (const name of [
    'keys',
    'limit',
    'cursor',
    'delimiter',
    'withCount',
    'order',
    'descending',
    ...FILTER_NAMES,
  ] as const) {
    if (query.has(name))
      throw invalid(name, 'cannot be combined with `count`, which counts every key');
  }
  return 'count';
}

type Scope = Pick<ListRequest, 'prefix' | 'start' | 'end' | 'delimiter'>;

function parseScope(query: ListQuery, keyBytes: number): Scope {
  const bounds = parseBounds(query, keyBytes);
  const delimiter = query.bound('delimiter', keyBytes);
  if (delimiter === '') throw invalid('delimiter', 'must not be empty');
  return { prefix: bounds.prefix ?? '', ...rangeWithin(bounds), delimiter };
}

function parseListOptions(query: ListQuery, isStream: boolean): ListOptions {
  const listOptions = parseOrderAndFilter(query);
  if (listOptions.order !== undefined && (isStream || query.has('delimiter'))) {
    const other = isStream ? NDJSON : '`delimiter`';
    const name = listOptions.order.descending ? 'descending' : 'order';
    throw invalid(name, `cannot be combined with ${other}, which needs ascending keys`);
  }
  return { ...listOptions, count: query.flag('withCount') };
}

/** The sort order and filter as input to the cursor's hash. Empty if the list has neither. */
function digestParts({ filter, order }: ListOptions): readonly string[] {
  return filter === undefined && order === undefined ? [] : [JSON.stringify([order, filter])];
}
