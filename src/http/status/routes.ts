/** Routes that describe this replica: health, metrics, limits, events and API documentation. */
import { notice, reasonFields, warningFields } from '../../notices/notice.ts';
import type { FastifyInstance } from 'fastify';
import { mayReadAccess, mayReadCluster } from '../../kv/access/rules.ts';
import type { Renaming } from '../../monitoring/metrics/metrics.ts';
import { withRight } from '../access/further-rights.ts';
import type { HttpExchange } from '../exchange.ts';
import { forReader } from '../openapi/pages.ts';
import { Problem } from '../problem.ts';
import { expectNoBody, expectNoInput } from '../request/body.ts';
import {
  COMMON_PROBLEMS,
  jsonResponse,
  LOCAL_READ_PROBLEMS,
  NO_BODY_PROBLEMS,
  type Parameter,
  type RouteSpec,
  UTF8_TYPES,
} from '../route-spec.ts';
import { parseQuery } from '../request/query.ts';
import { limitsSchema, liveSchema, openApiSchema, readySchema, trafficSchema } from './schemas.ts';
import { EVENTS, serveEvents } from './events-route.ts';
import { logLevelRoutes } from './log-level-routes.ts';
import { route } from '../router.ts';

export async function statusRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/limits', route(LIMITS, serveLimits));
  app.get('/v1/traffic', route(TRAFFIC, serveTraffic));
  app.get('/v1/events', { ...route(EVENTS, serveEvents), exposeHeadRoute: false });
  // Load balancers use GET, HEAD or OPTIONS.
  app.get('/livez', route(LIVEZ, serveLivez));
  app.options('/livez', route(LIVEZ, serveLivez));
  app.get('/readyz', route(READYZ, serveReadyz));
  app.options('/readyz', route(READYZ, serveReadyz));
  app.get('/metrics', route(METRICS, serveMetrics));
  app.options('/metrics', route({ ...METRICS, access: 'status' }, serveMetrics));
  app.options('/', route(CHECK, serveReadyz));
  app.get('/openapi.json', route(OPENAPI, serveOpenApi));
  app.get('/docs', route(DOCS, serveDocs));
  app.register(logLevelRoutes);
}

const probe = {
  tag: 'Server',
  access: 'status',
  isProbe: true,
  query: {
    verbose: { type: 'flag', description: 'Returns JSON, with the reasons.' } satisfies Parameter,
  },
  headers: [],
  example: { query: '?verbose' },
} as const;

const LIVEZ = {
  ...probe,
  id: 'livez',
  summary: 'Is the replica alive?',
  description: 'Whether the process is running. Responds even under overload.',
  responses: {
    200: {
      description: 'The process is running.',
      content: {
        'text/plain': { type: 'text', description: '`live`' },
        'application/json': { type: 'json', schema: liveSchema },
      },
    },
  },
  problems: [...COMMON_PROBLEMS, ...NO_BODY_PROBLEMS],
} as const satisfies RouteSpec;

const READYZ = {
  ...probe,
  id: 'readyz',
  summary: 'Is the replica ready?',
  description: 'Whether this replica can serve requests. Responds even under overload.',
  responses: {
    200: {
      description: 'The replica is ready.',
      optionalHeaders: ['Access-Control-Allow-Origin'],
      content: {
        'text/plain': { type: 'text', description: '`ready`' },
        'application/json': { type: 'json', schema: readySchema },
      },
    },
  },
  problems: [...COMMON_PROBLEMS, ...NO_BODY_PROBLEMS, 'not_ready'],
} as const satisfies RouteSpec;

const CHECK = {
  ...READYZ,
  id: 'check',
  summary: 'Is the replica ready? (HAProxy)',
  description:
    'The request that `option httpchk` of HAProxy sends by default. The status is that of ' +
    '`/readyz`.',
} as const satisfies RouteSpec;

