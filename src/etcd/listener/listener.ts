/**
 * Serves HTTP/2 and HTTP/1.1 on one port. With TLS, the handshake negotiates the protocol. Without
 * TLS, HTTP/2 is detected by its first bytes, `PRI`, which are not an HTTP/1.1 method.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  closeFlooded,
  isClosing,
  PacedRequest,
  pacePipelined,
} from '../../api/admission/pipelining.ts';
import { keepAddress } from '../../api/access/audit.ts';
import { PROBE_CONNECTIONS, ProbeConnections } from '../../api/admission/probe-connections.ts';
import type { PortTls } from '../../certificates/port-tls.ts';
import {
  addressOf,
  beginsTls,
  type OnTlsFailure,
  type TlsRefusal,
} from '../../certificates/tls-failures.ts';
import { speakTls } from '../../certificates/tls-server.ts';
import { PROBE_PATHS } from '../cluster/probes.ts';
import { CODE, Failure } from '../failures.ts';
import type { Connection } from '../http2/connection.ts';
import { NO_BYTES } from '../http2/frames.ts';
import { type Body, errorJson, type HttpRequest, JSON_TYPE } from './http-messages.ts';
import { type ListenerContext, serveHttp } from './http-requests.ts';
import { serveHttp2 } from './http2-requests.ts';

const PREFACE = 'PRI';
const CONNECTIONS_CHECK_MS = 1000;
/** Idle time before the kernel starts sending TCP keep-alive probes. */
const TCP_KEEP_ALIVE_MS = 30_000;
/** How often to poll during shutdown for whether all calls have finished. */
const CLOSE_CHECK_MS = 20;
/** The longest wait for clients to confirm the first GOAWAY. */
const ROUND_TRIP_MS = 1000;
const STOPPING = 'the replica is stopping';

export class Listener {
  readonly #context: ListenerContext;
  /** Accepts all connections, and serves the HTTP/1.1 ones itself. */
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** Connections over the limit, which may only request health probes and metrics. */
  readonly #probes = new ProbeConnections(['/metrics', ...PROBE_PATHS]);
  /** Byte counts of connections that have already closed. */
  readonly #closed = { received: 0, sent: 0 };
  readonly #http2 = new Set<Connection>();
  readonly #closeTls: (() => void) | undefined;
  readonly #onTlsFailure: OnTlsFailure | undefined;

