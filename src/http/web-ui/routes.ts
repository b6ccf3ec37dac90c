/**
 * Serves the web UI at `/ui/`: the cluster dashboard and the Paxos course. Pages ignore the query
 * string, because mail and chat programs add their own parameters to links.
 */
import type { FastifyInstance } from 'fastify';
import type { HttpExchange } from '../exchange.ts';
import { codingFor, COURSE, type WebUiFile } from './files.ts';
import { Problem } from '../problem.ts';
import { LOCAL_READ_PROBLEMS, type PathParameter, type RouteSpec } from '../route-spec.ts';
import { expectNoBody } from '../request/body.ts';
import { route } from '../router.ts';

export async function webUiRoutes(app: FastifyInstance): Promise<void> {
  app.get('/', route(HOME, serveHome));
  app.get('/ui', route(REDIRECT, serveRedirect));
  app.get('/ui/*', route(FILE, serveFile));
}

const FILE_IN_PATH: PathParameter = {
  name: 'file',
  description: 'The name of a file; nothing for the web UI itself.',
  schema: { type: 'string' },
};

const REDIRECT = {
  id: 'pageStart',
  tag: 'Server',
  summary: 'Go to the web UI',
  description: 'Redirects to `/ui/`.',
  access: 'anyone',
  query: {},
  headers: [],
  responses: { 308: { description: 'The web UI is at `/ui/`.', headers: ['Location'] } },
  problems: LOCAL_READ_PROBLEMS,
  example: {},
} as const satisfies RouteSpec;

const HOME = {
  ...REDIRECT,
  id: 'home',
  summary: 'Redirect a browser to the web UI',
  description:
    'Redirects to `/ui/` if `Accept` has `text/html`. For programs, there is nothing here.',
  responses: { 302: REDIRECT.responses[308] },
  problems: [...LOCAL_READ_PROBLEMS, 'route_not_found'],
  example: { headers: { Accept: 'text/html' } },
} as const satisfies RouteSpec;

const FILE_HEADERS = ['ETag', 'Vary', 'Content-Security-Policy'] as const;

const FILE = {
  id: 'page',
  tag: 'Server',
  summary: 'See the cluster, and learn Paxos',
  description:
    'The web UI, and the files that it loads, all from this replica. It needs no token; ' +
    'what it shows of the cluster does. Responses are compressed if the client accepts that, and ' +
    '`If-None-Match` with the `ETag` of a file gets a 304 while it is the same.',
  access: 'anyone',
  pathParameter: FILE_IN_PATH,
  query: {},
  headers: [],
  responses: {
    200: {
      description: 'The web UI, or one of its files.',
      headers: [
        ...FILE_HEADERS,
        'Cross-Origin-Opener-Policy',
        'Referrer-Policy',
        'X-Content-Type-Options',
      ],
      optionalHeaders: ['Content-Disposition', 'Content-Encoding'],
      content: {
        'text/html': { type: 'text', description: 'The web UI.' },
        'text/css': { type: 'text', description: 'A style sheet.' },
        'text/javascript': { type: 'text', description: 'A script.' },
      },
    },
    304: { description: 'The file has not changed.', headers: FILE_HEADERS },
  },
  problems: [...LOCAL_READ_PROBLEMS, 'route_not_found'],
  example: {},
} as const satisfies RouteSpec;

/** Content-Security-Policy of the web UI: same-origin resources only, plus `data:` images. */
const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; frame-src 'self'; " +
  "img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
/** The URLs that a policy can name. It has no syntax for IPv6 addresses. */
const POLICY_SOURCE = /^https?:\/\/[a-z\d.-]+(:\d+)?\/[\w./-]+$/i;
/** Matches the course's sandbox page, which runs user code in an isolated, offline iframe. */
const SANDBOX = /^sandbox-[\w-]+\.html$/;
const SANDBOX_POLICY =
  "sandbox allow-scripts; default-src 'none'; script-src 'unsafe-inline' 'unsafe-eval'; " +
  "worker-src blob:; frame-ancestors 'self'";
