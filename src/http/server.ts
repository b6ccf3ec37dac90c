/**
 * The client port. A request takes this way:
 *
 *     Node's HTTP parser    refuses what is not HTTP/1.1               parser-errors.ts
 *     connections.ts        one request of a connection at a time
 *     fastify               finds the route for path and method
 *       hook `admit`        checks the headers, and refuses overload   admission.ts
 *       hook of the route   parses the request and answers it          routes/
 *
 * Fastify does not parse paths, queries or bodies here. A key may contain any byte, even an encoded
 * or a double slash, which fastify's router would decode or split, so `parseTarget` separates the
 * key from the path first. Values are raw bytes of any content type, whose size is checked while
 * they arrive, so routes run in hooks, before fastify would parse the body. They write their
 * answers themselves, because a problem may have to be sent before the rest of the request has
 * arrived.
 */
import { randomUUID } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import fastify, { type FastifyInstance } from 'fastify';
import type { Steps } from '../api/turns.ts';
import type { PortTls } from '../certificates/port-tls.ts';
import {
  addressOf,
  isTlsForParser,
  type OnTlsFailure,
  type TlsFailure,
  type TlsRefusal,
} from '../certificates/tls-failures.ts';
import { speakTls } from '../certificates/tls-server.ts';
import { admit } from './admission.ts';
import { Connections, type RequestListener } from './connections.ts';
import { type ApiPages, HttpContext, type HttpOptions } from './context.ts';
import { refuseRequest } from './exchange.ts';
import type { HttpLimits } from './limits.ts';
import { DOCS_POLICY, renderDocs } from './openapi/docs-page.ts';
import { describeApi, describeApiInSteps } from './openapi/document.ts';
import { endIdle, refuseBrokenStream, refuseConnect } from './parser-errors.ts';
import { Problem, PROBLEM_TYPE, renderProblem } from './problem.ts';
import { parseTarget } from './request/target.ts';
import { type Route, ROUTES, serveRoute } from './routes.ts';

export interface HttpServer {
  /** Resolves to the port that it listens on; port 0 picks a free one. */
  listen(address: { readonly host: string; readonly port: number }): Promise<number>;
  /**
   * Stops accepting connections, closes idle ones, and lets requests in flight finish. After
   * `drainMs` it closes the rest.
   */
  close(): Promise<void>;
  load(): HttpLoad;
}

/** What the client port is holding right now. */
interface HttpLoad {
  readonly requests: number;
  readonly bodyBytes: number;
  /** Bytes of answers that clients have not read yet. */
  readonly unsentBytes: number;
}

const SWEEP_MS = 1000;
const CONNECTIONS_CHECK_MS = 500;
const ANSWER_MARGIN_MS = 1000;
/** What fastify looks up if no route has the path: it matches no route either. */
const NO_ROUTE = '/-';

interface ServerOptions extends HttpOptions {
  readonly tls?: PortTls | undefined;
  readonly onTlsFailure?: OnTlsFailure;
}

export function buildHttpServer({ onTlsFailure, tls, ...options }: ServerOptions): HttpServer {
  const context = new HttpContext(options, options.pages ?? pagesOf(options));
  let closeTls: (() => void) | undefined;
  const connections = new Connections(context.limits);
  const app = fastify({
    serverFactory: (serve) => {
      const server = buildNodeServer(context, connections, serve);
      if (tls !== undefined) {
        closeTls = speakTls(server, {
          tls,
          refuse: (refusal) => refuseTls(context, refusal),
          onFailure: (failure, address) => {
            if (probeIn(failure) === undefined) onTlsFailure?.(failure, address);
          },
        });
      }
      return server;
    },
    clientErrorHandler: (error, socket) => {
      if (tls === undefined && isTlsForParser(error))
        onTlsFailure?.({ type: 'noTls' }, addressOf(socket));
      refuseBrokenStream(context, connections.of(socket), socket, error.code);
    },
    rewriteUrl: ({ socket, url = '' }) => {
      const target = parseTarget(url);
      connections.of(socket).target = target;
      return target === undefined || target instanceof Problem ? NO_ROUTE : target.route;
    },
    logger: false,
    exposeHeadRoutes: false,
    schemaController: {
      compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas },
    },
    return503OnClosing: false,
    forceCloseConnections: 'idle',
    genReqId: () => '',
  });
  addAdmission(app, context, connections);
  for (const route of ROUTES) addRoute(app, connections, route);
  app.addHook('preClose', (done) => {
    context.isClosing = true;
    closeTls?.();
    endWaits(context);
    done();
  });
  return {
    listen: (address) => listen(app, address),
    close: () => close(app, context.limits),
    load: () => ({
      requests: context.load.requests,
      bodyBytes: context.load.bodyBytes,
      unsentBytes: context.unsent.bytes,
    }),
  };
}

/** Replaces fastify's own compilers, which would take time to load at each start. */
function noSchemas(): never {
  throw new Error('a route has a schema of fastify');
}

/**
 * Each page is made when it is first asked for, which few replicas ever are. Together they take a
 * tenth of the time of a start.
 */
export function pagesOf({ limits, version }: Pick<HttpOptions, 'limits' | 'version'>): ApiPages {
  let document: ReturnType<typeof describeApi> | undefined;
  let openApi: string | undefined;
  let docs: string | undefined;
  const describing = (function* (): Steps<void> {
    document = yield* describeApiInSteps(ROUTES, limits, version);
  })();
  const describe = (): ReturnType<typeof describeApi> =>
    (document ??= describeApi(ROUTES, limits, version));
  return {
    preparation: describing,
    get openApi() {
      return (openApi ??= JSON.stringify(describe()));
    },
    get docs() {
      return (docs ??= renderDocs(describe()));
    },
    docsPolicy: DOCS_POLICY,
  };
}

