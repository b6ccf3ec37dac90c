/** `POST /v1/txn`: evaluates a transaction's guards, then runs the matching branch of actions. */
import type { FastifyInstance } from 'fastify';
import type { ActionResult, ListedItem, TransactionDone } from '../../kv/answer.ts';
import { type Action, countParts, type Transaction } from '../../kv/transactions/transaction.ts';
import { unreachable } from '../../runtime/assert.ts';
import type { Steps } from '../../api/admission/turns.ts';
import type { HttpExchange } from '../exchange.ts';
import { readJsonWith } from '../request/body.ts';
import { jsonKeyField } from '../request/key-encoding.ts';
import type { TtlOf } from '../leases/time-left.ts';
import { redirectsToLeader, withPreferredType } from '../request/prefer-header.ts';
import { parseQuery, WRITE_PARAMETERS } from '../request/query.ts';
import { parseNote, parseTransaction } from './transaction-body.ts';
import { readOrWrite } from './plain-reads.ts';
import { checkTransaction } from './transaction-shape.ts';
import { parseWriteOptions } from '../request/write.ts';
import { transactionResponseSchema, transactionSchema } from './schemas.ts';
import { respondInPieces } from '../response/backpressure.ts';
import type { Done } from '../response/outcome.ts';
import { itemTexts, jsonListed, jsonPrevField } from '../keys/item-json.ts';
import { type Texts, withCommas } from '../response/json-pieces.ts';
import {
  JSON_PROBLEMS,
  JSON_TYPE,
  jsonResponse,
  type RouteSpec,
  WRITE_HEADERS,
  WRITE_PROBLEMS,
} from '../route-spec.ts';
import { route } from '../router.ts';

export async function transactionRoutes(app: FastifyInstance): Promise<void> {
  app.post('/v1/txn', route(TRANSACT, serveTransaction));
}

const TRANSACT = {
  id: 'transact',
  tag: 'Transactions',
  summary: 'Run a transaction',
  description:
    'If all guards under `if` hold, the actions under `then` are done, otherwise those ' +
    'under `else`: in order, all or none, in one revision. Two writes to the same key are ' +
    'refused. An action can be a transaction too; all guards are evaluated before the first write.',
  access: 'transact',
  isTraffic: true,
  query: WRITE_PARAMETERS,
  headers: WRITE_HEADERS,
  body: { type: 'json', schema: transactionSchema, limit: 'transactionBytes' },
  responses: {
    200: jsonResponse(
      transactionResponseSchema,
      'The actions under `then` or `else` were done; `succeeded` says which.',
    ),
  },
  problems: [
    ...WRITE_PROBLEMS,
    ...JSON_PROBLEMS,
    'key_too_long',
    'guards_failed',
    'lease_expired',
    'not_a_number',
    'wrong_type',
    'key_absent',
    'too_many_scanned',
    'transaction_too_large',
    'result_too_large',
    'too_many_keys',
    'disk_full',
    'memory_full',
    'quota_exceeded',
  ],
  example: {
    headers: JSON_TYPE,
    body:
      '{"if":[{"key":"paid","exists":false}],' +
      '"then":[{"op":"put","key":"paid","value":"yes"},{"op":"incr","key":"visits","incr":1}]}',
  },
} as const satisfies RouteSpec;

/** Maximum number of JSON fields and elements that one guard or action needs. */
const FIELDS_OF_PART = 16;

/**
 * A large transaction gets this many times `requestMs`. It takes longer to replicate and to apply,
 * and a retry after a timeout would add to the load and get none of its results.
 */
const LARGE_DEADLINES = 3;
const LARGE_PARTS = 1_000;
const LARGE_BYTES = 512 * 1024;

interface Parsed {
  readonly transaction: Transaction;
  readonly note: string | undefined;
}