const METRICS = {
  id: 'metrics',
  tag: 'Server',
  summary: 'Metrics for Prometheus',
  description:
    'The metrics of this replica, in the text format of Prometheus. Responds even under overload.',
  access: 'readCluster',
  isProbe: true,
  query: {},
  headers: [],
  responses: {
    200: {
      description: 'The metrics.',
      content: { 'text/plain': { type: 'text', description: 'The text format, version 0.0.4.' } },
    },
  },
  problems: [...COMMON_PROBLEMS, ...NO_BODY_PROBLEMS],
  example: {},
} as const satisfies RouteSpec;

const LIMITS = {
  id: 'limits',
  tag: 'Server',
  summary: 'List all limits',
  description: 'Every limit by its name, which ends in its unit.',
  access: 'anyToken',
  query: {},
  headers: [],
  responses: {
    200: jsonResponse(limitsSchema, 'The limits.'),
  },
  problems: LOCAL_READ_PROBLEMS,
  example: {},
} as const satisfies RouteSpec;

const OPENAPI = {
  id: 'openapi',
  tag: 'Server',
  summary: 'This document',
  description: 'OpenAPI 3.1, generated from the schemas that the server checks requests with.',
  access: 'anyToken',
  query: {},
  headers: [],
  responses: {
    200: jsonResponse(openApiSchema, 'The document.'),
  },
  problems: LOCAL_READ_PROBLEMS,
  example: {},
} as const satisfies RouteSpec;

const DOCS = {
  id: 'docs',
  tag: 'Server',
  summary: 'This document as a web page',
  description: 'A single HTML page with a search, which loads nothing else.',
  access: 'anyone',
  query: {},
  headers: [],
  responses: {
    200: {
      description: 'The page.',
      headers: ['Content-Security-Policy', 'X-Content-Type-Options'],
      content: { 'text/html': { type: 'text', description: 'The page.' } },
    },
  },
  problems: LOCAL_READ_PROBLEMS,
  example: {},
} as const satisfies RouteSpec;

const TRAFFIC = {
  id: 'traffic',
  tag: 'Server',
  summary: 'Recent reads and writes',
  description:
    'How many reads and writes of keys this replica served in the last 15 minutes, and how ' +
    'long they took, on both ports. A transaction counts as one write. Streams and reads that ' +
    'wait for a change are left out.',
  access: 'readCluster',
  query: {},
  headers: [],
  responses: {
    200: jsonResponse(trafficSchema, 'The traffic of this replica.'),
  },
  problems: LOCAL_READ_PROBLEMS,
  example: {},
} as const satisfies RouteSpec;

/** The liveness probe. Any response proves that the process is up and its event loop is running. */
function serveLivez(exchange: HttpExchange): void {
  withVerbose(exchange, (verbose) =>
    respondToProbe(exchange, verbose, '{"live":true,"reasons":[]}', 'live\n'),
  );
}

function serveReadyz(exchange: HttpExchange): void {
  withVerbose(exchange, (verbose) => respondWithReadiness(exchange, verbose));
}

function respondWithReadiness(exchange: HttpExchange, verbose: boolean): void {
  const status = exchange.context.replica.status();
  const warnings = warningFields(status.warningCodes);
  if (status.ready && !exchange.context.isClosing) {
    const json = JSON.stringify({ ready: true, ...reasonFields([]), ...warnings });
    respondToProbe(exchange, verbose, json, 'ready\n');
    return;
  }
  const closing = exchange.context.isClosing
    ? [notice('closing', {}, 'the replica is shutting down')]
    : [];
  const reasons = reasonFields([...status.reasonCodes, ...closing]);
  const detail = 'this replica cannot serve requests: /readyz?verbose says why';
  throw new Problem('not_ready', detail, verbose ? { extra: { ...reasons, ...warnings } } : {});
}

function serveLimits(exchange: HttpExchange): void {
  const { context } = exchange;
  expectNoInput(exchange);
  const limits = { ...context.otherLimits, ...context.limits };
  exchange.respondJson(200, context.replica.revision, JSON.stringify(limits));
}

/** Anyone may see a probe's status, but `?verbose` needs the right to read the cluster. */
function withVerbose(exchange: HttpExchange, serve: (verbose: boolean) => void): void {
  const verbose = parseQuery(exchange, probe.query).flag('verbose');
  expectNoBody(exchange);
  // Reasons and warnings are free text, which can name files, addresses and keys.
  if (verbose && exchange.context.probePort?.isOpen === true)
    throw new Problem(
      'invalid_parameter',
      'an open probe port has no ?verbose: use the client port',
    );
  if (verbose) withRight(exchange, mayReadCluster, () => serve(true));
  else serve(false);
}

