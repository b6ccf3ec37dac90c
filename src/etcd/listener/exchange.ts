/**
 * One call on its way between a connection and a handler. This is the part that gRPC and JSON share:
 * the order of requests, the memory that they hold, and clients that are slow.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { Call, Wire } from '../call.ts';
import { CODE, type Code, Failure, FAILURES, ofServer } from '../failures.ts';
import type { StreamListener } from '../handlers.ts';
import type { PortContext } from '../port-context.ts';
import { admit, headOf, makeFirstRevision, needsFirstRevision } from './admission.ts';
import { ArrivedBytes } from './arrived-bytes.ts';
import type { Load } from './load.ts';
import type { Message, Route } from './routes.ts';

export interface Surroundings {
  readonly port: PortContext;
  readonly load: Load;
}

/** The bytes that the client sends. */
interface Body {
  on(event: 'data', listener: (chunk: Buffer) => void): unknown;
  on(event: 'end', listener: () => void): unknown;
  pause(): unknown;
  resume(): unknown;
}

/** A stream is full when its client has this much to read. */
const FULL_BYTES = 256 * 1024;
/** While all clients together have too much to read, each gets only this long. */
const SHORT_SEND_MS = 1000;
/** How long a client may go on sending after the end. An earlier reset could lose the answer. */
const LINGER_MS = 1000;

const CUT_OFF = ofServer('invalidArgument', 'the request is incomplete');
const NOT_ONE = ofServer('invalidArgument', 'this method takes exactly one request');
const TOO_SLOW = ofServer('deadlineExceeded', 'the request took too long to arrive');

export abstract class Exchange implements Wire<Message> {
  protected readonly port: PortContext;
  protected readonly route: Route;
  protected readonly arrived = new ArrivedBytes();
  readonly #load: Load;
  readonly #body: Body;
  #call: Call<Message> | undefined;
  #listener: StreamListener<Message> | undefined;
  /** The only request of a method that takes one. */
  #request: Message | undefined;
  #isPaused = false;
  #isDelivering = false;
  #input: 'open' | 'ended' | 'delivered' = 'open';
  #heldBytes = 0;
  #unsentBytes = 0;
  #isFull = false;
  #isClosed = false;
  /** Since when a request is arriving, the client has read nothing, and the call is over. */
  #receivingSinceMs = Infinity;
  #unreadSinceMs = Infinity;
  #endedAtMs = Infinity;
  /** When the last byte of the request arrived. */
  #arrivedAtMs: number | undefined;

  constructor({ load, port }: Surroundings, route: Route, body: Body) {
    this.port = port;
    this.route = route;
    this.#load = load;
    this.#body = body;
    load.open.add(this);
  }

  abstract get remoteAddress(): string | undefined;
  abstract send(response: Message): boolean;
  /** Takes the next request from `arrived`, if it is complete. `isLast`: no more bytes will come. */
  protected abstract nextRequest(isLast: boolean): Message | Failure | undefined;
  protected abstract writeAnswer(response: Message): void;
  protected abstract writeEnd(failure: Failure | undefined): void;
  /** Ends the exchange at once, and causes `closed`. */
  protected abstract cut(): void;

