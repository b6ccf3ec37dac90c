/** `POST /v1/kv/{key}?incr=N`: adds to the number that the key holds. */
import type { Increment } from '../../kv/operation.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem } from '../problem.ts';
import { refusesBody } from '../request/body.ts';
import { entityTag, parseCondition } from '../request/conditions.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { invalid, MAX_WHOLE, parseQuery, WRITE_PARAMETERS } from '../request/query.ts';
import { parseKey } from '../request/target.ts';
import { parseWriteOptions, write, type WriteOptions } from '../request/write.ts';
import {
  KEY_WRITE_FIELDS,
  OF_CONDITION,
  OF_KEY,
  OF_NO_BODY,
  OF_WRITE,
  type Operation,
} from '../route-spec.ts';

export const INCREMENT = {
  id: 'incrementKey',
  tag: 'Keys',
  summary: 'Add to a number',
  about:
    'The value must be a whole number in decimal digits. A key that does not exist counts as 0.',
  query: {
    incr: {
      type: 'whole',
      min: -MAX_WHOLE,
      max: MAX_WHOLE,
      required: true,
      about: 'How much to add; a negative number subtracts.',
    },
    ...WRITE_PARAMETERS,
  },
  fields: KEY_WRITE_FIELDS,
  answers: {
    200: {
      about: 'The sum.',
      fields: ['ETag'],
      content: { 'text/plain': { type: 'text', about: 'The sum, in decimal digits.' } },
    },
  },
  problems: [...OF_WRITE, ...OF_KEY, ...OF_CONDITION, ...OF_NO_BODY, 'not_a_number', 'disk_full'],
  problemFields: { 412: ['ETag'] },
  example: { rest: 'visits', query: '?incr=1' },
} as const satisfies Operation;

interface IncrementRequest {
  readonly operation: Increment;
  readonly writeOptions: WriteOptions;
}

export function serveIncrement(exchange: HttpExchange): void {
  const request = parseIncrement(exchange);
  if (request instanceof Problem) {
    exchange.refuse(request);
    return;
  }
  if (refusesBody(exchange) || redirectsToLeader(exchange)) return;
  const { operation, writeOptions } = request;
  write(exchange, operation, writeOptions, (answer) => {
    if (answer.type !== 'incremented') {
      throw new Error(`unexpected answer: ${answer.type}`);
    }
    const fields = ['Content-Type', 'text/plain', 'ETag', entityTag(answer.revision)];
    exchange.answer(200, answer.revision, fields, String(answer.number), 'latin1');
  });
}

function parseIncrement(exchange: HttpExchange): IncrementRequest | Problem {
  const { context, headers, target } = exchange;
  const { limits } = context;
  const key = parseKey(target, limits.keyBytes);
  if (key instanceof Problem) return key;
  const query = parseQuery(target.query, INCREMENT.query, limits);
  if (query instanceof Problem) return query;
  const writeOptions = parseWriteOptions(query, limits);
  if (writeOptions instanceof Problem) return writeOptions;
  const by = query.whole('incr');
  if (by instanceof Problem) return by;
  if (by === undefined) return invalid('incr', 'is required: it is the number to add');
  const condition = parseCondition(headers.ifMatch, headers.ifNoneMatch, limits.conditionTags);
  if (condition instanceof Problem) return condition;
  const guard = condition === undefined ? {} : { condition };
  return { operation: { type: 'increment', key, by, ...guard }, writeOptions };
}
