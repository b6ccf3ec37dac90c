/** `GET` and `HEAD /v1/kv/{key}`: returns the raw value, or with `?meta` the item as JSON. */
import { Deadline } from '../../api/admission/deadline.ts';
import { loadLeases } from '../../api/item-leases.ts';
import { SMALL_BYTES } from '../../api/admission/memory-budget.ts';
import { isMet } from '../../kv/apply.ts';
import type { Item } from '../../kv/item.ts';
import { keyAfter } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { Condition } from '../../kv/operation.ts';
import type { Granted } from '../../replica/outcomes.ts';
import type { HttpExchange } from '../exchange.ts';
import {
  conditionFailed,
  entityTag,
  futureRevision,
  keyNotFound,
  notDone,
} from '../response/outcome.ts';
import { expectNoBody, skipBody } from '../request/body.ts';
import { parseCondition } from '../request/conditions.ts';
import {
  consistencyHeaders,
  type ConsistencyOptions,
  optionsAt,
  parseReadOptions,
  readWith,
} from '../request/consistency.ts';
import { formatDuration } from '../request/numbers-and-durations.ts';
import { parseWaitMs, redirectsToLeader, refusesToWait } from '../request/prefer-header.ts';
import { parseQuery, READ_PARAMETERS, REVISION } from '../request/query.ts';
import { KEY_IN_PATH, parseKey } from './key-in-path.ts';
import { waitForChange } from '../request/waiting.ts';
import { itemSchema } from './schemas.ts';
import { itemTexts } from './item-json.ts';
import { respondInPieces, whenRoom } from '../response/backpressure.ts';
import {
  CONSISTENCY_HEADERS,
  CONDITION_PROBLEMS,
  KEY_PROBLEMS,
  READ_PROBLEMS,
  READ_HEADERS,
  type RouteSpec,
} from '../route-spec.ts';
import { readRange } from '../lists/range-reads.ts';

const ITEM_HEADERS = [
  'ETag',
  'Synod-Create-Revision',
  'Synod-Version',
  'Synod-Consistency',
  'X-Content-Type-Options',
  'Content-Security-Policy',
] as const;

const VALUE_POLICY = "sandbox; frame-ancestors 'none'";

export const GET = {
  id: 'getKey',
  tag: 'Keys',
  summary: 'Get a value',
  description:
    'Returns the value with its content type or, with `meta`, everything about the key as JSON. ' +
    '`If-None-Match` checks whether the key has changed, and `Prefer: wait=30` waits for a change.',
  access: 'readKey',
  pathParameter: KEY_IN_PATH,
  isTraffic: true,
  query: {
    meta: { type: 'flag', description: 'Returns everything about the key, as JSON.' },
    revision: REVISION,
    ...READ_PARAMETERS,
  },
  headers: ['If-Match', 'If-None-Match', ...READ_HEADERS],
  responses: {
    200: {
      description: 'The value; with `meta`, JSON.',
      headers: ITEM_HEADERS,
      optionalHeaders: ['Synod-Lease', 'Synod-Staleness', 'Synod-Ttl'],
      content: {
        'application/json': { type: 'json', schema: itemSchema },
        '*/*': {
          type: 'bytes',
          description: 'The value, with the content type that it was put with.',
        },
      },
    },
    304: {
      description: 'The key has not changed.',
      headers: ITEM_HEADERS,
      optionalHeaders: ['Synod-Lease', 'Synod-Staleness', 'Synod-Ttl'],
    },
  },
  problems: [
    ...READ_PROBLEMS,
    ...KEY_PROBLEMS,
    ...CONDITION_PROBLEMS,
    'key_not_found',
    'future_revision',
    'compacted',
    'internal',
  ],
  problemHeaders: { 404: CONSISTENCY_HEADERS, 412: ['ETag', ...CONSISTENCY_HEADERS] },
  example: { rest: 'greeting', query: '?meta' },
} as const satisfies RouteSpec;

/** Values up to this size are sent in the same write as the headers, which is faster. */
const JOINED_VALUE_BYTES = 16_384;