  begin(headers: IncomingHttpHeaders): void {
    const { port, route } = this;
    const head = headOf(route.name, headers);
    const call = head instanceof Failure ? head : admit(port, this, head);
    if (call instanceof Failure) return this.end(call);
    this.#call = call;
    if (this.#load.hasTooMuchUnsent) return call.fail(FAILURES.tooManyRequests);
    if (route.serve === undefined && route.open === undefined) {
      return call.fail(ofServer('unimplemented', `Synod does not offer ${route.name}`));
    }
    if (route.open === undefined) this.#receivingSinceMs = port.clock.nowMs();
    this.#body.on('data', (chunk) => this.#onData(chunk));
    this.#body.on('end', () => {
      this.#input = 'ended';
      this.#deliver();
    });
    if (route.open === undefined) return;
    this.pause();
    this.#whenReady(call, () => {
      this.#isPaused = false;
      this.#listener = route.open?.(call);
      if (!this.#isPaused) this.resume();
    });
  }

  answer(response: Message): void {
    this.#noteEnd(undefined);
    this.writeAnswer(response);
  }

  end(failure?: Failure): void {
    this.#noteEnd(failure);
    this.writeEnd(failure);
  }

  pause(): void {
    this.#isPaused = true;
    this.#receivingSinceMs = Infinity;
    this.#body.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#body.resume();
    this.#deliver();
  }

  sweep(nowMs: number): void {
    const { receiveMs, sendMs } = this.port.limits;
    const patienceMs = this.#load.hasTooMuchUnsent ? SHORT_SEND_MS : sendMs;
    const isSent = this.#unsentBytes === 0;
    if (nowMs - this.#unreadSinceMs > patienceMs) this.cut();
    else if (nowMs - this.#receivingSinceMs > receiveMs) this.#call?.fail(TOO_SLOW);
    else if (isSent && this.#input === 'open' && nowMs - this.#endedAtMs > LINGER_MS) this.cut();
  }

  /** Counts bytes until the returned function is called. Call it before they are written. */
  protected sending(bytes: number): () => void {
    if (this.#unsentBytes === 0) this.#unreadSinceMs = this.port.clock.nowMs();
    if (!this.#isClosed) this.#addUnsent(bytes);
    return () => {
      if (this.#isClosed) return;
      this.#addUnsent(-bytes);
      this.#unreadSinceMs = this.#unsentBytes === 0 ? Infinity : this.port.clock.nowMs();
      if (!this.#isFull || this.#unsentBytes > 0) return;
      this.#isFull = false;
      this.#call?.drained();
    };
  }

  /** The result of `send`. */
  protected hasRoom(): boolean {
    this.#isFull ||= this.#unsentBytes >= FULL_BYTES || this.#load.hasTooMuchUnsent;
    return !this.#isFull;
  }

  /** Everything is sent, or the client has gone. */
  protected closed(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#load.open.delete(this);
    this.#addUnsent(-this.#unsentBytes);
    this.#hold(-this.#heldBytes);
    if (this.#endedAtMs === Infinity) this.#count(CODE.canceled);
    this.#call?.abandon();
  }

  #onData(chunk: Buffer): void {
    const call = this.#call;
    if (call === undefined || call.isOver) return;
    if (this.#load.heldBytes + chunk.length > this.port.limits.heldBodyBytes) {
      return call.fail(FAILURES.tooManyRequests);
    }
    this.#hold(chunk.length);
    this.arrived.add(chunk);
    this.#deliver();
  }

  #deliver(): void {
    const call = this.#call;
    if (call === undefined || this.#isDelivering) return;
    this.#isDelivering = true;
    while (!call.isOver && !this.#isPaused && this.#input !== 'delivered') {
      const request = this.nextRequest(this.#input === 'ended');
      if (request instanceof Failure) call.fail(request);
      else if (request !== undefined) this.#onRequest(call, request);
      else if (this.#input === 'ended') this.#onLastByte(call);
      else break;
    }
    this.#isDelivering = false;
    if (this.#listener === undefined || call.isOver) return;
    // A stream holds a request only until its handler has it.
    this.#hold(this.arrived.length - this.#heldBytes);
    if (this.arrived.length === 0 || this.#isPaused) return;
    this.#receivingSinceMs = Math.min(this.#receivingSinceMs, this.port.clock.nowMs());
  }

  #onRequest(call: Call<Message>, request: Message): void {
    if (this.#listener !== undefined) {
      this.#receivingSinceMs = Infinity;
      this.#listener.onRequest(request);
    } else if (this.#request === undefined) this.#request = request;
    else call.fail(NOT_ONE);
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
    else this.#whenReady(call, () => this.route.serve?.(request, call));
  }

  #whenReady(call: Call<Message>, start: () => void): void {
    if (this.route.method.streams !== undefined && !call.last()) return;
    if (!needsFirstRevision(call)) return start();
    makeFirstRevision(call, () => {
      if (!call.isOver) start();
    });
  }

  #noteEnd(failure: Failure | undefined): void {
    this.#endedAtMs = this.port.clock.nowMs();
    this.#receivingSinceMs = Infinity;
    this.#count(failure?.code ?? CODE.ok);
    this.#request = undefined;
    this.arrived.clear();
    this.#hold(-this.#heldBytes);
    // Discards what the client still sends.
    if (this.#input === 'open') this.#body.resume();
  }

  #count(code: Code): void {
    const { clock, metrics } = this.port;
    const kind = this.route.name;
    const fromMs = this.#arrivedAtMs;
    this.#load.count(kind, code);
    if (fromMs === undefined || this.#call?.isLasting !== false) return;
    metrics.timeRequest({ port: 'etcd', kind, fromMs, toMs: clock.nowMs() });
  }

  #hold(bytes: number): void {
    this.#heldBytes += bytes;
    this.#load.heldBytes += bytes;
  }

  #addUnsent(bytes: number): void {
    this.#unsentBytes += bytes;
    this.#load.unsentBytes += bytes;
  }
}
