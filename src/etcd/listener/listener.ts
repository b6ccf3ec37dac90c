/**
 * Serves HTTP/2 and HTTP/1.1 on one port. Without TLS, the first bytes of a connection tell which it
 * is: HTTP/2 begins with `PRI`, which is not a method of HTTP/1.1. With TLS, the handshake tells.
 */
import { once } from 'node:events';
import { createServer, type Server, type ServerResponse } from 'node:http';
import {
  createServer as createHttp2Server,
  type Http2Server,
  Http2ServerRequest,
  Http2ServerResponse,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import type { Socket } from 'node:net';
import { keepAddress } from '../../api/access/audit.ts';
import type { PortTls } from '../../certificates/port-tls.ts';
import {
  addressOf,
  beginsTls,
  type OnTlsFailure,
  type TlsRefusal,
} from '../../certificates/tls-failures.ts';
import { speakTls } from '../../certificates/tls-server.ts';
import { CODE, Failure } from '../failures.ts';
import { destroySoon } from '../http2-teardown.ts';
import { GrpcExchange, isGrpc, refuseGrpc } from './grpc-exchange.ts';
import { errorJson, JSON_TYPE } from './http-messages.ts';
import { foreignHostOf, type ListenerContext, serveHttp } from './http-requests.ts';
import { FIRST_STREAMS, StreamAllowance } from './stream-allowance.ts';

const PREFACE = 'PRI';
const MIB = 1024 * 1024;
/** How much a client may send before it is read: on a stream, and on a connection. */
const STREAM_WINDOW_BYTES = 256 * 1024;
const CONNECTION_WINDOW_BYTES = 4 * MIB;
const CONNECTIONS_CHECK_MS = 1000;
/** After this much silence the system begins to ask whether the client's machine is still there. */
const TCP_KEEP_ALIVE_MS = 30_000;
/** While the port closes: how often it looks for connections that have become idle. */
const CLOSE_CHECK_MS = 20;

const UNKNOWN_METHOD = new Failure(CODE.unimplemented, 'unknown service or method');

export class Listener {
  readonly #context: ListenerContext;
  /** Accepts all connections, and serves those of HTTP/1.1. */
  readonly #server: Server;
  readonly #http2: Http2Server;
  readonly #sockets = new Set<Socket>();
  readonly #sessions = new Set<ServerHttp2Session>();
  readonly #streams = new Set<ServerHttp2Stream>();
  readonly #closeTls: (() => void) | undefined;
  readonly #onTlsFailure: OnTlsFailure | undefined;

  constructor(context: ListenerContext, tls: PortTls | undefined, onFailure?: OnTlsFailure) {
    this.#onTlsFailure = onFailure;
    this.#context = context;
    this.#http2 = this.#buildHttp2();
    const server = this.#buildHttp1();
    this.#server = server;
    const listeners = server.listeners('connection');
    const serveHttp1 = (socket: Socket): void => {
      for (const listener of listeners) listener.call(server, socket);
    };
    server.removeAllListeners('connection');
    server.on('connection', (socket: Socket) => this.#sort(socket, serveHttp1));
    if (tls === undefined) return;
    this.#closeTls = speakTls(server, {
      tls,
      protocols: ['h2', 'http/1.1'],
      refuse: refuseTls,
      onFailure,
    });
  }

  get connections(): number {
    return this.#sockets.size;
  }

  /** Resolves to the port that it listens on; port 0 picks a free one. */
  async listen({ host, port }: { readonly host: string; readonly port: number }): Promise<number> {
    await once(this.#server.listen(port, host), 'listening');
    const bound = this.#server.address();
    return typeof bound === 'object' && bound !== null ? bound.port : port;
  }

  /**
   * Call it about once a second. Node does not finish a stream that its client has reset while a part
   * of its request is unread. After a goodbye that would keep the connection too, because Node no
   * longer reads from it.
   */
  sweep(nowMs: number): void {
    for (const stream of this.#streams) if (stream.closed) destroySoon(stream);
    for (const exchange of this.#context.load.open) exchange.sweep(nowMs);
  }

  /** Lets calls in flight finish, for at most `drainMs`. Then it closes all connections. */
  async close(): Promise<void> {
    const { load, port } = this.#context;
    const untilMs = port.clock.nowMs() + port.limits.drainMs;
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#closeTls?.();
    for (const session of this.#sessions) if (!session.destroyed) session.goaway();
    const timer = setInterval(() => {
      if (load.open.size > 0 && port.clock.nowMs() < untilMs) return;
      for (const open of [...this.#sessions, ...this.#sockets]) destroySoon(open);
    }, CLOSE_CHECK_MS);
    await closed;
    clearInterval(timer);
  }

  #sort(socket: Socket, serveHttp1: (socket: Socket) => void): void {
    const end = (): void => void socket.destroy();
    keepAddress(socket);
    this.#sockets.add(socket);
    socket.on('error', end);
    socket.once('close', () => this.#sockets.delete(socket));
    if ('alpnProtocol' in socket) {
      return socket.alpnProtocol === 'h2' ? this.#serveHttp2(socket) : serveHttp1(socket);
    }
    const timer = setTimeout(end, this.#context.port.limits.headersMs);
    socket.once('close', () => clearTimeout(timer));
    socket.once('end', end);
    const look = (): void => {
      const first: unknown = socket.read(PREFACE.length);
      if (!(first instanceof Buffer)) return void socket.once('readable', look);
      if (first.length < PREFACE.length) return end();
      clearTimeout(timer);
      socket.off('end', end);
      socket.unshift(first);
      if (beginsTls(first)) this.#onTlsFailure?.({ type: 'noTls' }, addressOf(socket));
      if (first.toString('latin1') === PREFACE) this.#serveHttp2(socket);
      else serveHttp1(socket);
    };
    look();
  }

  #serveHttp2(socket: Socket): void {
    // Otherwise a client that has closed its side would keep its session.
    socket.allowHalfOpen = false;
    this.#http2.emit('connection', socket);
  }

  #buildHttp1(): Server {
    const { api, limits } = this.#context.port;
    const options = {
      headersTimeout: limits.headersMs,
      // The body of a stream may never end. Each request in it has `receiveMs` (exchange.ts).
      requestTimeout: 0,
      keepAliveTimeout: limits.keepAliveMs,
      connectionsCheckingInterval: CONNECTIONS_CHECK_MS,
      maxHeaderSize: limits.headerBytes,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: TCP_KEEP_ALIVE_MS,
    };
    const pipelined = new WeakMap<Socket, Set<ServerResponse>>();
    const server = createServer(options, (request, response): void => {
      const { socket } = request;
      if (response.socket !== null) return serveHttp(this.#context, request, response);
      const waiting = pipelined.get(socket) ?? waitingOn(socket);
      pipelined.set(socket, waiting);
      if (waiting.size >= limits.pipelinedRequests) return void socket.destroy();
      waiting.add(response);
      response.once('socket', () => waiting.delete(response));
      api.intake.run(socket, () => {
        if (!socket.destroyed) serveHttp(this.#context, request, response);
      });
    });
    server.maxConnections = limits.connections;
    return server;
  }

  /** Node answers the pings of clients, however often they come. */
  #buildHttp2(): Http2Server {
    const { limits } = this.#context.port;
    const server = createHttp2Server({
      // Node would refuse new streams while a long response is being sent. The port has its own limits.
      maxSessionMemory: Math.ceil((limits.unsentBytes + 2 * limits.rangeBytes) / MIB),
      settings: {
        initialWindowSize: STREAM_WINDOW_BYTES,
        maxConcurrentStreams: FIRST_STREAMS,
        maxHeaderListSize: limits.headerBytes,
      },
    });
    server.on('session', (session) => {
      this.#sessions.add(session);
      this.#context.load.allowances.set(session, new StreamAllowance(session));
      session.once('close', () => this.#sessions.delete(session));
      session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    });
    server.on('stream', (stream, headers) => this.#onStream(stream, headers));
    return server;
  }

  #onStream(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    this.#streams.add(stream);
    stream.on('close', () => this.#streams.delete(stream));
    // A stream that fails also closes.
    stream.on('error', ignore);
    this.#context.port.api.intake.run(stream.session ?? stream, () => {
      if (!stream.destroyed && !stream.closed) this.#serveStream(stream, headers);
    });
  }

  #serveStream(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    const context = this.#context;
    if (!isGrpc(headers)) {
      const request = new Http2ServerRequest(stream, headers, {}, []);
      return serveHttp(context, request, new Http2ServerResponse(stream));
    }
    const foreign = foreignHostOf(context.port, { headers, socket: stream.session?.socket ?? {} });
    if (foreign !== undefined) return refuseGrpc(stream, foreign);
    const route = context.routes.grpc.get(headers[':path'] ?? '');
    if (route === undefined || headers[':method'] !== 'POST') refuseGrpc(stream, UNKNOWN_METHOD);
    else new GrpcExchange(context, route, stream, headers).begin(headers);
  }
}

/** Node does not tell the response to a pipelined request that its connection has closed. */
function waitingOn(socket: Socket): Set<ServerResponse> {
  const waiting = new Set<ServerResponse>();
  socket.once('close', () => {
    for (const response of waiting) response.emit('close');
  });
  return waiting;
}

function ignore(): void {}

function refuseTls(refusal: TlsRefusal): string {
  const text =
    refusal.type === 'plainText'
      ? 'this port speaks TLS: use https://'
      : `this port needs a certificate from its clients: ${refusal.why}`;
  const body = errorJson(new Failure(CODE.invalidArgument, text));
  return (
    `HTTP/1.1 400 Bad Request\r\nContent-Type: ${JSON_TYPE}\r\n` +
    `Content-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`
  );
}