interface GetRequest {
  readonly key: Key;
  readonly meta: boolean;
  /** The older revision to read; `undefined` reads the current one. */
  readonly revision: number | undefined;
  readonly condition: Condition | undefined;
  /** How long to wait for a change if the key still matches `If-None-Match`. */
  readonly waitMs: number;
  readonly options: ConsistencyOptions;
}

/** Worst-case growth of a value in JSON: one byte can become `\u0001`. */
const JSON_BYTES_PER_BYTE = 6;

export function serveGet(exchange: HttpExchange): void {
  const get = parseGet(exchange);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  skipBody(exchange);
  const { options, revision } = get;
  readWith(exchange, optionsAt(options, revision), (grant) => {
    if (revision === undefined) serveCurrent(exchange, get, grant);
    else serveOlder(exchange, { ...get, revision }, grant);
  });
}

/** Responds with the current item. A long poll first waits for the key to change. */
function serveCurrent(exchange: HttpExchange, get: GetRequest, grant: Granted): void {
  const { condition, key, options, waitMs } = get;
  const { capacity, unsent } = exchange.context;
  if (!capacity.turns.mayRead) return serveLater(exchange, get, grant);
  const item = itemOf(exchange, grant, key);
  const bytes = (get.meta ? JSON_BYTES_PER_BYTE : 1) * (item?.value.length ?? 0);
  if (bytes > SMALL_BYTES) capacity.turns.noteRead(bytes);
  const isUnchanged =
    item !== undefined && condition?.ifMatch === undefined && !isMet(condition, item);
  if (waitMs === 0 || !isUnchanged) {
    const share =
      bytes > SMALL_BYTES && !isUnchanged ? unsent.shareOf(exchange.response) : undefined;
    const missingBytes = bytes - (share?.keptBytes ?? bytes);
    if (missingBytes <= 0 || share?.take(missingBytes) === true)
      return respondWithLease(exchange, get, grant, item);
    return serveWhenRoom(exchange, get, grant, missingBytes);
  }
  waitForChange(exchange, { key, after: grant.revision, waitMs }, (hasChanged) => {
    if (!hasChanged && refusesToWait(exchange)) return;
    const { revision, store } = exchange.context.replica;
    if (hasChanged && options.consistency !== 'local' && store === grant.store) {
      return serveCurrent(exchange, get, { ...grant, revision });
    }
    // Repeat the consistency check. The one made before the long poll proves neither how fresh the
    // data is now, nor that the key is unchanged.
    readWith(exchange, options, (now) => {
      if (hasChanged) serveCurrent(exchange, get, now);
      else respondWithLease(exchange, get, now, itemOf(exchange, now, key));
    });
  });
}

/**
 * Waits until the memory budget has room for the response, then reads the value again. Keeping the
 * value during the wait would bypass the budget.
 */
function serveWhenRoom(
  exchange: HttpExchange,
  get: GetRequest,
  grant: Granted,
  bytes: number,
): void {
  const { deadlineMs } = get.options;
  whenRoom(exchange, { bytes, deadlineMs }, () => serveLater(exchange, get, grant));
}

/**
 * Retries the read later from local state. There is no need to contact the leader again: the read
 * has passed its consistency check, so `grant.revision` or any later revision is fresh enough.
 */
function serveLater(exchange: HttpExchange, get: GetRequest, grant: Granted): void {
  const maxStalenessMs = grant.consistency === 'local' ? get.options.maxStalenessMs : Infinity;
  const options = {
    ...get.options,
    consistency: 'local',
    minRevision: grant.revision,
    maxStalenessMs,
  } as const;
  exchange.context.capacity.turns.later(() =>
    readWith(exchange, options, (now) =>
      serveCurrent(exchange, get, { ...now, consistency: grant.consistency }),
    ),
  );
}

