/**
 * One HTTP request and its response. Every response of the client port is written here, so that all
 * get the common headers, and each request's memory and concurrency slot are released exactly once.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Caller, Subject } from '../api/caller.ts';
import type { Requester } from '../api/admission/request-queues.ts';
import type { WriteTrace } from '../transport/write-trace.ts';
import { isRefusedAccess, unauthorized } from './access/refusals.ts';
import type { Caching, HttpContext } from './context.ts';
import { withTagAdvice } from './mistakes/altered-tag.ts';
import { withMeantCommand } from './mistakes/meant-command.ts';
import { plusHint } from './mistakes/plus-hint.ts';
import { type Replay, withMissingData } from './response/outcome.ts';
import { asProblem, type Json, Problem, PROBLEM_TYPE, renderProblem } from './problem.ts';
import { type RequestHeaders, SAFE_METHODS } from './request/headers.ts';
import { isAscii } from './request/key-encoding.ts';
import type { Target } from './request/target.ts';
import { serverTiming, traceObject } from './response/trace-json.ts';
import type { Route } from './route-spec.ts';

const NO_HEADERS: readonly string[] = [];
const NO_PIECES: readonly Uint8Array[] = [];
const REPLAYED = ['Idempotency-Replayed', 'true'];

/** A request that has passed admission.ts, with its parsed headers, route and caller. */
export type Admitted = Pick<
  HttpExchange,
  'context' | 'request' | 'response' | 'headers' | 'route' | 'target' | 'caller'
>;

export class HttpExchange implements Requester {
  readonly context: HttpContext;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly requestId: string;
  readonly headers: RequestHeaders;
  readonly route: Route;
  readonly target: Target;
  readonly caller: Caller;
  /** Bytes of the body that count against `heldBodyBytes` until the request is answered. */
  #heldBytes = 0;
  /** When the request began; `undefined` if it is excluded from traffic and latency metrics. */
  #startMs: number | undefined;
  /** When the last byte of the request arrived. */
  #arrivedAtMs: number;
  #isReading = false;
  #hasBody = false;
  #awaitsBody = false;
  #isDone = false;
  #replay: Replay | undefined;
  #trace: WriteTrace | null | undefined;
  #caching: Caching = 'no-store';

  constructor({ caller, context, headers, request, response, route, target }: Admitted) {
    this.context = context;
    this.request = request;
    this.response = response;
    this.headers = headers;
    this.route = route;
    this.target = target;
    this.caller = caller;
    this.requestId = context.nextRequestId();
    this.#arrivedAtMs = context.clock.nowMs();
    this.#startMs = this.#arrivedAtMs;
    context.inFlight.requests += 1;
  }

  get replica(): HttpContext['replica'] {
    return this.context.replica;
  }

  get span(): Requester['span'] {
    return this.caller.trace?.span;
  }

