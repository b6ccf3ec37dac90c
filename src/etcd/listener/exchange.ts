/**
 * Carries one call between a connection and its handler. This base class has what gRPC and JSON
 * share: request ordering, memory accounting, and backpressure and timeouts for slow clients.
 */
import { type Share, SMALL_BYTES } from '../../api/admission/memory-budget.ts';
import { Tally } from '../../monitoring/metrics/caller-load.ts';
import type { TrafficKind } from '../../monitoring/metrics/traffic.ts';
import type { Call, CallHead, Wire } from '../call.ts';
import { CODE, type Code, Failure, FAILURES, ofServer } from '../failures.ts';
import type { StreamListener } from '../handlers.ts';
import { Connection } from '../http2/connection.ts';
import type { BodyReader } from '../http2/stream.ts';
import type { PortContext } from '../port-context.ts';
import { memoryOfMessage, PIECE_BYTES, type Pieces } from '../protocol/pieces.ts';
import {
  admit,
  allowanceOf,
  headOf,
  isInDoubt,
  makeFirstRevision,
  needsFirstRevision,
  requestBytesOf,
  waitsForStart,
} from './admission.ts';
import { ArrivedBytes } from './arrived-bytes.ts';
import type { Body, HttpRequest } from './http-messages.ts';
import type { Load } from './load.ts';
import { Outbox } from './outbox.ts';
import { toldFailure } from './transient-failures.ts';
import type { Message, Route } from './routes.ts';

export interface ExchangeContext {
  readonly port: PortContext;
  readonly load: Load;
}

/** The etcd methods counted by `GET /v1/traffic`, each classified as a read or a write. */
const TRAFFIC: Partial<Record<Route['name'], TrafficKind>> = {
  Range: 'reads',
  Put: 'writes',
  DeleteRange: 'writes',
  Txn: 'writes',
};

/** Backpressure limit: a stream is full at this many unsent bytes. */
const FULL_BYTES = 256 * 1024;
/** How long a client may keep sending after its call ends. An early reset can lose the response. */
const LINGER_MS = 1000;

const CUT_OFF = ofServer('invalidArgument', 'the request is incomplete');
const NOT_ONE = ofServer('invalidArgument', 'this method takes exactly one request');
const TOO_SLOW = ofServer('unavailable', 'the request took too long to arrive');

/** A partly decoded request. `finish` continues decoding, and may return another `Unfinished`. */
export class Unfinished {
  readonly finish: () => Message | Failure;

  constructor(finish: () => Message | Failure) {
    this.finish = finish;
  }
}

export abstract class Exchange implements Wire<Message>, BodyReader {
  readonly share: Share;
  consistency: Wire<Message>['consistency'];
  metadata: Wire<Message>['metadata'];
  protected readonly port: PortContext;
  protected readonly route: Route;
  protected readonly arrived = new ArrivedBytes();
  readonly #load: Load;
  readonly #body: Body;
  readonly connection: object;
  #head: CallHead | undefined;
  #call: Call<Message> | undefined;
  /** Holds the load of a login until it ends, when its caller is known. */
  #loginLoad: Tally | undefined;
  #listener: StreamListener<Message> | undefined;
  /** The decoded request message, for methods without client streaming. */
  #request: Message | undefined;
  /** Whether admission of this call had to wait for the replica to start or catch up. */
  #isEarly = false;
  #isPaused = false;
  #isDelivering = false;
  /** Whether delivery is waiting for a later event loop turn or for the token's rate limit. */
  #isWaiting = false;
  #rateTimer: NodeJS.Timeout | undefined;
  #hasStreamed = false;
  #rest: Unfinished | undefined;
  #input: 'open' | 'ended' | 'delivered' = 'open';
  #heldBytes = 0;
  /** Created lazily, for the first message that cannot be written immediately. */
  #outbox: Outbox | undefined;
  #isFull = false;
  #isClosed = false;
  /** Start times of the receive, send and linger timeouts. `Infinity` while not running. */
  #receivingSinceMs = Infinity;
  #unreadSinceMs = Infinity;
  #endedAtMs = Infinity;
  /** When the last byte of the request arrived. */
  #arrivedAtMs: number | undefined;

