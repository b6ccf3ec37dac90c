/**
 * The connections of clients: how many may be open, and in which order their requests are served.
 *
 * The requests of one connection are served one after another. Pipelined requests wait in a queue,
 * so that one connection cannot hold many responses in memory, and a read sees the write that was
 * sent before it.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { keepAddress } from '../api/access/audit.ts';
import type { FairQueue } from '../api/admission/fair-queue.ts';
import type { OnLimit } from '../monitoring/metrics/limit-warnings.ts';
import { closeFlooded, isClosing, pacePipelined } from '../api/admission/pipelining.ts';
import { ProbeConnections } from '../api/admission/probe-connections.ts';
import type { HttpExchange } from './exchange.ts';
import type { HttpLimits } from './limits.ts';
import type { Problem } from './problem.ts';

export type RequestListener = (request: IncomingMessage, response: ServerResponse) => void;

interface WaitingRequest {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

/** One client connection. `response` and `exchange` belong to its latest request. */
export class Connection {
  response: ServerResponse | undefined;
  /** The latest request's exchange; `undefined` if it was refused before reaching its route. */
  exchange: HttpExchange | undefined;
  /** Set once the client sends invalid HTTP. Further input on the connection is ignored. */
  failure: Problem | undefined;
  /** True until the client has sent the complete headers of its first request. */
  isSilent = true;
  /** The socket's `bytesRead` when `Connections.sweep` last saw activity. */
  sweptBytes = 0;
  /** When `Connections.sweep` last saw activity on this connection. */
  activeAtMs = 0;
  readonly waiting: WaitingRequest[] = [];

  get isBusy(): boolean {
    const { response } = this;
    return response !== undefined && !response.writableFinished && !response.destroyed;
  }

  /** Whether this is an idle keep-alive connection: every request has had its response. */
  get isResting(): boolean {
    return !this.isSilent && !this.isBusy && this.waiting.length === 0;
  }

  /** Whether the next step is the server's, which can take long in a burst. */
  get awaitsResponse(): boolean {
    return this.isBusy && this.response?.headersSent === false && !this.isReadingBody;
  }

  /** Whether the client is still sending the body of the current request. */
  get isReadingBody(): boolean {
    const { exchange } = this;
    if (exchange === undefined || exchange.isDone) return false;
    return exchange.isReading && !exchange.request.complete;
  }
}

export class Connections {
  readonly #limits: HttpLimits;
  readonly #intake: FairQueue;
  readonly #onLimit: OnLimit;
  readonly #probes = new ProbeConnections(['/livez', '/readyz', '/metrics', '/v1/cluster']);
  readonly #connections = new WeakMap<Duplex, Connection>();
  readonly #open = new Set<Socket>();
  /** The open connections whose clients have not sent complete request headers, oldest first. */
  readonly #silent = new Set<Socket>();
  /** Number of queued pipelined requests, across all connections. */
  #waiting = 0;

  constructor(limits: HttpLimits, intake: FairQueue, onLimit: OnLimit) {
    this.#limits = limits;
    this.#intake = intake;
    this.#onLimit = onLimit;
  }

  /** Passes the requests of `server` on to `serve`. */
  attach(server: Server, serve: RequestListener): void {
    server.on('connection', (socket: Socket) => this.#accept(socket));
    // Without `checkContinue` and `checkExpectation` listeners, Node handles `Expect`
    // automatically.
    for (const event of ['request', 'checkContinue', 'checkExpectation']) {
      server.on(event, (request: IncomingMessage, response: ServerResponse) => {
        this.#arrive(request, response, serve);
      });
    }
  }

  of(socket: Duplex): Connection {
    let connection = this.#connections.get(socket);
    if (connection === undefined) {
      connection = new Connection();
      this.#connections.set(socket, connection);
    }
    return connection;
  }

  /**
   * Registers a new connection. Above the connection limit, it evicts the oldest connection that
   * has not sent complete request headers, so a slowloris client cannot lock others out. If there
   * is no such connection, the new one may only send a health check.
   */
  #accept(socket: Socket): void {
    const connection = this.of(socket);
    keepAddress(socket);
    this.#open.add(socket);
    this.#silent.add(socket);
    socket.once('close', () => {
      this.#forget(socket);
      connection.exchange?.abandon();
      this.#waiting -= connection.waiting.splice(0).length;
    });
    if (this.#open.size <= this.#limits.connections) return;
    const [oldest = socket] = this.#silent;
    this.#forget(oldest);
    this.#onLimit('clientConnections', 'client');
    if (oldest === socket) this.#probes.add(socket);
    else oldest.destroy();
  }

  /**
   * Closes keep-alive connections that have been idle for `keepAliveMs`. Call it about once a
   * second. Node can close them too, but would set two timers for each request.
   */
  sweep(nowMs: number, keepAliveMs: number): void {
    for (const socket of this.#open) {
      const connection = this.of(socket);
      const { bytesRead } = socket;
      if (!connection.isResting || connection.sweptBytes !== bytesRead) {
        connection.sweptBytes = bytesRead;
        connection.activeAtMs = nowMs;
      } else if (nowMs - connection.activeAtMs >= keepAliveMs) {
        socket.destroy();
      }
    }
  }

  #forget(socket: Socket): void {
    this.#open.delete(socket);
    this.#silent.delete(socket);
  }

  #arrive(request: IncomingMessage, response: ServerResponse, serve: RequestListener): void {
    const { socket } = request;
    if (isClosing(socket) || this.#probes.refuses(request, response)) return;
    const connection = this.of(socket);
    if (connection.isSilent) {
      connection.isSilent = false;
      this.#silent.delete(socket);
    }
    if (!connection.isBusy && connection.waiting.length === 0) {
      serveNow(connection, { request, response }, serve);
      return;
    }
    const { pipelinedRequests, allPipelinedRequests } = this.#limits;
    if (connection.waiting.length >= pipelinedRequests || this.#waiting >= allPipelinedRequests) {
      this.#onLimit('pipelinedRequests', 'client');
      closeFlooded(this.#intake, socket);
      return;
    }
    this.#waiting += 1;
    const { waiting } = connection;
    waiting.push({ request, response });
    pacePipelined(this.#intake, socket, waiting.length);
    if (waiting.length === 1) this.#serveNextAfter(connection, serve);
  }

  /**
   * Serves the next pipelined request once the current response closes. It may be deferred to a
   * later event loop turn, so that a series of instant responses cannot starve other work.
   */
  #serveNextAfter(connection: Connection, serve: RequestListener): void {
    const serveNext = (): void => {
      const next = connection.waiting.shift();
      if (next === undefined) return;
      this.#waiting -= 1;
      serveNow(connection, next, serve);
      if (connection.waiting.length > 0) this.#serveNextAfter(connection, serve);
    };
    connection.response?.once('close', () => this.#intake.run(connection, serveNext));
  }
}

function serveNow(
  connection: Connection,
  { request, response }: WaitingRequest,
  serve: RequestListener,
): void {
  connection.response = response;
  connection.exchange = undefined;
  serve(request, response);
}
