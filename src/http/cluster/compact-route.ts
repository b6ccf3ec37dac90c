/** `POST /v1/compact`: gives up the history before a revision, on every replica. */
import type { HttpExchange } from '../exchange.ts';
import { readJson } from '../request/body.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { parseQuery, WRITE_PARAMETERS } from '../request/query.ts';
import { parseWriteOptions, write } from '../request/write.ts';
import { compactDoneSchema, compactSchema } from './schemas.ts';
import { JSON_TYPE, OF_JSON, OF_WRITE, type Operation, WRITE_FIELDS } from '../route-spec.ts';

export const COMPACT = {
  id: 'compact',
  tag: 'Cluster',
  summary: 'Compact the history',
  about:
    'From now on, no replica serves a read below this revision, or a new watch that begins with ' +
    'a change below it. Changes no key and creates no revision. Works even when the disks are ' +
    'nearly full.',
  query: WRITE_PARAMETERS,
  fields: WRITE_FIELDS,
  body: { type: 'json', schema: compactSchema, limit: 'jsonBytes' },
  answers: {
    200: {
      about: 'The history was compacted.',
      content: { 'application/json': { type: 'json', schema: compactDoneSchema } },
    },
  },
  problems: [...OF_WRITE, ...OF_JSON, 'future_revision', 'compacted', 'level_too_low'],
  example: { fields: JSON_TYPE, body: '{"revision":1}' },
} as const satisfies Operation;

export function serveCompact(exchange: HttpExchange): void {
  const writeOptions = parseWriteOptions(parseQuery(exchange, COMPACT.query));
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, COMPACT.body.schema, ({ revision: upTo }, body) => {
    write(exchange, { type: 'compact', revision: upTo }, { ...writeOptions, body }, (answer) => {
      if (answer.type !== 'compacted') throw new Error(`unexpected answer: ${answer.type}`);
      const { revision } = answer;
      exchange.answerJson(200, revision, `{"compacted":${upTo},"revision":${revision}}`);
    });
  });
}
