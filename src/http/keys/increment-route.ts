/** `POST /v1/kv/{key}?incr=N`: adds to the number that the key holds. */
import type { HttpExchange } from '../exchange.ts';
import { expectNoBody } from '../request/body.ts';
import { entityTag, parseCondition } from '../request/conditions.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { invalid, MAX_WHOLE, parseQuery, WRITE_PARAMETERS } from '../request/query.ts';
import { parseKey } from '../request/target.ts';
import { parseWriteOptions, write } from '../request/write.ts';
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

export function serveIncrement(exchange: HttpExchange): void {
  const key = parseKey(exchange);
  const query = parseQuery(exchange, INCREMENT.query);
  const writeOptions = parseWriteOptions(query);
  const by = query.whole('incr');
  if (by === undefined) throw invalid('incr', 'is required: it is the number to add');
  const condition = parseCondition(exchange);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  const operation = { type: 'increment', key, by, ...(condition && { condition }) } as const;
  write(exchange, operation, writeOptions, (answer) => {
    if (answer.type !== 'incremented') {
      throw new Error(`unexpected answer: ${answer.type}`);
    }
    const fields = ['Content-Type', 'text/plain', 'ETag', entityTag(answer.revision)];
    exchange.answer(200, answer.revision, fields, String(answer.number), 'latin1');
  });
}
