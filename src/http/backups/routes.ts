/** Routes for `synod backup`: download a snapshot or the log, and record a completed backup. */
import { isUtf8 } from 'node:buffer';
import type { FastifyInstance } from 'fastify';
import { keyFromText } from '../../kv/key.ts';
import { destinationProblem, type RecordBackup } from '../../kv/last-backup.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem } from '../problem.ts';
import { expectNoBody, readJson } from '../request/body.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { invalid, parseQuery, WRITE_PARAMETERS } from '../request/query.ts';
import { parseWriteOptions, write, type WriteOptions } from '../request/write.ts';
import {
  JSON_PROBLEMS,
  JSON_TYPE,
  jsonResponse,
  NO_BODY_PROBLEMS,
  type RouteSpec,
  WRITE_HEADERS,
  WRITE_PROBLEMS,
} from '../route-spec.ts';
import { route } from '../router.ts';
import { BACKUP_LOG, serveBackupLog } from './log-route.ts';
import { backupRecordedSchema, goodBackupSchema, scheduleSchema } from './schemas.ts';
import { BACKUP, serveBackup } from './snapshot-route.ts';

export async function backupRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/snapshot', { ...route(BACKUP, serveBackup), exposeHeadRoute: false });
  app.get('/v1/backup/log', { ...route(BACKUP_LOG, serveBackupLog), exposeHeadRoute: false });
  app.post('/v1/backup/done', route(RECORD, serveRecord));
  app.put('/v1/backup/destinations', route(EXPECT, serveExpect));
  app.delete('/v1/backup/destinations', route(RETIRE, serveRetire));
}

const RECORD = {
  id: 'recordBackup',
  tag: 'Server',
  summary: 'Record a good backup',
  description:
    'Tells the cluster that a backup has been stored. Every replica then reports its age, and ' +
    'warns if the next one is overdue. Changes no key and creates no revision.',
  access: 'writeCluster',
  query: WRITE_PARAMETERS,
  headers: WRITE_HEADERS,
  body: { type: 'json', schema: goodBackupSchema, limit: 'jsonBytes' },
  responses: {
    200: jsonResponse(backupRecordedSchema, 'The backup was recorded.'),
  },
  problems: [...WRITE_PROBLEMS, ...JSON_PROBLEMS, 'too_many_destinations'],
  example: { headers: JSON_TYPE, body: '{"ageMs":2000}' },
} as const satisfies RouteSpec;

const destinationChange = {
  tag: 'Server',
  access: 'writeCluster',
  query: {
    name: { type: 'bytes', description: 'The name of the destination, without credentials.' },
    ...WRITE_PARAMETERS,
  },
  headers: WRITE_HEADERS,
  responses: { 200: { ...RECORD.responses[200], description: 'The change was recorded.' } },
} as const;

const EXPECT = {
  ...destinationChange,
  id: 'expectBackups',
  summary: 'Expect backups at a destination',
  description:
    'Send it before the first attempt, so that the cluster also warns if no backup ever succeeds. ' +
    'For a known destination, it changes only the interval.',
  body: { type: 'json', schema: scheduleSchema, limit: 'jsonBytes' },
  problems: RECORD.problems,
  example: { query: '?name=tape', headers: JSON_TYPE, body: '{"everyMs":86400000}' },
} as const satisfies RouteSpec;

const RETIRE = {
  ...destinationChange,
  id: 'retireDestination',
  summary: 'Stop expecting backups at a destination',
  description: 'Its files stay. A schedule that still runs adds it again.',
  problems: [...WRITE_PROBLEMS, ...NO_BODY_PROBLEMS, 'destination_not_found'],
  example: { query: '?name=tape' },
} as const satisfies RouteSpec;

function serveRecord(exchange: HttpExchange): void {
  const options = parseWriteOptions(parseQuery(exchange, RECORD.query));
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, RECORD.body.schema, ({ ageMs = 0, destination, everyMs = 0 }, body) => {
    const backup = { wallMs: Math.max(1, Date.now() - ageMs), everyMs };
    if (destination === undefined) return record(exchange, backup, { ...options, body });
    const problem = everyMs === 0 ? 'needs `everyMs`' : destinationProblem(destination);
    if (problem !== undefined) throw new Problem('invalid_json', `\`destination\` ${problem}`);
    const good = { name: keyFromText(destination) ?? '', event: 'good' } as const;
    record(exchange, { ...backup, destination: good }, { ...options, body });
  });
}

function serveExpect(exchange: HttpExchange): void {
  const { name, options } = parseChange(exchange);
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, EXPECT.body.schema, ({ everyMs }, body) => {
    const destination = { name, event: 'expected' } as const;
    record(exchange, { wallMs: Date.now(), everyMs, destination }, { ...options, body });
  });
}

function serveRetire(exchange: HttpExchange): void {
  const { name, options } = parseChange(exchange);
  if (redirectsToLeader(exchange)) return;
  expectNoBody(exchange);
  record(exchange, { wallMs: 0, everyMs: 0, destination: { name, event: 'retired' } }, options);
}

function parseChange(exchange: HttpExchange): { name: string; options: WriteOptions } {
  const query = parseQuery(exchange, destinationChange.query);
  const name = query.bound('name', Infinity) ?? '';
  const bytes = Buffer.from(name, 'latin1');
  const problem = isUtf8(bytes) ? destinationProblem(bytes.toString()) : 'must be UTF-8';
  if (problem !== undefined) throw invalid('name', problem);
  return { name, options: parseWriteOptions(query) };
}

function record(
  exchange: HttpExchange,
  fields: Omit<RecordBackup, 'type'>,
  options: WriteOptions,
): void {
  write(exchange, { type: 'recordBackup', ...fields }, options, ({ revision }) =>
    exchange.respondJson(200, revision, `{"revision":${revision}}`),
  );
}
