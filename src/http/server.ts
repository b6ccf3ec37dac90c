/**
 * The client port. A request passes through these stages:
 *
 *     Node's HTTP parser      refuses what is not HTTP/1.1                 parser-errors.ts
 *     the connection          has one request served at a time             connections.ts
 *     fastify's router        finds the route of a resource's plugin       router.ts, resources.ts
 *       its `onRequest` hook  checks the token, the headers and the load   admission.ts
 *       its handler           parses the request and responds              keys/, lists/, ...
 *
 * Fastify does not parse queries or bodies here. Values are raw bytes of any content type, whose
 * size is checked while they arrive. Handlers respond through their exchange (exchange.ts), because
 * a problem may have to be sent before the rest of the request has arrived.
 */
import { randomUUID } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { PacedRequest } from '../api/admission/pipelining.ts';
import type { PortTls } from '../certificates/port-tls.ts';
import {
  addressOf,
  isTlsForParser,
  type OnTlsFailure,
  type TlsFailure,
  type TlsRefusal,
} from '../certificates/tls-failures.ts';
import { speakTls } from '../certificates/tls-server.ts';
import { admit, type Routing } from './admission.ts';
import { BurstPacer } from './burst-pacer.ts';
import { Connections, type RequestListener } from './connections.ts';
import { HttpContext, type HttpOptions } from './context.ts';
import type { HttpLimits } from './limits.ts';
import { endIdle, refuseBrokenBody, refuseBrokenStream, refuseConnect } from './parser-errors.ts';
import { Problem, PROBLEM_TYPE, renderProblem } from './problem.ts';
import { pagesOf } from './openapi/pages.ts';
import { RESOURCES } from './resources.ts';
import { crash, RouteTable, targetOf, whyUnrouted } from './router.ts';
import { metricsOf } from './status/metrics.ts';

export interface HttpServer {
  /** Starts listening, and resolves to the bound port. Port 0 picks a free one. */
  listen(address: { readonly host: string; readonly port: number }): Promise<number>;
  /**
   * Stops accepting connections, closes idle ones, and lets requests in flight finish. After
   * `drainMs` it closes the rest.
   */
  close(): Promise<void>;
  load(): HttpLoad;
}

/** The client port's current load: requests in flight and buffered bytes. */
interface HttpLoad {
  readonly requests: number;
  readonly bodyBytes: number;
  /** Bytes of responses that clients have not read yet. */
  readonly unsentBytes: number;
}

const SWEEP_MS = 1000;
const CONNECTIONS_CHECK_MS = 500;
const RESPONSE_MARGIN_MS = 1000;

interface ServerOptions extends HttpOptions {
  readonly tls?: PortTls | undefined;
  readonly onTlsFailure?: OnTlsFailure;
}

export function buildHttpServer({ onTlsFailure, tls, ...options }: ServerOptions): HttpServer {
  const table = new RouteTable();
  const context = new HttpContext(options, options.pages ?? pagesOf(table.routes, options));
  context.metrics.add(metricsOf(context));
  let closeTls: (() => void) | undefined;
  const connections = new Connections(context.limits, context.intake, context.onLimit);
  const app = fastify({
    serverFactory: (serve) => {
      const server = buildNodeServer(context, connections, serve);
      if (tls !== undefined) {
        closeTls = speakTls(server, {
          tls,
          namesClients: true,
          onDisplaced: () => context.onLimit('tlsHandshakes', 'client'),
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
      refuseBrokenStream(context, connections.of(socket), socket, error);
    },
    rewriteUrl: ({ url = '' }) => table.pathForRouter(url),
    // Lift fastify's limit on path parameters: the routes check key and name lengths themselves.
    routerOptions: { maxParamLength: context.limits.headerBytes },
    // Disable fastify's plugin timeout: no plugin awaits anything, so none can hang.
    pluginTimeout: 0,
    logger: false,
    schemaController: {
      compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas },
    },
    return503OnClosing: false,
    forceCloseConnections: 'idle',
    genReqId: () => '',
  });
  // Turn off fastify's body parsing, because the handlers read bodies themselves.
  for (const method of app.supportedMethods)
    app.addHttpMethod(method, { hasBody: false, overrideExisting: true });
  addAdmission(app, { connections, context, table });
  for (const resource of RESOURCES) app.register(resource);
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
      requests: context.inFlight.requests,
      bodyBytes: context.inFlight.bodyBytes,
      unsentBytes: context.unsent.bytes,
    }),
  };
}