function serveTransaction(exchange: HttpExchange): void {
  const { context } = exchange;
  const { limits } = context;
  const query = parseQuery(exchange, TRANSACT.query);
  const writeOptions = parseWriteOptions(query);
  if (redirectsToLeader(exchange)) return;
  const bounds = {
    name: 'transactionBytes',
    maxBytes: limits.transactionBytes,
    fields: (1 + limits.transactionParts) * FIELDS_OF_PART,
  };
  const submit = ({ note, transaction }: Parsed, body: Uint8Array): void => {
    const operation = withPreferredType(exchange, transaction);
    const done = (answer: Done): void => {
      if (answer.type !== 'transaction') {
        throw new Error(`unexpected answer: ${answer.type}`);
      }
      const { revision, succeeded } = answer;
      if (exchange.isReplayCut) return exchange.respondCut(200, revision, [], succeeded);
      const results = jsonResults(transaction, answer, { revision, ttl: context.ttlOf });
      const head = `{"succeeded":${succeeded},"revision":${revision},"results":`;
      respondInPieces(exchange, revision, [head, results, '}']);
    };
    const isLarge = countParts(transaction) > LARGE_PARTS || body.length > LARGE_BYTES;
    const factor = isLarge && query.text('timeout') === undefined ? LARGE_DEADLINES : 1;
    const wanted = { ...writeOptions, deadlineMs: factor * writeOptions.deadlineMs, body, note };
    readOrWrite(exchange, { operation, wanted, done });
  };
  function* parse(body: unknown): Steps<Parsed> {
    const json = yield* checkTransaction(body);
    yield;
    const transaction = yield* parseTransaction(json, limits);
    const note = parseNote(json, writeOptions.note);
    yield;
    return { transaction, note };
  }
  readJsonWith(exchange, parse, submit, bounds);
}

interface Moment {
  readonly revision: number;
  readonly ttl: TtlOf;
}

function jsonResults(
  { otherwise = [], whenMet }: Transaction,
  { results, succeeded }: Pick<TransactionDone, 'results' | 'succeeded'>,
  moment: Moment,
): Texts {
  const actions = succeeded ? whenMet : otherwise;
  return ['[', withCommas(results, (result, at) => jsonResult(actions[at], result, moment)), ']'];
}

function jsonResult(action: Action | undefined, result: ActionResult, moment: Moment): Texts {
  const { revision, ttl } = moment;
  switch (result.type) {
    case 'put':
      return [
        `{${jsonKeyField(result.key)},"revision":${revision},"version":${result.version},`,
        `"created":${result.created}`,
        jsonPrevField(result.key, result.prev, ttl),
        '}',
      ];
    case 'incremented':
      return (
        `{${jsonKeyField(result.key)},"value":${result.number},"revision":${revision},` +
        `"version":${result.version},"created":${result.created}}`
      );
    case 'deleted':
      return [`{"deleted":${result.deleted}`, jsonDeletedItems(action, result.prev, ttl), '}'];
    case 'transaction':
      if (action?.type !== 'transaction') throw new Error('a result does not match its action');
      return [
        `{"succeeded":${result.succeeded},"results":`,
        jsonResults(action, result, moment),
        '}',
      ];
    case 'got':
      return result.item === null ? 'null' : itemTexts(result.key, result.item, ttl);
    case 'listed': {
      const count = result.count === undefined ? '' : `,"count":${result.count}`;
      return ['{"items":', jsonListed(result.items, ttl), `,"more":${result.more}${count}}`];
    }
    default:
      return unreachable(result);
  }
}

/** Serializes a delete's `prev` field: an item or null for a single key, an array for a range. */
function jsonDeletedItems(
  action: Action | undefined,
  prev: readonly ListedItem[] | undefined,
  ttl: TtlOf,
): Texts {
  if (prev === undefined) return '';
  if (action?.type === 'delete') return jsonPrevField(action.key, prev[0]?.item ?? null, ttl);
  return [',"prev":', jsonListed(prev, ttl)];
}