/** Runs for every request, even if no route matches its path and method. */
function addAdmission(app: FastifyInstance, context: HttpContext, connections: Connections): void {
  app.addHook('onRequest', ({ raw: request }, { raw: response }, done) => {
    try {
      const connection = connections.of(request.socket);
      const admitted = admit(context, request, response, connection.target);
      if (admitted instanceof Problem) {
        const requestId = context.nextRequestId();
        const { revision } = context.replica.store;
        const hasBody = request.complete;
        refuseRequest(context, request, response, admitted, { requestId, revision, hasBody });
        return;
      }
      connection.exchange = admitted;
    } catch (error) {
      return crash(error);
    }
    done();
  });
}

function addRoute(app: FastifyInstance, connections: Connections, route: Route): void {
  app.route({
    method: route.method,
    url: route.path,
    // Never calls `done`: the route answers the request by itself, now or later.
    onRequest: ({ raw }, _reply, _done) => {
      try {
        const { exchange } = connections.of(raw.socket);
        if (exchange === undefined) throw new Error('a request was not admitted');
        serveRoute(route, exchange);
      } catch (error) {
        crash(error);
      }
    },
    handler: () => {
      throw new Error('a route did not answer');
    },
  });
}

/** An error here is a bug and must end the process. Fastify would drop it once an answer was sent. */
function crash(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}

function buildNodeServer(
  context: HttpContext,
  connections: Connections,
  serve: RequestListener,
): Server {
  const { limits } = context;
  const server = createServer({
    headersTimeout: limits.headersMs,
    requestTimeout: limits.receiveMs,
    connectionsCheckingInterval: CONNECTIONS_CHECK_MS,
    // `Connections.sweep` closes them instead.
    keepAliveTimeout: 0,
    maxHeaderSize: limits.headerBytes,
    // `admit` checks it, and answers with a problem.
    requireHostHeader: false,
    insecureHTTPParser: false,
    joinDuplicateHeaders: false,
    noDelay: true,
  });
  setLimits(server, limits);
  connections.attach(server, serve);
  server.on('connect', (_request, socket) => {
    socket.on('error', () => socket.destroy());
    refuseConnect(context, socket);
  });
  // Without a listener, Node closes the connection silently, even if the client is owed an answer.
  server.on('timeout', (socket: Socket) => {
    const connection = connections.of(socket);
    if (!connection.isResting) endIdle(context, connection, socket);
  });
  const sweep = setInterval(() => {
    context.unsent.sweep();
    connections.sweep(context.clock.nowMs());
    // A replica that was removed will never see what these requests are waiting for.
    if (context.replica.isRemoved()) endWaits(context);
  }, SWEEP_MS);
  sweep.unref();
  server.once('close', () => clearInterval(sweep));
  return server;
}

const PROBE = /^(?:GET|HEAD) \/(livez|readyz) HTTP\/1\.[01]\r\n/;

function probeIn(failure: TlsFailure): string | undefined {
  return failure.type === 'plainText' ? PROBE.exec(failure.beginning)?.[1] : undefined;
}

/**
 * The whole answer to a client that cannot be served because of TLS. Health checks get their status
 * nevertheless, and nothing else: those of Kubernetes and Docker cannot show a certificate.
 */
function refuseTls(context: HttpContext, refusal: TlsRefusal): string {
  const probe = probeIn(refusal);
  if (probe !== undefined) {
    const isWell = probe === 'livez' || (context.replica.status().ready && !context.isClosing);
    const status = isWell ? '200 OK' : '503 Service Unavailable';
    return `HTTP/1.1 ${status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n`;
  }
  const detail =
    refusal.type === 'plainText'
      ? 'this port speaks TLS: use https://'
      : `this port needs a certificate from its clients: ${refusal.why}`;
  // Nobody has checked who sent this, and the usual ids tell how many requests there were.
  const requestId = context.access.isOn ? randomUUID() : context.nextRequestId();
  const body = renderProblem(new Problem('malformed_request', detail), requestId, undefined);
  return (
    `HTTP/1.1 400 Bad Request\r\nContent-Type: ${PROBLEM_TYPE}\r\n` +
    `Content-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`
  );
}

function setLimits(server: Server, limits: HttpLimits): void {
  // Long enough for any request to get its answer.
  server.timeout = Math.max(limits.idleSocketMs, limits.requestMs + ANSWER_MARGIN_MS);
  server.maxRequestsPerSocket = 0;
  // Node would silently drop headers above this count. `headerFields` refuses the request instead.
  server.maxHeadersCount = 0;
  // Missing in Node's types: a client that closes its side after the request still gets the answer.
  Object.assign(server, { httpAllowHalfOpen: true });
}

async function listen(
  app: FastifyInstance,
  address: { readonly host: string; readonly port: number },
): Promise<number> {
  await app.listen({ ...address });
  const bound = app.server.address();
  return isPort(bound) ? bound.port : address.port;
}

function isPort(bound: string | AddressInfo | null): bound is AddressInfo {
  return typeof bound === 'object' && bound !== null;
}

function endWaits({ eventReaders, waits, watches }: HttpContext): void {
  for (const one of [...watches, ...eventReaders, ...waits]) one.end();
}

async function close(app: FastifyInstance, { drainMs }: HttpLimits): Promise<void> {
  const timer = setTimeout(() => app.server.closeAllConnections(), drainMs);
  await app.close();
  clearTimeout(timer);
}
