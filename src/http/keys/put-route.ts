/** `PUT /v1/kv/{key}`: a plain put, create-if-absent or compare-and-set. The busiest route. */
import type { HttpExchange } from '../exchange.ts';
import { type Done, entityTag } from '../response/outcome.ts';
import { Problem, tooLarge } from '../problem.ts';
import { readBody } from '../request/body.ts';
import { parseCondition } from '../request/conditions.ts';
import { DEFAULT_CONTENT_TYPE, isMediaType } from '../request/headers.ts';
import { jsonKeyField } from '../request/key-encoding.ts';
import { parseLifetime } from '../request/lifetime.ts';
import { redirectsToLeader, withPreferredType } from '../request/prefer-header.ts';
import { LIFETIME_PARAMETERS, parseQuery, PREV, WRITE_PARAMETERS } from '../request/query.ts';
import { wrongHeader } from '../request/quoting.ts';
import { KEY_IN_PATH, parseKey } from './key-in-path.ts';
import { parseWriteOptions } from '../request/write.ts';
import { putResponseSchema } from './schemas.ts';
import { respondInPieces, writeWhenRoom } from '../response/backpressure.ts';
import { jsonPrevField } from './item-json.ts';
import {
  KEY_WRITE_HEADERS,
  BODY_PROBLEMS,
  CONDITION_PROBLEMS,
  KEY_PROBLEMS,
  WRITE_PROBLEMS,
  type RouteSpec,
} from '../route-spec.ts';

export const PUT = {
  id: 'putKey',
  tag: 'Keys',
  summary: 'Put a value',
  description:
    'The body is the value, byte for byte. Use `If-None-Match: *` to only create a key, and ' +
    '`If-Match` with an ETag for a compare-and-set. Without `ttl` or `lease`, the key ' +
    'stays until it is deleted, even if it had a time to live before. The key of an election ' +
    'keeps its lease if the put has the `Fence` of that election.',
  access: 'writeKey',
  pathParameter: KEY_IN_PATH,
  isTraffic: true,
  query: { prev: PREV, ...LIFETIME_PARAMETERS, ...WRITE_PARAMETERS },
  headers: ['Content-Type', ...KEY_WRITE_HEADERS],
  body: { type: 'bytes', description: 'The value; it may be empty.', limit: 'valueBytes' },
  responses: {
    200: {
      description: 'The key was replaced.',
      headers: ['ETag'],
      content: { 'application/json': { type: 'json', schema: putResponseSchema } },
    },
    201: {
      description: 'The key was created.',
      headers: ['ETag'],
      content: { 'application/json': { type: 'json', schema: putResponseSchema } },
    },
  },
  problems: [
    ...WRITE_PROBLEMS,
    ...KEY_PROBLEMS,
    ...CONDITION_PROBLEMS,
    ...BODY_PROBLEMS,
    'lease_expired',
    'wrong_type',
    'level_too_low',
    'disk_full',
    'memory_full',
    'quota_exceeded',
  ],
  problemHeaders: { 412: ['ETag'] },
  example: { rest: 'greeting', headers: { 'Content-Type': 'text/plain' }, body: 'hello' },
} as const satisfies RouteSpec;

export function servePut(exchange: HttpExchange): void {
  const { limits } = exchange.context;
  const key = parseKey(exchange);
  const query = parseQuery(exchange, PUT.query);
  const prev = query.flag('prev');
  const lifetime = parseLifetime(query);
  const { deadlineMs, note, trace } = parseWriteOptions(query);
  const condition = parseCondition(exchange);
  const contentType = parseContentType(exchange.headers.contentType, limits.contentTypeBytes);
  if (redirectsToLeader(exchange)) return;
  readBody(exchange, { name: 'valueBytes', maxBytes: limits.valueBytes }, (value) => {
    const unconditional = { type: 'put', key, value, contentType, prev, lifetime } as const;
    const put = condition === undefined ? unconditional : { ...unconditional, condition };
    const operation = withPreferredType(exchange, put);
    writeWhenRoom(exchange, operation, { deadlineMs, trace, body: value, note }, (answer) =>
      respondToPut(exchange, answer),
    );
  });
}

function parseContentType(header: string | undefined, maxBytes: number): string {
  if (header === undefined || header === '') return DEFAULT_CONTENT_TYPE;
  if (header.length > maxBytes) {
    throw tooLarge('invalid_header', 'contentTypeBytes', maxBytes, header.length);
  }
  if (isMediaType(header)) return header;
  throw new Problem(
    'invalid_header',
    wrongHeader('Content-Type', 'a media type such as text/plain', header),
  );
}

function respondToPut(exchange: HttpExchange, answer: Done): void {
  if (answer.type !== 'put') throw new Error(`unexpected answer: ${answer.type}`);
  const { created, key, prev, revision, version } = answer;
  const status = created ? 201 : 200;
  const headers = ['ETag', entityTag(revision)];
  const head = `{${jsonKeyField(key)},"revision":${revision},"version":${version},"created":${created}`;
  if (prev === undefined) return exchange.respondJson(status, revision, `${head}}`, headers);
  const texts = [head, jsonPrevField(key, prev, exchange.context.ttlOf), '}'];
  respondInPieces(exchange, revision, texts, headers, status);
}
