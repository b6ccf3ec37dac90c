/**
 * `GET /v1/watch`: the changes of a key, a prefix or a range, as server-sent events or as
 * lines of JSON. A client can continue at any replica after the last `id` that it received.
 */
import type { FastifyInstance } from 'fastify';
import type { StoreReader } from '../../storage/state/state.ts';
import { rangeOfWatched, type Watched } from '../../host/watches/watch-index.ts';
import { isInRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { Granted } from '../../replica/outcomes.ts';
import { mayReadSome, withRight } from '../access/further-rights.ts';
import { needsSamePart, readableHeader } from '../access/readable-part.ts';
import type { HttpExchange } from '../exchange.ts';
import { compacted, futureRevision, notDone } from '../response/outcome.ts';
import { Problem, tooLarge } from '../problem.ts';
import { expectNoBody } from '../request/body.ts';
import {
  consistencyHeaders,
  type ConsistencyOptions,
  optionsAt,
  parseReadOptions,
  readWith,
} from '../request/consistency.ts';
import { parseWhole } from '../request/numbers-and-durations.ts';
import {
  prefersLeader,
  prefersProgress,
  redirectsToLeader,
  refusesToWait,
} from '../request/prefer-header.ts';
import {
  invalid,
  MAX_WHOLE,
  parseQuery,
  PREV,
  type Query,
  READ_PARAMETERS,
} from '../request/query.ts';
import { wrongHeader } from '../request/quoting.ts';
import { hasEnds, parseBounds, RANGE_PARAMETERS, rangeWithin } from '../request/range.ts';
import { parseKey64 } from '../request/key-encoding.ts';
import { isTemporary, readWhenReady, waitFor } from '../request/waiting.ts';
import { watchEventSchema } from './schemas.ts';
import { formatOf } from '../response/event-stream.ts';
import type { StreamFormat } from '../response/event-format.ts';
import { NDJSON, READ_PROBLEMS, READ_HEADERS, type RouteSpec, UTF8_TYPES } from '../route-spec.ts';
import { streamWatch, streamWatchOnceReady } from './watch-stream.ts';
import { route } from '../router.ts';

export async function watchRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/watch', { ...route(WATCH, serveWatch), exposeHeadRoute: false });
}

const WATCH = {
  id: 'watch',
  tag: 'Watches',
  summary: 'Watch a key, a prefix or a range',
  description:
    'Sends every event exactly once and in order, as server-sent events or as lines of JSON. ' +
    'To continue at any replica, send the last `id` that you received; only the last event ' +
    'of a revision has one. The stream ends if the replica stays unready. A new watch waits ' +
    'for such a replica for a while, unless you set `timeout`, `Min-Revision`, `Max-Staleness` or `Prefer: require-leader`.',
  access: 'readKeys',
  // Browsers never retry a watch after a 503, so skip load shedding. Watches have their own limit.
  isServedUnderOverload: true,
  query: {
    ...RANGE_PARAMETERS,
    key: { type: 'bytes', description: 'A single key, instead of a prefix or a range.' },
    key64: { type: 'text', description: 'A single key that is not UTF-8, in base64url.' },
    since: {
      type: 'whole',
      min: 0,
      max: MAX_WHOLE,
      description: 'Starts after this revision; by default, after the current one.',
    },
    prev: { ...PREV, description: 'Adds `prev` to each event: what the key had before, or null.' },
    ...READ_PARAMETERS,
  },
  headers: ['Accept', ...READ_HEADERS, 'Last-Event-ID'],
  responses: {
    200: {
      description: 'The stream of events.',
      headers: ['Synod-Consistency'],
      optionalHeaders: ['Synod-Readable', 'Synod-Staleness'],
      content: {
        'text/event-stream': { type: 'lines', schema: watchEventSchema },
        [NDJSON]: { type: 'lines', schema: watchEventSchema },
      },
    },
  },
  problems: [...READ_PROBLEMS, 'key_too_long', 'invalid_key', 'future_revision', 'compacted'],
  example: { query: '?prefix=user/&since=0', endless: true },
} as const satisfies RouteSpec;

