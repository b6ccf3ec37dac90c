/**
 * What a replica says about itself: `/livez`, `/readyz`, `/metrics`, `/v1/limits`, and the
 * documentation of the API.
 */
import { mayReadCluster } from '../../kv/access/rules.ts';
import { lacksRight } from '../access/refusals.ts';
import type { HttpExchange } from '../exchange.ts';
import { forReader } from '../openapi/example-server.ts';
import { Problem } from '../problem.ts';
import { expectNoBody, expectNoInput } from '../request/body.ts';
import { type Parameter, parseQuery } from '../request/query.ts';
import { limitsSchema, liveSchema, openApiSchema, readySchema } from './schemas.ts';
import { OF_ANY, OF_LOCAL_READ, OF_NO_BODY, type Operation } from '../route-spec.ts';

const probe = {
  tag: 'Server',
  query: {
    verbose: { type: 'flag', about: 'Returns JSON, with the reasons.' } satisfies Parameter,
  },
  fields: [],
  example: { query: '?verbose' },
} as const;

export const LIVEZ = {
  ...probe,
  id: 'livez',
  summary: 'Is the replica alive?',
  about: 'Whether the process is running. Answers even under overload.',
  answers: {
    200: {
      about: 'The process is running.',
      content: {
        'text/plain': { type: 'text', about: '`live`' },
        'application/json': { type: 'json', schema: liveSchema },
      },
    },
  },
  problems: [...OF_ANY, ...OF_NO_BODY],
} as const satisfies Operation;

export const READYZ = {
  ...probe,
  id: 'readyz',
  summary: 'Is the replica ready?',
  about: 'Whether this replica can serve requests. Answers even under overload.',
  answers: {
    200: {
      about: 'The replica is ready.',
      content: {
        'text/plain': { type: 'text', about: '`ready`' },
        'application/json': { type: 'json', schema: readySchema },
      },
    },
  },
  problems: [...OF_ANY, ...OF_NO_BODY, 'not_ready'],
} as const satisfies Operation;

export const CHECK = {
  ...READYZ,
  id: 'check',
  summary: 'Is the replica ready? (HAProxy)',
  about:
    'The request that `option httpchk` of HAProxy sends by default. The status is that of ' +
    '`/readyz`.',
} as const satisfies Operation;

export const METRICS = {
  id: 'metrics',
  tag: 'Server',
  summary: 'Metrics for Prometheus',
  about:
    'The metrics of this replica, in the text format of Prometheus. Answers even under overload.',
  query: {},
  fields: [],
  answers: {
    200: {
      about: 'The metrics.',
      content: { 'text/plain': { type: 'text', about: 'The text format, version 0.0.4.' } },
    },
  },
  problems: [...OF_ANY, ...OF_NO_BODY],
  example: {},
} as const satisfies Operation;

export const LIMITS = {
  id: 'limits',
  tag: 'Server',
  summary: 'List all limits',
  about: 'Every limit by its name, which ends in its unit.',
  query: {},
  fields: [],
  answers: {
    200: {
      about: 'The limits.',
      content: { 'application/json': { type: 'json', schema: limitsSchema } },
    },
  },
  problems: OF_LOCAL_READ,
  example: {},
} as const satisfies Operation;

export const OPENAPI = {
  id: 'openapi',
  tag: 'Server',
  summary: 'This document',
  about: 'OpenAPI 3.1, generated from the schemas that the server checks requests with.',
  query: {},
  fields: [],
  answers: {
    200: {
      about: 'The document.',
      content: { 'application/json': { type: 'json', schema: openApiSchema } },
    },
  },
  problems: OF_LOCAL_READ,
  example: {},
} as const satisfies Operation;

export const DOCS = {
  id: 'docs',
  tag: 'Server',
  summary: 'This document as a web page',
  about: 'A single HTML page without scripts, which loads nothing else.',
  query: {},
  fields: [],
  answers: {
    200: {
      about: 'The page.',
      fields: ['Content-Security-Policy', 'X-Content-Type-Options'],
      content: { 'text/html': { type: 'text', about: 'The page.' } },
    },
  },
  problems: OF_LOCAL_READ,
  example: {},
} as const satisfies Operation;