  constructor({ load, port }: ExchangeContext, route: Route, body: Body, connection: object) {
    this.port = port;
    this.route = route;
    this.#load = load;
    this.#body = body;
    this.connection = connection;
    this.share = port.api.capacity.memory.open(connection, () => this.cut());
    if (route.name === 'Authenticate') this.#loginLoad = new Tally('');
    load.open.add(this);
    load.begun.set(route.name, (load.begun.get(route.name) ?? 0) + 1);
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  protected get callerLoad(): Tally {
    return this.#loginLoad ?? this.#head?.caller.load ?? this.port.api.callerLoads.of(undefined);
  }

  /**
   * Consumes the next request from the receive buffer, if it has fully arrived. Returns
   * `Unfinished` if decoding needs more steps. `isLast` means that no more bytes will arrive.
   */
  protected abstract nextRequest(maxBytes: number, isLast: boolean): Message | Failure | undefined;
  /** `writeResponse` completes a unary call, and `writeMessage` sends one message of a stream. */
  protected abstract writeResponse(response: Message): void;
  protected abstract writeMessage(response: Message): void;
  /** Encodes a response or stream message in chunks for `writePiece`. Does not end the call. */
  protected abstract piecesOf(response: Message, isOnlyResponse: boolean): Pieces;
  protected abstract writePiece(piece: Uint8Array | string, done: () => void): void;
  protected abstract writeEnd(failure: Failure | undefined): void;
  /** Aborts the underlying stream or connection immediately. `closed` is called as a result. */
  protected abstract cut(): void;

  /**
   * Starts the call, first waiting for the replica if it is still starting up. gRPC clients use a
   * connection as soon as it opens, and would not retry a rejected write.
   */
  begin(request: Pick<HttpRequest, 'headers' | 'socket'>): void {
    const { port, route } = this;
    const { awaitingStart } = this.#load;
    if (!waitsForStart(port, route.name) || awaitingStart.size >= port.limits.inFlightRequests) {
      return this.#attempt(() => this.#identify(request));
    }
    const untilMs = port.clock.nowMs() + port.limits.requestMs;
    const look = (): void => {
      if (!this.#isOver && waitsForStart(port, route.name) && port.clock.nowMs() < untilMs) return;
      awaitingStart.delete(look);
      if (!this.#isOver) this.#attempt(() => this.#identify(request));
    };
    awaitingStart.add(look);
    this.#holdBody();
  }

  get #isOver(): boolean {
    return this.#isClosed || this.#endedAtMs !== Infinity;
  }

  /** Like `Call.attempt`, for the steps that begin before there is a call. */
  #attempt(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.port.api.survive(error);
      if (!this.#isOver) (this.#call ?? this).end(FAILURES.bug);
    }
  }

  #holdBody(): void {
    if (this.#isEarly) return;
    this.#isEarly = true;
    this.#body.read(this);
    this.#body.pause();
  }

  #identify(request: Pick<HttpRequest, 'headers' | 'socket'>): void {
    const head = headOf(this.port, this.route.name, request);
    if (head instanceof Failure) {
      this.callerLoad.requests += 1;
      return this.end(head);
    }
    this.#head = head;
    if (!isInDoubt(head)) return this.#admit(head);
    this.#holdBody();
    head.caller.catchUp(() => this.#attempt(() => this.#admit(head)));
  }

  #admit(head: CallHead): void {
    const { port, route } = this;
    this.callerLoad.requests += 1;
    this.callerLoad.receivedBytes += this.arrived.length;
    // Run admission even if the client has disconnected, so that a refusal is audited.
    const call = admit(port, this, head);
    if (this.#isOver) return call instanceof Failure ? undefined : call.abandon();
    if (call instanceof Failure) return this.end(call);
    this.#call = call;
    if (route.serve === undefined && route.open === undefined) {
      return call.fail(ofServer('unimplemented', `Synod does not offer ${route.name}`));
    }
    if (route.open === undefined) this.#receivingSinceMs = port.clock.nowMs();
    if (!this.#isEarly) this.#body.read(this);
    else if (route.open === undefined) this.#deliver();
    if (route.open === undefined) return;
    this.pause();
    this.#whenReady(call, () => {
      this.#isPaused = false;
      this.#listener = route.open?.(call);
      if (!this.#isPaused) this.resume();
    });
  }

  onData(chunk: Buffer, isLast: boolean): void {
    const call = this.#call;
    if (isLast) this.#input = 'ended';
    if (this.#endedAtMs !== Infinity || (call === undefined ? !this.#isEarly : call.isOver)) return;
    if (chunk.length > 0) {
      const failure = this.holdMore(chunk.length);
      if (failure !== undefined) return (call ?? this).end(failure);
      this.arrived.add(chunk);
      // What arrives before the caller is known is counted on admission.
      if (call !== undefined) this.callerLoad.receivedBytes += chunk.length;
    }
    if (this.#isWaiting) this.#body.pause();
    else this.#deliver();
  }

  respond(response: Message): void {
    this.#noteEnd(undefined);
    const bytes = memoryOfMessage(response);
    if (bytes > PIECE_BYTES) {
      const pieces = this.piecesOf(response, true);
      this.#post(Math.max(bytes, this.share.keptBytes), pieces, () => this.writeEnd(undefined));
    } else if (this.#mayWrite(bytes)) this.writeResponse(response);
    else this.#post(bytes, undefined, () => this.writeResponse(response));
    this.share.release();
  }

  send(response: Message): boolean {
    const bytes = memoryOfMessage(response);
    if (bytes > PIECE_BYTES) this.#post(bytes, this.piecesOf(response, false));
    else if (this.#mayWrite(bytes)) this.writeMessage(response);
    else this.#post(bytes, undefined, () => this.writeMessage(response));
    const { unsentBytes } = this.share;
    this.#isFull ||=
      unsentBytes >= FULL_BYTES || (unsentBytes > 0 && !this.port.api.capacity.memory.fits(0));
    return !this.#isFull;
  }

  end(cause?: Failure): void {
    const failure = cause && this.#head ? toldFailure(this.port, this.#head, cause) : cause;
    this.#noteEnd(failure);
    if (this.#outbox?.isBusy === true) this.#post(0, undefined, () => this.writeEnd(failure));
    else this.writeEnd(failure);
    this.share.release();
  }

  pause(): void {
    this.#isPaused = true;
    this.#receivingSinceMs = Infinity;
    this.#body.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#deliver();
  }

  makeLongLived(): void {
    this.#body.makeLongLived?.();
  }

  sweep(nowMs: number): void {
    const { receiveMs, sendMs } = this.port.limits;
    const isSent = this.share.unsentBytes === 0;
    // A client is not slow while this port does not read its connection.
    if (this.connection instanceof Connection && this.connection.isHeld)
      this.#receivingSinceMs = Math.max(this.#receivingSinceMs, nowMs);
    if (nowMs - this.#unreadSinceMs > sendMs) this.share.cut('sendMs');
    else if (nowMs - this.#receivingSinceMs > receiveMs) this.#call?.fail(TOO_SLOW);
    else if (isSent && this.#input === 'open' && nowMs - this.#endedAtMs > LINGER_MS) this.cut();
  }

  /** Counts bytes as unsent until the returned function is called. Call it before writing them. */
  protected sending(bytes: number): () => void {
    this.#addUnsent(bytes);
    return () => this.#onSent(bytes);
  }

  /** Calls `serve` once all earlier pipelined responses on the connection have been sent. */
  protected whenFirst(serve: () => void): void {
    serve();
  }

  /** Reserves request memory until the call ends. Returns a failure if the budget is exhausted. */
  protected holdMore(bytes: number): Failure | undefined {
    // Calls whose admission is still pending may fill only a quarter of the memory budget.
    const isDoubted = this.#head !== undefined && this.#call === undefined;
    const allowance = isDoubted ? 1 / 4 : allowanceOf(this);
    if (!this.port.inFlight.admitsBytes(bytes, allowance)) return FAILURES.tooManyRequests;
    this.#hold(bytes);
    return undefined;
  }

  /** Releases the exchange's resources once everything is sent or the client has disconnected. */
  protected closed(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#rateTimer);
    this.#load.open.delete(this);
    this.share.close();
    this.#hold(-this.#heldBytes);
    if (this.#endedAtMs === Infinity) this.#count(CODE.canceled);
    this.#call?.abandon();
  }

  #mayWrite(bytes: number): boolean {
    if (this.#outbox?.isBusy === true) return false;
    return bytes <= SMALL_BYTES || !this.port.api.capacity.turns.isSpent();
  }

  #post(bytes: number, pieces: Pieces | undefined, onWritten?: () => void): void {
    this.#outbox ??= new Outbox({
      share: this.share,
      turns: this.port.api.capacity.turns,
      write: (piece, done) => this.writePiece(piece, done),
      onSent: (freed) => this.#onSent(freed),
    });
    this.#addUnsent(bytes);
    this.#outbox.add(bytes, pieces, onWritten);
  }

  #onSent(bytes: number): void {
    if (this.share.isClosed) return;
    this.share.sent(bytes);
    const isSent = this.share.unsentBytes === 0;
    this.#unreadSinceMs = isSent ? Infinity : this.port.clock.nowMs();
    if (!this.#isFull || !isSent) return;
    this.#isFull = false;
    this.#call?.drained();
  }

  #deliver(): void {
    const call = this.#call;
    if (call === undefined || this.#isDelivering || this.#isWaiting) return;
    this.#isWaiting = true;
    this.port.api.intake.run(this.connection, () => call.attempt(() => this.#deliverNow(call)));
  }

  #deliverNow(call: Call<Message>): void {
    this.#isWaiting = false;
    if (call.isOver || this.#isPaused) return;
    this.#isDelivering = true;
    let isMore = this.#step(call);
    while (isMore && this.port.api.intake.hasTime) isMore = this.#step(call);
    this.#isDelivering = false;
    if (call.isOver) return;
    this.#holdOnlyArrived();
    if (isMore) return this.#deliver();
    if (this.#isPaused || this.#isWaiting) return;
    this.#body.resume();
    if (this.#listener === undefined || this.arrived.length === 0) return;
    this.#receivingSinceMs = Math.min(this.#receivingSinceMs, this.port.clock.nowMs());
  }

  /** Decodes one request or handles the end of input. Returns whether to run another step now. */
  #step(call: Call<Message>): boolean {
    if (this.#input === 'delivered') return false;
    const rest = this.#rest;
    this.#rest = undefined;
    const request =
      rest?.finish() ?? this.nextRequest(requestBytesOf(call), this.#input === 'ended');
    if (request instanceof Unfinished) this.#rest = request;
    else if (request instanceof Failure) call.fail(request);
    else if (request !== undefined) this.#onRequest(call, request);
    else if (this.#input === 'ended') this.#onLastByte(call);
    else return false;
    return !call.isOver && !this.#isPaused && !this.#isWaiting;
  }

  #onRequest(call: Call<Message>, request: Message): void {
    if (this.#listener !== undefined) {
      this.#receivingSinceMs = Infinity;
      // The first request was already charged to the rate limit when the stream opened.
      if (this.#hasStreamed) {
        this.callerLoad.requests += 1;
        this.#waitForRate(call.caller.countMessage());
      }
      this.#hasStreamed = true;
      this.#listener.onRequest(request);
      this.#holdOnlyArrived();
    } else if (this.#request === undefined) this.#request = request;
    else call.fail(NOT_ONE);
  }

  /** Releases the memory counted for stream requests that the handler has already received. */
  #holdOnlyArrived(): void {
    if (this.#listener === undefined || this.#rest !== undefined || this.#isClosed) return;
    this.#hold(this.arrived.length - this.#heldBytes);
  }

  /** Throttles a stream over its rate limit. Ending it would make clients drop all its watches. */
  #waitForRate(waitMs: number): void {
    if (waitMs === 0) return;
    this.#isWaiting = true;
    this.#rateTimer = setTimeout(() => {
      this.#isWaiting = false;
      this.#deliver();
    }, waitMs);
  }

  #onLastByte(call: Call<Message>): void {
    const request = this.#request;
    this.#request = undefined;
    this.#input = 'delivered';
    this.#arrivedAtMs = this.port.clock.nowMs();
    this.#receivingSinceMs = Infinity;
    if (this.arrived.length > 0) call.fail(CUT_OFF);
    else if (this.#listener !== undefined) this.#listener.onHalfClose();
    else if (request === undefined) call.fail(NOT_ONE);
    else this.whenFirst(() => this.#whenReady(call, () => this.route.serve?.(request, call)));
  }

  #whenReady(call: Call<Message>, start: () => void): void {
    if (this.route.method.streams !== undefined && !call.makeLongLived()) return;
    if (!needsFirstRevision(call)) return call.attempt(start);
    makeFirstRevision(call, () => {
      if (!call.isOver) call.attempt(start);
    });
  }

  #noteEnd(failure: Failure | undefined): void {
    this.#endedAtMs = this.port.clock.nowMs();
    this.#receivingSinceMs = Infinity;
    this.#count(failure?.code ?? CODE.ok);
    if (failure !== undefined && failure.code !== CODE.notFound) this.callerLoad.refusals += 1;
    this.#request = undefined;
    this.#rest = undefined;
    this.arrived.clear();
    this.#hold(-this.#heldBytes);
    // Drain and discard the rest of the request body.
    if (this.#input === 'open') this.#body.resume();
  }

  #countLogin({ receivedBytes, requests }: Tally): void {
    this.#loginLoad = undefined;
    this.callerLoad.requests += requests;
    this.callerLoad.receivedBytes += receivedBytes;
  }

  #count(code: Code): void {
    if (this.#loginLoad !== undefined) this.#countLogin(this.#loginLoad);
    const { api, clock } = this.port;
    const kind = this.route.name;
    const fromMs = this.#arrivedAtMs;
    this.#load.count(kind, code);
    const trace = this.#head?.caller.trace;
    trace?.span?.end(code);
    if (fromMs === undefined || this.#call?.isLongLived !== false) return;
    const toMs = clock.nowMs();
    api.metrics.timeRequest({ port: 'etcd', kind, fromMs, toMs, traceId: trace?.id });
    if (TRAFFIC[kind] !== undefined) api.traffic.add(TRAFFIC[kind], fromMs, toMs);
  }

  #hold(bytes: number): void {
    this.#heldBytes += bytes;
    this.port.inFlight.bodyBytes += bytes;
  }

  #addUnsent(bytes: number): void {
    if (this.share.unsentBytes === 0) this.#unreadSinceMs = this.port.clock.nowMs();
    this.share.send(bytes);
  }
}
