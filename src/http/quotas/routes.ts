/** `/v1/quotas`: limits on the keys and bytes below a prefix, and their usage. */
import type { FastifyInstance } from 'fastify';
import { tagOfQuota } from '../../kv/access/grant-tags.ts';
import { mayReadAccess, mayReadCluster, mayReadRange, type Rules } from '../../kv/access/rules.ts';
import { rangeOfPrefix } from '../../kv/key-range.ts';
import { compareKeys, type Key } from '../../kv/key.ts';
import { MAX_QUOTA_PREFIX_BYTES } from '../../kv/quotas/quota.ts';
import { CONDITION_HEADERS, writeIfMatching } from '../access/admin-condition.ts';
import type { HttpExchange } from '../exchange.ts';
import { expectNoBody, readJson } from '../request/body.ts';
import { consistencyHeaders, parseReadOptions, readWith } from '../request/consistency.ts';
import { jsonBytesField } from '../request/key-encoding.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { invalid, parseQuery, READ_PARAMETERS, WRITE_PARAMETERS } from '../request/query.ts';
import { parseBound, RANGE_PARAMETERS } from '../request/range.ts';
import { invalidJson } from '../request/strict-json.ts';
import { parseWriteOptions, whenApplied, type WriteOptions } from '../request/write.ts';
import { respondInPieces, whenRoom } from '../response/backpressure.ts';
import { withCommas } from '../response/json-pieces.ts';
import {
  COMMON_PROBLEMS,
  JSON_PROBLEMS,
  JSON_TYPE,
  jsonResponse,
  NO_BODY_PROBLEMS,
  NOT_DONE,
  OUTCOME_UNKNOWN,
  READ_HEADERS,
  READ_PROBLEMS,
  type RouteSpec,
  UNSUPPORTED_CONDITION_PROBLEMS,
} from '../route-spec.ts';
import { route } from '../router.ts';
import { jsonQuotaFields } from './quota-json.ts';
import { changedQuotaSchema, deletedQuotaSchema, quotasSchema, setQuotaSchema } from './schemas.ts';

export async function quotaRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/quotas', route(LIST, serveList));
  app.put('/v1/quotas', route(SET, serveSet));
  app.delete('/v1/quotas', route(DELETE, serveDelete));
}

const change = {
  tag: 'Quotas',
  access: 'writeAccess',
  query: {
    prefix: { type: 'bytes', description: 'The prefix of the quota; empty for the whole store.' },
    prefix64: RANGE_PARAMETERS.prefix64,
    ...WRITE_PARAMETERS,
  },
  headers: CONDITION_HEADERS,
} as const;

const CHANGE_PROBLEMS = [
  ...COMMON_PROBLEMS,
  ...UNSUPPORTED_CONDITION_PROBLEMS,
  ...NOT_DONE,
  ...OUTCOME_UNKNOWN,
  'condition_failed',
] as const;

const LIST = {
  id: 'listQuotas',
  tag: 'Quotas',
  summary: 'List the quotas and their usage',
  description:
    'A token sees the quotas that apply to keys that it may read. With the right to read the ' +
    'cluster or the tokens, it sees all.',
  access: 'anyToken',
  query: READ_PARAMETERS,
  headers: READ_HEADERS,
  responses: {
    200: {
      description: 'The quotas.',
      headers: ['Synod-Consistency'],
      optionalHeaders: ['Synod-Staleness'],
      content: { 'application/json': { type: 'json', schema: quotasSchema } },
    },
  },
  problems: READ_PROBLEMS,
  example: {},
} as const satisfies RouteSpec;

const SET = {
  ...change,
  id: 'setQuota',
  summary: 'Create a quota, or change its limits',
  description:
    'A new quota first counts the keys that exist, while later writes wait. A limit may be ' +
    'below the usage: no key is deleted.',
  body: { type: 'json', schema: setQuotaSchema, limit: 'jsonBytes' },
  responses: {
    200: jsonResponse(changedQuotaSchema, 'The quota applies.'),
  },
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS, 'too_many_quotas'],
  example: { query: '?prefix=shop/', headers: JSON_TYPE, body: '{"maxKeys":1000,"maxBytes":null}' },
} as const satisfies RouteSpec;