/** An event stream body that tells a browser to reconnect after one second. */
const ASK_AGAIN = 'retry: 1000\n: this replica is not ready yet\n\n';

type WatchQuery = Query<keyof typeof WATCH.query>;

interface WatchRequest {
  readonly watched: Watched;
  /** The revision after which the watch starts; `undefined` means the current one. */
  readonly since: number | undefined;
  readonly prev: boolean;
  readonly format: StreamFormat;
  readonly options: ConsistencyOptions;
  /**
   * Whether the watch waits until the replica is ready. A client that sets a deadline or a minimum
   * revision, or requires a leader, gets an error instead.
   */
  readonly waitsUntilReady: boolean;
}

function serveWatch(exchange: HttpExchange): void {
  const watch = parseWatch(exchange);
  expectNoBody(exchange);
  const right = mayReadSome(rangeOfWatched(watch.watched));
  withRight(exchange, right, () => openWatch(exchange, watch));
}

function openWatch(exchange: HttpExchange, watch: WatchRequest): void {
  const { context } = exchange;
  if (redirectsToLeader(exchange) || (prefersLeader(exchange) && refusesToWait(exchange))) return;
  const { waitsUntilReady, options, since, watched } = watch;
  exchange.caller.needsReadable(rangeOfWatched(watched));
  const readOptions = optionsAt(options, since);
  if (!waitsUntilReady)
    return readWith(exchange, readOptions, (grant) => beginWatch(exchange, watch, grant));
  context.replica.read(readOptions, (grant) => {
    if (grant.type === 'granted') beginWatch(exchange, watch, grant);
    else if (!isTemporary(grant.reason)) exchange.refuse(notDone(grant.reason));
    else if (since === undefined) waitUntilReady(exchange, watch);
    else beginOnceReady(exchange, watch, since);
  });
}

function beginWatch(exchange: HttpExchange, watch: WatchRequest, grant: Granted): void {
  const oldestRevision = lowestSince(grant.store);
  const { format, prev, since = grant.revision, watched } = watch;
  if (since > grant.revision) return exchange.refuse(futureRevision(grant.revision));
  if (since < oldestRevision) return exchange.refuse(compacted(oldestRevision));
  if (refusesAnotherWatch(exchange)) return;
  const headers = [...consistencyHeaders(grant), ...announcePart(exchange, watched)];
  streamWatch(exchange, { watched, after: since, withBefore: prev }, { format, headers });
}

/** A client that asks for progress keeps a copy, which wider rights would leave incomplete. */
function announcePart(exchange: HttpExchange, watched: Watched): readonly string[] {
  const range = rangeOfWatched(watched);
  if (prefersProgress(exchange)) needsSamePart(exchange, range);
  return readableHeader(exchange, range);
}

/** The lowest valid `since` for a watch. Changes at the compaction revision are still available. */
function lowestSince({ compactedRevision, oldestRevision }: StoreReader): number {
  return oldestRevision > compactedRevision ? oldestRevision : Math.max(0, compactedRevision - 1);
}

function beginOnceReady(exchange: HttpExchange, watch: WatchRequest, after: number): void {
  if (refusesAnotherWatch(exchange)) return;
  const { format, options, prev, watched } = watch;
  const headers = [
    ...consistencyHeaders(unreadConsistency(options)),
    ...announcePart(exchange, watched),
  ];
  const linearizable = { consistency: 'linearizable', deadlineMs: options.deadlineMs } as const;
  // Fall back to a linearizable read: if the watch's start revision is from another cluster, a
  // local read would wait for it forever.
  const reads = [optionsAt(options, after), linearizable] as const;
  streamWatchOnceReady(exchange, { watched, after, withBefore: prev }, reads, { format, headers });
}

function refusesAnotherWatch(exchange: HttpExchange): boolean {
  const { limits, onLimit, watches } = exchange.context;
  if (watches.size < limits.watches) return false;
  onLimit('watches', 'client');
  const detail =
    `this replica already has ${limits.watches} watches open, its limit (\`watches\`): use ` +
    'another replica';
  exchange.refuse(new Problem('overloaded', detail));
  return true;
}