/** Reads the key at a past revision, and reports that revision in `Synod-Revision`. */
function serveOlder(
  exchange: HttpExchange,
  get: GetRequest & { readonly revision: number },
  grant: Granted,
): void {
  const { key, options, revision } = get;
  if (revision > grant.revision) {
    exchange.refuse(futureRevision(grant.revision));
    return;
  }
  let found: Item | undefined;
  readRange(exchange, {
    revision,
    start: key,
    end: keyAfter(key),
    deadline: new Deadline(exchange.context.clock, options.deadlineMs),
    pageLimit: () => 1,
    keptBytes: () => found?.value.length ?? 0,
    take: ({ entries: [entry] }) => {
      found = entry?.item;
      return undefined;
    },
    done: () => respondWithItem(exchange, get, { ...grant, revision }, found),
  });
}

/** Reads the item. On a storage error, responds before rethrowing, which stops the replica. */
function itemOf(exchange: HttpExchange, { store }: Granted, key: Key): Item | undefined {
  try {
    return store.item(key);
  } catch (error) {
    exchange.refuse(notDone('notReady'));
    throw error;
  }
}

function parseGet(exchange: HttpExchange): GetRequest {
  const { headers, context } = exchange;
  const { limits } = context;
  const key = parseKey(exchange);
  const query = parseQuery(exchange, GET.query);
  const meta = query.flag('meta');
  const revision = query.whole('revision');
  const options = parseReadOptions(exchange, query, revision === undefined ? [key] : undefined);
  const condition = parseCondition(exchange);
  const waitMs = parseWaitMs(headers.prefer, limits.waitMs);
  return { key, meta, revision, condition, waitMs, options };
}

/**
 * Loads the item's lease, then responds. If the lease changes meanwhile, only the reported TTL is
 * affected, which is an estimate anyway.
 */
function respondWithLease(
  exchange: HttpExchange,
  get: GetRequest,
  grant: Granted,
  item: Item | undefined,
): void {
  loadLeases(grant.store, [{ item }], (error) => {
    if (error === undefined) respondWithItem(exchange, get, grant, item);
    else exchange.refuse(notDone('notReady'));
  });
}

function respondWithItem(
  exchange: HttpExchange,
  get: GetRequest,
  grant: Granted,
  item: Item | undefined,
): void {
  const { revision } = grant;
  if (get.condition?.ifMatch !== undefined && !isMet({ ifMatch: get.condition.ifMatch }, item)) {
    exchange.refuse(conditionFailed(item?.revision, consistencyHeaders(grant)), revision);
    return;
  }
  if (item === undefined) {
    exchange.refuse(keyNotFound(consistencyHeaders(grant)), revision);
    return;
  }
  const headers = headersOfItem(grant, item);
  const ttlMs = item.lifetime === undefined ? undefined : exchange.context.ttlOf(item);
  if (ttlMs !== undefined) headers.push('Synod-Ttl', formatDuration(ttlMs));
  if (item.lifetime?.type === 'lease') headers.push('Synod-Lease', `${item.lifetime.lease}`);
  // JSON with a TTL is not cacheable: the TTL counts down while the `ETag`, which identifies the
  // value, stays the same.
  if (!get.meta || ttlMs === undefined) exchange.allowCaching();
  if (!isMet(get.condition, item)) {
    exchange.respondEmpty(304, revision, headers);
  } else if (get.meta) {
    respondInPieces(exchange, revision, itemTexts(get.key, item, exchange.context.ttlOf), headers);
  } else {
    respondWithValue(exchange, revision, headers, item);
  }
}

/** The value comes from a client, so browsers must not guess its type, run it, or frame it. */
function headersOfItem(grant: Granted, item: Item): string[] {
  const headers = consistencyHeaders(grant);
  headers.push('ETag', entityTag(item.revision));
  headers.push('Synod-Create-Revision', `${item.createRevision}`);
  headers.push('Synod-Version', `${item.version}`);
  headers.push('X-Content-Type-Options', 'nosniff', 'Content-Security-Policy', VALUE_POLICY);
  return headers;
}

function respondWithValue(
  exchange: HttpExchange,
  revision: number,
  headers: string[],
  item: Item,
): void {
  headers.push('Content-Type', item.contentType);
  const { value } = item;
  if (value.length > JOINED_VALUE_BYTES) {
    exchange.respond(200, revision, headers, value);
    return;
  }
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  exchange.respond(200, revision, headers, bytes.toString('latin1'), 'latin1');
}