/** The answer itself shows that the process runs and that its event loop is not blocked. */
export function serveLivez(exchange: HttpExchange): void {
  const verbose = parseVerbose(exchange);
  answerProbe(exchange, verbose, '{"live":true,"reasons":[]}', 'live\n');
}

export function serveReadyz(exchange: HttpExchange): void {
  const verbose = parseVerbose(exchange);
  const status = exchange.context.replica.status();
  if (status.ready && !exchange.context.isClosing) {
    const { warnings } = status;
    const json = JSON.stringify({ ready: true, reasons: [], warnings });
    answerProbe(exchange, verbose, json, 'ready\n');
    return;
  }
  const closing = exchange.context.isClosing ? ['the replica is shutting down'] : [];
  const reasons = [...status.reasons, ...closing];
  const detail = 'this replica cannot serve requests: /readyz?verbose says why';
  throw new Problem(
    'not_ready',
    detail,
    verbose ? { extra: { reasons, warnings: status.warnings } } : {},
  );
}

export function serveLimits(exchange: HttpExchange): void {
  const { context } = exchange;
  expectNoInput(exchange);
  const limits = { ...context.otherLimits, ...context.limits };
  exchange.answerJson(200, context.replica.store.revision, JSON.stringify(limits));
}

/** The status is for everybody, but the reasons are only for those who may read the cluster. */
function parseVerbose(exchange: HttpExchange): boolean {
  const { caller } = exchange;
  const verbose = parseQuery(exchange, probe.query).flag('verbose');
  expectNoBody(exchange);
  if (!verbose || caller.has(mayReadCluster)) return verbose;
  throw lacksRight(caller);
}

function answerProbe(exchange: HttpExchange, verbose: boolean, json: string, text: string): void {
  const { revision } = exchange.context.replica.store;
  if (exchange.request.method === 'OPTIONS') answerOptions(exchange);
  else if (verbose) exchange.answerJson(200, revision, json);
  else exchange.answer(200, revision, ['Content-Type', 'text/plain'], text);
}

/** Load balancers that send OPTIONS to a probe only look at the status. */
function answerOptions(exchange: HttpExchange): void {
  const { context, target } = exchange;
  const methods = target.route === '/' ? 'OPTIONS' : 'GET, HEAD, OPTIONS';
  exchange.answer(200, context.replica.store.revision, ['Allow', methods], '');
}

export function serveMetrics(exchange: HttpExchange): void {
  const { context } = exchange;
  expectNoInput(exchange);
  if (exchange.request.method === 'OPTIONS') return answerOptions(exchange);
  const { metrics, replica } = context;
  const answer = (text: string): void => {
    const fields = ['Content-Type', metrics.contentType];
    exchange.answer(200, replica.store.revision, fields, text);
  };
  metrics.text().then(answer, (error: unknown) => {
    context.logger?.error({ err: error }, 'the metrics could not be read');
    exchange.refuse(new Problem('internal', 'the metrics could not be read'));
  });
}

export function serveOpenApi(exchange: HttpExchange): void {
  expectNoInput(exchange);
  exchange.allowCaching();
  const { pages, replica } = exchange.context;
  withPages(exchange, () =>
    exchange.answerJson(200, replica.store.revision, forReader(pages.openApi, exchange)),
  );
}

export function serveDocs(exchange: HttpExchange): void {
  expectNoInput(exchange);
  exchange.allowCaching();
  const { pages, replica } = exchange.context;
  const fields = [
    'Content-Type',
    'text/html; charset=utf-8',
    'Content-Security-Policy',
    pages.docsPolicy,
    'X-Content-Type-Options',
    'nosniff',
  ];
  withPages(exchange, () =>
    exchange.answer(200, replica.store.revision, fields, forReader(pages.docs, exchange)),
  );
}

function withPages({ context: { capacity, pages } }: HttpExchange, answer: () => void): void {
  if (pages.preparation === undefined) answer();
  else capacity.turns.run(pages.preparation, answer);
}