/**
 * Delays a watch until the replica knows the current revision, which the response headers need. On
 * timeout, a browser gets a stream that closes immediately, so that it reconnects. Waiting longer
 * could make a proxy respond with a 504.
 */
function waitUntilReady(exchange: HttpExchange, watch: WatchRequest): void {
  const { context } = exchange;
  const { format, options } = watch;
  waitFor<Granted | 'never'>(exchange, {
    waitMs: context.limits.watchHoldMs,
    outlastsOutage: true,
    begin: (found) => readWhenReady(context.replica, [options], (grant) => found(grant ?? 'never')),
    done: (grant) => {
      if (grant === 'never') exchange.refuse(notDone('removed'));
      else if (grant !== undefined) beginWatch(exchange, watch, grant);
      else if (format === 'lines') exchange.refuse(notDone('notReady'));
      else {
        const headers = [
          'Content-Type',
          UTF8_TYPES.events,
          ...consistencyHeaders(unreadConsistency(options)),
        ];
        exchange.respond(200, context.replica.revision, headers, ASK_AGAIN);
      }
    },
  });
}

/** The consistency to report when a watch sends its headers before its first read completes. */
function unreadConsistency({
  consistency,
}: ConsistencyOptions): Pick<Granted, 'consistency' | 'stalenessMs'> {
  const isLocal = consistency === 'local';
  return {
    consistency: isLocal ? consistency : 'linearizable',
    stalenessMs: Number.POSITIVE_INFINITY,
  };
}

function parseWatch(exchange: HttpExchange): WatchRequest {
  const { headers, context } = exchange;
  const { limits } = context;
  const query = parseQuery(exchange, WATCH.query);
  const watched = parseWatched(query, limits.keyBytes);
  const prev = query.flag('prev');
  const options = parseReadOptions(exchange, query);
  const asked = query.whole('since');
  const seen = headers.lastEventId === undefined ? undefined : parseWhole(headers.lastEventId);
  if (headers.lastEventId !== undefined && seen === undefined) {
    throw new Problem(
      'invalid_header',
      wrongHeader('Last-Event-ID', 'a revision such as 17', headers.lastEventId),
    );
  }
  const { maxStaleness, minRevision } = headers;
  const waitsUntilReady =
    !query.has('timeout') &&
    maxStaleness === undefined &&
    minRevision === undefined &&
    !prefersLeader(exchange);
  return {
    watched,
    since: seen ?? asked,
    prev,
    format: formatOf(exchange),
    options,
    waitsUntilReady,
  };
}

function parseWatched(query: WatchQuery, keyBytes: number): Watched {
  const key = parseWatchedKey(query, keyBytes);
  const bounds = parseBounds(query, keyBytes);
  const bound = (['prefix', 'start', 'end'] as const).find((name) => bounds[name] !== undefined);
  if (key !== undefined && bound !== undefined) {
    throw invalid(bound, 'cannot be combined with `key`: watch one or the other');
  }
  if (key === '') throw invalid('key', 'must not be empty');
  if (key !== undefined) return { type: 'key', key };
  if (hasEnds(bounds)) {
    const range = rangeWithin(bounds);
    if (isInRange(range.start, range)) return { type: 'range', ...range };
    throw invalid(bounds.end === undefined ? 'start' : 'end', 'leaves no key to watch');
  }
  const { prefix } = bounds;
  if (prefix !== undefined) return { type: 'prefix', prefix };
  throw invalid(
    'prefix',
    'or `key`, `start` or `end` is required: what to watch (an empty `prefix` watches every key)',
  );
}

function parseWatchedKey(query: WatchQuery, keyBytes: number): Key | undefined {
  const text = query.text('key64');
  if (text === undefined) return query.bound('key', keyBytes);
  if (query.has('key'))
    throw invalid('key64', 'cannot be combined with `key`: use one or the other');
  const key = parseKey64(text);
  if (key === undefined)
    throw invalid('key64', 'must be the bytes of a key in base64url, without padding');
  if (key.length > keyBytes) throw tooLarge('key_too_long', 'keyBytes', keyBytes, key.length);
  return key;
}