function respondToProbe(
  exchange: HttpExchange,
  verbose: boolean,
  json: string,
  text: string,
): void {
  const { revision } = exchange.context.replica;
  if (exchange.request.method === 'OPTIONS') respondToOptions(exchange);
  else if (verbose) exchange.respondJson(200, revision, json);
  else
    exchange.respond(200, revision, ['Content-Type', UTF8_TYPES.text, ...corsOf(exchange)], text);
}

/** Any page may read the word `ready`, and no header of ours. The web UI needs it to fail over. */
function corsOf({ headers, route: { path } }: HttpExchange): readonly string[] {
  return path === '/readyz' && headers.origin !== undefined
    ? ['Access-Control-Allow-Origin', '*']
    : [];
}

/** Load balancers that send OPTIONS to a probe only look at the status. */
function respondToOptions(exchange: HttpExchange): void {
  const {
    context,
    route: { path },
  } = exchange;
  const methods = path === '/' ? 'OPTIONS' : 'GET, HEAD, OPTIONS';
  exchange.respond(200, context.replica.revision, ['Allow', methods], '');
}

/** All that a scrape learns if its token cannot be checked because the disk is full. */
const FOR_UNCHECKED_TOKENS: Readonly<Record<string, Renaming>> = {
  synod_ready: { from: 'synod_ready' },
  synod_warning: {
    from: 'synod_warning',
    labelsOf: ({ code }) => (code === 'disk_full' ? { code } : undefined),
  },
};

function serveMetrics(exchange: HttpExchange): void {
  const { context } = exchange;
  expectNoInput(exchange);
  if (exchange.request.method === 'OPTIONS') return respondToOptions(exchange);
  const { callerMetrics, metrics, probePort, pathMetrics, replica } = context;
  // An open probe port shows no names of tokens or users, no prefixes, and no destinations.
  const named = exchange.caller.has(mayReadAccess) ? [callerMetrics] : [];
  const shown = probePort?.isOpen === true ? [metrics] : [metrics, ...named, pathMetrics];
  const respond = (texts: readonly string[]): void => {
    const headers = ['Content-Type', metrics.contentType];
    exchange.respond(200, replica.revision, headers, texts.join('\n'));
  };
  const texts = exchange.caller.isStranger
    ? [metrics.textOfRenamed(FOR_UNCHECKED_TOKENS)]
    : shown.map((one) => one.text());
  Promise.all(texts).then(respond, (error: unknown) => {
    context.logger?.error({ err: error }, 'the metrics could not be read');
    exchange.refuse(new Problem('internal', 'the metrics could not be read'));
  });
}

function serveOpenApi(exchange: HttpExchange): void {
  expectNoInput(exchange);
  exchange.allowCaching();
  const { pages, replica } = exchange.context;
  withPages(exchange, () =>
    exchange.respondJson(200, replica.revision, forReader(pages.texts.openApi, exchange)),
  );
}

/** Serves `/docs`. Like the web UI, it ignores the query string. */
function serveDocs(exchange: HttpExchange): void {
  expectNoBody(exchange);
  exchange.allowCaching();
  const { pages, replica } = exchange.context;
  const headers = [
    'Content-Type',
    'text/html; charset=utf-8',
    'Content-Security-Policy',
    pages.docsPolicy,
    'X-Content-Type-Options',
    'nosniff',
  ];
  withPages(exchange, () =>
    exchange.respond(200, replica.revision, headers, forReader(pages.texts.docs, exchange)),
  );
}

function withPages({ context: { capacity, pages } }: HttpExchange, respond: () => void): void {
  capacity.turns.run(pages.preparation, respond);
}

function serveTraffic(exchange: HttpExchange): void {
  expectNoInput(exchange);
  const { clock, replica, traffic } = exchange.context;
  exchange.respondJson(200, replica.revision, JSON.stringify(traffic.report(clock.nowMs())));
}