/** A stub for fastify's schema compilers, which we do not use and which would slow startup. */
function noSchemas(): never {
  throw new Error('routes must not declare fastify schemas');
}

/** Runs `admit` before every route's handler, and for requests that match no route. */
function addAdmission(
  app: FastifyInstance,
  {
    connections,
    context,
    table,
  }: { connections: Connections; context: HttpContext; table: RouteTable },
): void {
  const admitTo = (
    serve: () => void,
    request: FastifyRequest,
    reply: FastifyReply,
    routing: Routing,
  ): void => {
    try {
      admit({ context, request: request.raw, response: reply.raw, routing }, (exchange) => {
        const { socket } = request.raw;
        const connection = connections.of(socket);
        request.exchange = exchange;
        connection.exchange = exchange;
        serve();
        // The connection may have failed while the request waited for catch-up or earlier requests.
        if (socket.destroyed) exchange.abandon();
        else if (connection.failure !== undefined) refuseBrokenBody(context, connection, socket);
      });
    } catch (error) {
      crash(error);
    }
  };
  const pacer = new BurstPacer(context.inFlight);
  app.decorateRequest('exchange');
  app.addHook('onRoute', (options) => {
    const route = table.add(options);
    options.onRequest = (request, reply, done) =>
      pacer.run(request.raw, route.spec, () =>
        admitTo(done, request, reply, { route, target: targetOf(request, route) }),
      );
  });
  app.setNotFoundHandler((request, reply) => {
    admitTo(() => {}, request, reply, { route: undefined, problem: whyUnrouted(app, request) });
  });
}

function buildNodeServer(
  context: HttpContext,
  connections: Connections,
  serve: RequestListener,
): Server {
  const { limits } = context;
  const server = createServer({
    IncomingMessage: PacedRequest,
    headersTimeout: limits.headersMs,
    requestTimeout: limits.receiveMs,
    connectionsCheckingInterval: CONNECTIONS_CHECK_MS,
    // `Connections.sweep` closes idle keep-alive connections instead of Node.
    keepAliveTimeout: 0,
    maxHeaderSize: limits.headerBytes,
    // `admit` checks `Host` itself, so that the error is in our format.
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
  // Handle socket timeouts, or Node would close silently even if the client awaits a response.
  server.on('timeout', (socket: Socket) => {
    const connection = connections.of(socket);
    if (!connection.isResting && !connection.awaitsResponse) endIdle(context, connection, socket);
  });
  const sweep = (): void => {
    context.unsent.sweep();
    connections.sweep(context.clock.nowMs(), context.replica.isRemoved() ? 0 : limits.keepAliveMs);
    context.checkOutage();
    // A replica removed from the cluster gets no more updates, so wake its waiting requests.
    if (context.replica.isRemoved()) endWaits(context);
  };
  server.once('listening', () => server.once('close', context.chores.every(SWEEP_MS, sweep)));
  return server;
}

const PROBE = /^(?:GET|HEAD) \/(livez|readyz) HTTP\/1\.[01]\r\n/;

function probeIn(failure: TlsFailure): string | undefined {
  return failure.type === 'plainText' ? PROBE.exec(failure.beginning)?.[1] : undefined;
}

/**
 * The raw HTTP response to a client that fails the TLS requirements. Health checks still get their
 * status, and nothing else, because Kubernetes and Docker probes cannot present a certificate.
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
  // Give unauthenticated clients a random request id: a sequential one reveals the request count.
  const requestId = context.access.isOn ? randomUUID() : context.nextRequestId();
  const body = renderProblem(new Problem('malformed_request', detail), requestId, undefined);
  return (
    `HTTP/1.1 400 Bad Request\r\nContent-Type: ${PROBLEM_TYPE}\r\n` +
    `Content-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`
  );
}

function setLimits(server: Server, limits: HttpLimits): void {
  // The idle timeout must be long enough for any request to get its response.
  server.timeout = Math.max(limits.idleSocketMs, limits.requestMs + RESPONSE_MARGIN_MS);
  server.maxRequestsPerSocket = 0;
  // Node would silently drop headers above this count. `headerFields` refuses the request instead.
  server.maxHeadersCount = 0;
  // Still respond to clients that half-close after the request. Node has no public option for
  // this. If it ever ignores this property, those clients just see the connection close.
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