const DELETE = {
  ...change,
  id: 'deleteQuota',
  summary: 'Delete a quota',
  description: 'Its keys stay, and so do the quotas on longer prefixes.',
  responses: {
    200: jsonResponse(deletedQuotaSchema, 'The quota is deleted.'),
  },
  problems: [...CHANGE_PROBLEMS, ...NO_BODY_PROBLEMS, 'quota_not_found'],
  example: { query: '?prefix=shop/' },
} as const satisfies RouteSpec;

function serveList(exchange: HttpExchange): void {
  const { caller, context } = exchange;
  const query = parseQuery(exchange, LIST.query);
  const options = parseReadOptions(exchange, query, undefined, 'linearizable');
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  whenRoom(exchange, { bytes: context.limits.listBytes, deadlineMs: options.deadlineMs }, () =>
    readWith(exchange, options, (grant) => {
      const quotas = [...context.replica.quotas().values()]
        .filter(({ prefix }) => caller.has((rules) => maySeeQuota(rules, prefix)))
        .toSorted((a, b) => compareKeys(a.prefix, b.prefix));
      const items = withCommas(
        quotas,
        (quota) =>
          `{${jsonQuotaFields(quota)},"keys":${quota.keys},"bytes":${quota.bytes},"etag":"${tagOfQuota(quota)}"}`,
      );
      const texts = ['{"quotas":[', items, ']}'];
      respondInPieces(exchange, grant.revision, texts, consistencyHeaders(grant));
    }),
  );
}

/** A quota on a shorter prefix than the token's is shown too, since it can refuse its writes. */
function maySeeQuota(rules: Rules, prefix: Key): boolean {
  if (mayReadCluster(rules) || mayReadAccess(rules)) return true;
  return mayReadRange(rules, rangeOfPrefix(prefix)) !== 'none';
}

function serveSet(exchange: HttpExchange): void {
  const { options, prefix } = parseChange(exchange);
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, SET.body.schema, ({ maxBytes, maxKeys }) => {
    if (maxKeys === undefined && maxBytes === undefined)
      throw invalidJson('`maxKeys` or `maxBytes` is required; null means no limit');
    const given = { prefix, maxKeys: maxKeys ?? undefined, maxBytes: maxBytes ?? undefined };
    const keeps = maxKeys === undefined ? 'keys' : maxBytes === undefined ? 'bytes' : undefined;
    writeIfMatching(
      exchange,
      { type: 'quotaSet', ...given, ...(keeps && { keeps }) },
      options,
      ({ revision }) => {
        const respond = (fields: string): void =>
          exchange.respondJson(200, revision, `{${fields},"revision":${revision}}`);
        if (keeps === undefined) return respond(jsonQuotaFields(given));
        // The response has the kept limit too.
        const { replica } = exchange.context;
        whenApplied(exchange, revision, options, () =>
          respond(jsonQuotaFields(replica.quotas().get(prefix) ?? given)),
        );
      },
    );
  });
}

function serveDelete(exchange: HttpExchange): void {
  const { options, prefix } = parseChange(exchange);
  if (redirectsToLeader(exchange)) return;
  expectNoBody(exchange);
  writeIfMatching(exchange, { type: 'quotaDelete', prefix }, options, ({ revision }) => {
    const json = `{${jsonBytesField('prefix', prefix)},"revision":${revision}}`;
    exchange.respondJson(200, revision, json);
  });
}

function parseChange(exchange: HttpExchange): { prefix: Key; options: WriteOptions } {
  const query = parseQuery(exchange, change.query);
  const prefix = parseBound(query, 'prefix', Infinity);
  if (prefix === undefined) throw invalid('prefix', 'is required; an empty one is the whole store');
  if (prefix.length > MAX_QUOTA_PREFIX_BYTES)
    throw invalid('prefix', `must have at most ${MAX_QUOTA_PREFIX_BYTES} bytes for a quota`);
  return { prefix, options: parseWriteOptions(query) };
}
