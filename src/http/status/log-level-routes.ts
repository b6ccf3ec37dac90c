/** Routes that read and change this replica's log level at run time. */
import type { FastifyInstance } from 'fastify';
import { whileAllowed } from '../access/further-rights.ts';
import type { HttpExchange } from '../exchange.ts';
import { expectNoInput, readJson } from '../request/body.ts';
import { NOTE } from '../request/note.ts';
import { parseQuery } from '../request/query.ts';
import { noteIn } from '../request/write.ts';
import {
  COMMON_PROBLEMS,
  JSON_PROBLEMS,
  JSON_TYPE,
  jsonResponse,
  LOCAL_READ_PROBLEMS,
  NOT_DONE,
  type RouteSpec,
  UNSUPPORTED_CONDITION_PROBLEMS,
} from '../route-spec.ts';
import { route } from '../router.ts';
import { logLevelSchema, setLogLevelSchema } from './schemas.ts';

export async function logLevelRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/log-level', route(SHOW, serveLevel));
  app.put('/v1/log-level', route(CHANGE, serveChange));
}

const responses = {
  200: jsonResponse(logLevelSchema, 'The log level of this replica.'),
} as const;

const SHOW = {
  id: 'logLevel',
  tag: 'Server',
  summary: 'The log level',
  description: 'The least severe level that this replica logs.',
  access: 'readCluster',
  query: {},
  headers: [],
  responses,
  problems: LOCAL_READ_PROBLEMS,
  example: {},
} as const satisfies RouteSpec;

const CHANGE = {
  id: 'setLogLevel',
  tag: 'Server',
  summary: 'Change the log level',
  description:
    'For this replica alone, until it restarts or gets SIGHUP. The audit is logged at any level.',
  access: 'writeCluster',
  query: { note: NOTE },
  headers: [],
  body: { type: 'json', schema: setLogLevelSchema, limit: 'jsonBytes' },
  responses,
  problems: [...COMMON_PROBLEMS, ...UNSUPPORTED_CONDITION_PROBLEMS, ...JSON_PROBLEMS, ...NOT_DONE],
  example: { headers: JSON_TYPE, body: '{"level":"info"}' },
} as const satisfies RouteSpec;

function serveLevel(exchange: HttpExchange): void {
  expectNoInput(exchange);
  respondWithLevel(exchange);
}

function serveChange(exchange: HttpExchange): void {
  const note = noteIn(parseQuery(exchange, CHANGE.query));
  readJson(exchange, CHANGE.body.schema, ({ level }) => {
    exchange.willChange([level], note);
    whileAllowed(exchange, () => {
      exchange.context.logLevel.set(level);
      respondWithLevel(exchange);
    });
  });
}

function respondWithLevel(exchange: HttpExchange): void {
  const { logLevel, replica } = exchange.context;
  const { replicaId, revision } = replica.status();
  exchange.respondJson(
    200,
    revision,
    JSON.stringify({ replica: replicaId, level: logLevel.get() }),
  );
}
