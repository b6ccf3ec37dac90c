/** Routes for `synod backup`: download a snapshot or the log, and record a completed backup. */
import type { FastifyInstance } from 'fastify';
import type { HttpExchange } from '../exchange.ts';
import { readJson } from '../request/body.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { parseQuery, WRITE_PARAMETERS } from '../request/query.ts';
import { parseWriteOptions, write } from '../request/write.ts';
import {
  JSON_PROBLEMS,
  JSON_TYPE,
  type RouteSpec,
  WRITE_HEADERS,
  WRITE_PROBLEMS,
} from '../route-spec.ts';
import { route } from '../router.ts';
import { BACKUP_LOG, serveBackupLog } from './log-route.ts';
import { backupRecordedSchema, goodBackupSchema } from './schemas.ts';
import { BACKUP, serveBackup } from './snapshot-route.ts';

export async function backupRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/snapshot', { ...route(BACKUP, serveBackup), exposeHeadRoute: false });
  app.get('/v1/backup/log', { ...route(BACKUP_LOG, serveBackupLog), exposeHeadRoute: false });
  app.post('/v1/backup/done', route(RECORD, serveRecord));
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
    200: {
      description: 'The backup was recorded.',
      content: { 'application/json': { type: 'json', schema: backupRecordedSchema } },
    },
  },
  problems: [...WRITE_PROBLEMS, ...JSON_PROBLEMS, 'level_too_low'],
  example: { headers: JSON_TYPE, body: '{"ageMs":2000}' },
} as const satisfies RouteSpec;

function serveRecord(exchange: HttpExchange): void {
  const options = parseWriteOptions(parseQuery(exchange, RECORD.query));
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, RECORD.body.schema, ({ ageMs = 0, everyMs = 0 }, body) => {
    const wallMs = Math.max(1, Date.now() - ageMs);
    write(
      exchange,
      { type: 'recordBackup', wallMs, everyMs },
      { ...options, body },
      ({ revision }) => exchange.respondJson(200, revision, `{"revision":${revision}}`),
    );
  });
}