  constructor(context: ListenerContext, tls: PortTls | undefined, onFailure?: OnTlsFailure) {
    this.#onTlsFailure = onFailure;
    this.#context = context;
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
      // curl and the kubelet offer both, and their probes must be answered while gRPC is refused.
      protocols: () => (context.gate.isOpen ? ['h2', 'http/1.1'] : ['http/1.1', 'h2']),
      namesClients: true,
      refuse: refuseTls,
      onFailure,
      onDisplaced: () => context.port.api.onLimit('tlsHandshakes', 'etcd'),
    });
  }

  get connections(): number {
    return this.#sockets.size;
  }

  /** Total bytes received and sent on all connections, excluding TLS overhead. */
  get traffic(): { readonly received: number; readonly sent: number } {
    const sum = { ...this.#closed };
    for (const socket of this.#sockets) addBytes(sum, socket);
    return sum;
  }

  /** Starts listening and resolves to the port number. Port 0 picks a free one. */
  async listen({ host, port }: { readonly host: string; readonly port: number }): Promise<number> {
    await once(this.#server.listen(port, host), 'listening');
    const bound = this.#server.address();
    return typeof bound === 'object' && bound !== null ? bound.port : port;
  }

  /** Enforces the timeouts of all calls and HTTP/2 connections. Call it twice a second. */
  sweep(nowMs: number): void {
    for (const exchange of this.#context.load.open) exchange.sweep(nowMs);
    for (const connection of this.#http2) connection.sweep(nowMs);
    if (this.#context.port.replica.isRemoved()) this.#server.closeIdleConnections();
  }

  /** Makes gRPC clients send further calls elsewhere. A connection ends after its last open call. */
  sendAway(why: string): void {
    for (const connection of this.#http2) connection.goAway(why);
  }

  /**
   * Shuts down gracefully. Calls `onQuiet` once gRPC clients have stopped sending calls, waits for
   * in-flight calls, then closes all connections. The total wait is at most `drainMs`.
   */
  async close(onQuiet: () => void): Promise<void> {
    const { load, port } = this.#context;
    const untilMs = port.clock.nowMs() + port.limits.drainMs;
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#closeTls?.();
    const warned = [...this.#http2].map((connection) => connection.warnOfStop(STOPPING));
    const waitMs = Math.min(ROUND_TRIP_MS, port.limits.drainMs / 2);
    await Promise.race([Promise.all(warned), sleep(waitMs, undefined, { ref: false })]);
    this.sendAway(STOPPING);
    onQuiet();
    const timer = setInterval(() => {
      if (load.open.size > 0 && port.clock.nowMs() < untilMs) return;
      for (const socket of this.#sockets) socket.destroy();
    }, CLOSE_CHECK_MS);
    await closed;
    clearInterval(timer);
  }

  #sort(socket: Socket, serveHttp1: (socket: Socket) => void): void {
    const end = (): void => void socket.destroy();
    keepAddress(socket);
    this.#sockets.add(socket);
    socket.on('error', end);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      addBytes(this.#closed, socket);
    });
    const { api, limits } = this.#context.port;
    if (this.#sockets.size - this.#probes.size > limits.connections) {
      api.onLimit('clientConnections', 'etcd');
      this.#probes.add(socket);
    }
    if ('alpnProtocol' in socket) {
      return socket.alpnProtocol === 'h2' ? this.#serveHttp2(socket) : serveHttp1(socket);
    }
    const timer = setTimeout(end, limits.headersMs);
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
    const { gate } = this.#context;
    const { isOpen } = gate;
    if (!isOpen) gate.noteRefusal();
    // Drop the connection before our SETTINGS: gRPC clients fail over only if they cannot connect.
    if (!isOpen || this.#probes.has(socket)) return void socket.destroy();
    const connection = serveHttp2(this.#context, socket);
    this.#http2.add(connection);
    socket.once('close', () => this.#http2.delete(connection));
  }

  #buildHttp1(): Server {
    const { api, limits } = this.#context.port;
    const options = {
      IncomingMessage: PacedRequest,
      headersTimeout: limits.headersMs,
      // A streaming body may never end, so exchange.ts applies `receiveMs` per message instead.
      requestTimeout: 0,
      keepAliveTimeout: limits.keepAliveMs,
      connectionsCheckingInterval: CONNECTIONS_CHECK_MS,
      maxHeaderSize: limits.headerBytes,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: TCP_KEEP_ALIVE_MS,
    };
    const pipelined = new WeakMap<Socket, Set<ServerResponse>>();
    const server = createServer(options, (message, response): void => {
      const { socket } = message;
      if (isClosing(socket) || this.#probes.refuses(message, response)) return;
      // Behind a load balancer, only a new connection takes the client to another member.
      if (this.#context.port.replica.isRemoved()) response.shouldKeepAlive = false;
      const request = requestOf(message);
      if (response.socket !== null) return serveHttp(this.#context, request, response);
      const waiting = pipelined.get(socket) ?? waitingOn(socket);
      pipelined.set(socket, waiting);
      if (waiting.size >= limits.pipelinedRequests) {
        api.onLimit('pipelinedRequests', 'etcd');
        return closeFlooded(api.intake, socket);
      }
      pacePipelined(api.intake, socket, waiting.add(response).size);
      response.once('socket', () => waiting.delete(response));
      api.intake.run(socket, () => {
        if (!socket.destroyed) serveHttp(this.#context, request, response);
      });
    });
    // This count includes connections that are still in their TLS handshake.
    server.maxConnections = limits.connections + 2 * PROBE_CONNECTIONS;
    server.on('drop', () => api.onLimit('clientConnections', 'etcd'));
    return server;
  }
}

function addBytes(sum: { received: number; sent: number }, socket: Socket): void {
  sum.received += socket.bytesRead;
  sum.sent += socket.bytesWritten;
}

function requestOf(message: IncomingMessage): HttpRequest {
  const { headers, method, socket, url } = message;
  const body: Body = {
    read(reader) {
      message.on('data', (chunk: Buffer) => reader.onData(chunk, false));
      message.on('end', () => reader.onData(NO_BYTES, true));
    },
    pause: () => message.pause(),
    resume: () => message.resume(),
  };
  return { method, url, headers, socket, connection: socket, body };
}

/** Tracks pipelined responses, to emit `close` on them when the socket closes. Node does not. */
function waitingOn(socket: Socket): Set<ServerResponse> {
  const waiting = new Set<ServerResponse>();
  socket.once('close', () => {
    for (const response of waiting) response.emit('close');
  });
  return waiting;
}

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
