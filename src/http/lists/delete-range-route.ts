/** Deletes a range of keys in one revision. */
import type { TransactionDone } from '../../kv/answer.ts';
import type { DeleteRange } from '../../kv/operation.ts';
import type { Transaction } from '../../kv/transactions/transaction.ts';
import type { HttpExchange } from '../exchange.ts';
import { expectNoBody } from '../request/body.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { invalid, parseQuery, PREV, WRITE_PARAMETERS } from '../request/query.ts';
import {
  type Bounds,
  hasEnds,
  parseBounds,
  RANGE_PARAMETERS,
  rangeOfAction,
} from '../request/range.ts';
import { parseWriteOptions } from '../request/write.ts';
import { deleteRangeResponseSchema } from './schemas.ts';
import { respondInPieces, writeWhenRoom } from '../response/backpressure.ts';
import { jsonListed } from '../keys/item-json.ts';
import {
  jsonResponse,
  NO_BODY_PROBLEMS,
  type RouteSpec,
  WRITE_HEADERS,
  WRITE_PROBLEMS,
} from '../route-spec.ts';

export const DELETE_RANGE = {
  id: 'deleteRange',
  tag: 'Lists',
  summary: 'Delete a range',
  description:
    'Deletes all keys that have the `prefix` and lie between `start` and `end`, in one revision. ' +
    'At least one of the three is required. If there are no such keys, the revision stays the same. ' +
    'Write a space in them as `%20` and a plus sign as `%2B`: a bare `+` is refused.',
  access: 'writeKeys',
  isTraffic: true,
  query: {
    ...RANGE_PARAMETERS,
    all: {
      type: 'flag',
      confirms: true,
      description: 'Required with an empty `prefix` or `start`, which matches every key.',
    },
    prev: {
      ...PREV,
      description: 'Adds `prev` to the response: the deleted items, up to `resultBytes`.',
    },
    ...WRITE_PARAMETERS,
  },
  headers: WRITE_HEADERS,
  responses: {
    200: jsonResponse(deleteRangeResponseSchema, 'The keys were deleted.'),
  },
  problems: [
    ...WRITE_PROBLEMS,
    ...NO_BODY_PROBLEMS,
    'key_too_long',
    'invalid_key',
    'too_many_keys',
    'result_too_large',
  ],
  example: { query: '?prefix=user/' },
} as const satisfies RouteSpec;

export function serveDeleteRange(exchange: HttpExchange): void {
  const query = parseQuery(exchange, DELETE_RANGE.query);
  const writeOptions = parseWriteOptions(query);
  const all = query.flag('all');
  const prev = query.flag('prev');
  const bounds = parseBounds(query, exchange.context.limits.keyBytes);
  checkBounds(bounds, all);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  writeWhenRoom(exchange, deletionOf(bounds, prev), writeOptions, (answer) => {
    if (answer.type === 'transaction') return respondWithDeletedKeys(exchange, answer);
    if (answer.type !== 'deleted') throw new Error(`unexpected answer: ${answer.type}`);
    const { deleted, revision } = answer;
    exchange.respondJson(200, revision, `{"deleted":${deleted},"revision":${revision}}`);
  });
}

/**
 * Validates the bounds of a range delete. An empty prefix or start requires `?all`, so that an
 * unset shell variable cannot wipe the store.
 */
function checkBounds(bounds: Bounds, all: boolean): void {
  const { prefix, start } = bounds;
  if (prefix === undefined && !hasEnds(bounds)) {
    throw invalid('prefix', 'is required, or `start` or `end`: they say which keys are deleted');
  }
  if (prefix === '' && !all)
    throw invalid('all', 'is required with an empty `prefix`, which deletes every key');
  if (start === '' && !all)
    throw invalid('all', 'is required with an empty `start`, which deletes from the first key on');
  if (prefix !== '' && start !== '' && all)
    throw invalid('all', 'can only be used with an empty `prefix` or `start`');
}

/** Builds the delete operation. Only `start`, `end` and `prev` need a transaction. */
function deletionOf(bounds: Bounds, prev: boolean): DeleteRange | Transaction {
  if (!prev && !hasEnds(bounds)) return { type: 'deleteRange', prefix: bounds.prefix ?? '' };
  const action = { type: 'deleteKeys', ...rangeOfAction(bounds), prev } as const;
  return { type: 'transaction', guards: [], whenMet: [action] };
}

function respondWithDeletedKeys(
  exchange: HttpExchange,
  { results, revision }: TransactionDone,
): void {
  const [result] = results;
  // A replayed response lacks results that were too large to store, and is marked `truncated`.
  const { deleted, prev } = result?.type === 'deleted' ? result : { deleted: 0, prev: undefined };
  const before = prev === undefined ? '' : [',"prev":', jsonListed(prev, exchange.context.ttlOf)];
  respondInPieces(exchange, revision, [
    `{"deleted":${deleted},"revision":${revision}`,
    before,
    '}',
  ]);
}