const SECURITY = [
  ['Cross-Origin-Opener-Policy', 'same-origin'],
  ['Referrer-Policy', 'no-referrer'],
  ['X-Content-Type-Options', 'nosniff'],
].flat();

/** Redirects to `ui/`. The URL is relative, so it works behind a proxy that adds a path prefix. */
function serveRedirect(exchange: HttpExchange): void {
  expectNoBody(exchange);
  exchange.respond(308, exchange.context.replica.revision, ['Location', 'ui/'], '');
}

/** Redirects only browsers from `/`, since a load balancer would count a redirect as healthy. */
function serveHome(exchange: HttpExchange): void {
  if (exchange.request.headers.accept?.includes('text/html') !== true) {
    throw notFound('there is no such path: /docs lists all paths, and /ui/ is the web UI');
  }
  expectNoBody(exchange);
  exchange.respond(302, exchange.context.replica.revision, ['Location', 'ui/'], '');
}

function serveFile(exchange: HttpExchange): void {
  expectNoBody(exchange);
  const { context, target } = exchange;
  const respond = (file: WebUiFile | undefined): void => {
    if (file === undefined) exchange.refuse(notFound('the web UI has no such file: it is at /ui/'));
    else respondWithFile(exchange, file);
  };
  context.webUi.find(target.rest).then(respond, () => {
    const detail =
      'this installation does not have the web UI: in a checkout, `npm run build` makes it';
    exchange.refuse(notFound(detail));
  });
}

function notFound(detail: string): Problem {
  return new Problem('route_not_found', detail);
}

function respondWithFile(exchange: HttpExchange, file: WebUiFile): void {
  const { context, request, target } = exchange;
  exchange.allowCaching(file.isImmutable ? 'max-age=31536000, immutable' : 'no-cache');
  const shared = ['ETag', file.tag, 'Vary', 'Accept-Encoding'];
  // Also sent with a 304, because the members may have changed.
  shared.push(
    'Content-Security-Policy',
    SANDBOX.test(target.rest) ? SANDBOX_POLICY : policyOf(exchange),
  );
  if (isKnown(exchange.headers.ifNoneMatch, file.tag)) {
    exchange.respondEmpty(304, context.replica.revision, shared);
    return;
  }
  const coding = codingFor(request.headers['accept-encoding']);
  const headers = ['Content-Type', file.type, ...shared, ...SECURITY];
  if (coding !== 'identity') headers.push('Content-Encoding', coding);
  // Serve the course as a download, because the Content-Security-Policy blocks its inline scripts.
  if (target.rest === COURSE)
    headers.push('Content-Disposition', 'attachment; filename="paxos.html"');
  file.coded(coding).then(
    (bytes) => exchange.respond(200, context.replica.revision, headers, bytes),
    (error: unknown) => {
      context.logger?.error({ err: error }, 'a file of the web UI could not be compressed');
      exchange.refuse(new Problem('internal', 'the file could not be compressed'));
    },
  );
}

/** Lets the page ask whether the other members are ready, and nothing else. */
function policyOf({ context: { access, replica } }: HttpExchange): string {
  // Anyone may load the page, but the members' addresses need a token.
  if (access.isOn) return POLICY;
  const { members, replicaId } = replica.status();
  const probes = members
    .filter(({ id }) => id !== replicaId)
    .map(({ clientUrl }) => `${clientUrl.replace(/\/$/, '')}/readyz`)
    .filter((url) => POLICY_SOURCE.test(url));
  return POLICY.replace("connect-src 'self'", (own) => [own, ...probes].join(' '));
}

function isKnown(ifNoneMatch: string | undefined, tag: string): boolean {
  const tags = ifNoneMatch?.split(',').map(strongPart) ?? [];
  return tags.includes('*') || tags.includes(strongPart(tag));
}

function strongPart(tag: string): string {
  return tag.trim().replace(/^W\//, '');
}