  get connection(): object {
    return this.request.socket;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Whether the client is gone. One that has only half-closed may still read the response. */
  get isOver(): boolean {
    return this.request.socket.destroyed;
  }

  get isDone(): boolean {
    return this.#isDone;
  }

  /** Whether the server is still reading the body, and therefore waiting only for the client. */
  get isReading(): boolean {
    return this.#isReading;
  }

  /** Marks the response as an idempotent replay. Pass `undefined` for a fresh response. */
  replay(replay: Replay | undefined): void {
    this.#replay = replay;
  }

  /** Adds a write's timing trace to the response. `null` means requested but unavailable. */
  trace(trace: WriteTrace | null): void {
    this.#trace = trace;
  }

  /** Returns a 401 for a read if access control was turned on after the request arrived. */
  protected lostRight(): Problem | undefined {
    return this.caller.hasLostAccess() && this.isRead ? unauthorized() : undefined;
  }

  get isReplayed(): boolean {
    return this.#replay !== undefined;
  }

  protected get isRead(): boolean {
    return SAFE_METHODS.has(this.request.method ?? '');
  }

  /** Tells the audit log what the request is about to change, why, and for which process. */
  willChange(_subject: Subject, _note?: string, _process?: string): void {}

  /** Lets caches store the response and revalidate it, by its `ETag` or its URL. */
  allowCaching(caching: Caching = 'no-cache'): void {
    this.#caching = caching;
  }

  /** Excludes the request from traffic and latency metrics: the client controls its duration. */
  leaveOutOfTraffic(): void {
    this.#startMs = undefined;
  }

  startReading(): void {
    this.#isReading = true;
    this.#awaitsBody = true;
  }

  endReading(): void {
    this.#isReading = false;
  }

  /** Marks the request body as fully received, without waiting for Node's later `end` event. */
  endBody(): void {
    this.#isReading = false;
    this.#hasBody = true;
    this.#awaitsBody = false;
    this.#arrivedAtMs = this.context.clock.nowMs();
  }

  /** Reserves memory for a body chunk until the response is sent. Returns false at the limit. */
  hold(bytes: number): boolean {
    if (!this.context.inFlight.admitsBytes(bytes)) return false;
    this.context.inFlight.bodyBytes += bytes;
    this.#heldBytes += bytes;
    this.caller.load.receivedBytes += bytes;
    return true;
  }

  /** Called when the connection closes. If the body was still arriving, there will be no response. */
  abandon(): void {
    if (!this.#isReading || this.#isDone) return;
    this.leaveOutOfTraffic();
    this.#release();
  }

  /**
   * Sends the response. `headers` alternates names and values. Use `latin1` for a body with one
   * byte per character: Node then sends headers and body in one write, without encoding the body.
   */
  respond(
    status: number,
    revision: number,
    headers: readonly string[],
    body: string | Uint8Array,
    bodyEncoding: 'latin1' | 'utf8' = 'utf8',
  ): void {
    const lost = this.lostRight();
    if (lost !== undefined) return this.refuse(lost);
    this.#release();
    const { context, response, request } = this;
    const length = bodyEncoding === 'latin1' ? body.length : Buffer.byteLength(body);
    const at = this.#replay?.revision ?? revision;
    const head = this.headOf(at, this.#caching);
    for (const part of headers) head.push(part);
    if (this.#replay !== undefined || this.#trace) head.push(...this.#ownHeaders());
    head.push('Content-Length', `${length}`);
    addPersistence(head, context, response, isLast(context, request));
    context.responses.add(status);
    response.writeHead(status, head);
    if (request.method === 'HEAD') response.end();
    else {
      this.caller.load.sentBytes += length;
      endWith(response, body, bodyEncoding);
    }
    context.unsent.watch(response, length);
  }

  /** Sends a response whose status allows no body, such as 304. */
  respondEmpty(status: number, revision: number, headers: readonly string[]): void {
    const lost = this.lostRight();
    if (lost !== undefined) return this.refuse(lost);
    this.#release();
    const { context, response } = this;
    const head = this.headOf(revision, this.#caching);
    for (const part of headers) head.push(part);
    addPersistence(head, context, response, context.isClosing);
    context.responses.add(status);
    response.writeHead(status, head);
    response.end();
  }

  /**
   * Starts a response whose body the caller sends with `write`. The caller must call `endStream`
   * afterwards, even if the stream fails.
   */
  beginStream(revision: number, headers: readonly string[]): void {
    const { context, response } = this;
    const head = this.headOf(revision, 'no-store');
    for (const part of headers) head.push(part);
    if (!headers.includes('Connection')) {
      addPersistence(head, context, response, context.isClosing);
    }
    context.responses.add(200);
    context.streams.add(this);
    response.once('close', () => context.streams.delete(this));
    response.writeHead(200, head);
    // Disconnect a caller who has lost access, before the buffered headers are sent.
    if (this.caller.hasLostAccess()) response.destroy();
  }

  /** Sends a chunk of a stream. Returns false on backpressure. */
  write(chunk: string | Uint8Array): boolean {
    this.caller.load.sentBytes += Buffer.byteLength(chunk);
    return this.response.write(chunk);
  }

  endStream(): void {
    this.leaveOutOfTraffic();
    this.#release();
  }

  /** Sends a JSON object: the already encoded chunks in `before`, if any, followed by `json`. */
  respondJson(
    status: number,
    revision: number,
    json: string,
    headers: readonly string[] = [],
    before: readonly Uint8Array[] = NO_PIECES,
  ): void {
    if (this.isReplayCut) return this.respondCut(status, revision, headers);
    const trace = this.#traceJson();
    const whole =
      trace === undefined ? json : `${json.slice(0, -1)},"trace":${JSON.stringify(trace)}}`;
    const head = ['Content-Type', 'application/json', ...headers];
    if (before.length > 0)
      this.respond(status, revision, head, Buffer.concat([...before, Buffer.from(whole)]));
    else this.respond(status, revision, head, whole, isAscii(whole) ? 'latin1' : 'utf8');
  }

  /** Whether this is an idempotent retry whose response was too large to store. */
  get isReplayCut(): boolean {
    return this.#replay?.isCut === true;
  }

  /** Replays what was kept of such a response: the revision, and the branch of a transaction. */
  respondCut(
    status: number,
    revision: number,
    headers: readonly string[],
    succeeded?: boolean,
  ): void {
    const json = JSON.stringify({ succeeded, revision, truncated: true });
    this.respond(status, revision, ['Content-Type', 'application/json', ...headers], json);
  }

  /** Runs `step`. If it throws a `Problem`, sends that. A bug fails the request too, if it can. */
  attempt(step: (exchange: HttpExchange) => void): void {
    try {
      this.#runOrRefuse(step);
    } catch (error) {
      this.context.survive(error);
      if (this.#isDone || this.response.headersSent) this.request.socket.destroy();
      else this.refuse(new Problem('internal', "this is a bug in Synod: see the replica's log"));
    }
  }

  #runOrRefuse(step: (exchange: HttpExchange) => void): void {
    try {
      step(this);
    } catch (error) {
      this.refuse(asProblem(error));
    }
  }

  refuse(problem: Problem, revision: number = this.context.replica.revision): void {
    this.#release();
    const { caller, context, request, requestId, response } = this;
    if (problem.code === 'too_many_leases') context.onLimit('leases');
    if (problem.code === 'lock_queue_full') context.onLimit('lockWaiters');
    const at = this.#replay?.revision ?? revision;
    const isProbe = this.route.spec.isProbe === true;
    const explained = isProbe ? problem : withMissingData(problem, context.replica);
    const allowed = this.lostRight() ?? withTagAdvice(explained, this.headers.ifMatch);
    const isPrivate = allowed.privateId !== undefined || isRefusedAccess(allowed);
    const told = isPrivate ? allowed.privately(requestId) : allowed;
    const trace = isPrivate ? undefined : this.#traceJson();
    const whole = trace === undefined ? told : told.with({ trace });
    const headers = isPrivate ? NO_HEADERS : this.#ownHeaders();
    const hasBody = this.#hasBody || request.complete;
    const refusal = { caller, requestId, revision: at, headers, hasBody, isProbe };
    refuseRequest(context, request, response, whole, refusal);
  }

  protected headOf(revision: number, caching: Caching): string[] {
    const head = this.context.headOf(this.requestId, revision, caching);
    const hint = plusHint(this);
    if (hint !== undefined) head.push('Synod-Hint', hint);
    return head;
  }

  #ownHeaders(): readonly string[] {
    const replayed = this.#replay === undefined ? NO_HEADERS : REPLAYED;
    if (this.#trace === undefined || this.#trace === null) return replayed;
    return [...replayed, 'Server-Timing', serverTiming(this.#trace)];
  }

  /**
   * The write's trace as JSON. A replayed response has none, because an earlier attempt did the
   * write.
   */
  #traceJson(): Json | undefined {
    if (this.#trace === undefined || this.#replay !== undefined) return undefined;
    return this.#trace === null ? null : traceObject(this.#trace);
  }

  #release(): void {
    if (this.#isDone) throw new Error('a request got two responses');
    this.#isDone = true;
    this.context.inFlight.requests -= 1;
    this.context.inFlight.bodyBytes -= this.#heldBytes;
    this.#heldBytes = 0;
    if (this.#startMs === undefined) return;
    const { clock, metrics, traffic } = this.context;
    const { spec } = this.route;
    const toMs = clock.nowMs();
    if (spec.isTraffic === true) traffic.add(this.isRead ? 'reads' : 'writes', this.#startMs, toMs);
    // Skip the latency metric if the body never fully arrived, since the client caused the delay.
    if (this.#awaitsBody) return;
    const fromMs = this.#arrivedAtMs;
    const traceId = this.caller.trace?.id;
    metrics.timeRequest({ port: 'client', kind: spec.id, fromMs, toMs, traceId });
  }
}

/**
 * Writes the body and ends the response. `response.end(body)` would pass the socket a second, empty
 * chunk, and writing several chunks is slower than writing one.
 */
function endWith(
  response: ServerResponse,
  body: string | Uint8Array,
  encoding: 'latin1' | 'utf8',
): void {
  const { socket } = response;
  // Cork and uncork explicitly, or Node buffers the chunk until the next tick.
  socket?.cork();
  response.write(body, encoding);
  socket?.uncork();
  response.end();
}

interface Refusal {
  readonly caller: Caller;
  readonly requestId: string;
  readonly revision: number;
  readonly headers?: readonly string[];
  /** Whether the whole body has arrived. */
  readonly hasBody: boolean;
  readonly isProbe?: boolean;
}

/**
 * Refuses a request whose body may still be arriving. If `Content-Length` limits the body, Node
 * reads and discards it, and the connection stays open. Otherwise the body may be endless, so the
 * connection is closed after the response. Until then the rest of the body is discarded for a moment,
 * because unread bytes would reset the connection and lose the response.
 */
export function refuseRequest(
  context: HttpContext,
  request: IncomingMessage,
  response: ServerResponse,
  problem: Problem,
  { caller, headers = NO_HEADERS, hasBody, isProbe = false, requestId, revision }: Refusal,
): void {
  const hasIdempotencyKey = request.headers['idempotency-key'] !== undefined;
  const { privateId } = problem;
  const leader = privateId === undefined ? context.leaderUrl : undefined;
  const body = Buffer.from(
    renderProblem(
      withMeantCommand(problem, request),
      privateId ?? requestId,
      leader,
      hasIdempotencyKey,
    ),
  );
  const head =
    privateId === undefined
      ? context.headOf(requestId, revision)
      : context.privateHeadOf(privateId);
  // The API promises this header with every 503, but a caller without rights may not see its value.
  if (privateId !== undefined && problem.status === 503 && !isProbe)
    head.push('Synod-Revision', '0');
  head.push('Content-Type', PROBLEM_TYPE, ...problem.headers, ...headers);
  head.push('Content-Length', `${body.length}`);
  const isBounded = hasBody || hasBoundedBody(request, context.limits.valueBytes);
  const canContinue = isBounded && problem.code !== 'http_version';
  addPersistence(head, context, response, !canContinue || isLast(context, request));
  // "Not ready" answers a probe. It must not raise the alert about failing requests.
  if (!isProbe || problem.code !== 'not_ready') context.responses.add(problem.status);
  if (!isOrdinary(problem)) caller.load.refusals += 1;
  if (request.method !== 'HEAD') caller.load.sentBytes += body.length;
  response.writeHead(problem.status, head);
  if (canContinue) {
    response.end(request.method === 'HEAD' ? undefined : body);
    return;
  }
  if (request.method !== 'HEAD') response.write(body);
  endAfterRest(request, response, context.limits.lingerMs);
}

/** Whether the problem is a result that a healthy program gets, such as a key that is absent. */
function isOrdinary({ code, status }: Problem): boolean {
  return status === 404 || status === 412 || code === 'lock_held';
}

/** Adds the `Connection: close` or `Keep-Alive` header. */
function addPersistence(
  head: string[],
  { keepAlive }: HttpContext,
  { shouldKeepAlive }: ServerResponse,
  isLastResponse: boolean,
): void {
  if (isLastResponse) head.push('Connection', 'close');
  else if (shouldKeepAlive) head.push('Keep-Alive', keepAlive);
}

/**
 * Whether to close the connection after the response. HTTP/1.0 clients read until it closes. Behind
 * a load balancer, only a new connection takes a client away from a removed replica.
 */
function isLast({ isClosing, replica }: HttpContext, { httpVersion }: IncomingMessage): boolean {
  return isClosing || replica.isRemoved() || httpVersion === '1.0';
}

function hasBoundedBody({ headers }: IncomingMessage, maxBytes: number): boolean {
  if (headers['transfer-encoding'] !== undefined || headers.expect !== undefined) return false;
  return Number(headers['content-length'] ?? 0) <= maxBytes;
}

function endAfterRest(request: IncomingMessage, response: ServerResponse, lingerMs: number): void {
  const end = (): void => {
    clearTimeout(timer);
    response.end();
  };
  const timer = setTimeout(end, lingerMs);
  response.once('close', () => clearTimeout(timer));
  if (request.complete) {
    end();
    return;
  }
  request.removeAllListeners('data');
  request.once('end', end);
  request.once('error', () => {});
  request.resume();
}
